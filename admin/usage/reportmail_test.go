package usage

import "testing"

func TestLineOfTheMonthlyMail(t *testing.T) {
	for terms, want := range map[string]string{
		"":                  "Scanner: 2 scans used, of a quota of 1,000 scans, 1 the month before",
		"Every: year":       "Scanner: 2 scans used, 3 of 1,000 this year, 1 the month before",
		"Start: 2026-12-01": "Scanner: 2 scans used, of a quota of 1,000 scans",
		floating:            "Scanner: up to 2 of 2 in use, 1 the month before; suggested quota: exactly 2",
		domain:              "Scanner: no limit",
	} {
		s := newSite(t)
		s.buy("L", "Description: Scanner", terms)
		s.work(1)
		s.passDays(10)
		s.work(2)
		wantEqual(t, terms, s.report("2026-12").Mail().Lines[0].Text, want)
	}
}
