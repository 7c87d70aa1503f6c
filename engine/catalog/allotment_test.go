package catalog

import (
	"math"
	"testing"
)

// The ordinals of the projects of [sharedItem].
const lab, shop = 1, 2

// sharedItem imports the item L/a with a quota of ten for two projects. The share is that of the project lab.
func sharedItem(t *testing.T, terms string, share Share) *server {
	t.Helper()
	s := newServer(t)
	share.Item = 1
	s.edit(s.buy("L", terms), ProjectEdit{Shares: []Share{share}})
	s.addProject("shop", share.Item)
	return s
}

func TestAllotment(t *testing.T) { // [SEAT-1], [PRJ-7]
	type take struct {
		project uint32
		seats   uint64
		granted bool
	}
	reserve, capped := Share{Reserve: 4}, Share{Cap: new(uint64(3))}
	for name, c := range map[string]struct {
		share Share
		takes []take
	}{
		"projects share the limit":            {Share{}, []take{{lab, 6, true}, {shop, 4, true}, {lab, 1, false}}},
		"a request gets all seats or none":    {Share{}, []take{{lab, 11, false}, {lab, 10, true}}},
		"an unused reserve is kept free":      {reserve, []take{{shop, 7, false}, {shop, 6, true}, {lab, 4, true}}},
		"a used reserve counts once":          {reserve, []take{{lab, 4, true}, {shop, 6, true}, {shop, 1, false}}},
		"the rest of a reserve is kept free":  {reserve, []take{{lab, 1, true}, {shop, 7, false}, {shop, 6, true}}},
		"a project can exceed its reserve":    {reserve, []take{{lab, 4, true}, {lab, 6, true}, {shop, 1, false}}},
		"a cap limits only its project":       {capped, []take{{lab, 3, true}, {lab, 1, false}, {shop, 7, true}}},
		"a deleted project keeps its holders": {capped, []take{{99, 10, true}, {lab, 1, false}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := sharedItem(t, "", c.share)
			a := s.Current().Allot(s.item("L/a"), 10)
			for n, take := range c.takes {
				if got := a.Take(take.project, take.seats); got != take.granted {
					t.Errorf("step %d: Take(%d, %d) = %t, want %t", n+1, take.project, take.seats, got, take.granted)
				}
			}
		})
	}
}

func TestSurplus(t *testing.T) { // [SEAT-1]
	reserve := Share{Reserve: 4}
	for name, c := range map[string]struct {
		revised       string
		share         Share
		inLab, inShop uint64
		want          uint64
	}{
		"seats within the tolerance stay":         {"", Share{}, 6, 5, 0},
		"a lower quota takes seats":               {"Quota: 4", Share{}, 3, 3, 2},
		"a cap takes seats":                       {"", Share{Cap: new(uint64(2))}, 5, 3, 3},
		"an unused reserve takes seats of others": {"", reserve, 1, 9, 2},
		"a used reserve takes no seats":           {"", reserve, 4, 7, 0},
		"a reserve of the whole quota holds":      {"Quota: 4", reserve, 0, 3, 3},
		"a reserve above the quota has no effect": {"Quota: 3", reserve, 0, 3, 0},
		"an expired item has no surplus":          {"Quota: 4; Expiry: 2026-03-31", Share{}, 3, 3, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := sharedItem(t, "", c.share)
			item := s.importFile(s.revision(2, "L", c.revised)).Items[0]
			item.Usage.Held.Store(c.inLab + c.inShop)
			item.Usage.AddShare(lab).Held.Store(c.inLab)
			item.Usage.AddShare(shop).Held.Store(c.inShop)
			if got := s.Current().Surplus(item, s.now); got != c.want {
				t.Errorf("got a surplus of %d, want %d", got, c.want)
			}
		})
	}
}

func TestLimitAt(t *testing.T) { // [DEV-3], [SCAN-2], [CDEV-3]
	for name, c := range map[string]struct {
		terms         string
		overuse, want uint64
	}{
		"devices have 10 % of tolerance":  {"Quota: 100", 0, 110},
		"scans have 5 % of tolerance":     {"ChargeWay: scan; Quota: 100", 0, 105},
		"no limit while the budget lasts": {"ChargeWay: concurrent-device; OveruseBudget: 50", 49, math.MaxUint64},
		"the quota after the budget":      {"ChargeWay: concurrent-device; OveruseBudget: 50", 50, 10},
	} {
		s := newServer(t)
		s.buy("L", c.terms)
		if got := s.item("L/a").LimitAt(c.overuse); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
