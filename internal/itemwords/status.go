package itemwords

import (
	"muster/internal/words"
	"muster/license"
)

// The states of an item. The admin API has them in its field "state".
const (
	NotYet    = "not yet effective"
	Active    = "active"
	InGrace   = "in grace"
	Expired   = "expired"
	Revoked   = "revoked"
	Suspended = "suspended"
)

// StateAt is the state that an item's terms give it at a Unix second.
func StateAt(it *license.Item, now int64) string {
	switch {
	case it.Revoked:
		return Revoked
	case now < it.Start:
		return NotYet
	case now < it.Expiry:
		return Active
	case now < it.End():
		return InGrace
	}
	return Expired
}

// Tones are the colors of a status, as the portals' style sheet names them.
const (
	Good = "good" // green
	Near = "near" // amber
	Bad  = "bad"  // red
	Idle = "idle" // gray
)

// ToneOf is the color of a state. It is red while somebody has to act, and gray before and after an item's time.
func ToneOf(state string) string {
	switch state {
	case Active:
		return Good
	case NotYet, Expired:
		return Idle
	}
	return Bad
}

// Facts are what the words for an item depend on, beside its terms.
type Facts struct {
	State    string
	Trial    bool
	Used     uint64 // seats held, or scans or pages charged
	SetAside uint64 // scans or pages that only the devices which hold them can use [SCAN-4]
	Waiting  uint64 // devices in the queue
	Surplus  uint64 // seats beyond a limit [SEAT-1]
	Overuse  uint64 // units drawn from the overuse budget
}

// Serves reports whether devices can use the item.
func (f Facts) Serves() bool { return f.State == Active || f.State == InGrace }

// Status is how an item stands.
type Status struct {
	Gauge Gauge
	Badge string // in a word or two, such as "full"
	Tone  string
	// Effect is what the use means for the next device, such as "New devices are refused."; it may be empty.
	Effect string
	Time   string // such as "The trial runs until 25 Jan 2027."
}

// StatusOf describes an item.
func StatusOf(it *license.Item, f Facts) Status {
	s := Status{Gauge: gaugeOf(it, f), Badge: f.State, Tone: ToneOf(f.State), Time: TimeOf(it, f)}
	if f.Serves() {
		s.Effect = effectOf(it, s.Gauge, f.SetAside)
	}
	switch {
	case f.Surplus > 0 && f.Serves():
		s.Badge, s.Tone, s.Effect = "over the limit", Bad, Surplus(f.Surplus)+"."
	case f.State != Active:
	case s.Gauge.Full:
		s.Badge, s.Tone = "full", Bad
		if it.ChargeWay.Metered() {
			s.Badge = "used up"
		}
	case s.Gauge.Spent() && HasBudget(it):
		s.Badge, s.Tone = "budget spent", Bad
	case s.Gauge.Spent():
		s.Badge, s.Tone = "on tolerance", Near
	case f.SetAside > 0 && f.Used+f.SetAside >= it.Quota:
		s.Badge, s.Tone = "all set aside", Near
	case s.Gauge.Percent >= NearPercent:
		s.Badge, s.Tone = "nearly full", Near
	}
	return s
}

// Surplus says what happens to seats beyond a quota, a cap or a reserve.
func Surplus(seats uint64) string {
	return words.Plural(seats, "seat is", "seats are") + " over the limit and will not be renewed"
}

// Sentence is the whole status: "2 of 3 in use. The license runs until 25 Dec 2027."
func (s Status) Sentence() string {
	if !s.Gauge.Serves {
		return s.Time
	}
	if s.Effect == "" {
		return s.Gauge.Text() + ". " + s.Time
	}
	return s.Gauge.Text() + ". " + s.Effect + " " + s.Time
}

func effectOf(it *license.Item, g Gauge, setAside uint64) string {
	unit := UnitOf(it)
	switch {
	case g.Unlimited:
		return ""
	case g.Waiting > 0:
		return "Seats go to those who wait, in order."
	case HasBudget(it) && g.Spent():
		return "Only " + Quantity(it) + " can be used now."
	case HasBudget(it):
		return "Use above " + Quantity(it) + " draws on them."
	case g.Full && IsFloating(it):
		return "Further " + unit.Many + " wait or are refused."
	case g.Full && it.ChargeWay.Metered():
		return "Devices are refused."
	case g.Full:
		return "New " + unit.Many + " are refused."
	case g.Spent():
		return "The license tolerates up to " + words.Number(it.Limit()) + "."
	case setAside > 0 && g.Used+setAside >= g.Quota:
		return "The rest is set aside for devices, so further ones are refused."
	case setAside > 0:
		return words.Plural(g.Quota-g.Used-setAside, "is", "are") + " left, and " + words.Number(setAside) + " set aside."
	case it.ChargeWay.Metered():
		return words.Plural(g.Quota-g.Used, "is", "are") + " left."
	case it.MachinesPerUser > 0:
		return "Each user may have " + words.Plural(it.MachinesPerUser, "machine", "machines") + "."
	case it.MachineBound && it.ChargeWay.Period() > 0:
		return "Each seat stays on its machine."
	}
	return ""
}

// TimeOf is the sentence about an item's time: "The trial ended on 25 Jan 2027."
func TimeOf(it *license.Item, f Facts) string {
	subject := "The license"
	if f.Trial {
		subject = "The trial"
	}
	switch {
	case f.State == Revoked:
		return "The vendor has revoked this item."
	case f.State == Suspended:
		return subject + " is suspended."
	case f.State == NotYet:
		return subject + " starts on " + FirstDay(it.Start) + "."
	case f.State == Expired:
		return subject + " ended on " + LastDay(it.Expiry) + "."
	case f.State == InGrace:
		return subject + " ended on " + LastDay(it.Expiry) + " and " + KeepsWorking(it.End()) + "."
	case Endless(it.Expiry):
		return subject + " has " + NoEnd + "."
	}
	return subject + " runs " + Lasts(it.Expiry) + "."
}
