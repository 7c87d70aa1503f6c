package usage

import "testing"

func TestUseByProject(t *testing.T) { // [PRJ-2]
	for name, c := range map[string]struct{ terms, want string }{
		"scans of former projects have a row": {"", "L/a||scan|acme-shop|shop|3|\nL/a||scan|acme-lab|lab|2|\n" +
			"L/a||scan||Former projects|1|"},
		"seats have none": {seats + "; Quota: 10", "L/a||device-yearly|acme-shop|shop|3|\n" +
			"L/a||device-yearly|acme-lab|lab|2|"},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		for project, devices := range map[string]int{"former": 1, "lab": 2, "shop": 3, "unused": 0} {
			s.setItems(project, "L")
			for n := range devices {
				s.deviceIn(project, n).use(1)
			}
		}
		s.setItems("former")
		wantEqual(t, name, table(s.report("2026-11").ProjectRows), c.want)
	}
}

func TestProjectsAreReadOnlyOnRequest(t *testing.T) {
	s := newSite(t)
	s.buy("L")
	s.device(1).use(7)
	wantEqual(t, "rows", table(s.reportOf("2026-11", false, s.item("L")).ProjectRows), "L/a||scan||All projects|7|")
}

func TestReportSaysWhenItLeavesProjectsOut(t *testing.T) { // [STAT-5]
	s := newSite(t)
	s.buy("L")
	s.buyFor("shop", "M")
	s.device(1).use(7)
	s.deviceIn("shop", 1).use(5)
	term, err := ParsePeriod("term", s.Time.Unix())
	s.must(err)
	rows := reportRows{report: &Report{}, Period: term, byProject: true, pairs: projectPairsMax - 1}
	s.read(func(r *Reader) {
		rows.read(r, s.item("L"))
		rows.read(r, s.item("M"))
	})
	wantEqual(t, "rows", table(rows.report.ProjectRows), "L/a||scan|acme-lab|lab|7|\nM/a||scan||All projects|5|")
	wantEqual(t, "projects left out", rows.report.ProjectsLeftOut, true)
}
