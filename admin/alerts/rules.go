package alerts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"muster/internal/calendar"
	"muster/internal/outbound"
	"muster/internal/problems"
)

// Rule is what a measure is held against.
type Rule string

// The rules. The names are used in stored state and in webhooks: they are frozen.
const (
	Seats      Rule = "seats"       // seats of a device or server item, of its quota [ALRT-1]
	DailySeats Rule = "daily-seats" // the same of device-daily, whose seats come and go every day [ALRT-1]
	Floating   Rule = "floating"    // the most floating seats in use within 24 hours, of the quota; with the thresholds of DailySeats [ALRT-1]
	Uses       Rule = "uses"        // scans or pages, of the quota [ALRT-2]
	Overuse    Rule = "overuse"     // device-slots or instance-slots, of the overuse budget [ALRT-3]
	Failures   Rule = "failures"    // refused devices of a project, of all in 24 hours [ALRT-4]
	Disputed   Rule = "disputed"    // scans or pages above the ceiling of a device, until the operator decides [SCAN-3]
	Surplus    Rule = "surplus"     // seats beyond the quota, a cap or a reserve [SEAT-1]
	Copied     Rule = "copied"      // other copies of the server's data that served devices in the last day
	Revision   Rule = "revision"    // a newer revision at the vendor that was not imported [LINK-3]
	Backup     Rule = "backup"      // the scheduled backup failed, or is overdue [OPS-5]
	RunsOut    Rule = "runs-out"    // days until uses, seats or the overuse budget run out, if that is before the item expires [PLAN-1]
	Expiry     Rule = "expiry"      // days until an item expires; 0: its grace begins [ALRT-5]
	Limit      Rule = "limit"       // rows of one of the server's tables, of its limit [SOLD-5]
	Problem    Rule = "problem"     // a lasting problem of the server: 1, or 2 when it is urgent [ACT-3]
)

// isEvent says whether any value above 0 meets the rule.
func (r Rule) isEvent() bool {
	return r == Disputed || r == Surplus || r == Copied || r == Revision || r == Backup || r == Problem
}

// Thresholds say when to tell. Those of Expiry are days, the others percents.
type Thresholds struct {
	Seats      []uint64 `json:"seats"`      // percents of the quota of device and server items, 1 to 1,000
	DailySeats []uint64 `json:"dailySeats"` // percents of the quota of device-daily and floating items, 1 to 1,000
	Uses       []uint64 `json:"uses"`       // percents of the quota of scans or pages, 1 to 1,000
	Overuse    []uint64 `json:"overuse"`    // percents of the overuse budget, 1 to 1,000
	// Percents of a project's devices that were refused in 24 hours, 1 to 100.
	Failures []uint64 `json:"failures"`
	// How many different devices must have asked before failures cause an alert.
	FailureDevicesMin uint64   `json:"failureDevicesMin"`
	ExpiryDays        []uint64 `json:"expiryDays"`  // days before an item expires, 0 to 3,650
	RunsOutDays       []uint64 `json:"runsOutDays"` // days before a quota is forecast to run out, 1 to 3,650
}

// Defaults are the thresholds of a new server.
func Defaults() Thresholds {
	return Thresholds{
		Seats: []uint64{60, 80, 100, 110}, DailySeats: []uint64{100, 110}, Uses: []uint64{60, 80, 100, 105},
		Overuse: []uint64{60, 80, 100}, Failures: []uint64{10, 20, 40, 60, 80, 100}, FailureDevicesMin: 20,
		ExpiryDays: []uint64{0, 1, 7, 30}, RunsOutDays: []uint64{7, 30},
	}
}

const (
	// rearmPoints is how far below its threshold a value arms it again [ALRT-6].
	rearmPoints = 5

	thresholdsMax = 20   // of one rule
	percentMax    = 1000 // an operator may care for what is far beyond the quota
	daysMax       = 3650
)

func (t *Thresholds) byRule() map[Rule][]uint64 {
	return map[Rule][]uint64{
		Seats: t.Seats, DailySeats: t.DailySeats, Floating: upTo100(t.DailySeats),
		Uses: t.Uses, Overuse: t.Overuse, Failures: t.Failures, Expiry: t.ExpiryDays, RunsOut: t.RunsOutDays,
		Disputed: {0}, Surplus: {0}, Copied: {0}, Revision: {0}, Backup: {0}, // any; no setting
		Limit: {limitPercent, 100}, Problem: {0, 1},
	}
}

// upTo100 leaves out the thresholds that floating seats can't reach.
func upTo100(thresholds []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(thresholds), func(percent uint64) bool { return percent > 100 })
}

// Check says what is wrong with thresholds, as a [outbound.Fault]. An empty list switches
// its rule off.
func (t *Thresholds) Check() error {
	lists := []struct {
		field     string
		list      []uint64
		low, high uint64
	}{
		{"seats", t.Seats, 1, percentMax}, {"dailySeats", t.DailySeats, 1, percentMax}, {"uses", t.Uses, 1, percentMax},
		{"overuse", t.Overuse, 1, percentMax}, {"failures", t.Failures, 1, 100}, {"expiryDays", t.ExpiryDays, 0, daysMax}, {"runsOutDays", t.RunsOutDays, 1, daysMax},
	}
	for _, l := range lists {
		if len(l.list) > thresholdsMax {
			return outbound.NewFault(l.field, "%d thresholds: at most %d", len(l.list), thresholdsMax)
		}
		for i, v := range l.list {
			if v < l.low || v > l.high {
				return outbound.NewFault(l.field, "threshold %d: expected %d to %d", v, l.low, l.high)
			}
			if slices.Contains(l.list[:i], v) {
				return outbound.NewFault(l.field, "threshold %d is in the list twice", v)
			}
		}
	}
	return nil
}

// Measure is what one rule looks at, of one item or project.
type Measure struct {
	Rule    Rule   `json:"rule"`
	Subject string `json:"subject"` // item name LicenseId/ItemId, project id, or name of a limit
	// Title is what people call it, "" for nothing but the subject.
	Title string `json:"title,omitempty"`
	Value uint64 `json:"value"` // used, or refused
	Of    uint64 `json:"of"`    // quota, budget, or all requests
	// Devices is how many distinct devices asked, of Failures.
	Devices uint64 `json:"devices,omitempty"`
	Expiry  int64  `json:"expiry,omitempty"` // unix seconds, of Expiry and RunsOut
	End     int64  `json:"end,omitempty"`    // of the grace
	// Of RunsOut: the rule that watches the same numbers, and when they run out, in unix seconds. In four of five cases,
	// that is from Early to Late.
	Watched Rule  `json:"watched,omitempty"`
	UsedUp  int64 `json:"usedUp,omitempty"`
	Early   int64 `json:"early,omitempty"`
	Late    int64 `json:"late,omitempty"`
	Again   int64 `json:"again,omitempty"` // unix second at which the quota starts again, of Uses and RunsOut [PER-1]
	// Of an item: its use in words; of Expiry: its successor; of Revision: what it changes; of Backup: why it failed.
	Note string `json:"note,omitempty"`
	// SetAside are uses that other devices cannot get. They count for thresholds, but are not used yet [SCAN-4].
	SetAside uint64 `json:"-"`
	// Paused: devices cannot use it at present, so alerts neither begin nor end.
	Paused bool `json:"-"`
}

// MeasureOf makes a lasting problem alert when it begins, and again when it becomes urgent. Its text is the title,
// and its advice is the note.
func MeasureOf(p problems.Lasting) Measure {
	m := Measure{Rule: Problem, Subject: p.ID(), Title: p.Text, Value: 1, Note: p.Advice}
	if p.Urgent {
		m.Value = 2
	}
	return m
}

func (m *Measure) key() string { return string(m.Rule) + " " + m.Subject }

// Alert is a measure that newly met a threshold.
type Alert struct {
	Measure
	Threshold uint64 `json:"threshold"` // the furthest one that is newly met; percent, or days
}

// State is which thresholds are met, by rule and subject ("seats 100001/readers"):
// those will not be told again before they are armed again.
type State map[string][]uint64

// Evaluate holds measures against thresholds at a unix second. next is the state
// from then on; subjects without a measure are forgotten. alerts are those newly
// met, one for each measure [ALRT-6].
func Evaluate(t Thresholds, now int64, measures []Measure, before State) (next State, alerts []Alert) {
	next = State{}
	thresholds := t.byRule()
	for i := range measures {
		m := &measures[i]
		was := before[m.key()]
		if m.Paused {
			if len(was) > 0 {
				next[m.key()] = was
			}
			continue
		}
		var met, fresh []uint64
		for _, threshold := range thresholds[m.Rule] {
			known := slices.Contains(was, threshold)
			switch reached := m.meets(threshold, now, &t); {
			case known && !m.rearms(threshold, now, &t):
				met = append(met, threshold)
			case !known && reached:
				met, fresh = append(met, threshold), append(fresh, threshold)
			}
		}
		if len(met) > 0 {
			next[m.key()] = met
		}
		if len(fresh) > 0 {
			alerts = append(alerts, Alert{Measure: *m, Threshold: m.furthest(fresh)})
		}
	}
	return next, alerts
}

// furthest is the threshold that comes last as things get worse.
func (m *Measure) furthest(thresholds []uint64) uint64 {
	if m.Rule == Expiry || m.Rule == RunsOut {
		return slices.Min(thresholds)
	}
	return slices.Max(thresholds)
}

func (m *Measure) meets(threshold uint64, now int64, t *Thresholds) bool {
	switch {
	case m.Rule == Expiry:
		return now >= m.Expiry-int64(threshold)*calendar.DaySeconds
	case m.Rule == RunsOut:
		return m.UsedUp < m.Expiry && now >= m.UsedUp-int64(threshold)*calendar.DaySeconds
	case m.Rule == Problem:
		return m.Value == threshold+1
	case m.Rule.isEvent():
		return m.Value > threshold
	case m.Rule == Failures && m.Devices < t.FailureDevicesMin:
		return false
	}
	return m.Of > 0 && m.Value+m.SetAside >= percent(m.Of, threshold)
}

// rearms says whether a threshold that was met may be told again: the value is
// rearmPoints below it. Of a small quota, where both are the same number, it has
// to be below the threshold at least.
func (m *Measure) rearms(threshold uint64, now int64, t *Thresholds) bool {
	if m.Rule == Expiry || m.Rule.isEvent() {
		return !m.meets(threshold, now, t)
	}
	if m.Rule == RunsOut { // a forecast changes a little from day to day
		return now < m.UsedUp-int64(threshold)*calendar.DaySeconds*3/2
	}
	low := percent(m.Of, threshold-min(threshold, rearmPoints))
	taken := m.Value + m.SetAside
	return taken <= low && (taken < percent(m.Of, threshold) || m.Of == 0)
}

// percent of a quota in integers, rounded half up, as everywhere in licensing.
func percent(of, p uint64) uint64 { return (of*p + 50) / 100 }

// Met is one threshold of a state.
type Met struct {
	Rule      Rule
	Subject   string
	Threshold uint64
}

// List is a state in a fixed order.
func (s State) List() (list []Met) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		rule, subject, _ := strings.Cut(key, " ")
		for _, threshold := range s[key] {
			list = append(list, Met{Rule(rule), subject, threshold})
		}
	}
	slices.SortStableFunc(list, func(a, b Met) int {
		return cmp.Or(cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Threshold, b.Threshold))
	})
	return list
}
