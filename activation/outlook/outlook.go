// Package outlook says whether licenses fit what is used, from usage statements [PLAN-5].
//
// [Read] finds what a year will need, once for each statement, since that takes long. [Item.Judge]
// holds it against the license as it is now.
package outlook

import (
	"cmp"
	"slices"
	"strings"

	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/internal/quota"
	"muster/license"
	"muster/license/ledger"
)

const (
	year = 365
	// hardly is the part of a quota below which it is hardly used: a fourth.
	hardly = 4
	// ForecastsMax is how many items of a statement get a forecast, which takes milliseconds for each.
	ForecastsMax = 100
	// recently is how many days the peak of seats is taken from.
	recently = 90
)

// Item is an item of a license, by the newest statement of a server.
type Item struct {
	License   string `json:"license"`
	Item      string `json:"item"`
	ChargeWay string `json:"chargeWay"`
	Metered   bool   `json:"metered,omitempty"` // scans or pages, which are used up; else seats
	Quota     uint64 `json:"quota"`
	Used      uint64 `json:"used"` // of seats, the most at a time in the last 90 days
	// Every is month or year if the quota starts again. Used is then that of its busiest period in the last 90 days.
	Every string `json:"every,omitempty"`
	Made  int64  `json:"made"` // the statement, unix seconds
	Known bool   `json:"known,omitempty"`
	// Year is what a year from Made will need, and Days when the quota is reached, between Early and
	// Late. They are there if Known: there is enough history.
	Year  uint64 `json:"year,omitempty"`
	Days  int    `json:"days,omitempty"`
	Early int    `json:"early,omitempty"`
	Late  int    `json:"late,omitempty"`
	// Partial says that Used is taken from days of which some are not known, so it may be too low.
	Partial bool `json:"partial,omitempty"`
	// Skipped says that the item got no forecast, because [ForecastsMax] others came first.
	Skipped bool `json:"skipped,omitempty"`
	// Uncut says that Year makes up for the days on which the quota was used up. Older releases did not.
	Uncut bool `json:"uncut,omitempty"`
}

// Read reads the items of a statement. active has the names of the items of active licenses: all of them are read, and
// the fullest get a forecast first. The newest other items take the forecasts that are left.
func Read(s *ledger.Statement, active map[string]bool) []Item {
	type candidate struct {
		Item
		of *ledger.Item
	}
	var chosen, others []candidate
	seen := map[string]bool{}
	for _, of := range slices.Backward(slices.Collect(s.Own())) {
		if active[of.Name] && !seen[of.Name] {
			chosen, seen[of.Name] = append(chosen, candidate{readUse(s, of), of}), true
		} else if len(others) < ForecastsMax {
			others = append(others, candidate{readUse(s, of), of})
		}
	}
	slices.SortStableFunc(chosen, func(a, b candidate) int { return cmp.Compare(b.filled(), a.filled()) })
	chosen = append(chosen, others[:min(len(others), max(0, ForecastsMax-len(chosen)))]...)
	items := []Item{}
	for n, c := range chosen {
		c.Skipped = n >= ForecastsMax
		if !c.Skipped {
			today := s.Made / calendar.DaySeconds
			days := daily(c.of, today, s.NotKnown)
			if c.Metered {
				days, c.Uncut = forecast.Uncut(days, ranOut(c.of, days, today))
			}
			c.lookAhead(days, c.of.Used())
		}
		items = append(items, c.Item)
	}
	return items
}

func (i *Item) filled() float64 { return float64(i.Used) / float64(max(i.Quota, 1)) }

// readUse reads an item without a forecast.
func readUse(s *ledger.Statement, of *ledger.Item) Item {
	licenseID, name, _ := strings.Cut(of.Name, "/")
	since := s.Made - recently*calendar.DaySeconds
	i := Item{
		License: licenseID, Item: name, ChargeWay: of.ChargeWay.String(), Metered: of.ChargeWay.Metered(),
		Quota: of.Quota, Used: of.Used(), Every: of.Every.String(), Made: s.Made, Partial: s.Partial(of, since),
	}
	if !i.Metered {
		i.Used = peakIn(of, since/calendar.DaySeconds, s.Made/calendar.DaySeconds+1)
	}
	for _, p := range of.Periods() {
		if p.To > since {
			i.Used = max(i.Used, p.Uses)
		}
	}
	return i
}

// lookAhead makes the forecast from the use of each day, and from what is drawn of the quota.
func (i *Item) lookAhead(days []uint64, drawn uint64) {
	var o forecast.Outlook
	if i.Metered {
		o, i.Known = forecast.RunOut(days, i.Quota-min(i.Quota, drawn))
	} else {
		o, i.Known = forecast.Full(days, i.Quota)
	}
	if i.Known {
		i.Days, i.Early, i.Late = o.Days, o.Early, o.Late
		i.Year = yearOf(i, days)
	}
}

// yearOf is what a year will need, given the use of each day. Seats that were in use will be needed again.
func yearOf(i *Item, days []uint64) uint64 {
	switch {
	case !i.Metered:
		return max(i.Used, forecast.Level(days, year))
	case !i.Uncut: // no day shows the need
		return i.Used
	case i.Every == license.EveryMonth.String(): // see [Item.InPeriod]; a month may have 23 working days
		return max(forecast.Amount(days, year), forecast.Usual(days, 31)*year/31)
	}
	return forecast.Amount(days, year)
}

// daily returns the use of each whole day before today, a number of days since 1970-01-01. It begins after the last
// gap.
func daily(of *ledger.Item, today int64, gaps ledger.Gaps) (days []uint64) {
	first := today
	for _, u := range of.Uses {
		first = min(first, u.First)
	}
	for _, d := range of.NotReportedDays {
		first = min(first, d.Day)
	}
	for _, g := range gaps {
		first = max(first, g.Last+1)
	}
	for day := max(first, today-ledger.DaysMax); day < today; day++ {
		if of.ChargeWay.Metered() {
			days = append(days, of.UsedIn(day, day+1))
		} else {
			days = append(days, peakIn(of, day, day+1))
		}
	}
	return days
}

// ranOut finds the days whose uses reached the quota. A statement has no refusals, and only its current quota.
func ranOut(of *ledger.Item, days []uint64, today int64) []bool {
	out, drawn := make([]bool, len(days)), uint64(0)
	first := today - int64(len(days))
	if of.Every == 0 {
		drawn = quota.Above(of.Used(), of.UsedIn(first, today+1))
	}
	for n, uses := range days {
		at := (first + int64(n)) * calendar.DaySeconds
		if of.Every != 0 && of.Every.PeriodAt(of.Period, at).From > at-calendar.DaySeconds {
			drawn = 0
		}
		drawn += uses
		out[n] = uses > 0 && drawn >= of.Quota
	}
	return out
}

// peakIn is the most seats at a time from one day until the day before another.
func peakIn(of *ledger.Item, first, end int64) (most uint64) {
	for _, u := range of.Uses {
		for day := max(u.First, first); day < min(u.First+int64(len(u.Days)), end) && u.Peak; day++ {
			most = max(most, u.Days[day-u.First])
		}
	}
	return most
}

// Fit is how a license fits what is used.
type Fit string

// The fits, in the order in which a vendor looks at them.
const (
	Full     Fit = "full"     // the quota is reached
	Outgrows Fit = "outgrows" // it will be, before the license ends
	Unused   Fit = "unused"   // less than a fourth of it will ever be used
	Fits     Fit = "fits"
	Unknown  Fit = "unknown" // there is too little history
)

// AllFits are all of them.
var AllFits = []Fit{Full, Outgrows, Unused, Fits, Unknown}

// Judge says how an item fits, given since when its license is activated and when it ends, in unix
// seconds.
func (i *Item) Judge(activated, end int64) Fit {
	days := max(0, (end-i.Made)/calendar.DaySeconds)
	most := i.Year // until the end, at this pace
	outgrows := int64(i.Days) < days && i.Days < forecast.DaysMax
	if i.Every != "" {
		most, outgrows = i.InPeriod(), i.InPeriod() > i.Quota
	} else if i.Metered {
		most = i.Used + i.until(end)
	}
	switch {
	case i.Unlimited():
		return Fits
	case i.Used >= i.Quota:
		return Full
	case i.Used == 0 && !i.Partial && i.Made-activated >= recently*calendar.DaySeconds: // no use, no history
		return Unused
	case !i.Known:
		return Unknown
	case outgrows:
		return Outgrows
	case most < i.Quota/hardly && !i.Partial:
		return Unused
	}
	return Fits
}

// Under is the item with the quota that its license has by now, 0 if that is not known.
func (i Item) Under(quota uint64) Item {
	if quota == 0 || quota == i.Quota {
		return i
	}
	i.Quota = quota
	switch {
	case i.Metered && quota > i.Used && i.Year > 0:
		i.Days = int(min(float64(quota-i.Used)/float64(i.Year)*year, forecast.DaysMax))
		i.Early, i.Late = i.Days, i.Days
	case !i.Metered && i.Year <= quota:
		i.Days, i.Early, i.Late = forecast.DaysMax, forecast.DaysMax, forecast.DaysMax
	}
	return i
}

// Unlimited reports whether the item's quota means nothing: a domain license covers any use.
func (i *Item) Unlimited() bool { return i.ChargeWay == license.Domain.String() }

// Renewal is the quota that the license needs if it is renewed until a time, in unix seconds. An estimate is rounded
// up to two digits. 0: there is too little history, or no limit.
func (i *Item) Renewal(until int64) uint64 {
	need := i.Year
	switch {
	case i.Unlimited() || need == 0:
		return 0
	case i.Every != "":
		need = i.InPeriod()
	case i.Metered: // earlier uses count in the new quota too
		need = i.Used + i.until(until)
	}
	if i.RenewalKind() == forecast.AtLeast {
		return need
	}
	return forecast.RoundUp(need)
}

// RenewalKind says how [Item.Renewal] relates to the need [STAT-7]. A statement does not show the devices that a full
// quota has refused, so the use is then a lower bound. A forecast beyond that use is an estimate.
func (i *Item) RenewalKind() forecast.Kind {
	if i.Used >= i.Quota && (i.Metered && !i.Uncut || !i.Metered && i.Year == i.Used) {
		return forecast.AtLeast
	}
	return forecast.Estimate
}

// InPeriod is what one period of a quota that starts again needs, at this pace.
func (i *Item) InPeriod() uint64 {
	if i.Every == license.EveryMonth.String() {
		return max(i.Used, (i.Year*31+year-1)/year)
	}
	return max(i.Used, i.Year)
}

// until is how much is used from the statement to a time, in unix seconds, at this pace.
func (i *Item) until(end int64) uint64 {
	return uint64(float64(i.Year) * float64(max(0, (end-i.Made)/calendar.DaySeconds)) / year)
}
