package sale

import "testing"

// [SALE-2]
func TestPaidDayIsTheDayInUTC(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct{ asOf, paidUntil, want string }{
		{"12-01", "2027-01-31T20:00:00-08:00", "2027-02-01"},
		{"12-02", "2027-03-01T06:00:00+09:00", "2027-02-28"},
		{"12-03", "2027-03-31T23:59:59Z", "2027-03-31"},
	} {
		s.want("paid until "+c.paidUntil, s.pay(c.asOf, "basic", c.paidUntil).LastDay, c.want)
	}
}

// [SALE-2]
func TestOutcomeSaysWhatTheFactsChanged(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct{ name, asOf, paidUntil, want string }{
		{"the first facts", "12-10", "2027-01-31", "sold"},
		{"the same again", "12-10", "2027-01-31", "unchanged"},
		{"the same at a later time", "12-12", "2027-01-31", "unchanged"},
		{"older facts", "12-11", "2027-06-30", "outdated"},
		{"a payment", "12-13", "2027-02-28", "changed"},
	} {
		members := `"template": "basic", "state": "paid", "paidUntil": "` + c.paidUntil + `"`
		s.want(c.name, do(s, s.TakeFacts, facts(1, c.asOf, members)).Outcome, c.want)
	}
}

// [SALE-2]
func TestRepeatedFactsCanKeepTheChangesOfTheStaff(t *testing.T) {
	s := newShop(t)
	e := s.pay("12-01", "basic", "2027-01-31")
	for _, c := range []struct{ name, asOf, members, want string }{
		{"a repetition", "12-03", `"paidUntil": "2027-01-31", "keepChanges": true`, "2027-02-10"},
		{"older facts", "12-02", `"paidUntil": "2027-01-15"`, "2027-02-10"},
		{"an event", "12-04", `"paidUntil": "2027-01-31"`, "2027-01-31"},
		{"a missed payment", "12-05", `"paidUntil": "2027-02-28", "keepChanges": true`, "2027-02-28"},
	} {
		s.amend(e, `"lastDay": "2027-02-10"`)
		in := facts(1, c.asOf, `"template": "basic", "state": "paid", `+c.members)
		s.want("the last day after "+c.name, do(s, s.TakeFacts, in).Entitlement.LastDay, c.want)
	}
}

func TestFactsGiveTheLastDayToAnArticleWithoutALength(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("open", `"model": "subscription", "items": [{"Quota": 1`))
	e := s.pay("12-01", "open", "2027-05-31")
	s.want("its time", termsOf(e.Items, "Start", "Expiry"), "app 2026-12-01T10:00:00Z 2027-05-31")
}

func TestCancellationLeavesALicenseThatTheStaffHaveEnded(t *testing.T) {
	s := newShop(t)
	s.setState(s.pay("12-01", "basic", "2027-06-30"), "ended")
	canceled := facts(1, "12-02", `"template": "basic", "state": "canceled", "paidUntil": "2027-06-30"`)
	e := do(s, s.TakeFacts, canceled).Entitlement
	s.want("the license", spaced(e.State, e.LastDay), "ended 2026-12-31")
}

func TestSecondRefundDoesNotKeepALicenseRevoked(t *testing.T) {
	s := newShop(t)
	s.pay("12-01", "basic", "2027-01-31")
	for _, asOf := range []string{"12-02", "12-03"} {
		do(s, s.TakeFacts, facts(1, asOf, `"template": "gone", "state": "refunded"`))
	}
	e := s.pay("12-04", "basic", "2027-02-28")
	s.want("after a new payment", spaced(e.State, termsOf(e.Items, "Expiry", "Revoked")), "active app 2027-02-28")
}

// [SALE-2]
func TestFactsReachTheCustomersOwnServer(t *testing.T) {
	s := newShop(t)
	e := s.activate(s.sell(ownServers+`, "order": "1"`), serverA)
	s.pay("12-30", "monthly", "2027-06-30")
	s.want("the file after a payment", termsOfFile(s.file(e), "Expiry", "Revoked"), "app 2027-06-30")
	do(s, s.TakeFacts, facts(1, "12-31", `"template": "monthly", "state": "refunded"`))
	s.want("the file after a refund", termsOfFile(s.file(e), "Expiry", "Revoked"), "app 2027-06-30 true")
}
