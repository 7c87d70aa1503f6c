package usage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
)

// measures evaluates all items, as the check for alerts does.
func (s *site) measures(outlooks *Outlooks) (list []alerts.Measure) {
	items := slices.Collect(catalog.All(s.Catalog().Items))
	s.read(func(r *Reader) {
		for n, cover := range r.Covers(items) {
			r.ItemMeasures(items[n], cover, outlooks, func(m ...alerts.Measure) { list = append(list, m...) })
		}
	})
	return list
}

// watched describes the measures that are not paused, such as "L/a seats 1/2, L/a expiry".
func (s *site) watched() string {
	var list []string
	for _, m := range s.measures(&Outlooks{}) {
		if m.Paused {
			continue
		}
		text := fmt.Sprint(m.Subject, " ", m.Rule)
		if m.Value+m.Of > 0 {
			text += fmt.Sprintf(" %d/%d", m.Value, m.Of)
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func (s *site) measure(rule alerts.Rule) alerts.Measure {
	s.t.Helper()
	list := s.measures(&Outlooks{})
	at := slices.IndexFunc(list, func(m alerts.Measure) bool { return m.Rule == rule })
	if at < 0 {
		s.t.Fatalf("got %+v, want a measure of the rule %s", list, rule)
	}
	return list[at]
}

func TestMeasuresOfOneItem(t *testing.T) { // [ALRT-1], [ALRT-2], [ALRT-3], [ALRT-5], [SCAN-3]
	for _, c := range []struct {
		terms string
		play  func(*site)
		want  string
	}{
		{"", scan(30), "L/a uses 30/1000, L/a disputed, L/a expiry"},
		{"SlotCeiling: 10", scan(30), "L/a uses 10/1000, L/a disputed 20/0, L/a expiry"},
		{seats, work(1), "L/a seats 1/2, L/a expiry"},
		{"ChargeWay: device-daily", work(1), "L/a daily-seats 1/1000, L/a expiry"},
		{floating, work(1), "L/a floating 1/2, L/a expiry"},
		{concurrent, work(5), "L/a overuse 3/100, L/a expiry"},
		{domain, idle, "L/a expiry"},
		{seats + "; Expiry: 2026-10-31", idle, ""},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		c.play(s)
		wantEqual(t, c.terms, s.watched(), c.want)
	}
}

func TestMeasuresOfTwoItems(t *testing.T) { // [STAT-8], [SEAT-1]
	for name, c := range map[string]struct{ first, id, second, want string }{
		"the lead measures a supply": {"", "M", "", "L/a expiry, M/a seats 2/4, M/a expiry"},
		"a renewal ends the warning": {endsSoon, "M", nextYear, "L/a seats 2/2, M/a expiry"},
		"a lower quota is a surplus": {"", "L", "Quota: 1", "L/a seats 2/1, L/a expiry, L/a surplus 1/0"},
	} {
		s := newSite(t)
		s.buy("L", seats, c.first)
		s.work(2)
		s.buy(c.id, seats, c.second)
		wantEqual(t, name, s.watched(), c.want)
	}
}

func TestFullItemWithAFallbackRaisesNoAlert(t *testing.T) { // [STAT-8]
	for _, terms := range []string{seats, floating} {
		s := newSite(t)
		s.buy("L", terms, "Versions: 3")
		s.work(2)
		s.buy("M", terms)
		s.capAt("M", 1)
		if got := s.watched(); !strings.HasPrefix(got, "L/a expiry") {
			t.Errorf("%s: got %q, want only the expiry of L/a watched", terms, got)
		}
	}
}

func TestOnlyFloatingSeatsAreMeasuredByTheirPeak(t *testing.T) { // [ALRT-1]
	s := newSite(t)
	s.buy("L", floating)
	s.buyFor("shop", "M", "ChargeWay: server")
	s.work(2)
	s.deviceIn("shop", 1).checkIn()
	s.pass(23 * time.Hour)
	s.work(1)
	wantEqual(t, "floating seats", s.measure(alerts.Floating).Note, "up to 2 of 2 in use within the last 24 hours")
	wantEqual(t, "servers", s.measure(alerts.Seats).Value, 0)
	s.pass(2 * time.Hour)
	wantEqual(t, "a day after the peak", s.measure(alerts.Floating).Value, 1)
}

func TestMeasureOfAQuotaThatRunsOut(t *testing.T) { // [PLAN-1]
	s := newSite(t)
	s.buy("L")
	s.scanDaily(27, 10)
	wantEqual(t, "paused without a forecast", s.measure(alerts.RunsOut).Paused, true)
	s.scanDaily(3, 10)
	m := s.measure(alerts.RunsOut)
	if want := s.Time.AddDate(0, 0, 70).Unix(); m.Paused || m.UsedUp != want || m.Watched != alerts.Uses {
		t.Errorf("got %+v, want the scans used up at %d", m, want)
	}
	s.device(1).use(700)
	wantEqual(t, "paused when it is used up", s.measure(alerts.RunsOut).Paused, true)
}

func TestQuotaDoesNotRunOutAfterItsRenewalStarts(t *testing.T) { // [STAT-8]
	for start, want := range map[string]bool{"2027-01-15": false, "2027-03-15": true} {
		s := newSite(t)
		s.buy("L", "Expiry: 2027-03-31")
		s.buy("M", "Start: "+start)
		s.scanDaily(30, 10)
		wantEqual(t, "runs out before "+start, strings.Contains(s.watched(), "L/a "+string(alerts.RunsOut)), want)
	}
}

func TestOtherCopyOfTheServerCountsForADay(t *testing.T) {
	s, other := newSite(t), newSite(t)
	for id, server := range []*site{s, other} {
		server.buy("L")
		server.do(func(c *engine.Core) error {
			c.NoteStart(uint32(id + 1))
			return nil
		})
		server.pass(time.Hour)
	}
	other.work(1)
	s.device(1).asks.Position = other.device(1).asks.Position
	s.work(1)
	s.read(func(r *Reader) { wantEqual(t, "copies", r.Copies().Value, 1) })
	s.passDays(1)
	s.read(func(r *Reader) { wantEqual(t, "copies a day later", r.Copies().Value, 0) })
}
