package sale

import (
	"fmt"
	"testing"

	"muster/activation/store"
)

// [SALE-3]
func TestRenewalDelivers(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct{ what, order, term, want string }{
		{"running", `"template": "monthly", "firstDay": "2026-12-10"`, "Expiry", "2027-02-09"},
		{"in grace", `"template": "monthly", "firstDay": "2026-11-28"`, "Expiry", "2027-01-27"},
		{"lapsed", `"template": "monthly", "firstDay": "2026-09-01"`, "Expiry", "2027-01-30"},
		{"a contract", `"template": "monthly", "firstDay": "2026-11-10", "hosted": false`, "Expiry", "2027-01-09"},
		{"with updates", `"template": "forever", "firstDay": "2026-06-01"`, "UpdatesUntil", "2027-06-30"},
		{"after its updates", `"template": "forever", "firstDay": "2024-06-01"`, "UpdatesUntil", "2027-01-30"},
	} {
		s.want(c.what, s.amend(s.sell(c.order), `"months": 1`).Items[0][c.term], c.want)
	}
	old := s.sell(`"template": "monthly", "firstDay": "2026-01-01", "hosted": false`)
	refuse(s, s.amending(old), `"template": "pro"`, "would still have ended")
	refunded := s.sell(`"template": "monthly"`)
	s.pass(50) // the refund of a late payment comes before that payment
	s.setState(refunded, "revoked")
	for _, change := range []string{`"months": 1`, `"lastDay": "2028-01-01"`, `"template": "pro"`} {
		refuse(s, s.amending(refunded), change, "is revoked")
	}
}

// [SALE-4]
func TestSubscriberGetsOneMail(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "basic"`)
	s.want("the paid day", e.LastDay, "2027-01-31")
	for range 12 {
		s.pass(31)
		e = s.amend(e, `"months": 1`)
	}
	s.want("the grace after a cancellation", s.amend(e, `"canceled": true`).Items[0]["Grace"], "0s")
	s.want("the grace after a further payment", s.amend(e, `"months": 1`).Items[0]["Grace"], "7d")
	s.want("mails", s.mails(e), "entitlement.created maria")
	refuse(s, s.PutTemplate, article("x", `"recurring": true, `+testArticles["bundle"]), "Every: month")
	refuse(s, s.PutTemplate, article("x", `"recurring": true, `+testArticles["forever"]), "paid for a time")
}

func TestCancellationWithdrawsTheWeekForAPayment(t *testing.T) {
	e := Record{State: Ended, Canceled: true, Expires: day, GraceEnd: day}
	for days, want := range map[int64]string{7: "revoked", 8: "ended"} {
		if got := ProblemOf(e.CheckServed("Acme", days*day)).Kind(); got != want {
			t.Errorf("on day %d, programs are refused as %s, want %s", days, got, want)
		}
	}
}

func TestRemindersFitThePaidTime(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	s.pass(20)
	s.want("after 20 days", s.mails(e), "entitlement.created maria")
	s.pass(20)
	s.want("at its end", s.mails(e), "entitlement.created maria, license.expiring maria, license.expiring maria")
}

// [SALE-5]
func TestArticleChanges(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct{ order, change, want string }{
		{`"template": "basic", "articles": 2, "lastDay": "2027-01-10"`, `"template": "pro"`, "app 4 2027-01-10"},
		{`"template": "basic", "terms": {"Quota": 7}`, `"template": "pro"`, "app 7 2027-01-31"},
		{`"template": "trial", "firstDay": "2026-01-01"`, `"template": "monthly"`, "app 1 2027-01-30"},
		{`"template": "trial"`, `"template": "monthly", "months": 6`, "app 1 2027-06-30"},
		{`"template": "trial"`, `"template": "forever"`, "app-2 1 9999-12-31"},
		{`"template": "forever"`, `"template": "basic"`, "app-2 1 2027-01-31"},
		{`"template": "bundle"`, `"template": "monthly"`, "app 1 2027-12-30"},
	} {
		e := s.amend(s.sell(c.order), c.change)
		s.want(c.order+" with "+c.change, fmt.Sprint(e.Items[0]["ItemId"], " ", e.Items[0]["Quota"], " ", e.LastDay, e.Trial), c.want)
	}
	refuse(s, s.amending(s.sell(`"template": "basic"`)), `"template": "trial"`, "was bought")
	refuse(s, s.amending(s.sell(`"template": "basic", "terms": {"Quota": 7}`)), `"template": "bundle"`, "how many")
}

func TestArrearsArePaidOneByOne(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly", "firstDay": "2026-09-22", "hosted": false`)
	s.pass(1)
	for _, want := range []string{"2026-11-21", "2026-12-21"} {
		e = s.amend(e, `"months": 1`)
		s.want("the state", e.State, Ended)
		s.warns(e, "is still ended: its last day is "+want)
	}
	e = s.amend(e, `"months": 1`)
	s.want("after the third payment", fmt.Sprint(e.State, " ", e.LastDay, " ", e.Warnings), "active 2027-01-21 []")
}

func TestRenewalOfASuspendedLicense(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	s.setState(e, "suspended")
	s.warns(s.amend(e, `"months": 1, "preview": true`), "stays suspended")
	e = s.amend(e, `"months": 1`)
	s.want("the license", fmt.Sprint(e.State, " ", e.LastDay), "suspended 2027-02-28")
	s.warns(e, "stays suspended; make it active")
	s.want("the warnings about a note", len(s.amend(e, `"note": "called"`).Warnings), 0)
}

// Version 1.0.0 wrote this default into each floating item.
func TestTermsInAnEarlierFormAreNoChange(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("floating", `"model": "floating", "months": 12, "items": [{"Quota": 1`))
	e := s.sell(`"template": "floating"`)
	storeOldForm := func() {
		s.write(func(tx *store.Tx) error {
			return tx.Run("UPDATE entitlements SET doc = json_set(doc, '$.items[0].OfflineFor', '7d')")
		})
	}
	storeOldForm()
	s.want("the changes by a note", len(do(s, s.amending(e), `"note": "called"`).Changes), 0)
	storeOldForm()
	s.want("the changes by a renewal", len(do(s, s.amending(e), `"months": 1`).Changes), 1)
	s.want("mails", s.mails(e), "entitlement.created maria, license.issued maria")
}

// [SALE-4]
func TestLicenseBecomesRecurringAtItsNextPayment(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly", "terms": {"Grace": "1d"}`)
	do(s, s.PutTemplate, article("monthly", `"recurring": true, `+testArticles["monthly"]))
	e = s.amend(e, `"note": "called"`)
	s.want("recurring after a note", spaced(e.Recurring, termsOf(e.Items, "Grace")), "false app 1d")
	e = s.amend(e, `"months": 1`)
	s.want("recurring after a payment", spaced(e.Recurring, termsOf(e.Items, "Grace")), "true app 7d")
}

// [SALE-3]
func TestRenewalThatWouldDeliverNothingIsRefused(t *testing.T) {
	s := newShop(t)
	refuse(s, s.amending(s.sell(`"template": "monthly", "lastDay": "9999-12-31"`)), `"months": 1`, "nothing to renew")

	do(s, s.PutTemplate, article("pack", `"model": "pay-per-use", "months": 12, "items": [{"Quota": 100`))
	pack := s.sell(`"template": "pack"`)
	after := func(used uint64) func(*store.Tx, Amendment) (*Amended, error) {
		return func(tx *store.Tx, a Amendment) (*Amended, error) {
			a.Used = map[string]uint64{"app": used}
			return s.Amend(tx, pack.License, a)
		}
	}
	refuse(s, after(100), `"months": 12`, "has used up its quota of 100")
	s.want("with a scan left", do(s, after(99), `"months": 12`).Entitlement.LastDay, "2028-12-30")
	s.want("with a second pack", do(s, after(100), `"months": 12, "articles": 2`).Entitlement.LastDay, "2029-12-30")
}
