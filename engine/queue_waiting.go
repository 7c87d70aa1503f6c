package engine

import (
	"bytes"
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// What check-ins and waits do with the queues, and what is counted of it [WAIT-1].

// Values of a row of spanQueue, of an item.
const (
	queueLength  = iota
	queueJoined  // waits since the beginning; each counts in one queue
	queueGaveUp  // of these, those that left without a seat
	queueSeconds // total waiting time of the waiters that have left
)

func queueKey(item uint32) counterKey { return counterKey{item: item, span: spanQueue} }

// queues says whether a device can wait for the end of a shortage.
func (why shortage) queues(item *catalog.Item) bool {
	return why.code == protocol.LimitExceeded && item.TakesSeats()
}

// enqueue keeps or gives a place to a check-in for which some items have no seat. It returns nil if the queue is full. known
// says that the client was waiting before, so that this is no new denial.
func (c *Core) enqueue(d *Decision, p *catalog.Project, full []*catalog.Item) (w *waiter, known bool) {
	in := d.Request.CheckIn
	if w = c.queues.waiter(d.Request.UUID, full...); w == nil {
		w = &waiter{uuid: d.Request.UUID, turn: c.index<<24 | uint64(len(c.body)), since: c.now} // an entry is below 16 MiB
		if at, ok := c.queues.formerPlace(d.Request.UUID, in.Place, full); ok {
			w.turn, w.since, w.fromFormerLeader = at.turn, int64(at.since), true
		}
	}
	known = w.fromFormerLeader || len(w.queues) > 0
	c.noteUseOf(w, d, p)
	w.deadline = max(w.deadline, c.now+int64(in.Wait)+1)
	for _, q := range slices.Clone(w.queues) {
		if !slices.ContainsFunc(full, func(item *catalog.Item) bool { return item.Ordinal == q.item }) {
			c.leaveQueue(w, q)
		}
	}
	for _, item := range full {
		c.joinQueue(w, item.Ordinal)
	}
	c.queues.offersMark = offerMark{}
	if len(w.queues) == 0 {
		return nil, false
	}
	return w, known
}

// noteUseOf keeps what the queue has to know of a waiter's check-in.
func (c *Core) noteUseOf(w *waiter, d *Decision, p *catalog.Project) {
	use, seats := useMark(d.Project, d.Request.CheckIn), c.clientSeats(&w.uuid)
	w.mixedUses = w.mixedUses || w.use != 0 && (w.use != use || w.machine != d.Request.UserMachine)
	w.machine = d.Request.UserMachine
	w.project, w.use, w.catalog, w.lastAsked = d.Project, use, c.catalog, c.now
	w.permitting, w.holdsSeat = w.permitting[:0], false
	w.asks = protocol.CheckIn{Instances: d.Request.CheckIn.Instances}
	for _, module := range d.Request.CheckIn.Modules {
		w.asks.Modules = append(w.asks.Modules, bytes.Clone(module))
	}
	for _, item := range p.Items {
		if at, _ := p.Permits(item, d.Request.CheckIn, d.Client, c.now); at >= catalog.StageValidity {
			_, own := seats.held(item.Ordinal)
			w.permitting, w.holdsSeat = append(w.permitting, item), w.holdsSeat || own != nil
		}
	}
}

// joinQueue adds a waiter to an item's queue, and counts it. Its wait counts in its first queue alone, so that the
// waits of all items add up.
func (c *Core) joinQueue(w *waiter, item uint32) {
	if !c.queues.join(w, item) {
		return
	}
	c.count(queueKey(item), queueLength, 1)
	c.raiseCell(c.counters.series(0, item, 0, QueuePeak, Day, c.day()), c.QueueLength(item))
	if len(w.queues) == 1 {
		c.count(queueKey(item), queueJoined, 1)
		c.countCell(c.counters.series(0, item, 0, Waits, Day, c.day()), 1)
	}
}

// leaveQueue takes a waiter out of one queue. With its last one, its time counts.
func (c *Core) leaveQueue(w *waiter, q *queue) {
	c.queues.leave(w, q)
	seconds := uint64(0)
	if len(w.queues) == 0 {
		seconds = w.waited(c.now)
	}
	c.countLeft(q.item, 1, seconds)
}

// dequeue ends the wait of a client that gets a seat, unless it waits for more than this grant.
func (c *Core) dequeue(d *Decision, m *match) {
	if len(c.queues.list) == 0 {
		return
	}
	w := c.queues.waiter(d.Request.UUID, append(m.full, m.item)...)
	switch {
	case w == nil:
	case w.wantsMoreThan(d.Request.CheckIn, m):
		w.holdsSeat = true
	default:
		if q := c.queues.of(m.item.Ordinal); q != nil && m.item.IsTokenPool() {
			q.served[w.uuid] = c.now
		}
		c.takeOffer(w, d.Project, m.item)
		c.countWaited(w, m.item.Ordinal, c.now)
		for len(w.queues) > 0 {
			c.leaveQueue(w, w.queues[len(w.queues)-1])
		}
	}
}

// wantsMoreThan says whether a waiter asks for another module of a token pool, or for more instances than it renews.
func (w *waiter) wantsMoreThan(in *protocol.CheckIn, m *match) bool {
	if m.item.IsTokenPool() {
		return m.item.ModuleIndex(in) != m.item.ModuleIndex(&w.asks)
	}
	return m.holds && m.need.seats < seatsAsked(m.item, w.asks.Instances)
}

// countLeft counts waiters that have left a queue, after so many seconds together.
func (c *Core) countLeft(item uint32, n, seconds uint64) {
	c.count(queueKey(item), queueLength, -n)
	c.count(queueKey(item), queueSeconds, seconds)
	c.countCell(c.counters.series(0, item, 0, WaitSeconds, Day, c.day()), seconds)
}

// sweepQueues drops the waiters that have stopped asking, once a second.
func (c *Core) sweepQueues() {
	if c.queues.leadingSince == 0 {
		c.queues.expectFormerWaiters(c.catalog.Items, c.QueueLength)
	}
	c.queues.sweep(c.countGivenUp)
}

func (c *Core) countGivenUp(q *queue, dropped []*waiter, missing uint64) {
	n, seconds := missing, uint64(0)
	for _, w := range dropped {
		if w.queues[0] == q {
			until := min(w.deadline, w.lastAsked+askMaxMillis/1000, c.now)
			n++
			seconds += w.waited(until)
			c.countWaited(w, q.item, until)
		}
	}
	c.countLeft(q.item, uint64(len(dropped))+missing, seconds)
	c.count(queueKey(q.item), queueGaveUp, n)
	c.countCell(c.counters.series(0, q.item, 0, WaitsGivenUp, Day, c.day()), n)
}

// wait answers a Wait. Position 0 sends the client to a check-in: that may end otherwise than its last one, or this
// node does not know it.
func (c *Core) wait(d *Decision) {
	a := d.detail(protocol.KindWaiting)
	at, ok := c.queues.readPlace(d.Request.UUID, d.Request.Position)
	q := c.queues.of(at.item)
	if !ok || q == nil || q.byUUID[d.Request.UUID] == nil {
		return
	}
	w := q.byUUID[d.Request.UUID]
	w.lastAsked = c.now
	if w.holdsSeat { // its seat may have ended
		c.countWaiter(w)
	}
	if w.catalog == c.catalog && !w.mixedUses && c.staysQueued(w) {
		c.queues.tellPlace(a, w)
	}
}

// staysQueued says whether a waiter's check-in would find no room, and the same queues. Time alone can change that: an
// item or a period begins, or a budget is spent.
func (c *Core) staysQueued(w *waiter) bool {
	p, seats, full := c.catalog.ProjectAt(w.project), c.clientSeats(&w.uuid), 0
	d := Decision{Request: protocol.Request{UUID: w.uuid, CheckIn: &w.asks}}
	d.Request.UserMachine = w.machine
	for _, item := range w.permitting {
		if item.Validity(c.now) != protocol.OK || !p.HasRequirement(item, c.now) {
			continue
		}
		n := c.needOf(&seats, item, &w.asks)
		room, why := c.roomFor(&d, p, item, &n, 0)
		queued := c.queues.waiter(w.uuid, item) == w
		if room != roomNone || queued != why.queues(item) {
			return false
		}
		if queued {
			full++
		}
	}
	return full == len(w.queues)
}

func (c *Core) publishQueue(st *itemState) {
	v := c.counters.valuesOf(queueKey(st.ordinal))
	st.usage.Waiting.Store(v[queueLength])
	st.usage.Waits.Store(v[queueJoined])
	st.usage.WaitsGivenUp.Store(v[queueGaveUp])
	st.usage.WaitSeconds.Store(v[queueSeconds])
}

// QueueLength is how many devices wait for an item.
func (c *Core) QueueLength(item uint32) uint64 { return c.counters.value(queueKey(item), queueLength) }

// Waiter is a device in an item's queue.
type Waiter struct {
	UUID         [16]byte
	Project      uint32 // ordinal
	Seats        uint64 // that it asks for; of a token pool, the cost of its module
	Module       string // of a token pool
	Since, Until int64  // unix seconds: when it came, and when it will give up
}

// Waiters are the first devices in an item's queue. Only the node that leads knows them.
func (c *Core) Waiters(item uint32, limit int) (list []Waiter) {
	c.MustLead()
	q, it := c.queues.of(item), c.catalog.ItemAt(item)
	if q == nil {
		return nil
	}
	for _, w := range q.waiters[:min(limit, len(q.waiters))] {
		shown := Waiter{UUID: w.uuid, Project: w.project, Since: w.since, Until: w.deadline}
		shown.Seats = seatsAsked(it, w.asks.Instances)
		if i := it.ModuleIndex(&w.asks); it.IsTokenPool() && i >= 0 {
			shown.Seats, shown.Module = uint64(it.Tokens[i].Tokens), it.Tokens[i].Module
		}
		list = append(list, shown)
	}
	return list
}

// QueuePosition is where a device waits for an item, from 1; 0 if it does not, or if another node leads.
func (c *Core) QueuePosition(uuid [16]byte, item uint32) int {
	if q := c.queues.of(item); q != nil && q.byUUID[uuid] != nil {
		return q.position(q.byUUID[uuid]) + 1
	}
	return 0
}
