package sale

import (
	"time"

	"muster/internal/calendar"
	"muster/internal/input"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// LastDay is the last day that begins before a moment.
func LastDay(end int64) string { return time.Unix(end-1, 0).UTC().Format(time.DateOnly) }

const (
	daysMax   = 36500
	monthsMax = 1200

	// NoEnd is when a license without an end expires: 9999-12-31T23:59:59Z, as package license has it.
	NoEnd = 253402300799
)

// Later is a moment so many months and days after another one, unix seconds. A month ends on
// the same day of the next one, or on its last day where that is shorter: a year is a year, also
// where it has a February 29.
func Later(at int64, months, days int) int64 {
	t := time.Unix(at, 0).UTC()
	first := t.AddDate(0, months, 1-t.Day())
	last := first.AddDate(0, 1, -1).Day()
	return first.AddDate(0, 0, min(t.Day(), last)-1+days).Unix()
}

// LaterEnd is [Later] for the end of a license, at midnight behind its last day: neither the last day nor
// the one behind it loses by a shorter month. February 28 becomes February 28 in a year, or February 29. What has
// no end stays so.
func LaterEnd(at int64, months, days int) int64 {
	if at == NoEnd {
		return at
	}
	return min(max(Later(at, months, days), Later(at-day, months, days)+day), NoEnd)
}

// CheckLasting refuses a length that is out of bounds, or given twice.
func CheckLasting(months, days int) error {
	if months < 0 || months > monthsMax {
		return web.Invalid("months", "months %d: expected 0 to %d", months, monthsMax)
	}
	if days < 0 || days > daysMax {
		return web.Invalid("days", "days %d: expected 0 to %d", days, daysMax)
	}
	if months > 0 && days > 0 {
		return web.Invalid("days", "%d months and %d days: give one of them, and 0 for the other", months, days)
	}
	return nil
}

// DayOf is the last day of something as a day, also where a shop writes its midnight: that
// is no moment at which it ends. Another text is left to its reader.
func DayOf(text string) string {
	if day, err := input.DayOrMidnight(text); err == nil {
		return day
	}
	return issue.SpelledTime(text)
}

// ParseDay reads a day or a moment in a field of a request. A last day gives the moment at which it is over.
func ParseDay(field, text string, last bool) (int64, error) {
	at, err := license.ParseTime(DayOf(text), last)
	if err != nil {
		_, why := input.Day(text)
		return 0, web.Invalid(field, "%s: %v", field, why)
	}
	return at, nil
}

const day = calendar.DaySeconds
