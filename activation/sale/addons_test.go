package sale

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func plugIn(expiry string) string {
	return `"items": [{"ItemId": "plug-in", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 1,
		"DependsOn": "app", "Start": "2026-12-01", "Expiry": "` + expiry + `"}]`
}

func lastDays(e Entitlement) string {
	var list []string
	for _, item := range e.Items {
		list = append(list, item["ItemId"]+" "+item["Expiry"][:len(time.DateOnly)])
	}
	return strings.Join(list, ", ")
}

func (s *shop) pay(asOf, article, until string) Entitlement {
	s.t.Helper()
	paid := fmt.Sprintf(`"state": "paid", "template": %q, "paidUntil": %q`, article, until)
	return do(s, s.TakeFacts, facts(1, asOf, paid)).Entitlement
}

func TestSubscriberWithPerpetualAddOn(t *testing.T) {
	s := newShop(t)
	s.amend(s.pay("12-01", "basic", "2027-01-01"), plugIn("9999-12-31"))
	s.want("a payment", lastDays(s.pay("12-02", "basic", "2027-02-01")), "app 2027-02-01, plug-in 9999-12-31")
	e := s.pay("12-03", "pro", "2027-02-01")
	s.want("an upgrade", lastDays(e), "app 2027-02-01, plug-in 9999-12-31")
	s.amend(e, `"canceled": true`)
	s.want("canceled after a renewal", s.amend(e, `"months": 1`).Canceled, false)
}

func TestAddOnOutlastsArticleChanges(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "basic"`), plugIn("2027-11-30"))
	s.want("Pro", lastDays(s.amend(e, `"template": "pro", "articles": 1`)), "app 2027-01-31, plug-in 2027-11-30")
	e = s.amend(e, `"template": "forever", "articles": 1`)
	s.want("another charge way", lastDays(e), "app-3 9999-12-31, plug-in 2027-11-30")
	s.want("the needed item", e.Items[len(e.Items)-1]["DependsOn"], "app-3")
}

func TestPaymentsAfterTheFirstItemWasReplaced(t *testing.T) {
	s := newShop(t)
	s.amend(s.pay("12-01", "basic", "2027-01-01"), `"items": [{"ItemId": "app", "Revoked": "true"}, {"ItemId": "next",
		"Product": "DBR", "ChargeWay": "device-yearly", "Quota": 1, "Start": "2026-12-01", "Expiry": "2027-01-01"}]`)
	s.pay("12-02", "basic", "2027-02-01")
	s.want("the second payment", s.pay("12-03", "basic", "2027-03-01").LastDay, "2027-03-01")
}

// [SALE-8]
func TestRenewalIsForThePaidItems(t *testing.T) {
	s := newShop(t)
	const lapsed = `"template": "monthly", "firstDay": "2026-10-01"`
	for _, c := range []struct{ order, plugInEnd, change, want string }{
		{lapsed, "2027-11-30", `"months": 1`, "app 2027-01-30, plug-in 2027-11-30"},
		{lapsed, "9999-12-31", `"months": 1`, "app 2027-01-30, plug-in 9999-12-31"},
		{lapsed, "9999-12-31", `"lastDay": "2027-06-30"`, "app 2027-06-30, plug-in 9999-12-31"},
		{`"template": "monthly"`, "2027-01-30", `"months": 1`, "app 2027-02-28, plug-in 2027-02-28"},
		{`"template": "monthly"`, "2027-01-30", `"template": "forever"`, "app-3 9999-12-31, plug-in 2027-01-30"},
		{`"template": "forever"`, "2027-11-30", `"months": 12`, "app 9999-12-31, plug-in 2027-11-30"},
		{`"template": "forever", "terms": {"UpdatesUntil": "2027-01-31"}`, "9999-12-31", `"template": "monthly"`,
			"app-3 2027-01-30, plug-in 9999-12-31"},
		{`"template": "monthly", "lastDay": "9999-12-31"`, "2027-11-30", `"months": 12`, "app 9999-12-31, plug-in 2028-11-30"},
	} {
		e := s.amend(s.amend(s.sell(c.order), plugIn(c.plugInEnd)), c.change)
		s.want(c.order+" until "+c.plugInEnd+", "+c.change, lastDays(e), c.want)
		s.want("its last day", e.LastDay, e.Items[0]["Expiry"][:len(time.DateOnly)])
	}
	e := s.amend(s.sell(lapsed+", "+plugIn("9999-12-31")), `"months": 1`)
	s.want("ordered with the template", lastDays(e), "app 2027-01-30, plug-in 9999-12-31")
}

func TestPaymentsPassThePlugInsLastDay(t *testing.T) {
	s := newShop(t)
	s.amend(s.pay("12-01", "basic", "2027-01-01"), plugIn("2027-02-01"))
	s.pay("12-02", "basic", "2027-02-01")
	e := s.pay("12-03", "basic", "2027-03-01")
	s.want("the last days", lastDays(e), "app 2027-03-01, plug-in 2027-02-01")
	s.want("the plug-in's grace after a cancellation", s.amend(e, `"canceled": true`).Items[1]["Grace"], e.Items[1]["Grace"])

	s.warns(s.amend(e, `"months": 1`), "item plug-in is not renewed, and keeps its last day 2027-02-01", "Expiry to 2027-04-01")
	s.amend(e, plugIn("2027-04-01"))
	s.want("after that advice", lastDays(s.amend(e, `"months": 1`)), "app 2027-05-01, plug-in 2027-05-01")
}

func TestAddOnOfAPerpetualLicenseIsNotAdvisedToLastForever(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "forever"`), plugIn("2027-02-01"))
	s.warns(s.amend(e, `"months": 12`), "item plug-in is not renewed", "give it a later Expiry")
}

func TestLicenseEndsBeforeItsAddOn(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "monthly"`), plugIn("9999-12-31"))
	s.pass(60)
	s.want("mails", s.mails(e), "entitlement.created maria, license.issued maria, license.expiring maria, license.expiring maria")
	standing := s.amend(e, "").Standing(s.Unix())
	s.want("the standing", fmt.Sprint(standing.Text, " ", standing.AddOnsOnly, " ", standing.Notice),
		"active true The license ended on 30 Jan 2027. Only its add-ons go on.")

	s.setState(e, "suspended")
	s.want("add-ons of a suspended license go on", s.amend(e, "").Standing(s.Unix()).AddOnsOnly, false)
	s.setState(e, "ended")
	s.want("after the staff have ended it", lastDays(s.amend(e, "")), "app 2027-01-30, plug-in 2027-03-01")
	s.want("when it goes on", lastDays(s.amend(e, `"lastDay": "2027-12-31"`)), "app 2027-12-31, plug-in 9999-12-31")
}

func TestItemForTheNextYearIsNoAddOn(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "bundle"`), `"items": [{"ItemId": "ocr-2028", "Product": "DBR", "ChargeWay": "page",
		"Quota": 5000, "Start": "2027-12-31", "Expiry": "2028-12-30"}]`)
	s.want("the last day", e.LastDay, "2028-12-30")
	s.want("of two templates", s.amend(e, `"articles": 2`).Items[2]["Quota"], "10000")
}

func TestAddOnTakesThePlaceOfARevokedArticle(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "monthly"`), strings.Replace(plugIn("2027-11-30"), `"DependsOn": "app", `, "", 1))
	s.amend(e, `"items": [{"ItemId": "app", "Revoked": "true"}]`)
	s.want("after a renewal", s.amend(e, `"months": 1`).LastDay, "2027-12-31")
}

func TestTrialHasNoAddOns(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "trial", "firstDay": "2026-12-01"`), plugIn("2026-12-20"))
	s.want("after the purchase", lastDays(s.amend(e, `"template": "monthly"`)), "app 2027-01-30")
}

func TestSoldItemWithItsOwnLastDay(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, `"name": "duo", "hosted": true, "recurring": true, "model": "subscription", "months": 1,
		"items": [{"ItemId": "app", "Product": "DBR", "Quota": 1}, {"ItemId": "ocr", "Product": "DBR", "Quota": 1}]`)
	e := s.amend(s.pay("12-01", "duo", "2027-01-01"), `"items": [{"ItemId": "ocr", "Expiry": "2027-06-30"}]`)
	s.want("the last day", e.LastDay, "2027-01-01")
	s.want("a payment", lastDays(s.pay("12-02", "duo", "2027-02-01")), "app 2027-02-01, ocr 2027-06-30")
	s.want("a month", lastDays(s.amend(e, `"months": 1`)), "app 2027-03-01, ocr 2027-07-31")
	s.want("an earlier day", lastDays(s.amend(e, `"lastDay": "2027-04-01"`)), "app 2027-04-01, ocr 2027-07-31")
	s.want("a later day", lastDays(s.amend(e, `"lastDay": "2027-12-01"`)), "app 2027-12-01, ocr 2027-12-01")
	s.want("once they end together", lastDays(s.pay("12-03", "duo", "2028-01-01")), "app 2028-01-01, ocr 2028-01-01")
	s.amend(e, `"items": [{"ItemId": "ocr", "Expiry": "9999-12-31"}]`)
	s.want("a payment beside a perpetual item", s.pay("12-04", "duo", "2027-03-01").LastDay, "2027-03-01")
	s.want("an upgrade", lastDays(s.pay("12-05", "pro", "2027-03-01")), "app 2027-03-01")
}

func TestOrderWithoutAnArticleIsAllSold(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan", "Quota": 1, "Expiry": "2027-03-31"},
		{"ItemId": "b", "Product": "DBR", "ChargeWay": "page", "Quota": 1, "Expiry": "2027-06-30"}]`)
	s.want("the last day", e.LastDay, "2027-06-30")
	s.want("after a renewal", lastDays(s.amend(e, `"months": 12`)), "a 2028-03-31, b 2028-06-30")
}

func TestEarlierLastDayNamesTheItemsThatGoOn(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "monthly"`), plugIn("2028-06-30"))
	s.warns(s.amend(e, `"lastDay": "2027-01-10"`), "item plug-in does not end with the license", "Expiry=2027-01-10")
	ended := s.amend(e, `"terms": {"Expiry": "2027-01-10"}`)
	s.want("after that advice", lastDays(ended), "app 2027-01-10, plug-in 2027-01-10")
	s.want("warnings", len(s.amend(e, `"lastDay": "2027-01-09"`).Warnings), 0)
}
