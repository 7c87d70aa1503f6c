package engine

import (
	"muster/internal/calendar"
	"muster/internal/quota"
	"muster/protocol"
)

// How long counter rows are kept [SOLD-5]. A full table gives up history early, the finest first. A row that a decision
// reads is never given up: if only such rows are left, the table grows beyond its limit.

// tier is a group of counter rows that are kept equally long.
type tier uint8

// The tiers, in the order in which they are given up. The numbers are frozen, see horizonsKey.
const (
	tierUseSlots tier = iota
	tierHours
	tierDays
	tierSeatSlots // of Concurrency: a late report draws overuse by them
	tierFreed     // see spanFreed
	tiers
)

// retention is for how many seconds the rows of a tier are kept.
type retention struct {
	bucket int64 // the time that one row is about
	usual  int64
	least  int64 // in a full table
}

const (
	oneDay  = calendar.DaySeconds
	forEver = 1 << 62
)

var retentions = [tiers]retention{
	tierUseSlots:  {counterValues * protocol.SlotSeconds, 35 * oneDay, oneDay},
	tierHours:     {counterValues * 3600, 400 * oneDay, 35 * oneDay}, // a late report of a strict item reads its hour
	tierDays:      {counterValues * oneDay, forEver, 800 * oneDay},   // a year's report compares two years
	tierSeatSlots: {counterValues * protocol.SlotSeconds, 35 * oneDay, 35 * oneDay},
	tierFreed:     {oneDay, 450 * oneDay, 450 * oneDay}, // freeDays, and SetBackMax
}

// firstAt is the first bucket that does not end before a unix second.
func (t tier) firstAt(second int64) uint32 { return uint32(max(0, second-1) / retentions[t].bucket) }

// firstUsual is the first bucket whose time is not over.
func (t tier) firstUsual(now int64) uint32 { return t.firstAt(now - retentions[t].usual) }

// firstNeeded is the first bucket that a full table keeps.
func (t tier) firstNeeded(now int64) uint32 { return t.firstAt(now - retentions[t].least) }

func tierOf(m Measure, g Grain) tier {
	switch {
	case g == Day:
		return tierDays
	case g == Hour:
		return tierHours
	case m == Concurrency:
		return tierSeatSlots
	}
	return tierUseSlots
}

// tier returns the tier of a key; ages is false for totals and notes.
func (k *counterKey) tier() (t tier, ages bool) {
	if g, series := k.grain(); series {
		return tierOf(k.measure(), g), true
	}
	return tierFreed, k.span == spanFreed
}

// over says that the time of a row has passed: no report can name it.
func (k *counterKey) over(now int64) bool {
	t, ages := k.tier()
	return ages && k.bucket < t.firstUsual(now)
}

// inPeriod says whether a row is part of the sum that a quota is compared with. An item's last period can be very old.
func (c *counters) inPeriod(k counterKey) bool {
	if t, _ := k.tier(); t != tierDays || sumFor(&quota.Use{}, k.measure()) == nil {
		return false
	}
	period := c.shares.itemState(k.item).period
	return k.bucket*counterValues < period.next && (k.bucket+1)*counterValues > period.first
}

// givenUp says that a key lies in the history that was given up, so that it gets no new row.
func (c *counters) givenUp(k counterKey) bool {
	t, ages := k.tier()
	return ages && k.bucket < t.firstNeeded(c.now) && uint64(k.bucket) < c.value(horizonsKey, int(t)) && !c.inPeriod(k)
}

// rowsTaken is what counts against the limit.
func (c *counters) rowsTaken() uint32 { return c.counterTable.Rows() - c.keys.notes }

// rowsInUse leaves out the rows whose time is over.
func (c *counters) rowsInUse() uint32 {
	n := c.rowsTaken()
	for t := range tiers {
		n -= c.keys.aged[t].before(t.firstUsual(c.now))
	}
	return n
}

// nextCounter is the row for a new key: one whose time is over, one of the history of a full table, or a new one.
func (c *counters) nextCounter() uint32 {
	row, ok := c.giveUp(tier.firstUsual)
	if !ok {
		row, ok = c.overNote()
	}
	if !ok && c.rowsTaken() >= c.limit && c.mayShorten {
		row, ok = c.giveUp(tier.firstNeeded)
	}
	if !ok {
		return c.counterTable.Rows()
	}
	return row
}

// giveUp takes the least valuable row before the first bucket that its tier keeps. The loss is marked even if the row's
// time is over, since the clock may be wrong.
func (c *counters) giveUp(firstKept func(t tier, now int64) uint32) (row uint32, ok bool) {
	for t := range tiers {
		if row, ok := c.oldest(t, firstKept(t, c.now)); ok {
			c.raiseMark(horizonsKey, uint8(t), c.counter(row).key.bucket+1)
			c.rowsGivenUp++
			return row, true
		}
	}
	return 0, false
}

// oldest finds a row of a tier in a bucket before end.
func (c *counters) oldest(t tier, end uint32) (row uint32, ok bool) {
	return c.keys.aged[t].oldest(end, func(row, bucket uint32) bool {
		k := c.counter(row).key
		of, ages := k.tier()
		return ages && of == t && k.bucket == bucket && !c.inPeriod(k)
	})
}

// overNote finds a row with a note for others whose time is over, see cluster_import.go. It looks at some rows
// at a time, for there may be many.
func (c *counters) overNote() (row uint32, ok bool) {
	if c.separatedAt == 0 || c.now < int64(c.separatedAt)+mergeSeconds {
		return 0, false
	}
	for end := min(c.counterTable.Rows(), c.notesFrom+100); c.notesFrom < end; c.notesFrom++ {
		if k := c.counter(c.notesFrom).key; k.expires() {
			return c.notesFrom, true
		}
	}
	return 0, false
}
