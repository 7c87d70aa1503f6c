package usage

import "testing"

const freeOrOrder = "free seats that are not used, or ask for a larger quota"

func TestAdviceForOneItem(t *testing.T) { // [STAT-7]
	for name, c := range map[string]struct {
		terms string
		play  func(*site)
		want  string
	}{
		"enough scans":   {"", scanDaily(30, 1), "nothing to do"},
		"a used-up pack": {"", scan(1000), "it is used up: ask the vendor for a larger quota"},
		"a used-up month": {monthly, scan(1000),
			"it is used up for this month: wait until it starts again, or ask the vendor for a larger quota"},
		"the rest is set aside": {"Credit: 1000", (*site).takeCredit,
			"the rest is set aside for devices: wait for their reports, or ask the vendor for a larger quota"},
		"a fast start": {"", scanDaily(14, 10),
			"at the pace of the first weeks, the quota will be used up before the license ends: plan to order more"},
		"scans that run out": {"", scanDaily(30, 10), "order more before it is used up"},
		"seats that run out": {seats + "; Quota: 100", grow(60), "order more before it is used up"},
		"just enough seats":  {seats, work(2), "nothing to do"},
		"too few seats":      {seats, work(5), "3 devices found no room: " + freeOrOrder},
		"seats on tolerance": {seats + "; Tolerance: 50", work(3),
			"exactly 3 were needed at a time since 24 Oct 2026: " + freeOrOrder},
		"70 % of the seats":     {seats + "; Quota: 10", work(7), "nothing to do"},
		"seats that nobody has": {seats + "; Quota: 10", idle, "nothing to do"},
		"spare seats": {seats + "; Quota: 10", work(6),
			"at most 6 of 10 were needed: a smaller quota may do at the next renewal"},
		"spare seats without an end": {seats + "; Quota: 10; " + perpetual, work(6), "nothing to do"},
		"overuse": {concurrent, work(3),
			"up to 3 were in use at a time: the overuse budget covers what is above the quota; see how much is left"},
		"an end within 60 days": {endsSoon, idle, "renew it by 31 Dec 2026"},
		"an end and a shortage": {seats + "; " + endsSoon, work(3),
			"1 device found no room: " + freeOrOrder + "; renew it by 31 Dec 2026"},
		"an expired item": {"Expiry: 2026-11-22", idle, "it has expired: renew it, or archive its license"},
		"a revoked item":  {"Revoked: true", idle, "the vendor has revoked it: ask why, or archive its license"},
	} {
		s := newSite(t)
		s.buy("L", c.terms)
		c.play(s)
		wantEqual(t, name, s.row("term", "L").Advice, c.want)
	}
}

func TestCapIsNoReasonToOrder(t *testing.T) { // [PRJ-7]
	s := newSite(t)
	s.buy("L", seats)
	s.capAt("L", 1)
	s.work(2)
	row := s.row("term", "L")
	wantEqual(t, "advice", row.Advice, "a project's cap or reserve refused 1 device: check the shares")
	wantEqual(t, "suggested seats", row.Suggested, 1)
}

func TestAdviceNamesTheSuccessor(t *testing.T) { // [STAT-8]
	for name, c := range map[string]struct{ present, next, want string }{
		"a renewal": {endsSoon, nextYear, "nothing to do; item M/a renews it"},
		"a smaller renewal": {endsSoon, nextYear + "; Quota: 1",
			"renew it by 31 Dec 2026; item M/a lasts longer, but does not replace it in full"},
		"after the expiry": {"Expiry: 2026-11-22", "Start: 2026-11-23", "nothing to do: item M/a renews it"},
	} {
		s := newSite(t)
		s.buy("L", seats, c.present)
		s.buy("M", seats, c.next)
		wantEqual(t, name, s.row("term", "L").Advice, c.want)
	}
}

func TestShortageOfASupplyIsAdvisedOnce(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", seats)
	s.buy("M", seats)
	s.work(5)
	wantEqual(t, "the first item", s.row("term", "L").Advice, "see item M/a, which serves the same devices")
	wantEqual(t, "the lead", s.row("term", "M").Advice, "1 device found no room here or on item L/a: "+freeOrOrder)
}

func TestLeadIsAdvisedByTheItemsThatAReportLeavesOut(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", seats, "Tolerance: 50")
	s.buy("M", seats, "Tolerance: 50")
	s.work(5)
	wantEqual(t, "advice", s.row("term", "M").Advice, "exactly 5 were needed at a time since 24 Oct 2026: "+freeOrOrder)
}

func TestUsedUpPackNamesTheNextOne(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L")
	s.buy("M")
	s.device(1).use(1000)
	row := s.row("term", "L")
	wantEqual(t, "advice", row.Advice, "it is used up, and item M/a takes over")
	wantEqual(t, "fallback", row.Fallback, "M/a")
}

func TestOnlyTheLeadOfASupplyHasAnOutlook(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L")
	s.buy("M", "Quota: 500")
	s.scanDaily(30, 10)
	first, lead := s.row("term", "L"), s.row("term", "M")
	wantEqual(t, "the first pack", first.Outlook, "")
	wantPart(t, "the lead", lead.Outlook, "across 2 items and at this pace, the quota is used up on 22 Apr 2027")
	wantEqual(t, "advice", lead.Advice, "order more before it is used up")
}

func TestNoSecondOrderAfterTheAdviceWasFollowed(t *testing.T) { // [STAT-8]
	for name, c := range map[string]struct{ id, terms, want string }{
		"a larger revision":       {"L", "Quota: 5", "nothing to do"},
		"a second purchase":       {"M", "Quota: 3", "nothing to do"},
		"a purchase is too small": {"M", "Quota: 2", "3 devices found no room here or on item L/a: " + freeOrOrder},
	} {
		s := newSite(t)
		s.buy("L", floating)
		s.work(5)
		s.passDays(1)
		s.buy(c.id, floating, c.terms)
		wantEqual(t, name, s.row("2026-11", c.id).Advice, c.want)
	}
}

func TestAdviceAfterAnUpgrade(t *testing.T) { // [STAT-5]
	s := upgradedSite(t, "two-products") // four devices ask twice for the two floating seats of L; M is another product
	wantEqual(t, "refusals before it", s.row("term", "L").Advice, "2 devices found no room: "+freeOrOrder)
	wantEqual(t, "another item of the project", s.row("term", "M").Advice, "nothing to do")
	s.work(3)
	wantEqual(t, "refusals after it", s.row("term", "L").Advice, "at least 2 devices found no room: "+freeOrOrder)
}

func TestAdviceAfterAnUpgradeWithoutTheRecords(t *testing.T) { // [STAT-5]
	s := upgradedSite(t, "lost-refusals") // three devices for two floating seats, then 1,100 refused handshakes
	wantEqual(t, "advice", s.row("term", "L").Advice,
		"devices found no room before 24 Nov 2026, but it is not known whether on this item: "+
			"ask its users before you order")
}

func TestScansThatRanOutOnTheirFirstDay(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", monthly, "Tolerance: 0")
	for range 10 { // until 2 December
		s.device(1).use(1000)
		s.device(2).use(1000)
		s.passDays(1)
	}
	wantEqual(t, "suggested", s.row("2026-11", "L").SuggestedText(), "at least 10,000")
}

func TestCapDoesNotCutOffTheUseOfAnItem(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", "Quota: 100000")
	s.setItems("shop", "L")
	s.capAt("L", 0)
	for range 20 {
		s.device(1).use(10)
		s.deviceIn("shop", 1).use(10)
		s.passDays(1)
	}
	wantEqual(t, "suggested", s.row("term", "L").SuggestedText(), "about 3,700")
}

func TestForecastAfterATopUp(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", "Quota: 200", "Tolerance: 0")
	s.scanDaily(60, 10)
	s.buy("L", "Quota: 500")
	wantPart(t, "outlook", s.row("term", "L").Outlook, "the quota is used up on 21 Feb 2027")
}
