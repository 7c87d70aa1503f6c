package usage

import "testing"

func TestRefusedDeviceCountsOncePerPeriod(t *testing.T) { // [STAT-5]
	s := newSite(t)
	s.buy("L", floating)
	s.work(4)
	s.work(4)
	s.passDays(10)
	s.work(3)
	for period, want := range map[string][2]uint64{
		"2026-10": {0, 0}, "2026-11": {2, 4}, "2026-12": {1, 3}, "2026-Q4": {2, 4},
	} {
		row := s.row(period, "L")
		wantEqual(t, period+": refused and needed", [2]uint64{uint64(row.Refused), row.Needed}, want)
	}
}

func TestCappedItemOfThePoolHasTheMissingSeats(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", floating)
	s.buy("M", floating)
	s.capAt("M", 0)
	s.work(3)
	wantEqual(t, "advice", s.row("term", "L").Advice, "a project's cap or reserve refused 1 device: check the shares")
}
