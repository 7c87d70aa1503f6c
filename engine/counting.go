package engine

import (
	"sync/atomic"

	"muster/engine/catalog"
)

// Since when demand, refusals and use by device are counted [STAT-5]. Older releases count none of them, so a cluster
// begins when all its nodes are upgraded.

// CountingSince is the first level at which every node counts them.
const CountingSince = catalog.Level8

var countingKey = counterKey{span: spanHistory, bucket: 3}

// Values of countingKey. Times are unix seconds.
const (
	countingFrom    = iota // of demand and refusals; 0: not yet, 1: always
	useFrom                // the same for use by device
	usePausedAt            // when the server got too many devices, 0: it has not
	useOff                 // 1: the operator has switched it off
	useDayHorizon          // the end of the newest day that has lost a page
	useMonthHorizon        // the same for months
)

func horizonOf(p UsePeriod) uint8 {
	if p.IsMonth() {
		return useMonthHorizon
	}
	return useDayHorizon
}

// counting is what the current batch counts.
type counting struct {
	active, byDevice bool
	unused           bool        // no device had asked before the batch
	began            atomic.Bool // see [Core.NeedsNewFormat]
}

func (c *Core) beginCounting() {
	n := &c.counting
	n.active, n.unused = c.Agreed() >= CountingSince, c.detailTable.Rows() == 0
	n.byDevice = n.active && c.Clients() <= c.uses.limits[servedGroup] && c.CountsUseByDevice()
}

// markCounting notes when the counting begins or pauses, in a batch that has effects anyway.
func (c *Core) markCounting() {
	n, x := &c.counting, &c.counters
	if !n.active || c.detailTable.Rows() == 0 {
		return
	}
	marks, from := x.valuesOf(countingKey), c.second
	if n.unused {
		from = 1
	}
	if marks[countingFrom] == 0 {
		x.setMark(countingKey, countingFrom, from)
		n.began.Store(true)
	}
	switch running := marks[useFrom] != 0 && marks[usePausedAt] == 0; {
	case n.byDevice && !running:
		x.setMark(countingKey, useFrom, from)
		x.setMark(countingKey, usePausedAt, 0)
	case !n.byDevice && running:
		x.setMark(countingKey, usePausedAt, c.second)
	}
}

// countedFrom reads countingFrom or useFrom. Before the counting has begun, that is the next second.
func (c *Core) countedFrom(mark int) int64 {
	from := int64(c.counters.value(countingKey, mark))
	switch {
	case from == 1 || c.detailTable.Rows() == 0:
		return 0
	case from == 0:
		return c.now + 1
	}
	return from
}

// NeedsNewFormat says whether the state has had a row that 1.1.0 can't read. Any goroutine of the node that
// leads may call it.
func (c *Core) NeedsNewFormat() bool { return c.HasPackedSlots() || c.counting.began.Load() }

// hasCounted says whether the counting has begun.
func (c *Core) hasCounted() bool { return c.counters.value(countingKey, countingFrom) != 0 }

// CountsUseByDevice is the operator's setting.
func (c *Core) CountsUseByDevice() bool { return c.counters.value(countingKey, useOff) == 0 }

// CountUseByDevice changes the setting. Switching it off deletes the use of all devices.
func (c *Core) CountUseByDevice(on bool) error {
	c.MustLead()
	switch {
	case !c.counting.active:
		return catalog.Refuse(catalog.ErrConflict, "",
			"a node of the cluster runs an older release, which does not count use by device: upgrade all nodes first")
	case on == c.CountsUseByDevice():
	case on:
		c.counters.setMark(countingKey, useOff, 0)
	default:
		c.counters.setMark(countingKey, useOff, 1)
		if c.useTable.Rows() > 0 {
			c.write(&useDeletedEffect{})
		}
	}
	if !on { // also if it was off: release 1.2 left the rows in the files
		c.NoteErasure()
	}
	c.beginCounting()
	return nil
}

// UseGap is a reason why a period lacks the use of some devices.
type UseGap uint8

// The reasons.
const (
	NoUseGap       UseGap = iota
	UseSwitchedOff        // by the operator
	UseNotUpgraded        // a node of the cluster runs an older release
	UseTooManyDevices
	UseExpired
	UseBeganLater // see [Core.UseCountedFrom]
	UsePeriodFull
	UseTooManyRefused // only devices that were never served are missing
)

// HasAllServed says whether the period has every device that was served.
func (g UseGap) HasAllServed() bool { return g == NoUseGap || g == UseTooManyRefused }

// UseCountedFrom is the unix second since which use by device is counted; 0: always.
func (c *Core) UseCountedFrom() int64 { return c.countedFrom(useFrom) }

// countedByDevice says whether a report that arrived at a unix second was counted for its device.
func (c *Core) countedByDevice(second int64) bool {
	paused := int64(c.counters.value(countingKey, usePausedAt))
	return second >= c.UseCountedFrom() && (paused == 0 || second <= paused)
}

// UseRowsMax is the limit of devices, and of the served devices' rows in a period.
func (c *Core) UseRowsMax() uint32 { return c.uses.limits[servedGroup] }

// UseGapIn says whether a period has the use of all devices.
func (c *Core) UseGapIn(p UsePeriod) UseGap {
	marks := c.counters.valuesOf(countingKey)
	switch {
	case marks[useOff] != 0:
		return UseSwitchedOff
	case c.Agreed() < CountingSince:
		return UseNotUpgraded
	case c.Clients() > c.UseRowsMax() && int64(marks[usePausedAt]) < (p+1).Start()+LateSeconds:
		return UseTooManyDevices
	case p.expired(c.day()) || p.Start() < int64(marks[horizonOf(p)]):
		return UseExpired
	case p.Start() < c.UseCountedFrom():
		return UseBeganLater
	case c.uses.rowsOf(p, servedGroup) >= c.uses.limits[servedGroup]:
		return UsePeriodFull
	case c.uses.rowsOf(p, refusedGroup) >= c.uses.limits[refusedGroup]:
		return UseTooManyRefused
	}
	return NoUseGap
}
