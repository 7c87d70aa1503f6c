package words

import "time"

// Day is the day of t in its own time zone: "25 Dec 2027".
func Day(t time.Time) string { return t.Format("2 Jan 2006") }

// Minute is t to the minute, in its own time zone: "25 Dec 2027, 20:27".
func Minute(t time.Time) string { return t.Format("2 Jan 2006, 15:04") }

// Second is t to the second, in its own time zone: "25 Dec 2027, 20:27:16".
func Second(t time.Time) string { return t.Format("2 Jan 2006, 15:04:05") }

// Date rewrites a day in the form 2027-12-25 like [Day]. It returns any other text unchanged.
func Date(iso string) string {
	t, err := time.Parse(time.DateOnly, iso)
	if err != nil {
		return iso
	}
	return Day(t)
}

// UnixTime converts unix seconds to a time in UTC. 0 becomes the zero time, which JSON fields with omitzero leave out.
func UnixTime(seconds int64) time.Time {
	if seconds == 0 {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}
