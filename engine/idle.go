package engine

import (
	"maps"

	"muster/engine/catalog"
	"muster/protocol"
)

// Idle seats [USER-3]. While a device waits, a project can take back a floating seat that has reported no use for a time.
// The seat is not renewed, and so goes to the waiter when its grant ends, within two slots: the quota holds throughout.

// seatKey names a client's seat on an item.
type seatKey struct {
	uuid [16]byte
	item uint32
}

// idleWatch knows since when seats are held, in projects that take idle ones back. It is memory of the node that leads:
// after a restart or a failover, the time starts again.
type idleWatch struct {
	since map[seatKey]uint32 // unix seconds
	kept  int                // entries after the last sweep
}

// watchIdle notes a granted check-in.
func (c *Core) watchIdle(p *catalog.Project, m match, uuid [16]byte) {
	w, key := &c.idle, seatKey{uuid, m.item.Ordinal}
	if p.IdleSeconds == 0 || !m.item.ChargeWay.BySlot() {
		delete(w.since, key)
		return
	}
	if q := c.queues.of(key.item); q != nil {
		delete(q.ending, uuid)
	}
	if _, known := w.since[key]; known && m.holds {
		return
	}
	if w.since == nil {
		w.since = map[seatKey]uint32{}
	}
	if len(w.since) > 2*w.kept {
		maps.DeleteFunc(w.since, func(key seatKey, _ uint32) bool { return !c.holds(key) })
		w.kept = len(w.since)
	}
	w.since[key] = c.second
}

func (c *Core) holds(key seatKey) bool {
	seats := c.clientSeats(&key.uuid)
	_, held := seats.held(key.item)
	return held != nil
}

// yieldsSeat says whether a held seat goes to a waiter instead of being renewed.
func (c *Core) yieldsSeat(p *catalog.Project, item *catalog.Item, uuid [16]byte) bool {
	q, key := c.queues.of(item.Ordinal), seatKey{uuid, item.Ordinal}
	since, watched := c.idle.since[key]
	from := c.now - p.IdleSeconds
	if q == nil || p.IdleSeconds == 0 || !watched || int64(since) > from || c.usedSince(key, Slot.At(from)) {
		return false
	}
	c.offerSeats()
	return c.seatsLeft(q, item, p) == 0 && c.wantsMore(q, item, uuid)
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
		if needed += c.needs(w, item); needed > coming {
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
