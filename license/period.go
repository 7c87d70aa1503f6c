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
//
// All times from the expiry on lie in the last period. Its To is a midnight that covers the grace [PER-2].
func (it Item) PeriodAt(unix int64) QuotaPeriod {
	if it.Every == 0 {
		return QuotaPeriod{}
	}
	if last := it.lastPeriod(); unix >= last.From && it.Expiry != 0 {
		return last
	}
	return it.Every.PeriodAt(it.Start, unix)
}

// NextPeriod is the unix second at which the quota starts again after another one, or 0 if it never does.
func (it Item) NextPeriod(unix int64) int64 {
	if to := it.PeriodAt(unix).To; to < it.Expiry {
		return to
	}
	return 0
}

func (it Item) lastPeriod() QuotaPeriod {
	last := it.Every.PeriodAt(it.Start, it.Expiry-1)
	if it.Every == EveryYear && last.From > it.Start && it.isShortRest(last.From) {
		last = it.Every.PeriodAt(it.Start, last.From-1)
	}
	last.To = max(last.To, (it.End()+day-1)/day*day)
	return last
}

// isShortRest reports whether the time from the beginning of a year to the expiry is too short for a quota of its own.
// It is if it has less than a month, or ends with the anniversary of the start, as from 31 March to 31 March.
func (it Item) isShortRest(from int64) bool {
	first := time.Unix(from, 0).UTC()
	afterAnniversary := first.AddDate(0, 0, time.Unix(it.Start, 0).UTC().Day())
	return it.Expiry < first.AddDate(0, 1, 0).Unix() || it.Expiry <= afterAnniversary.Unix()
}

// PeriodAt is [Item.PeriodAt] for an item with that start and no expiry.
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
