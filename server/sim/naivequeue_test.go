package sim

import (
	"fmt"
	"slices"

	"muster/license"
)

// naiveWaiter waits for a seat on one of some items [WAIT-1].
type naiveWaiter struct {
	naivePlace
	client   int
	project  string
	n        uint64
	deadline int64
	items    []string
	returned bool

	product      string
	way          license.ChargeWay
	released     int64
	use          string
	mixed, holds bool
}

// naivePlace is what a waiter was told last.
type naivePlace struct {
	turn  int // from 1, in the order of arrival
	asked int64
	item  string
}

// naiveQueues are all waiters, and what a restart has left of them.
type naiveQueues struct {
	waiters     []*naiveWaiter // by turn
	turns       int
	missing     map[string]uint64 // by item
	led, former int64
}

func (m *naive) waitersOf(item string) []*naiveWaiter {
	return slices.DeleteFunc(slices.Clone(m.waiters), func(w *naiveWaiter) bool { return !slices.Contains(w.items, item) })
}

func (m *naive) waiterOf(client int, items ...string) *naiveWaiter {
	for _, item := range items {
		for _, w := range m.waitersOf(item) {
			if w.client == client {
				return w
			}
		}
	}
	return nil
}

func (m *naive) queueLength(item string) uint64 {
	return uint64(len(m.waitersOf(item))) + m.missing[item]
}

// forgetWaiters is a restart.
func (m *naive) forgetWaiters() {
	missing := map[string]uint64{}
	for name := range m.items {
		missing[name] = m.queueLength(name)
	}
	m.waiters, m.missing, m.led, m.former = nil, missing, 0, m.now
}

func (m *naive) dropWaiters() {
	if m.led == 0 {
		m.led = m.now
	}
	if m.now >= m.led+15 {
		clear(m.missing)
	}
	m.waiters = slices.DeleteFunc(m.waiters, func(w *naiveWaiter) bool { return m.now >= w.deadline || m.now >= w.asked+15 })
}

// naiveOffers are the free seats that are kept for waiters.
type naiveOffers struct {
	to   map[*naiveWaiter]string // the item that has all that it needs
	kept map[naiveKey]uint64     // by item and project, and with project "" in all
}

func (m *naive) offers() naiveOffers {
	o := naiveOffers{map[*naiveWaiter]string{}, map[naiveKey]uint64{}}
	for _, name := range sortedKeys(m.items) {
		for _, w := range m.waitersOf(name) {
			if o.to[w] != "" {
				continue
			}
			needs := m.needs(w, m.items[name])
			n := min(needs, m.seatsLeft(o, m.items[name], w.project))
			o.kept[naiveKey{item: name}] += n
			if o.kept[naiveKey{item: name, project: w.project}] += n; n == needs && n > 0 {
				o.to[w] = name
			}
		}
	}
	return o
}

func (m *naive) seatsLeft(o naiveOffers, i *naiveItem, project string) uint64 {
	left := int64(1000)
	if limit := map[bool]uint64{true: i.quota, false: i.limit()}[i.bySlot()]; !i.bySlot() || m.strict(i) {
		left = int64(limit) - int64(m.held(i, "")+m.reserved(i, project)+o.kept[naiveKey{item: i.name}])
	}
	if most, capped := m.projects[project].most[i.name]; capped {
		left = min(left, int64(most)-int64(m.held(i, project)+o.kept[naiveKey{item: i.name, project: project}]))
	}
	if m.missing[i.name] > 0 {
		return 0
	}
	return uint64(max(0, left))
}

// passes says whether a client that asks for n instances may have seats that waiters want too.
func (m *naive) passes(i *naiveItem, client int, project string, n uint64) bool {
	if m.queueLength(i.name) == 0 {
		return true
	}
	o, needed := m.offers(), int64(i.seats(n))
	if own := m.seatOf(client, i.name); own != nil && !own.dismissed {
		needed -= int64(own.n)
	}
	if w := m.waiterOf(client, i.name); w != nil && o.to[w] == i.name && w.project == project {
		needed -= int64(m.needs(w, i))
	}
	return needed <= int64(m.seatsLeft(o, i, project))
}

// seats is how many a client takes that asks for n instances.
func (i *naiveItem) seats(n uint64) uint64 {
	if i.way == license.ConcurrentInstance {
		return n
	}
	return 1
}

// wait gives a client a place for the items that are full. known: it had one before.
func (m *naive) wait(client int, project string, full []string) (w *naiveWaiter, known bool) {
	if w = m.waiterOf(client, full...); w == nil {
		place := m.ask.place
		w = &naiveWaiter{client: client, naivePlace: place}
		w.returned = place.turn > 0 && place.asked+30 >= m.former && slices.ContainsFunc(full, func(item string) bool { return m.missing[item] > 0 })
		if !w.returned {
			m.turns++
			w.turn = m.turns
		}
		m.waiters = append(m.waiters, w)
		slices.SortStableFunc(m.waiters, func(a, b *naiveWaiter) int { return a.turn - b.turn })
	}
	known = w.returned || len(w.items) > 0
	w.project, w.asked, w.deadline = project, m.now, max(w.deadline, m.now+m.ask.wait+1)
	w.items = slices.DeleteFunc(w.items, func(item string) bool { return !slices.Contains(full, item) })
	for _, item := range full {
		if m.waiterOf(client, item) == nil {
			if w.items = append(w.items, item); w.returned && m.missing[item] > 0 {
				m.missing[item]--
			}
		}
	}
	w.item = w.items[0]
	return w, known
}

func (m *naive) noteUse(w *naiveWaiter, product string, way license.ChargeWay, n uint64) {
	use := fmt.Sprint(w.project, product, way, n)
	w.mixed = w.mixed || w.use != "" && w.use != use
	w.product, w.way, w.n, w.released, w.use, w.holds = product, way, n, m.ask.released, use, false
	for _, i := range m.order(m.projects[w.project]) {
		if stage, _ := m.check(i, product, way); stage == 8 {
			w.holds = w.holds || m.seatOf(w.client, i.name) != nil
		}
	}
}

// needs is how many seats of an item a waiter lacks.
func (m *naive) needs(w *naiveWaiter, i *naiveItem) uint64 {
	if own := m.seatOf(w.client, i.name); own != nil && !own.dismissed && w.holds {
		return i.seats(w.n) - min(i.seats(w.n), own.n)
	}
	return i.seats(w.n)
}

// stays says that a waiter's check-in would bring it into the same queues again.
func (m *naive) stays(w *naiveWaiter) bool {
	m.ask = naiveAsk{released: w.released}
	defer func(was bool) { m.blocked[w.client] = was }(m.blocked[w.client])
	m.blocked[w.client] = false // it learns of that at its next check-in
	v, full := m.decide(w.client, 0, m.projects[w.project], w.product, w.way, w.n)
	elsewhere := slices.ContainsFunc(full, func(item string) bool { return !slices.Contains(w.items, item) })
	return !w.mixed && v.code != 0 && len(full) == len(w.items) && !elsewhere
}

func (m *naive) position(w *naiveWaiter) (position uint32) {
	position = 1000
	for _, item := range w.items {
		position = min(position, uint32(slices.Index(m.waitersOf(item), w)+1))
	}
	return position
}

// served takes a client that has got a seat out of the queues.
func (m *naive) served(client int, i *naiveItem, n uint64, items ...string) {
	w := m.waiterOf(client, items...)
	if w != nil && m.seatOf(client, i.name) != nil && i.seats(n) < i.seats(w.n) {
		return
	}
	m.waiters = slices.DeleteFunc(m.waiters, func(other *naiveWaiter) bool { return other == w })
}
