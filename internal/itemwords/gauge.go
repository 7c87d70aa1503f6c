package itemwords

import (
	"muster/internal/words"
	"muster/license"
)

// NearPercent is the use from which an item is worth a look.
const NearPercent = 80

// Gauge is how much of an item is used. For an item with an overuse budget, it shows that budget.
type Gauge struct {
	Used, Quota uint64
	Percent     uint64 // rounded down
	Words       string // after "3 of 5", such as "in use" or "scans used this month"
	Waiting     uint64
	Unlimited   bool
	Serves      bool // devices can use the item
	Full        bool // the tolerance is used too, so the next device gets no grant
	Covered     bool // other items have room, so a full bar is no warning
}

// IsFloating reports whether an item counts what is used at the same time, and permits nothing above its quota.
func IsFloating(it *license.Item) bool { return it.ChargeWay.BySlot() && it.OveruseSlots() == 0 }

// HasBudget reports whether an item may be used above its quota while its overuse budget lasts [CDEV-2].
func HasBudget(it *license.Item) bool { return it.ChargeWay.BySlot() && it.OveruseSlots() > 0 }

func gaugeOf(it *license.Item, f Facts) Gauge {
	unit, seats := UnitOf(it).Many, "user seats"
	if it.Quota == 1 {
		unit, seats = UnitOf(it).One, "user seat"
	}
	g := Gauge{Used: f.Used, Quota: it.Quota, Words: unit + " in use", Waiting: f.Waiting, Serves: f.Serves()}
	full := f.Used >= it.Limit()
	switch {
	case it.ChargeWay == license.Domain:
		g.Words, g.Unlimited, full = "devices in use", true, false
	case it.ChargeWay.Metered():
		g.Words = unit + " used"
		if every := it.Every.String(); every != "" {
			g.Words += " this " + every
		}
	case HasBudget(it):
		g.Used, g.Quota, g.Words, full = f.Overuse, it.OveruseSlots(), "overuse units used", f.Waiting > 0
	case IsFloating(it) && !it.IsTokenPool():
		g.Words, full = "in use", f.Used >= it.Quota // no tolerance counts here
	case it.MachinesPerUser > 0:
		g.Words = seats + " taken"
	}
	if g.Quota > 0 && !g.Unlimited {
		g.Percent = g.Used * 100 / g.Quota
	}
	g.Full = full && g.Serves
	return g
}

// Spent reports whether the quota is reached. A tolerance may be left.
func (g Gauge) Spent() bool { return g.Percent >= 100 }

// Tone is the color of the bar: good, near, full or idle.
func (g Gauge) Tone() string {
	switch {
	case !g.Serves || g.Covered && g.Percent >= NearPercent:
		return Idle
	case g.Spent() || g.Full:
		return "full"
	case g.Percent >= NearPercent:
		return Near
	}
	return Good
}

// Text is the gauge in words: "3 of 3 in use, 2 waiting".
func (g Gauge) Text() string { return words.Number(g.Used) + " " + g.Rest() }

// Rest is Text after its first number.
func (g Gauge) Rest() string {
	if g.Unlimited {
		return g.Words + ", no limit"
	}
	text := "of " + words.Number(g.Quota) + " " + g.Words
	if g.Waiting > 0 {
		text += ", " + words.Number(g.Waiting) + " waiting"
	}
	return text
}

// UseInPeriod is the use of a past period in words: "up to 3 of 3 in use", "755 scans used". For seats, used is the
// most at a time.
func UseInPeriod(it *license.Item, used uint64) string {
	switch {
	case it.ChargeWay.Metered():
		return UnitOf(it).Count(used) + " used"
	case it.ChargeWay == license.Domain:
		return "no limit"
	}
	peak := *it
	peak.OveruseBudget = 0 // the seats are meant, not the budget
	text := gaugeOf(&peak, Facts{Used: used}).Text()
	if used > 0 {
		return "up to " + text
	}
	return text
}
