package engine

import (
	"muster/engine/catalog"
	"muster/protocol"
)

// Credits of a quota that starts again [SCAN-4], [PER-1]. A credit is charged to the period in which it was set aside,
// so it lapses at the end of that period. The grant goes on: a device without contact does not stop at midnight. At its
// next contact, the rest of the credit moves into the present period if that has room. Otherwise the earlier period
// pays for it.

// creditEnd is when a credit is charged whose grant lasts until a second.
func (c *Core) creditEnd(item *catalog.Item, until uint32) uint32 {
	if next := item.NextPeriod(c.now); next != 0 {
		return uint32(min(int64(until), next))
	}
	return until
}

// lapsed says whether a credit is charged to an earlier period.
func (c *Core) lapsed(r *creditRow) bool {
	return r.over != 0 && r.lastDay() < c.shares.itemState(r.item).period.first
}

// moveCredit sets a lapsed credit aside in the present period. It moves as a whole or not at all: the device may have
// used all of it.
func (c *Core) moveCredit(row uint32, item *catalog.Item, p *catalog.Project, until uint32) bool {
	to := *c.credit(row)
	if uint64(to.uses) > c.quotaLeft(item, p) {
		return false
	}
	to.project, to.until, to.over = p.Ordinal, c.creditEnd(item, until), 0
	c.setCredit(row, to)
	return true
}

// dateByCredit dates uses of a lapsed credit on its last day, unless the present period has room for them.
func (c *Core) dateByCredit(r *protocol.Request, item *catalog.Item, p *catalog.Project) {
	_, credit := c.creditOf(r.Stream-1, item.Ordinal)
	if credit == nil || p == nil || !c.lapsed(credit) {
		return
	}
	paid, left, period := uint64(credit.uses), c.quotaLeft(item, p), c.shares.itemState(item.Ordinal).period
	for i, l := range r.Lines {
		n, day := uint64(l.Count), l.Slot/slotsPerDay
		switch {
		case n > paid:
			return
		case period.has(day) && n <= left:
			left -= n
		case day > credit.lastDay():
			r.Lines[i].Slot = (credit.until - 1) / protocol.SlotSeconds
		}
		paid -= n
	}
}
