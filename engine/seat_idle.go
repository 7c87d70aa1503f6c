package engine

import (
	"cmp"
	"maps"

	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/protocol"
)

// Idle seats [USER-3]. While a device waits, a project can take back a floating seat that has reported no use for a time.
// The seat is not renewed, and so goes to the waiter when its grant ends, within two slots: the quota holds throughout.

// seatKey names a client's seat on an item.
type seatKey struct {
	uuid [16]byte
	item uint32
}

// idleWatch knows since when floating seats are held. It is memory of the node that leads: after a restart or a
// failover, the time starts again.
type idleWatch struct {
	seats map[seatKey]watchedSeat
	began uint32 // unix second of the first check-in for a floating seat
}

// watchedSeat has unix seconds.
type watchedSeat struct {
	taken uint32 // 0: before the watch began
	ruled uint32 // since when it is renewed only in projects that take idle seats back; 0: it is not
}

// watchIdle notes a granted check-in.
func (c *Core) watchIdle(p *catalog.Project, m *match, uuid [16]byte) {
	w, key := &c.idle, seatKey{uuid, m.item.Ordinal}
	if !m.item.ChargeWay.BySlot() {
		return
	}
	if w.seats == nil {
		w.seats, w.began = map[seatKey]watchedSeat{}, c.second
	}
	watched, known := w.seats[key]
	if !known {
		c.forgetEndedSeats()
	}
	if !m.holds {
		watched = watchedSeat{taken: c.second}
	}
	watched.ruled = cmp.Or(watched.ruled, c.second)
	if p.IdleSeconds == 0 {
		watched.ruled = 0
	} else if q := c.queues.of(key.item); q != nil {
		delete(q.ending, uuid)
	}
	w.seats[key] = watched
}

// idleSample is how many random entries of the watch are checked for each new one. This keeps the ended seats at about
// a third of the entries, without a sweep that would hold up the decider.
const idleSample = 3

func (c *Core) forgetEndedSeats() {
	checked := 0
	for key := range c.idle.seats {
		if !c.holds(key) {
			delete(c.idle.seats, key)
		}
		checked++
		if checked == idleSample {
			return
		}
	}
}

// lastUse is the unix second at which the newest counted slot of a place begins. Without slots it is the beginning of
// the newest counted day, and 0 without any use.
func (c *Core) lastUse(at place, st *seat) int64 {
	slot := min(c.lastSlot(at, st.item), c.slot()) // a device's clock may be ahead
	if slot == 0 {
		return int64(st.lastDay) * calendar.DaySeconds
	}
	return int64(slot) * protocol.SlotSeconds
}

// lastUse is the newest use of an item through any project.
func (s *clientSeats) lastUse(item uint32) (last int64) {
	s.each(func(at place, st *seat) bool {
		if st.item == item {
			last = max(last, s.core.lastUse(at, st))
		}
		return true
	})
	return last
}

// idleSeconds is for how long the seat in a place is known to be held without reported use. It is nil unless the seat
// is floating and held, and where silence means nothing: for a lent seat, and for an item without any reports. Only the
// node that leads knows when a seat was taken.
func (s *clientSeats) idleSeconds(at place) *int64 {
	c, st := s.core, s.core.seatAt(at)
	item := c.catalog.ItemAt(st.item)
	if !c.leading || item == nil || !item.ChargeWay.BySlot() || !st.held(c.second) {
		return nil
	}
	if c.loans.at(at) != (loan{}) || item.Usage.Reports.Load() == 0 {
		return nil
	}
	taken := cmp.Or(s.taken(st.item), c.idle.began, c.second)
	since := max(int64(taken), s.lastUse(st.item)+protocol.SlotSeconds)
	return new(max(0, c.now-since))
}

// taken is the unix second at which the client took its floating seat, 0 if that is not known.
func (s *clientSeats) taken(item uint32) uint32 {
	return s.core.idle.seats[seatKey{s.cl.row.uuid, item}].taken
}

func (c *Core) holds(key seatKey) bool {
	seats := c.clientSeats(&key.uuid)
	_, held := seats.held(key.item)
	return held != nil
}

// yieldsSeat says whether a held seat goes to a waiter instead of being renewed.
func (c *Core) yieldsSeat(p *catalog.Project, item *catalog.Item, uuid [16]byte) bool {
	q, key := c.queues.of(item.Ordinal), seatKey{uuid, item.Ordinal}
	since := c.idle.seats[key].ruled
	from := c.now - p.IdleSeconds
	if q == nil || p.IdleSeconds == 0 || since == 0 || int64(since) > from || c.usedSince(key, Slot.At(from)) {
		return false
	}
	c.offerSeats()
	return c.loanOf(&uuid, item.Ordinal) == loan{} && c.seatsLeft(q, item, p) == 0 && c.wantsMore(q, item, uuid)
}

// usedSince says whether a client has reported use of an item for a slot or a later one.
func (c *Core) usedSince(key seatKey, first uint32) (used bool) {
	seats := c.clientSeats(&key.uuid)
	seats.each(func(at place, st *seat) bool {
		used = st.item == key.item && c.usedIn(at, key.item, slotRun{first, c.slot() + 1})
		return !used
	})
	return used
}

// wantsMore says whether a queue needs more seats than it gets from the other idle ones that are about to end.
func (c *Core) wantsMore(q *queue, item *catalog.Item, uuid [16]byte) bool {
	maps.DeleteFunc(q.ending, func(uuid [16]byte, _ uint32) bool { return !c.holds(seatKey{uuid, q.item}) })
	coming, needed := q.kept, uint64(0)
	for other, seats := range q.ending {
		if other != uuid {
			coming += uint64(seats)
		}
	}
	for _, w := range q.waiters {
		if w.uuid != uuid { // it may wait for another module
			needed += c.needs(w, item)
		}
		if needed > coming {
			return true
		}
	}
	return false
}

// noteYielded remembers a seat whose renewal was refused, so that one waiter ends one idle seat.
func (c *Core) noteYielded(m match, uuid [16]byte) {
	if m.cause != protocol.CauseIdle {
		return
	}
	q, seats := c.queues.of(m.item.Ordinal), c.clientSeats(&uuid)
	if q.ending == nil {
		q.ending = map[[16]byte]uint32{}
	}
	_, held := seats.held(q.item)
	q.ending[uuid] = held.weight()
}
