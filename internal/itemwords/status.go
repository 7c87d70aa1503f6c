package itemwords

import (
	"slices"
	"strings"

	"muster/internal/quota"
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
	RunsOut  string // the day on which the forecast leaves no room, as YYYY-MM-DD; empty if the quota lasts

	// Other items that serve the same requests [STAT-8].
	Supply    Supply
	Fallback  string // has room when this item is full
	Successor string // serves after the end of this item
	Renewed   bool   // the successor replaces it in full
}

// Serves reports whether devices can use the item.
func (f Facts) Serves() bool { return f.State == Active || f.State == InGrace }

// Status is how an item stands.
type Status struct {
	Gauge    Gauge
	Badge    string // in a word or two, such as "full"
	Tone     string
	UseTone  string // the color by use alone, without state and forecast; empty if the item does not serve
	Together string // the use of its supply, such as "12 of 20 in use across 2 items"; it may be empty
	Forecast string // such as "At this pace, it runs out around 3 Mar 2027."; it may be empty
	// Effect is what the use means for the next device, such as "New devices are refused."; it may be empty.
	Effect string
	Time   string // such as "The trial runs until 25 Jan 2027."
}

// StatusOf describes an item.
func StatusOf(it *license.Item, f Facts) Status {
	s := Status{Gauge: gaugeOf(it, f), Time: TimeOf(it, f)}
	if f.Serves() {
		s.describeUse(it, f)
	}
	if f.Successor != "" {
		s.Time += " " + words.Sentence(Succeeds(f.Successor, f.Renewed))
	}
	s.Tone = s.UseTone
	switch {
	case f.Surplus > 0 && f.Serves():
	case f.State == InGrace && f.Renewed:
		s.Badge, s.Tone = "renewed", Idle
	case f.State != Active:
		s.Badge, s.Tone = f.State, ToneOf(f.State)
	case f.RunsOut != "" && (s.Tone == Good || s.Tone == Idle):
		s.Badge, s.Tone = "runs out", Near
		s.Forecast = "At this pace, it runs out around " + words.Date(f.RunsOut) + "."
	}
	return s
}

// describeUse judges the use of an item that serves.
func (s *Status) describeUse(it *license.Item, f Facts) {
	if f.Surplus > 0 {
		s.Badge, s.UseTone, s.Effect = "over the limit", Bad, Surplus(f.Surplus)+"."
		return
	}
	own := quota.Level{Used: s.Gauge.Used, SetAside: f.SetAside, Quota: s.Gauge.Quota, Limit: it.Limit()}
	if f.Supply.Items > 1 {
		s.judgeSupply(it, f)
	} else {
		s.judge(it, s.Gauge, own)
	}
	if f.Fallback != "" && own.Left() == 0 {
		s.handOver(it, f)
	}
	s.Gauge.Covered = f.Fallback != "" && (s.UseTone == Good || s.UseTone == Idle)
}

// judge sets the badge, the color and the effect that follow from a gauge and its level.
func (s *Status) judge(it *license.Item, g Gauge, level quota.Level) {
	s.Badge, s.UseTone, s.Effect = Active, Good, effectOf(it, g, level)
	switch {
	case g.Full && HasBudget(it):
		s.Badge, s.UseTone = "full", Bad
	case g.Full || g.Spent() && HasBudget(it):
		s.Badge, s.UseTone = spentBadge(it), Bad
	case g.Spent():
		s.Badge, s.UseTone = "on tolerance", Near
	case level.SetAside > 0 && level.Left() == 0:
		s.Badge, s.UseTone = "all set aside", Near
	case g.Percent >= NearPercent:
		s.Badge, s.UseTone = "nearly full", Near
	}
}

func spentBadge(it *license.Item) string {
	switch {
	case it.ChargeWay.Metered():
		return "used up"
	case HasBudget(it):
		return "budget spent"
	}
	return "full"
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
	use := s.Gauge.Text()
	if s.Together != "" {
		use += "; " + s.Together
	}
	parts := []string{use + ".", s.Effect, s.Forecast, s.Time}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

func effectOf(it *license.Item, g Gauge, level quota.Level) string {
	unit, setAside := UnitOf(it), level.SetAside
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
		return "The license tolerates up to " + words.Number(level.Limit) + "."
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
