package engine

import (
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/quota"
	"muster/protocol"
)

// weight is what a seat counts for in a slot, and while it is held: its
// instances, or one.
func (s *seat) weight() uint32 { return max(1, s.instances()) }

// instances are those of concurrent-instance, else 0.
func (s *seat) instances() uint32 {
	if s.flags&seatSingle != 0 {
		return 0
	}
	return uint32(s.detail)
}

// occupies is the seat's weight among the held ones until its grant ends.
func (s *seat) occupies() int32 {
	if s.flags&seatEnded != 0 {
		return 0
	}
	return int32(s.weight())
}

// strict says whether the item's overuse budget is spent [CDEV-3], [INST-3].
func (c *Core) strict(i *catalog.Item) bool {
	return i.ChargeWay.BySlot() && c.counters.overuse(i.Ordinal) >= i.OveruseSlots()
}

// countsBySlot says whether an item's use is the devices of a slot. Once it is strict and the grants from before are
// over, its use is the seats that are held at one moment: jobs that take turns in a slot are no overuse [SOLD-3].
func (c *Core) countsBySlot(i *catalog.Item) bool {
	return i.ChargeWay.BySlot() && (!c.strict(i) || i.OveruseSlots() > 0 && c.used(i) > i.Quota)
}

func (c *counters) overuse(item uint32) uint64 { return c.value(counterKey{item: item}, valueOveruse) }

// date puts report lines whose slot is no possible one into the slot of arrival:
// a wrong clock is no way not to be counted [SLOT-1]. It returns how many.
func (s *state) date(lines []protocol.Line) (undated uint64) {
	for i := range lines {
		at := int64(lines[i].Slot) * protocol.SlotSeconds
		if at < s.now-s.now%protocol.SlotSeconds-LateSeconds || at > s.now+AheadSeconds {
			lines[i].Slot = s.slot()
			undated++
		}
	}
	return undated
}

func (s *state) slot() uint32 { return uint32(s.now / protocol.SlotSeconds) }

// slotsPerDay is how many slots a day of UTC has.
const slotsPerDay = calendar.DaySeconds / protocol.SlotSeconds

// countSlots counts a seat once in each slot of a report, however many lines
// and reports there are for it.
func (c *Core) countSlots(item *catalog.Item, at place, st *seat, uuid *[16]byte, lines []protocol.Line) {
	for i := range lines {
		slot := lines[i].Slot
		if c.usedInSlot(at, st.item, slot) {
			continue
		}
		e := slotUseEffect{
			row: c.bitmapOf(at, st.item, slot/slotsPerRow), slot: slot,
			project: uint32(st.project), item: st.item, weight: st.weight(),
		}
		e.scope = c.firstIn(uuid, st, func(p place, other *seat) bool { return c.usedInSlot(p, st.item, slot) })
		before := c.counters.inSlot(0, st.item, slot)
		if overused := before > item.Quota && item.OveruseSlots() > 0; !overused && !c.countsBySlot(item) {
			c.countStrictSlot(item, e)
			continue
		}
		if e.scope&ofItem != 0 {
			e.overuse = uint32(quota.Above(before+uint64(e.weight), item.Quota) - quota.Above(before, item.Quota))
		}
		e.find(c)
		c.body = e.append(c.body)
		drawsOnBudget := e.overuse > 0 && !c.strict(item)
		e.apply(c)
		if drawsOnBudget && c.strict(item) { // from now on, the quota limits the seats
			c.reconsider(item.Ordinal)
		}
		c.raiseDemand(item)
		hour := Hour.At(int64(slot) * protocol.SlotSeconds)
		c.raise(0, st.item, hour, c.counters.inSlot(0, st.item, slot))
		c.raise(uint32(st.project), st.item, hour, c.counters.inSlot(uint32(st.project), st.item, slot))
	}
}

// countStrictSlot counts a seat in a slot, up to the most seats that were held at a time in its hour.
func (c *Core) countStrictSlot(item *catalog.Item, e slotUseEffect) {
	c.raisePeaks(item, e.project)
	count := func(project uint32) {
		hour := Hour.At(int64(e.slot) * protocol.SlotSeconds)
		c.raise(project, e.item, hour, uint64(e.weight))
		k, at := seriesKey(project, e.item, 0, Concurrency, Hour, hour)
		most := c.counters.value(k, int(at))
		if item.OveruseSlots() > 0 { // the peak may be from before the budget was spent
			most = min(most, item.Quota)
		}
		left := quota.Above(most, c.counters.inSlot(project, e.item, e.slot))
		if left > 0 {
			c.countCell(c.counters.series(project, e.item, 0, Concurrency, Slot, e.slot), min(left, uint64(e.weight)))
		}
	}
	count(e.project)
	if e.scope&ofItem != 0 {
		count(0)
	}
	e.scope = 0 // the effect only marks the seat as counted
	e.find(c)
	c.body = e.append(c.body)
	e.apply(c)
}

// inSlot is how many devices or instances were counted in a slot, project 0
// being all.
func (c *counters) inSlot(project, item, slot uint32) uint64 {
	k, at := seriesKey(project, item, 0, Concurrency, Slot, slot)
	return c.value(k, int(at))
}
