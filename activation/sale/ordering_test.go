package sale

import "testing"

func TestOrderReplacesTheDefaultsOfItsArticle(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, `"name": "site", "months": 12, "supportMonths": 6, "serversMax": 3, "movesMax": 2,
		"devices": true, "items": [{"ItemId": "app", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": 9}]`)
	for order, want := range map[string]string{
		`"note": ""`:                     "devices 3 2 2027-12-30 2027-06-30",
		`"serversMax": 1, "movesMax": 0`: "devices 1 0 2027-12-30 2027-06-30",
		`"hosted": true`:                 "hosted 3 2 2027-12-30 2027-06-30",
		`"firstDay": "2027-02-01"`:       "devices 3 2 2028-01-31 2027-07-31",
		`"lastDay": "2027-03-31"`:        "devices 3 2 2027-03-31 2027-06-30",
		`"supportEnd": "2027-01-31"`:     "devices 3 2 2027-12-30 2027-01-31",
	} {
		e := s.sell(`"template": "site", ` + order)
		s.want(order, spaced(s.record(e).Delivery(), e.ServersMax, e.MovesMax, e.LastDay, e.SupportEnd), want)
	}
}

// [FILE-4]
func TestTrialLastsWholeDaysFromItsSale(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("week", `"trial": true, "days": 7, "items": [{"ChargeWay": "scan", "Quota": 9`))
	e := s.sell(`"template": "week"`)
	s.want("the trial", spaced(e.Trial, termsOf(e.Items, "Start", "Expiry", "Grace")),
		"first app 2026-12-31T10:41:00Z 2027-01-07T10:41:00Z 0s")
}

func TestRefusedOrders(t *testing.T) {
	s := newShop(t)
	s.sell(`"template": "monthly", "license": "L1"`)
	const item = `"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan"`
	for order, words := range map[string]string{
		`"template": "monthly", "license": "L1"`:                 `there is a license "L1" already`,
		`"template": "monthly", "devices": true, "hosted": true`: "not both",
		`"template": "monthly", "firstDay": "soon"`:              "firstDay",
		`"template": "monthly", "lastDay": "2027-02-30"`:         "lastDay",
		item + `, "Quota": 5}]`:                                  "has no last day",
		item + `, "Expiry": "2027-12-31"}]`:                      "has no quota for item a",
	} {
		refuse(s, s.TakeOrder, maria+order, words)
	}
}

func TestDraftIsMailedWhenItIsHandedOut(t *testing.T) {
	s := newShop(t)
	const order = `"order": "1", "template": "monthly"`
	e := s.sell(order + `, "draft": true`)
	s.want("the state and the events", spaced(e.State, s.events(e)), "draft")
	refuse(s, s.TakeOrder, maria+order, "is a draft; hand it out")
	s.setState(e, "active")
	s.want("mails", s.mails(e), "entitlement.created maria")
}

// [ACT-5]
func TestOrderIsWarnedOfATermThatItsArticleLeavesOut(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("old", `"defaults": ["free-cap-unless-offline-for"], `+testArticles["monthly"]))
	s.warns(s.sell(`"template": "old", "terms": {"OfflineFor": "3d"}`), "sells only with FreeCap")
}
