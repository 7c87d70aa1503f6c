package usage

import "testing"

func (s *site) forecast(id string) (forecast *Forecast) {
	s.read(func(r *Reader) { r.Forecast(s.item(id), func(f *Forecast) { forecast = f }) })
	return forecast
}

// overuseDaily lets three devices work at a time, once on each of 30 days.
func overuseDaily(s *site) {
	for range 30 {
		s.work(3)
		s.passDays(1)
	}
}

func TestForecast(t *testing.T) { // [PLAN-1]
	for _, c := range []struct {
		terms        string
		play         func(*site)
		text         string
		beforeExpiry bool
	}{
		{"", scanDaily(27, 10), "there is no forecast yet: it needs 28 days of use", false},
		{"", scanDaily(30, 10), "at this pace, the quota is used up on 3 Mar 2027 (", true},
		{"", scanDaily(30, 1), "at this pace, the quota lasts until the license ends", false},
		{"Expiry: 2027-03-01", scanDaily(30, 10), "just lasts until the license ends; it may be used up", false},
		{"Quota: 1200; " + perpetual, scanDaily(30, 1), "the quota lasts for three years at least", false},
		{monthly, scanDaily(30, 10), "the quota lasts until it starts again on 1 Jan 2027", false},
		{"", scan(1000), "the quota is used up", true},
		{monthly, scan(1000), "the quota is used up; it starts again on 1 Dec 2026", true},
		{"Credit: 1000", (*site).takeCredit, "the rest of the quota is set aside for devices", true},

		{seats, work(1), "there is no forecast yet: it needs 56 days of use", false},
		{seats + "; Quota: 100", grow(60), "at this pace, all seats are held on 3 Mar 2027 (", true},
		{seats, work(2), "all seats are held", true},
		{seats + "; Tolerance: 50", work(2), "the quota is held, and the license tolerates 1 seat more", true},

		{concurrent, work(3), "there is no forecast yet: it needs 28 days of use", false},
		{concurrent, overuseDaily, "at this pace, the overuse budget is spent on 3 Mar 2027 (", true},
		{concurrent, overuseDaily, "; from then on, no more than 2 can be used at a time", true},
		{concurrent + "; OveruseBudget: 1", work(3), "the overuse budget is spent: no more than 2 can be used", true},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		c.play(s)
		f := s.forecast("L")
		wantPart(t, c.terms, f.Text, c.text)
		wantEqual(t, c.text+": before the expiry", f.BeforeExpiry, c.beforeExpiry)
	}
}

func TestNoForecastIfNothingCanRunOut(t *testing.T) { // [PLAN-1]
	for _, terms := range []string{floating, domain, "Start: 2026-12-01", "Expiry: 2026-11-22", "Revoked: true"} {
		s := newSite(t)
		s.buy("L", terms)
		wantEqual(t, terms, s.forecast("L"), nil)
	}
}

func TestKeptForecastEndsWhenItIsOutdated(t *testing.T) {
	for name, c := range map[string]struct {
		terms string
		play  func(*site)
		shown bool
	}{
		"two days later":      {"", func(s *site) { s.passDays(2) }, true},
		"three days later":    {"", func(s *site) { s.passDays(3) }, false},
		"in the next period":  {monthly, func(s *site) { s.passDays(1) }, false},
		"after the last scan": {"", scan(1000), false},
		"after a revocation":  {"", func(s *site) { s.buy("L", "Revoked: true") }, false},
	} {
		s, outlooks := newSite(t), &Outlooks{}
		s.buy("L", c.terms)
		s.scanDaily(38, 10) // until 31 December
		s.measures(outlooks)
		c.play(s)
		wantEqual(t, name, outlooks.Forecast(s.item("L"), s.Time.Unix()) != nil, c.shown)
	}
}

func TestKeptForecastOfASupply(t *testing.T) { // [STAT-8]
	s, outlooks := newSite(t), &Outlooks{}
	joint := func(id string) *Forecast {
		now := s.Time.Unix()
		return outlooks.JointForecast(s.item(id), s.Catalog().SuccessionAt(now).Of(s.item(id)), now)
	}
	s.buy("L")
	s.buy("M", "Quota: 500")
	s.scanDaily(30, 10)
	wantEqual(t, "before an evaluation", joint("M"), nil)
	s.measures(outlooks)
	wantEqual(t, "the day of the supply", joint("M").Day, "2027-04-22")
	wantEqual(t, "the day of the first pack", outlooks.Forecast(s.item("L"), s.Time.Unix()).Day, "2027-03-03")
	wantEqual(t, "the unused lead alone", outlooks.Forecast(s.item("M"), s.Time.Unix()), nil)
	wantEqual(t, "another item than the lead", joint("L"), nil)
	s.buy("L", "Quota: 2000")
	wantEqual(t, "after the supply has grown", joint("M"), nil)
}

func TestKeptForecastEndsWithTheOveruseBudget(t *testing.T) {
	s, outlooks := newSite(t), &Outlooks{}
	s.buy("L", concurrent)
	overuseDaily(s)
	s.measures(outlooks)
	wantPart(t, "with a budget", outlooks.Forecast(s.item("L"), s.Time.Unix()), "the overuse budget is spent on")
	s.buy("L", floating)
	wantEqual(t, "after a revision without one", outlooks.Forecast(s.item("L"), s.Time.Unix()), nil)
}
