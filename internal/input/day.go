package input

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// lastOfAll is the last day of what has no end, as vendors write it.
const lastOfAll = "9999-12-31"

// dayLayouts can be read in one way only. A year of two digits needs the name of a month beside it.
var dayLayouts = []string{
	"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2006年1月2日", "2.1.2006", "2. 1. 2006",
	"2 Jan 2006", "2 January 2006", "2-Jan-2006", "2-Jan-06", "02Jan2006",
	"Jan 2, 2006", "Jan 2 2006", "January 2, 2006", "Monday, January 2, 2006", "Monday, 2 January 2006",
}

var (
	// clock is a time of day behind a day, with its zone.
	clock = regexp.MustCompile(`(?i)(T|,? )\d\d?:\d\d(:\d\d([.,:]\d+)?)? ?([AP]M)? ?(Z|UTC|GMT|[+-]\d\d(:?\d\d)?)?$`)
	// midnight is a clock at which a day begins in UTC, or without a zone.
	midnight = regexp.MustCompile(`(?i)^(T|,? )(00?:00(:00([.,:]0+)?)?|12:00(:00)? ?AM) ?(Z|UTC|GMT|[+-]00(:?00)?)?$`)
)

// Day reads a day, such as 2027-12-31, and gives it this form. "never" and "perpetual" are the last day that there
// is. It takes what spreadsheets and databases make of a day (31.12.2027, 12/31/2027, 31-DEC-27), and its midnight
// as shops and JavaScript write it (2027-12-31T00:00:00Z). It refuses 01/02/2027, which can be two days.
func Day(text string) (string, error) {
	text = strings.TrimSpace(text)
	if t, err := time.Parse(time.RFC3339, text); err == nil && t.Equal(t.UTC().Truncate(24*time.Hour)) {
		return t.UTC().Format(time.DateOnly), nil
	}
	return dayOrder{}.read(text)
}

// DayOrMidnight is [Day] for a field that can only mean a day. Databases write one as 2027-12-31 00:00:00.
func DayOrMidnight(text string) (string, error) {
	if day, at := cutClock(text); midnight.MatchString(at) {
		return Day(day)
	}
	return Day(text)
}

// cutClock parts a day from the time of day behind it.
func cutClock(text string) (day, at string) {
	text = strings.Join(strings.Fields(text), " ")
	at = clock.FindString(text)
	return strings.TrimSuffix(text, at), at
}

// dayOrder says which orders of day and month the days of a table have shown.
type dayOrder struct{ dayFirst, monthFirst bool }

// bothWays reads a day such as 2/1/2034 or 02-01-2034 in both orders. An impossible one is "".
func bothWays(text string) (dayFirst, monthFirst string) {
	text = strings.ReplaceAll(text, "-", "/")
	return dayAs("2/1/2006", text), dayAs("1/2/2006", text)
}

func dayAs(layout, text string) string {
	t, err := time.Parse(layout, text)
	if err != nil {
		return ""
	}
	return t.Format(time.DateOnly)
}

func (o dayOrder) read(text string) (string, error) {
	switch strings.ToLower(text) {
	case "never", "perpetual", "unlimited":
		return lastOfAll, nil
	}
	for _, layout := range dayLayouts {
		if day := dayAs(layout, text); day != "" {
			return day, nil
		}
	}
	switch dayFirst, monthFirst := bothWays(text); {
	case dayFirst == "" && monthFirst == "":
		return "", fmt.Errorf("%q is not a day; write it as 2027-12-31", text)
	case monthFirst == "" || dayFirst == monthFirst:
		return dayFirst, nil
	case dayFirst == "" || o == dayOrder{monthFirst: true}:
		return monthFirst, nil
	case o == dayOrder{dayFirst: true}:
		return dayFirst, nil
	default:
		return "", fmt.Errorf("%q can be two days; write the year first, as %s or %s", text, monthFirst, dayFirst)
	}
}
