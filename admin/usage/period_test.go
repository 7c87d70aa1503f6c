package usage

import (
	"fmt"
	"testing"
	"time"
)

func TestIntervalsOfAStatistic(t *testing.T) { // [STAT-1]
	s := newSite(t)
	s.buy("L")
	for query, want := range map[string]string{
		"":                              "30 from 2026-10-25 00:00",
		"days=7":                        "7 from 2026-11-17 00:00",
		"days=all":                      "31 from 2026-10-24 00:00",
		"days=all&zone=Asia/Tokyo":      "31 from 2026-10-23 15:00",
		"from=2026-11-20":               "4 from 2026-11-20 00:00",
		"to=2026-09-30":                 "30 from 2026-09-01 00:00",
		"from=2026-09-01&to=2026-09-01": "1 from 2026-09-01 00:00",
		"days=1&grain=hour":             "24 from 2026-11-23 00:00",
		"days=1&grain=slot":             "480 from 2026-11-23 00:00",
		"days=1&zone=America/New York":  "1 from 2026-11-23 05:00",

		"from=2026-10-25&to=2026-10-25&zone=Europe/Berlin&grain=hour": "25 from 2026-10-24 22:00",
		"from=2026-09-06&to=2026-09-07&zone=America/Santiago":         "2 from 2026-09-06 04:00", // no midnight
	} {
		times := s.statistics(query).Times
		got := fmt.Sprint(len(times), " from ", time.Unix(times[0], 0).UTC().Format("2006-01-02 15:04"))
		wantEqual(t, query, got, want)
	}
}

func TestDayThatAZoneSkippedHasNoInterval(t *testing.T) {
	s := newSite(t)
	s.Time = time.Date(2012, 1, 10, 0, 0, 0, 0, time.UTC)
	wantEqual(t, "days", len(s.statistics("from=2011-12-29&to=2011-12-31&zone=Pacific/Apia").Times), 2)
}
