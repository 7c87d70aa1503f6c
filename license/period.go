package license

import "time"

// Every says how often the quota of a scan or page item starts again [PER-1]. The numbers are frozen: certificates
// contain them.
type Every uint8

// The zero value is a quota for the item's whole life.
const (
	EveryMonth Every = iota + 1
	EveryYear
)

var everyNames = []string{"", "month", "year"}

// String is "month" or "year", as in the file, and "" for the zero value.
func (e Every) String() string {
	if e == 0 {
		return ""
	}
	return named(everyNames, e, "period")
}

// ParseEvery reads "month" or "year".
func ParseEvery(s string) (Every, error) { return fromName[Every](everyNames, s, "period") }

// QuotaPeriod is the time for which a quota counts, in unix seconds: From is its first second, To the first one after it.
// The zero value is the whole life of an item.
type QuotaPeriod struct{ From, To int64 }

// PeriodAt is the period of the quota that a unix second lies in. Periods begin on the first of a month, UTC. A year
// begins in the month of the item's Start, so that it follows the contract and not the calendar.
func (it Item) PeriodAt(unix int64) QuotaPeriod { return it.Every.PeriodAt(it.Start, unix) }

// PeriodAt is [Item.PeriodAt] for an item with that start.
func (e Every) PeriodAt(start, unix int64) QuotaPeriod {
	if e == 0 {
		return QuotaPeriod{}
	}
	year, month, _ := time.Unix(unix, 0).UTC().Date()
	months := 1
	if e == EveryYear {
		first := time.Unix(start, 0).UTC().Month()
		if month < first {
			year--
		}
		month, months = first, 12
	}
	from := time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
	return QuotaPeriod{from.Unix(), from.AddDate(0, months, 0).Unix()}
}
