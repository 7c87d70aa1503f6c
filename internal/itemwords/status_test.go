package itemwords

import (
	"testing"
	"time"

	"muster/internal/quota"
	"muster/license"
)

// The models in their usual states are in TestPortalSpeaksOfModels. These are the other terms and states.
func TestStatusOf(t *testing.T) {
	end := time.Date(2027, 12, 26, 0, 0, 0, 0, time.UTC).Unix()
	scans := license.Item{ChargeWay: license.Scan, Quota: 100, Tolerance: 5}
	budget := license.Item{ChargeWay: license.ConcurrentDevice, Quota: 3, OveruseBudget: 50}
	for _, c := range []struct {
		item            license.Item
		facts           Facts
		want, tone, bar string
	}{
		{scans, Facts{Used: 10, SetAside: 30}, "10 of 100 scans used. 60 are left, and 30 set aside.", Good, Good},
		{scans, Facts{SetAside: 100},
			"0 of 100 scans used. The rest is set aside for devices, so further ones are refused.", Near, Good},
		{scans, Facts{Used: 102}, "102 of 100 scans used. The license tolerates up to 105.", Near, "full"},
		{budget, Facts{Used: 9, Overuse: 40},
			"40 of 50 overuse units used. Use above 3 devices at a time draws on them.", Near, Near},
		{budget, Facts{Overuse: 50}, "50 of 50 overuse units used. Only 3 devices at a time can be used now.", Bad, "full"},
		{scans, Facts{Used: 50, RunsOut: "2027-03-03"},
			"50 of 100 scans used. 50 are left. At this pace, it runs out around 3 Mar 2027.", Near, Good},
		{scans, Facts{Used: 105, Fallback: "M/a"}, "105 of 100 scans used. Item M/a takes over.", Idle, Idle},
		{scans, Facts{Used: 90, Fallback: "M/a", Supply: Supply{quota.Level{Used: 90, Quota: 200, Limit: 210}, 2}},
			"90 of 100 scans used; 90 of 200 scans used across 2 items. 110 are left.", Good, Idle},
		{budget, Facts{Overuse: 50, Fallback: "M/a", Supply: Supply{quota.Level{Used: 90, Quota: 100, Limit: 100}, 2}},
			"50 of 50 overuse units used; 90 of 100 overuse units used across 2 items. " +
				"Use above their quotas draws on them. Item M/a takes over.", Near, "full"},
		{license.Item{ChargeWay: license.Domain, Quota: 1}, Facts{Used: 7}, "7 devices in use, no limit.", Good, Good},
		{license.Item{ChargeWay: license.Server}, Facts{}, "0 of 0 servers in use. New servers are refused.", Bad, "full"},
	} {
		c.item.Expiry, c.facts.State = end, Active
		s, want := StatusOf(&c.item, c.facts), c.want+" The license runs until 25 Dec 2027."
		if s.Sentence() != want || s.Tone != c.tone || s.Gauge.Tone() != c.bar {
			t.Errorf("got %q, %s, bar %s; want %q, %s, bar %s", s.Sentence(), s.Tone, s.Gauge.Tone(), want, c.tone, c.bar)
		}
	}
}

func TestDatesLeavesIDs(t *testing.T) {
	const text = "cutoff=2027-01-31 of ACME-2026-01-15"
	if got := Dates(text); got != text {
		t.Errorf("got %q, want %q", got, text)
	}
}
