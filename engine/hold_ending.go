package engine

import (
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// How holds end, and how their seats follow.

// holdSum describes the counted holds of a seat. Times are unix seconds.
type holdSum struct {
	weight           uint64
	until, lentUntil uint32
}

func (c *Core) sumHolds(seats *clientSeats, item uint32) (sum holdSum) {
	var weight holdWeight
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if uint32(h.item) == item && h.counted(c.second) {
			weight.add(h)
			sum.until, sum.lentUntil = max(sum.until, h.until), max(sum.lentUntil, h.loan().borrowed)
		}
	}
	sum.weight = weight.total()
	return sum
}

// moduleHold finds a client's hold for a module of an item. It is nil if there is none, or if it has expired.
func (c *Core) moduleHold(seats *clientSeats, item uint32, module uint16) (holdPlace, *hold) {
	for at, h := range c.holdIndex.of(seats.cl.primary) {
		if uint32(h.item) == item && h.module == module && h.until > c.second {
			return at, h
		}
	}
	return 0, nil
}

// endHolds flags the holds of a seat that ends as a whole.
func (c *Core) endHolds(seats *clientSeats, item uint32, flag uint16) {
	for at, h := range c.holdIndex.of(seats.cl.primary) {
		if uint32(h.item) == item && h.counted(c.second) {
			c.endHold(seats, at, h, flag)
		}
	}
}

func (c *Core) endHold(seats *clientSeats, at holdPlace, h *hold, flag uint16) {
	ended := *h
	ended.flags |= flag
	c.setHold(seats.cl.primary, at, h, ended)
}

// releaseModule gives back one module of a seat, and the seat with its last one. It reports whether FreeCap keeps the
// tokens taken.
func (c *Core) releaseModule(seats *clientSeats, item *catalog.Item, module uint16) (kept bool) {
	at, h := c.moduleHold(seats, item.Ordinal, module)
	if h == nil || !h.counted(c.second) {
		return false
	}
	if h.flags&holdLent != 0 && item.FreeCap >= 0 && !c.freeEarly(item) {
		return true
	}
	c.endHold(seats, at, h, holdReleased)
	if !c.fitSeat(seats, item) {
		place, st := seats.held(item.Ordinal)
		c.endLoan(place)
		c.giveBack(seats, place, *st)
	}
	return false
}

// fitSeat gives a held seat the weight, the end and the loan of its holds. It returns false if the seat has none.
func (c *Core) fitSeat(seats *clientSeats, item *catalog.Item) bool {
	at, held := seats.held(item.Ordinal)
	sum := c.sumHolds(seats, item.Ordinal)
	if held == nil || sum.weight == 0 {
		return false
	}
	if item.IsTokenPool() {
		c.fitLoan(seats, at, sum.lentUntil)
	}
	st := *held
	st.detail, st.activeUntil = uint16(sum.weight), sum.until
	if st != *held {
		c.takeBackHeld(&seats.cl.row.uuid, item)
		c.shareInstances(seats, at, &st)
		c.setSeat(at, st)
		c.bookHeld(&seats.cl.row.uuid, item)
	}
	return true
}

// fitLoan keeps of a seat's loan what its borrowed modules need.
func (c *Core) fitLoan(seats *clientSeats, at place, until uint32) {
	l, all := c.loans.at(at), c.loans.borrowers(at)
	if l.borrowed == 0 || l.licensed != 0 {
		return
	}
	if until == 0 {
		c.endLoan(at)
		return
	}
	list := slices.DeleteFunc(slices.Clone(all), func(b borrower) bool {
		_, h := c.moduleHold(seats, l.item, b.module())
		return h == nil || !h.counted(c.second)
	})
	if l.borrowed != until || len(list) < len(all) {
		l.borrowed = until
		c.putLoan(at, l, list)
	}
}

// holdSweep goes through all holds after some have expired, since their seats may last longer.
type holdSweep struct {
	due      bool
	left     uint32 // rows that the pass under way has yet to visit
	from, to uint32 // it looks for holds that have expired after the first of these unix seconds
}

// holdRowsPerBatch takes a fraction of a millisecond.
const holdRowsPerBatch = 16 << 10

func (s *holdSweep) hasWork() bool { return s.due || s.left > 0 }

// passHolds lets time pass for holds, and does a bounded part of the sweep.
func (c *Core) passHolds() {
	x, s := &c.holdIndex, &c.holdIndex.sweep
	newSecond := x.pass()
	if !c.leading {
		return
	}
	if newSecond {
		for _, m := range x.modules { // a new hour begins with the tokens that are held
			c.raiseTokens(m.moduleKey)
		}
	}
	if s.due && s.left == 0 {
		*s = holdSweep{left: c.holdTable.Rows(), from: s.to, to: c.second}
	}
	for budget := holdRowsPerBatch; budget > 0 && s.left > 0 && !c.Full(); budget-- {
		s.left--
		c.sweepRow(c.holdRow(s.left), s.from)
	}
}

func (c *Core) sweepRow(row *holdRow, from uint32) {
	for i := range row.holds {
		if h := &row.holds[i]; h.counted(from) && h.until <= c.second {
			seats := c.seatsOfRow(row.owner)
			c.fitSeat(&seats, c.catalog.ItemAt(uint32(h.item)))
		}
	}
}

// missedEnd says whether a report names a module that has ended without its stream: it was freed, or another stream may
// have given it back [SEAT-2], [SOLD-6].
func (c *Core) missedEnd(d *Decision, row *deviceRow) bool {
	seats := c.seatsOfRow(d.Request.Stream - 1)
	if !seats.known {
		seats = c.clientSeats(&row.uuid)
	}
	_, h := c.moduleHold(&seats, d.Request.Item, d.module)
	return h != nil && (h.flags&holdFreed != 0 || h.flags&holdReleased != 0 && !row.isOnlyStream())
}

// freedModules are the grants that a client may still have for modules whose seat was freed.
func (c *Core) freedModules(seats *clientSeats) (list []protocol.EndedGrant) {
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if h.module == 0 || h.until <= c.second {
			continue
		}
		_, held := seats.held(uint32(h.item))
		if h.flags&holdFreed != 0 || held != nil && renewable(held) == nil {
			list = append(list, protocol.EndedGrant{Item: h.grantItem(), Revision: protocol.EveryRevision})
		}
	}
	return list
}

// grantItemFor is the number by which a client's grant for a check-in names an item, also after a revision has removed
// the module.
func (c *Core) grantItemFor(seats *clientSeats, item uint32, in *protocol.CheckIn) uint32 {
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if uint32(h.item) == item && h.module != 0 && h.until > c.second && catalog.AsksFor(in, c.catalog.ModuleName(h.module)) {
			return h.grantItem()
		}
	}
	return item
}

// leavesGrantsBehind says whether a freed client may still have grants on an item that a new one does not replace.
func (c *Core) leavesGrantsBehind(seats *clientSeats, wanted *hold) bool {
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if h.item == wanted.item && h.flags&holdFreed != 0 && h.until > c.second && !wanted.permits(h) {
			return true
		}
	}
	return false
}

// HeldModule is a module of a token pool that a client holds.
type HeldModule struct {
	Module   uint16 // ordinal
	Tokens   uint16
	Until    int64 // unix seconds
	Borrowed bool
}

// heldModules lists those of a client on an item, by their ordinals.
func (c *Core) heldModules(seats *clientSeats, item uint32) (list []HeldModule) {
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if uint32(h.item) == item && h.module != 0 && h.counted(c.second) {
			list = append(list, HeldModule{h.module, h.weight, int64(h.until), h.flags&holdLent != 0})
		}
	}
	slices.SortFunc(list, func(a, b HeldModule) int { return int(a.Module) - int(b.Module) })
	return list
}
