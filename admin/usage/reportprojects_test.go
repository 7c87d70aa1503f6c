package usage

import "testing"

func TestUseByProject(t *testing.T) { // [PRJ-2]
	for name, c := range map[string]struct{ terms, want string }{
		"scans of former projects have a row": {"", "L/a||scan|acme-shop|shop|3\nL/a||scan|acme-lab|lab|2\n" +
			"L/a||scan||Former projects|1"},
		"seats have none": {seats + "; Quota: 10", "L/a||device-yearly|acme-shop|shop|3\n" +
			"L/a||device-yearly|acme-lab|lab|2"},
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
	wantEqual(t, "rows", table(s.reportOf("2026-11", false, s.item("L")).ProjectRows), "L/a||scan||All projects|7")
}
