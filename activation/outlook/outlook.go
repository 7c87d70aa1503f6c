// Package outlook says whether licenses fit what is used, from usage statements [PLAN-5].
//
// [Read] finds what a year will need, once for each statement, since that takes long. [Item.Judge]
// holds it against the license as it is now.
package outlook

import (
	"strings"

	"muster/internal/forecast"
	"muster/license"
	"muster/license/ledger"
)

const (
	daySeconds = 86400
	year       = 365
	// hardly is the part of a quota below which it is hardly used: a fourth.
	hardly = 4
	// itemsMax is how many items of a statement are looked at: each takes up to 20 ms.
	itemsMax = 100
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
}

// Read reads the items of a statement.
func Read(s *ledger.Statement) []Item {
	items := []Item{}
	for of := range s.Own() {
		if len(items) == itemsMax {
			break
		}
		licenseID, name, _ := strings.Cut(of.Name, "/")
		i := Item{License: licenseID, Item: name, ChargeWay: of.ChargeWay.String(), Metered: of.ChargeWay.Metered(), Quota: of.Quota, Used: of.Used(), Made: s.Made}
		days := daily(of, s.Made/daySeconds)
		look := func(amount uint64) (forecast.Outlook, bool) { return forecast.Full(days, amount) }
		left := of.Quota
		if i.Metered {
			look = func(amount uint64) (forecast.Outlook, bool) { return forecast.RunOut(days, amount) }
			left -= min(left, i.Used)
		} else {
			i.Used = peakIn(of, s.Made/daySeconds-recently, s.Made/daySeconds+1)
		}
		i.Every = of.Every.String()
		for _, p := range of.Periods() {
			if p.To > s.Made-recently*daySeconds {
				i.Used = max(i.Used, p.Uses)
			}
		}
		var o forecast.Outlook
		if o, i.Known = look(left); i.Known {
			i.Days, i.Early, i.Late = o.Days, o.Early, o.Late
			i.Year = yearOf(&i, days)
		}
		items = append(items, i)
	}
	return items
}

// yearOf is what a year will need, given the use of each day. Seats that were in use will be needed again.
func yearOf(i *Item, days []uint64) uint64 {
	if !i.Metered {
		return max(i.Used, forecast.Level(days, year))
	}
	return forecast.Need(year, func(amount uint64) int {
		o, _ := forecast.RunOut(days, amount)
		return o.Days
	})
}

// daily returns the use of each whole day before today, a number of days since 1970-01-01.
func daily(of *ledger.Item, today int64) (days []uint64) {
	first := today
	for _, u := range of.Uses {
		first = min(first, u.First)
	}
	for _, d := range of.NotReportedDays {
		first = min(first, d.Day)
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
	days := max(0, (end-i.Made)/daySeconds)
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
	case i.Used == 0 && i.Made-activated >= recently*daySeconds: // no use, no history
		return Unused
	case !i.Known:
		return Unknown
	case outgrows:
		return Outgrows
	case most < i.Quota/hardly:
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

// Renewal is the quota that the license needs if it is renewed until a time, in unix seconds, rounded up to two digits.
// 0: there is too little history, or no limit.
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
	step := uint64(1)
	for need/step >= 100 {
		step *= 10
	}
	return (need + step - 1) / step * step
}

// InPeriod is what one period of a quota that starts again needs, at this pace.
func (i *Item) InPeriod() uint64 {
	if i.Every == license.EveryMonth.String() {
		return max(i.Used, i.Year*31/year)
	}
	return max(i.Used, i.Year)
}

// until is how much is used from the statement to a time, in unix seconds, at this pace.
func (i *Item) until(end int64) uint64 {
	return uint64(float64(i.Year) * float64(max(0, (end-i.Made)/daySeconds)) / year)
}
