package sale

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// [SALE-1]
func TestOrderFindsItsSale(t *testing.T) {
	s := newShop(t)
	const order = `"order": "1", "template": "monthly", "terms": {"Quota": 3}`
	first := s.sell(order)
	s.want("by its present terms", s.sell(order+`, "lastDay": "2027-01-30"`).Code, first.Code)
	s.amend(first, `"template": "pro", "articles": 4, "months": 1`)
	s.pass(400)
	again := s.sell(order)
	s.want("after changes and its end", fmt.Sprint(again.Code, again.Repeated), fmt.Sprint(first.Code, true))
	s.want("by its present template", s.sell(`"order": "1", "template": "pro"`).License, first.License)
	refuse(s, s.TakeOrder, maria+`"order": "1", "template": "monthly", "terms": {"Quota": 9}`, "with other terms")
	refuse(s, s.TakeOrder, `"customer": {"name": "Maria", "contacts": ["new@example.org"]}, `+order, "sold already to customer")
	do(s, s.PutCustomer, `"organization": "`+first.Organization+`", "name": "Mary", "contacts": ["mary@example.org"]`)
	s.want("after a change of its customer", s.sell(order).License, first.License)
	s.erase(first.Organization)
	s.want("after an erasure", s.sell(order).License, first.License)
	for _, another := range []string{
		maria + `"order": "1", "template": "forever"`, maria + order + `, "license": "L2"`,
		maria + `"order": "1", "template": "forever", "line": "2"`,
		`"customer": {"organization": "7", "name": "Beta"}, ` + order,
		`"customer": {"name": "Eve"}, "order": "1", "template": "forever"`,
	} {
		s.want(another, do(s, s.TakeOrder, another).Repeated, false)
		s.want(another+", again", do(s, s.TakeOrder, another).Repeated, true)
	}
}

func TestNumberOfArticlesIsNoQuota(t *testing.T) {
	s := newShop(t)
	quotas := func(e Entitlement) string { return e.Items[0]["Quota"] + " " + e.Items[1]["Quota"] }
	e := s.sell(`"template": "bundle", "articles": 2`)
	s.want("two bundles", quotas(e), "10000 4")
	s.want("three bundles", quotas(s.amend(e, `"articles": 3`)), "15000 6")
	refuse(s, s.TakeOrder, maria+`"template": "bundle", "terms": {"Quota": 2}`, "count different things")
	refuse(s, s.TakeOrder, maria+`"template": "monthly", "articles": 2, "terms": {"Quota": 2}`, "not both")
	refuse(s, s.TakeOrder, maria+`"template": "monthly", "articles": -1`, "expected 1 to")
}

// [ACT-4]
func TestCodeGoesToTheAddressesOfItsOrder(t *testing.T) {
	s := newShop(t)
	sell := func(customer string) Entitlement {
		return do(s, s.TakeOrder, `"template": "forever", "customer": `+customer)
	}
	sell(`{"organization": "0", "name": "Beta", "contacts": ["it@example.org", "reseller@example.org"]}`)
	refuse(s, s.TakeOrder, `"template": "forever", "customer": {"organization": "0", "name": "Eve", "contacts": ["eve@example.org"]}`,
		"leave the number out")
	s.want("a new address", s.mails(sell(`{"organization": "0", "contacts": ["new@example.org"]}`)), "entitlement.created new")
	s.want("no address", s.mails(sell(`{"organization": "0"}`)), "entitlement.created it, entitlement.created reseller")
	resold := sell(`{"contacts": ["reseller@example.org"]}`)
	do(s, s.PutCustomer, `"organization": "0", "name": "Beta", "contacts": ["next@example.org"]`)
	s.amend(resold, `"months": 12`)
	s.want("one address, which is replaced", s.mails(resold), "entitlement.created reseller, license.issued next")
}

func facts(order int, asOf, members string) string {
	return fmt.Sprintf(maria+`"order": "%d", "line": "1", "asOf": "2026-%sT10:00:00Z", %s`, order, asOf, members)
}

// [SALE-2]
func TestFactsInAnyOrder(t *testing.T) {
	s, random, order := newShop(t), rand.New(rand.NewPCG(1, 1)), 0
	story := []struct{ asOf, members, want string }{
		{"10-05", `"template": "basic", "state": "paid", "paidUntil": "2026-11-05"`, "ended 2026-11-05 1 Basic 7d"},
		{"12-05", `"template": "basic", "state": "paid", "paidUntil": "2027-01-05T10:00:00Z"`, "active 2027-01-05 1 Basic 7d"},
		{"12-10", `"template": "pro", "articles": 3, "state": "paid", "paidUntil": "2027-01-05"`, "active 2027-01-05 6 Basic, Pro 7d"},
		{"12-10", `"template": "pro", "state": "canceled", "paidUntil": "2027-01-05"`, "active 2027-01-05 2 Basic, Pro 0s"},
		{"12-20", `"template": "pro", "state": "refunded", "paidUntil": "2026-11-05"`, "revoked 2026-11-05 2 Basic, Pro 0s"},
		{"12-30", `"template": "basic", "state": "paid", "paidUntil": "2027-01-30"`, "active 2027-01-30 1 Basic 7d"},
	}
	for last := range story {
		for range 6 {
			order++
			var e Entitlement
			sent := random.Perm(2 * (last + 1)) // each one twice
			for _, i := range sent {
				e = do(s, s.TakeFacts, facts(order, story[i/2].asOf, story[i/2].members)).Entitlement
			}
			item := e.Items[0]
			got := fmt.Sprintln(e.State, e.LastDay, item["Quota"], item["Modules"], item["Grace"])
			s.want(fmt.Sprint("in the order ", sent), got, story[last].want+"\n")
		}
	}
}

func TestFactsOfAnEarlierSale(t *testing.T) {
	s := newShop(t)
	const paid = `"template": "monthly", "state": "paid", "paidUntil": "2027-02-28"`
	sold := s.sell(`"order": "1", "template": "monthly", "terms": {"Quota": 5}`)
	do(s, s.PutTemplate, article("monthly", `"recurring": true, `+testArticles["monthly"]))
	e := do(s, s.TakeFacts, facts(1, "12-01", paid)).Entitlement
	s.want("the license", fmt.Sprint(e.License, e.Recurring, e.Items[0]["Quota"]), fmt.Sprint(sold.License, true, "5"))

	s.setState(e, "revoked")
	refuse(s, s.TakeFacts, facts(1, "12-02", paid), "make it active")
	e = do(s, s.TakeFacts, facts(1, "12-03", paid+`, "state": "canceled"`)).Entitlement
	s.want("after a cancellation", e.State, Revoked)
	s.setState(e, "active")
	s.setState(e, "suspended")
	e = do(s, s.TakeFacts, facts(1, "12-04", paid+`, "state": "canceled", "paidUntil": "2027-03-31"`)).Entitlement
	s.want("while suspended", fmt.Sprint(e.State, " ", e.LastDay), "suspended 2027-03-31")
	e = do(s, s.TakeFacts, facts(1, "12-05", `"template": "gone", "state": "refunded"`)).Entitlement
	s.want("after a refund with an unknown template", e.State, Revoked)
}

func TestFactsTouchOnlyTheirSale(t *testing.T) {
	s := newShop(t)
	const paid = `"state": "paid", "paidUntil": "2027-02-28", "template": `
	sold := do(s, s.TakeOrder, `"order": "1", "template": "basic", "customer": {"organization": "7", "contacts": ["maria@example.org"]}`)
	s.amend(sold, `"items": [{"ItemId": "gift", "Product": "DBR", "ChargeWay": "scan", "Quota": 9, "Start": "2026-12-01", "Expiry": "2026-12-14"}]`)
	upgrade := facts(1, "12-02", paid+`"pro", "articles": 1`)
	refuse(s, s.TakeFacts, upgrade, "with their line first")
	s.want("the gift", do(s, s.TakeFacts, facts(1, "12-01", paid+`"basic"`)).Entitlement.Items[1]["Expiry"], "2026-12-14")
	s.want("the upgrade", do(s, s.TakeFacts, upgrade).Entitlement.License, sold.License)
	other := upgrade + `, "customer": {"organization": "8"}`
	refuse(s, s.TakeFacts, other, "another line")
	s.want("another line", do(s, s.TakeFacts, other+`, "line": "2"`).Outcome, "sold")
}

func TestCodeIsMailedOnceItWorks(t *testing.T) {
	s := newShop(t)
	e := do(s, s.TakeFacts, facts(1, "12-01", `"template": "forever", "state": "refunded"`)).Entitlement
	s.want("emails after a refund", s.mails(e), "")
	e = do(s, s.TakeFacts, facts(1, "12-02", `"template": "forever", "state": "paid", "paidUntil": "2028-06-30"`)).Entitlement
	s.want("emails after a payment", s.mails(e), "entitlement.created maria")
	s.want("updates", e.Items[0]["UpdatesUntil"], "2028-06-30")
}

func TestUnclearFacts(t *testing.T) {
	s := newShop(t)
	for change, words := range map[string]string{
		`"order": ""`: "no order", `"state": "failed"`: "expected paid", `"template": "gold"`: "no template",
		`"paidUntil": ""`: "until which day", `"paidUntil": "soon"`: "paidUntil", `"asOf": "2027-01-01T00:00:00Z"`: "future",
		`"asOf": "0001-01-01T00:00:00Z"`: "no time", `"template": "monthly", "state": "canceled", "paidUntil": ""`: "until which day",
		`"customer": {"name": "", "contacts": []}`: "name no buyer",
	} {
		refuse(s, s.TakeFacts, facts(1, "12-01", `"template": "basic", "state": "paid", "paidUntil": "2027-01-31", `+change), words)
	}
}

func TestOnlyStaffLiftTheirStop(t *testing.T) {
	s := newShop(t)
	const paid = `"template": "basic", "state": "paid", "paidUntil": "2027-06-01"`
	e := s.pay("12-01", "basic", "2027-01-01")
	s.setState(e, "revoked")
	do(s, s.TakeFacts, facts(1, "12-02", `"template": "basic", "state": "refunded"`))
	refuse(s, s.TakeFacts, facts(1, "12-03", paid), "make it active")
	s.setState(e, "active")
	s.want("once it is active", s.pay("12-04", "basic", "2027-01-02").State, Active)

	s.setState(e, "suspended")
	s.pass(30)
	refuse(s, s.TakeFacts, facts(1, "12-05", paid), "renew it")
	s.amend(e, `"days": 1`)
	s.pass(30)
	s.want("after a renewal and another end", s.pay("12-06", "basic", "2027-06-01").State, Active)
}

func TestSecondPositionOfAnOrder(t *testing.T) {
	s := newShop(t)
	for i, c := range []struct {
		first, second string
		same          bool
	}{
		{`"terms": {"Quota": 3}`, `"note": ""`, false},
		{`"articles": 3`, `"note": ""`, false},
		{`"note": ""`, `"hosted": false`, false},
		{`"note": ""`, `"devices": true`, false},
		{`"devices": true`, `"note": ""`, false},
		{`"hosted": false`, `"hosted": false, "serversMax": 2`, false},
		{`"note": ""`, `"hosted": true, "serversMax": 1, "terms": {"Quota": "1"}`, true},
		{`"articles": 1, "lastDay": "2027-06-30"`, `"note": ""`, true},
		{`"note": "plant north"`, `"note": "plant south"`, true},
	} {
		order := fmt.Sprintf(`"order": "%d", "template": "monthly", `, i)
		first := s.sell(order + c.first)
		if !c.same {
			refuse(s, s.TakeOrder, maria+order+c.second, "with other terms")
			s.want("after that advice", s.sell(order+c.second+`, "line": "2"`).Repeated, false)
			continue
		}
		second := s.sell(order + c.second)
		s.want(c.second, second.License, first.License)
		s.warns(second, "sold before, on 2026-12-31", "give a line")
	}
	const order = `"order": "x", "template": "monthly", "hosted": false, "serversMax": 2`
	s.amend(s.sell(order), `"serversMax": 3, "terms": {"Quota": 9}`)
	s.want("a repetition after the staff's changes", s.sell(order).Repeated, true)
}

func TestAddressFollowsTheFacts(t *testing.T) {
	s, minute := newShop(t), 0
	pay := func(address string) string {
		minute++
		return fmt.Sprint(do(s, s.TakeFacts, fmt.Sprintf(`"order": "1", "template": "basic", "state": "paid", `+
			`"paidUntil": "2027-01-31", "asOf": "2026-12-01T10:%02d:00Z", "customer": {"contacts": [%q]}`,
			minute, address)).Entitlement.Contacts)
	}
	pay("maria@example.org")
	e := do(s, s.TakeOrder, `"order": "1", "template": "basic", "customer": {"contacts": ["maria@example.org"]}`)
	s.amend(e, `"contacts": ["staff@example.org"]`)
	s.want("the staff's address, after the same facts", pay("maria@example.org"), "[staff@example.org]")
	s.want("a new address", pay("new@example.org"), "[new@example.org]")
	s.want("a faulty address", pay("new at example.org"), "[new@example.org]")
	s.want("the customer's address again", pay("maria@example.org"), "[]")
	s.erase(e.Organization)
	s.want("after an erasure", pay("newest@example.org"), "[]")
}
