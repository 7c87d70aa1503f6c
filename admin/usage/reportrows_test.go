package usage

import "testing"

func TestUseOfThreePeriods(t *testing.T) { // [STAT-3]
	for name, c := range map[string]struct {
		terms string
		want  [3]uint64
	}{
		"scans add up":         {"", [3]uint64{6, 4, 2}},
		"seats show the peaks": {floating + "; Quota: 10", [3]uint64{3, 2, 1}},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		for devices := 1; devices <= 3; devices++ { // November, December and January
			s.work(devices)
			s.passDays(1)
			s.work(devices)
			s.passDays(29)
		}
		row := s.row("2027-01", "L")
		wantEqual(t, name, [3]uint64{row.Used, row.UsedBefore(), *row.Earlier}, c.want)
	}
}

func TestNoUseBeforeAnItemStarts(t *testing.T) {
	s := newSite(t)
	s.buy("L", "Start: 2026-11-01")
	row := s.row("2026-11", "L")
	if row.Before != nil || row.Earlier != nil || row.UsedBefore() != 0 {
		t.Errorf("got %+v, want no earlier periods", row)
	}
	wantEqual(t, "rows in October", len(s.report("2026-10").Items), 0)
}

func TestTermBeginsWithTheCurrentStartOfAnItem(t *testing.T) {
	s := newSite(t)
	s.buy("L", floating)
	s.work(2)
	s.passDays(10)
	s.buy("L", floating, "Start: 2026-12-01")
	s.work(1)
	wantEqual(t, "the most in use", s.row("term", "L").Used, 1)
}

func TestUsedIsWhatCountsAgainstTheQuota(t *testing.T) { // [SOLD-3], [SCAN-4]
	s := newSite(t)
	s.buy("L")
	s.device(2).use(30)
	s.device(3).use(5)
	s.device(2).rejectAll()
	s.buy("L", "Credit: 100; OfflineFor: 1d")
	s.takeCredit()
	s.passDays(3)
	s.device(3).checkIn()
	for _, period := range []string{"2026-11", "term"} {
		row := s.row(period, "L")
		wantEqual(t, period+": used, not reported, rejected", [3]uint64{row.Used, row.NotReported, row.Rejected},
			[3]uint64{105, 100, 30})
	}
}

func TestBusiestPeriodOfAQuotaThatStartsAgain(t *testing.T) { // [PER-1]
	for terms, want := range map[string]uint64{"": 0, monthly: 30, "Every: year": 35} {
		s := newSite(t)
		s.buy("L", terms)
		s.device(1).use(30)
		s.passDays(10)
		s.device(1).use(5)
		wantEqual(t, terms, s.row("2026-Q4", "L").MostInPeriod, want)
	}
}

func TestOldReportHasTheWholeYearOfAYearlyQuota(t *testing.T) { // [PER-1]
	s := newSite(t)
	s.buy("L", "Every: year; Start: 2026-11-01; Expiry: 2035-10-31")
	s.device(1).use(30)
	s.passDays(5 * 365)
	wantEqual(t, "the year of October 2027", s.row("2027-10", "L").MostInPeriod, 30)
}

func TestArchivedItemIsListedOnlyWithUse(t *testing.T) {
	s := newSite(t)
	s.buy("L", seats)
	s.work(1)
	s.buy("L", seats, "Revoked: true")
	s.archive("L")
	wantEqual(t, "rows in October", len(s.report("2026-10").Items), 0)
	if row := s.row("2026-11", "L"); row.Used != 1 || row.Suggested != 0 || row.Advice != "" {
		t.Errorf("got %+v, want its use, and neither suggestion nor advice", row)
	}
}

func TestRevisedQuotaIsNotShownBesideEarlierUse(t *testing.T) { // [STAT-5]
	s := newSite(t)
	s.buy("L", seats)
	s.work(2)
	wantEqual(t, "before the revision", s.row("2026-11", "L").UsedText, "up to 2 of 2 devices in use")
	s.buy("L", seats, "Quota: 5")
	wantEqual(t, "after the revision", s.row("2026-11", "L").UsedText, "up to 2 in use")
}

func TestLostUseIsNotShownAsZero(t *testing.T) { // [SOLD-5]
	s := newSite(t, fewCounters)
	s.buy("L", "Expiry: 2035-12-31")
	s.device(1).use(7)
	s.loseHistory()
	report := s.report("2026-11")
	wantPrinted(t, "unknown fields", report.Items[0].NotKnown, "[used before]")
	wantPart(t, "table", table(report.Rows), "|1000|not known|not known|")
	wantEqual(t, "by project", table(report.ProjectRows), "L/a||scan||All projects|not known|")
	wantPart(t, "mail", report.Mail().Lines[0].Text, ": the use is not known, the month before is not known")
	wantEqual(t, "advice", report.Items[0].Advice, "a part of its history is not known: ask its users before you order")
	wantEqual(t, "the total", s.row("term", "L").Used, 7)
}
