package admin

import (
	"testing"
	"time"
)

// Every day of a period has its row, also in zones whose clocks go forward at midnight. [STAT-1]
func TestDaysWithoutMidnight(t *testing.T) {
	b := newBed(t)
	for _, c := range []struct {
		zone, from, to string
		days           int
	}{
		{"America/Santiago", "2026-09-01", "2026-09-30", 30}, // the 6th begins at one o'clock
		{"America/Santiago", "2026-09-06", "2026-09-06", 1},
		{"Atlantic/Azores", "2026-03-01", "2026-04-30", 61},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		s := b.statistics("zone=" + c.zone + "&from=" + c.from + "&to=" + c.to)
		day := func(at int64) string { return time.Unix(at, 0).In(zone).Format(time.DateOnly) }
		if len(s.Times) != c.days || day(s.Times[0]) != c.from || day(s.Times[c.days-1]) != c.to {
			t.Errorf("%s from %s to %s: %v", c.zone, c.from, c.to, s.Times)
		}
	}
}
