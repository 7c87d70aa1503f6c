package engine

import (
	"muster/engine/catalog"
	"muster/protocol"
)

// What a seat is worth that is given back. The device's files may have been copied
// before, and a copy goes on until the grant in them ends. Where a license limits how
// many seats of devices are free before that (FreeCap), later ones wait for that end
// [DEV-6]. Grants of servers and concurrent items last minutes: their seats never wait.

// release gives a seat back [CLI-6]. A stream that has not proved to be of the device
// gives back only what such streams have taken [CLI-10].
func (c *Core) release(d *Decision) {
	r := &d.Request
	row := c.next(d)
	if row == nil {
		return
	}
	c.step(d, r.Stream-1)
	seats := c.clientSeats(&r.UUID)
	if at, st := seats.held(r.Item); st != nil && st.flags&seatLeaving == 0 && (row.flags&flagUnproven == 0 || st.flags&seatUnproven != 0) {
		c.giveBack(at, *st)
	}
	d.Reply = Reply{Kind: protocol.KindAccepted, Seq: r.Seq}
}

func (c *Core) giveBack(at place, st seat) {
	if c.freeAtOnce(&st) {
		st.flags |= seatReleased
	} else {
		st.flags |= seatLeaving
		st.activeUntil = st.grantEnd()
	}
	c.setSeat(at, st)
}

// freeAtOnce says whether a seat that is given back may go to another client before
// its grant ends, and counts it.
func (c *Core) freeAtOnce(st *seat) bool {
	item := c.catalog.ItemAt(st.item)
	switch {
	case item == nil || !item.ProtectsSeats() || st.grantEnd() <= c.second:
		return true
	case c.counters.freedEarly(st.item) >= item.FreeCapSeats():
		return false
	}
	c.countFreed(st.item)
	return true
}

// noteWaiting remembers a seat that was loaded and waits for the end of its grant.
func (c *Core) noteWaiting(at place, s *seat) {
	if s.flags&seatLeaving != 0 && s.item != 0 && s.activeUntil > c.second {
		c.waiting = append(c.waiting, at)
	}
}

// releaseWaiting frees the seats that wait although their license does not say so. A
// server of before had all of them wait [FILE-6]. With many, it takes several batches.
func (c *Core) releaseWaiting() {
	for len(c.waiting) > 0 && !c.Full() {
		last := len(c.waiting) - 1
		at := c.waiting[last]
		c.waiting = c.waiting[:last]
		st := *c.seatAt(at)
		if item := c.catalog.ItemAt(st.item); st.flags&seatLeaving != 0 && item != nil && item.Product != "" && !item.ProtectsSeats() {
			st.flags = st.flags&^seatLeaving | seatReleased
			c.setSeat(at, st)
		}
	}
}

// noteGrant remembers when a grant on an item that counts devices ends.
func (s *seat) noteGrant(until uint32) {
	s.flags |= seatSingle
	s.detail = uint16((until - 1) / 86400)
}

// grantEnd is when the client's newest grant for the seat has ended for sure, to the
// day where reports have refreshed the seat since.
func (s *seat) grantEnd() uint32 {
	if s.flags&seatSingle == 0 {
		return s.activeUntil
	}
	return min(s.activeUntil, (uint32(s.detail)+1)*86400)
}

// grantUntil is when a grant that is given now for a seat ends: with the seat, or
// before, where the license says how long devices work offline [DEV-6].
func (c *Core) grantUntil(item *catalog.Item, st *seat) uint32 {
	if most := item.OfflineLimit(); item.ChargeWay.Period() > 0 && most > 0 {
		return uint32(min(int64(st.activeUntil), c.now+most))
	}
	return st.activeUntil
}

// freeDays is the time over which seats that are free early are capped [DEV-4].
const freeDays = 30

func (c *Core) countFreed(item uint32) {
	c.count(counterKey{item: item, bucket: c.day(), span: spanFreed}, 0, 1)
}

// freedEarly counts the seats of an item that were free before their grants ended,
// freed by hand or given back, today and in the 29 days before.
func (c *counters) freedEarly(item uint32) (n uint64) {
	for back := range uint32(freeDays) {
		n += c.value(counterKey{item: item, bucket: c.day() - back, span: spanFreed}, 0)
	}
	return n
}
