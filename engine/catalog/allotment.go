package catalog

import (
	"math"

	"muster/internal/quota"
	"muster/protocol"
)

// LimitAt is how much of the item can be taken after some overuse. A concurrent item has no limit until its overuse
// budget is spent [CDEV-1], [CDEV-3], [INST-1], [INST-3].
func (i *Item) LimitAt(overuse uint64) uint64 {
	switch {
	case !i.ChargeWay.BySlot():
		return i.Limit()
	case overuse >= i.OveruseSlots():
		return i.Quota
	}
	return math.MaxUint64
}

// HonorsReserves says whether holders give way to reserves of that sum. After a revision, more may be reserved than
// there is. Such reserves take no seat away.
func (i *Item) HonorsReserves(sum uint64) bool { return sum <= i.Quota }

// Allotment hands an item's seats to their holders again, within its limit, the caps and the reserves. The holders that
// get none are the surplus [SEAT-1].
type Allotment struct {
	catalog         *Catalog
	item            *Item
	limit           uint64
	taken, reserved uint64            // the sums of own and unused
	own, unused     map[uint32]uint64 // seats, and reserves without a holder, by project ordinal
}

// Allot begins an allotment, in which no seat is taken.
func (c *Catalog) Allot(i *Item, limit uint64) *Allotment {
	a := &Allotment{catalog: c, item: i, limit: limit, own: map[uint32]uint64{}, unused: map[uint32]uint64{}}
	for _, r := range c.Reserves(i) {
		a.unused[r.Project] = r.Amount
		a.reserved += r.Amount
	}
	if !i.HonorsReserves(a.reserved) {
		a.reserved = 0
		clear(a.unused)
	}
	return a
}

func (a *Allotment) left(project uint32) uint64 {
	s := quota.Stock{Limit: a.limit, Taken: a.taken, Reserved: a.reserved - a.unused[project], Own: a.own[project]}
	if p := a.catalog.ProjectAt(project); p != nil {
		s.Capped, s.Cap = true, p.CapOf(a.item)
	}
	return s.Left()
}

// Take gives a project some seats, all or none, and reports which.
func (a *Allotment) Take(project uint32, seats uint64) bool {
	if seats > a.left(project) {
		return false
	}
	fromReserve := min(seats, a.unused[project])
	a.unused[project] -= fromReserve
	a.reserved -= fromReserve
	a.own[project] += seats
	a.taken += seats
	return true
}

// Surplus is how many seats of an item are held beyond its limit, the caps and the reserves. An item that does not
// serve at that unix second has none.
func (c *Catalog) Surplus(i *Item, now int64) (surplus uint64) {
	if !i.TakesSeats() || i.Usage.Held.Load() == 0 || i.Validity(now) != protocol.OK {
		return 0
	}
	a := c.Allot(i, i.LimitAt(i.Usage.Overuse.Load()))
	for key, share := range i.Usage.shares.Range {
		project, held := key.(uint32), share.(*ShareUsage).Held.Load()
		stay := min(held, a.left(project))
		a.Take(project, stay)
		surplus += held - stay
	}
	return surplus
}

// RevisedTo is the item with the terms of another revision.
func (i *Item) RevisedTo(next *Item) *Item {
	revised := *i
	revised.Terms = next.Terms
	return &revised
}
