package portal

import (
	"time"

	"muster/internal/itemwords"
)

// The dates of licenses, for the times of the API. A zero time is missing there.

func firstDay(start time.Time) string { return inWords(start, itemwords.FirstDay) }
func lastDay(end time.Time) string    { return inWords(end, itemwords.LastDay) }
func lasts(end time.Time) string      { return inWords(end, itemwords.Lasts) }

func inWords(t time.Time, say func(unix int64) string) string {
	if t.IsZero() {
		return ""
	}
	return say(t.Unix())
}

// offerLasts rewrites a last day as an activation server sends it, which is the form of license.LastDay.
func offerLasts(day string) string {
	if day == "never" {
		return "No end date"
	}
	return "Until " + itemwords.Dates(day)
}
