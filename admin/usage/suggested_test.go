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

func TestSuggestedQuota(t *testing.T) { // [STAT-7]
	for name, c := range map[string]struct {
		terms string
		play  func(*site)
		want  uint64
	}{
		"a pack gets the scans of a year":        {"", scanDaily(20, 10), 3700},
		"two weeks of use are needed":            {"", scanDaily(13, 10), 0},
		"days without a quota do not slow it":    {"Quota: 200", scanDaily(40, 10), 3700},
		"a monthly quota gets those of a month":  {monthly, scanDaily(20, 10), 310},
		"seats include the refused devices":      {seats, work(5), 5},
		"spare seats are left out":               {seats + "; Quota: 10", work(5), 5},
		"seats that run out get a year's growth": {seats + "; Quota: 100", grow(60), 424},
		"a domain needs no quota":                {domain, idle, 0},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		c.play(s)
		wantEqual(t, name, s.row("term", "L").Suggested, c.want)
	}
}

func TestSuggestedQuotaCoversTheCurrentMonth(t *testing.T) { // [PER-1]
	s := newSite(t)
	s.buy("L", monthly)
	s.scanDaily(20, 10)
	s.device(1).use(500)
	wantEqual(t, "after 620 scans in December", s.row("term", "L").Suggested, 620)
}

func TestScansOfEarlierYearsAreNotSuggestedAgain(t *testing.T) {
	s := newSite(t)
	s.buy("L", "Quota: 100000", perpetual)
	s.device(1).use(50_000)
	s.passDays(800)
	s.scanDaily(100, 10)
	if got := s.row("term", "L").Suggested; got < 3650 || got > 4000 {
		t.Errorf("%d scans are suggested at 10 a day, want 3,650 to 4,000", got)
	}
}

func TestUsedUpPackThatNobodyMisses(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L")
	s.device(1).use(1000)
	s.passDays(200)
	wantEqual(t, "after one day of use", s.row("term", "L").SuggestedText(), "about 1,000")

	s = newSite(t)
	s.buy("L", "Versions: 3", "Tolerance: 0")
	s.buy("M", "Versions: 3, 4", "Quota: 100000")
	s.setItems("lab", "L", "M")
	s.scanDaily(200, 50)
	wantPrinted(t, "after another item took over", s.suggestions(), "[1000 19000]")
}
