package usage

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a container or Windows may have none

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/web"
)

// daysDefault is the default period of a statistic.
const daysDefault = 30

// hoursKept is for how many days hourly counts are kept. Days of other zones than UTC are summed from them.
const hoursKept = 400

// periodOf reads the period of a query, in unix seconds with the end excluded. The parameter days is a number of days
// up to and including today, or "all". Alternatively, from and to name the first and the last day; from defaults to
// daysDefault before to. Days begin at midnight in zone.
func periodOf(cat *catalog.Catalog, q url.Values, zone *time.Location, now int64) (from, to int64, err error) {
	tomorrow := midnight(now, zone, 1)
	from, to = midnight(now, zone, 1-daysDefault), tomorrow
	switch days := q.Get("days"); {
	case days != "" && (q.Has("from") || q.Has("to")):
		return 0, 0, web.RefuseField(http.StatusBadRequest, "bad-parameter", "days", "give days, or from and to, not both")
	case days == "all" && zone != time.UTC:
		return max(midnight(beginning(cat, now), zone, 0), midnight(now, zone, 1-hoursKept)), tomorrow, nil
	case days == "all":
		return beginning(cat, now), tomorrow, nil
	case days != "":
		n, err := strconv.ParseUint(days, 10, 16)
		if err != nil || n == 0 {
			return 0, 0, web.BadParameter("days", days, "a number of days such as 7, or all")
		}
		return max(0, midnight(now, zone, 1-int(n))), tomorrow, nil
	}
	if text := q.Get("from"); text != "" {
		if from, err = dayOf("from", text, zone, 0); err != nil {
			return 0, 0, err
		}
	}
	if text := q.Get("to"); text != "" {
		if to, err = dayOf("to", text, zone, 1); err != nil {
			return 0, 0, err
		}
		if !q.Has("from") {
			from = midnight(to, zone, -daysDefault)
		}
	}
	if from >= to {
		day := func(at int64) string { return time.Unix(at, 0).In(zone).Format(time.DateOnly) }
		return 0, 0, web.RefuseField(http.StatusBadRequest, "bad-parameter", "to", "the period ends before it begins: from %s to %s", day(from), day(to-1))
	}
	return from, to, nil
}

// midnight returns the start of the day that contains at, moved by days. Both times are unix seconds.
func midnight(at int64, zone *time.Location, days int) int64 {
	return startOfDay(time.Unix(at, 0).In(zone), zone, days)
}

// startOfDay is the first second of a date, moved by days. Where clocks go forward at midnight, as in
// Santiago, that is one o'clock, and [time.Date] gives 11 p.m. of the day before.
func startOfDay(date time.Time, zone *time.Location, days int) int64 {
	begin := time.Date(date.Year(), date.Month(), date.Day()+days, 0, 0, 0, 0, zone)
	if begin.Hour() > 12 {
		begin = begin.Add(time.Hour)
	}
	return begin.Unix()
}

// dayOf returns the start of the day that a parameter names, moved by days.
func dayOf(name, text string, zone *time.Location, days int) (second int64, err error) {
	t, err := time.Parse(time.DateOnly, text)
	if err != nil || t.Year() < 1971 || t.Year() > 2099 {
		return 0, web.BadParameter(name, text, "a day such as 2026-11-24")
	}
	return startOfDay(t, zone, days), nil
}

// ParseDay reads a parameter that names a day of UTC, as the unix second at which it begins.
func ParseDay(name, text string) (int64, error) { return dayOf(name, text, time.UTC, 0) }

// beginning is the first day that anything can be counted for: of the first license or project, less the time that reports
// may be late. A revision resets the day on which its license was imported.
func beginning(cat *catalog.Catalog, now int64) int64 {
	first := now
	for l := range catalog.All(cat.Licenses) {
		first = min(first, l.Imported)
	}
	for p := range catalog.All(cat.Projects) {
		first = min(first, p.Created)
	}
	return first/calendar.DaySeconds*calendar.DaySeconds - engine.LateSeconds
}

// setIntervals sets the intervals of a period. Days of other zones than UTC are summed from hours. In a zone that is
// half an hour off, the hour around midnight counts for the day in which it begins.
func (s *span) setIntervals(from, to int64) error {
	days := s.grain == engine.Day && s.zone != time.UTC
	if days {
		s.grain = engine.Hour
	}
	length := s.grain.Seconds()
	s.first, s.last = s.grain.At(from+length-1), s.grain.At(to-1)
	n := int64(s.last) - int64(s.first) + 1
	if n > intervalsMax {
		return web.RefuseField(http.StatusBadRequest, "bad-parameter", "grain", "the period has %d intervals, and one answer has at most %d; take a shorter period or a longer grain", n, intervalsMax)
	}
	for at, next := from, int64(0); days && at < to; at = next {
		s.times = append(s.times, at)
		next = midnight(at, s.zone, 1)
		if next <= at { // Samoa had no 30 December in 2011
			next = midnight(at, s.zone, 2)
		}
	}
	for i := int64(0); i < n && !days; i++ {
		s.times = append(s.times, (int64(s.first)+i)*length)
	}
	return nil
}

// fold sums the hours that were read into the days of the answer. For peaks, it takes the highest.
func (s *span) fold(lines []engine.Series) {
	if len(s.times) == int(s.last-s.first)+1 {
		return
	}
	for i := range lines {
		values, day := make([]uint64, len(s.times)), 0
		for j, v := range lines[i].Values {
			for at := int64(s.first+uint32(j)) * s.grain.Seconds(); day+1 < len(s.times) && at >= s.times[day+1]; {
				day++
			}
			if s.measure.IsPeak() {
				values[day] = max(values[day], v)
			} else {
				values[day] += v
			}
		}
		lines[i].Values = values
	}
}

// unknownZone is the error for a name that is no time zone.
type unknownZone string

func (z unknownZone) Error() string {
	return "there is no time zone \"" + string(z) + "\"; expected a name such as Europe/Berlin, America/New_York or UTC"
}

// LocationOf is the time zone of a name; "" is UTC.
func LocationOf(name string) (*time.Location, error) {
	name = strings.TrimSpace(name)
	if strings.EqualFold(name, "local") { // the server's zone, which readers of the page do not know
		return nil, unknownZone(name)
	}
	location, err := time.LoadLocation(strings.ReplaceAll(name, " ", "_")) // accepts "America/New York"
	if err != nil {
		return nil, unknownZone(name)
	}
	return location, nil
}
