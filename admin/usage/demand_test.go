package usage

import (
	"testing"
	"time"

	"muster/engine"
)

// suggestions are the suggested quotas of all items, in the order of their import.
func (s *site) suggestions() (list []uint64) {
	for _, row := range s.report("term").Items {
		list = append(list, row.Suggested)
	}
	return list
}

func TestItemsOfAPoolShareTheDemand(t *testing.T) { // [STAT-7], [STAT-8]
	for name, c := range map[string]struct {
		first   string
		devices int
		want    string
	}{
		"the longest-lasting item gets the missing seats":   {endsSoon, 7, "[2 5]"},
		"the item that ends first gives up the spare seats": {endsSoon, 3, "[1 2]"},
		"an expired item gets none":                         {"Expiry: 2026-11-22", 3, "[0 3]"},
	} {
		s := newSite(t)
		s.buy("L", floating, c.first)
		s.buy("M", floating)
		s.work(c.devices)
		wantPrinted(t, name, s.suggestions(), c.want)
	}
}

func TestExpiredItemWithoutASuccessorKeepsItsDemand(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", floating, "Expiry: 2026-11-23")
	s.work(3)
	s.passDays(10)
	wantPrinted(t, "suggested seats", s.suggestions(), "[3]")
}

func TestDemandCoversThirtyDaysAndThePeriod(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", floating)
	s.work(5)
	s.passDays(30)
	s.work(1)
	wantEqual(t, "after 30 days", s.row("2026-12", "L").SuggestedText(), "at least 5")
	s.passDays(1)
	wantEqual(t, "after 31 days", s.row("2026-12", "L").SuggestedText(), "exactly 1")
	wantEqual(t, "the report of that month", s.row("2026-11", "L").SuggestedText(), "at least 5")
}

func TestPeaksAtDifferentHoursDoNotAddUp(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", floating)
	s.buyFor("shop", "M", floating)
	s.work(2)
	s.pass(3 * time.Hour)
	s.deviceIn("shop", 1).checkIn()
	s.setItems("lab", "L", "M")
	s.setItems("shop", "L", "M")
	wantPrinted(t, "suggested seats", s.suggestions(), "[0 2]")
}

func TestReplacedItemPassesOnItsDemand(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", floating)
	s.work(5)
	s.passDays(1)
	s.buy("M", floating)
	s.setItems("lab", "M")
	wantPrinted(t, "suggested seats", s.suggestions(), "[5 5]")
}

func TestWiderPurchaseEndsAnEarlierShortage(t *testing.T) { // [STAT-8]
	for name, c := range map[string]struct {
		terms string
		want  uint64
	}{
		"more versions":       {"Versions: 3, 4", 3},
		"more than is needed": {"Versions: 3, 4; Quota: 10", 2},
		"another version":     {"Versions: 4", 5},
		"a revoked item":      {"Versions: 3, 4; Revoked: true", 5},
	} {
		s := newSite(t)
		s.buy("L", floating, "Versions: 3")
		s.work(5)
		s.passDays(1)
		s.buy("M", floating, c.terms)
		wantEqual(t, name, s.row("term", "L").Suggested, c.want)
	}
}

func TestWiderPurchaseDoesNotRaiseASmallDemand(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", floating, "Versions: 3")
	s.work(1)
	s.buy("M", floating)
	wantPrinted(t, "suggested seats", s.suggestions(), "[1 0]")
}

func TestUnknownDemandGivesNoSuggestion(t *testing.T) { // [STAT-5]
	for recording, reason := range map[string]string{ // three devices, and items of two floating seats
		"full-item":        "did not count the devices that got no seat",
		"two-items-in-use": "did not count the seats of several items together",
	} {
		s := upgradedSite(t, recording)
		s.wantUnknownDemand(reason)
		s.passDays(32)
		wantEqual(t, "known after a month", s.row("term", "L").Known("suggested"), true)
	}
}

func TestDemandOfOneItemInUseSurvivesAnUpgrade(t *testing.T) { // [STAT-5]
	s := upgradedSite(t, "one-item-in-use") // two devices, and two items of two floating seats
	wantPrinted(t, "suggested seats", s.suggestions(), "[0 2]")
}

func TestTooManyRefusedDevicesGiveNoSuggestion(t *testing.T) { // [STAT-5]
	s := newSite(t, func(c *engine.Config) { c.RefusedMax = 4 })
	s.buy("L", floating)
	s.work(10)
	s.wantUnknownDemand("more devices were refused than the server can tell apart")
	wantEqual(t, "refused devices", s.row("term", "L").RefusedText(), "about 8")
}

func (s *site) wantUnknownDemand(reason string) {
	s.t.Helper()
	row, needed := s.row("term", "L"), s.quotaNeeded("L")
	if row.Suggested != 0 || row.Known("suggested") || !needed.Incomplete {
		s.t.Errorf("got %+v and %+v, want the demand not known", row, needed)
	}
	wantPart(s.t, "the reason", needed.Method, reason)
}

func TestNoExactAdviceBesideAnOverlappingItem(t *testing.T) { // [STAT-7]
	for versions, want := range map[string]string{"3, 4": "at most 2", "4": "exactly 2"} {
		s := newSite(t)
		s.buy("L", floating, "Versions: 2, 3")
		s.buy("M", floating, "Versions: "+versions)
		s.setItems("lab", "L", "M")
		s.work(2)
		wantEqual(t, "beside versions "+versions, s.row("term", "L").SuggestedText(), want)
	}
}
