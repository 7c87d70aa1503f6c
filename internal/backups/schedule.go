package backups

import "time"

// Schedule says how often the server backs itself up.
type Schedule struct {
	Every string `json:"every"` // how often a backup is made: off, daily or weekly; a new server has daily
	// How many scheduled backups stay in the folder at most, and how many manual ones: 1 to 365; default: unchanged.
	Keep int `json:"keep" api:"optional"`
}

// Values of [Schedule.Every].
const (
	Off    = "off"
	Daily  = "daily"
	Weekly = "weekly"
)

// Bounds of [Schedule.Keep].
const (
	KeepDefault = 7
	KeepMax     = 365
)

const day = 24 * time.Hour

// Interval is the time between two scheduled backups, 0 if the schedule is off.
func (s Schedule) Interval() time.Duration {
	return map[string]time.Duration{Daily: day, Weekly: 7 * day}[s.Every]
}

// hour is when a backup is due, each day or each Sunday. Most zones change to summer time at another hour.
const hour = 4

// Next is when the backup after the last scheduled one is due, in the zone of now. It is now for a backup that was
// missed or never made, and zero if the schedule is off.
func (s Schedule) Next(last, now time.Time) time.Time {
	if s.Interval() == 0 {
		return time.Time{}
	}
	if last.IsZero() || last.After(now) { // after: the clock was set back
		return now
	}
	year, month, date := last.In(now.Location()).Date()
	for ; ; date++ {
		next := time.Date(year, month, date, hour, 0, 0, 0, now.Location())
		if !next.After(last) || s.Every == Weekly && next.Weekday() != time.Sunday {
			continue
		}
		if next.Before(now) {
			return now
		}
		return next
	}
}
