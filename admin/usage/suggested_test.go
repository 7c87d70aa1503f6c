package usage

import (
	"slices"
	"testing"

	"muster/internal/forecast"
)

func TestUsesFor(t *testing.T) {
	days := func(n int, uses uint64) []uint64 { return slices.Repeat([]uint64{uses}, n) }
	for name, c := range map[string]struct {
		days  int
		daily []uint64
		want  uint64
	}{
		"no use":                {365, days(365, 0), 0},
		"too little history":    {365, slices.Concat(days(362, 0), days(3, 50)), 0},
		"a month of use":        {365, slices.Concat(days(335, 0), days(30, 1000)), 370_000},
		"a busy season is past": {365, slices.Concat(days(100, 1000), days(265, 0)), 100_000},
		"growth":                {365, slices.Concat(days(275, 10), days(90, 20)), 7_500},
		"a monthly quota":       {31, days(365, 100), 3_100},
	} {
		if got := usesFor(c.days, c.daily); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// By the forecast in the same row of the report, a suggested quota lasts for the time that it is meant for.
func TestSuggestedUsesLast(t *testing.T) {
	var growing []uint64
	for day := range uint64(500) {
		growing = append(growing, 1000+20*day)
	}
	for _, history := range []int{30, 100, 500} {
		for _, days := range []int{31, 365} {
			quota := usesFor(days, growing[:history])
			o, _ := forecast.RunOut(growing[:history], quota)
			if o.Days < days {
				t.Errorf("after %d days of use, %d lasts %d days, want %d", history, quota, o.Days, days)
			}
		}
	}
}
