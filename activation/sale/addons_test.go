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
