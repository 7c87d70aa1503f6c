package sale

import (
	"strings"
	"testing"

	"muster/activation/signer"
	"muster/license"
)

func TestSummaryNamesProductAndEditionOnce(t *testing.T) {
	for _, c := range []struct {
		change func(*license.Item)
		want   string
	}{
		{func(*license.Item) {}, "PhotoFix for 5 devices, no end date"},
		{func(it *license.Item) { it.Description = "Studio" }, "Studio (PhotoFix) for 5 devices, no end date"},
		{func(it *license.Item) { it.Edition = "Pro" }, "PhotoFix Pro for 5 devices, no end date"},
		{
			func(it *license.Item) { it.Description, it.Edition = "PhotoFix Pro", "pro" },
			"PhotoFix Pro for 5 devices, no end date",
		},
	} {
		it := license.NewItem(license.DeviceYearly)
		it.Quota, it.Expiry = 5, NoEnd
		c.change(&it)
		if got := SummaryOf(&it, "PhotoFix").Sentence; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestSummarySaysWhatALicenseAllows(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("scans", `"months": 12, "items": [{"ChargeWay": "scan", "Quota": 9, "Every": "month"`))
	for article, want := range map[string]string{
		"forever": "DBR for 1 device, updates until 2027-12-30",
		"scans":   "DBR for 9 scans a month, 13 quotas in all", // from 31 December, it touches 13 months
	} {
		s.want(article, get(s, s.record(s.sell(`"template": "`+article+`"`)).Summary)[0].Allows, want)
	}
}

func TestLicenseIsNamedAfterItsArticleOrItsProducts(t *testing.T) {
	s := newShop(t)
	do(s, s.PutProduct, `"code": "PF", "name": "PhotoFix"`)
	do(s, s.PutProduct, `"code": "LONG", "name": "`+strings.Repeat("x", 101)+`"`)
	const photoFix = `{"ItemId": "a", "Product": "PF"}`
	for _, c := range []struct{ rule, article, items, want string }{
		{"a template for people", "Studio Pro", photoFix, "Studio Pro: a Studio Pro"},
		{"a template for a shop", "sku-17", photoFix, "PhotoFix: a PhotoFix"},
		{"a description stays", "Studio", `{"ItemId": "a", "Product": "PF", "Description": "Own"}`, "Studio: a Own"},
		{"several products", "Suite", photoFix + `, {"ItemId": "b", "Product": "DBR"}`, "Suite: a PhotoFix, b"},
		{"a name that no file can hold", "sku-18", `{"ItemId": "a", "Product": "LONG"}`, ": a"},
	} {
		do(s, s.PutTemplate, `"name": "`+c.article+`", "model": "perpetual", "items": [`+c.items+`]`)
		e := s.record(s.sell(`"articles": 1, "template": "` + c.article + `"`))
		s.want(c.rule, e.Alias+": "+termsOf(e.Items, "Description"), c.want)
	}
}

func TestStandingOfALicense(t *testing.T) {
	items := hostedFor2027(signer.Terms{"ItemId": "app"}).Items
	const grace = "keeps working until 7 Jan 2028"
	for _, c := range []struct {
		state               State
		days                int64 // after the start
		text, notice, grace string
	}{
		{Draft, 0, "draft", "", grace},
		{Active, -1, "not started", "The license starts on 1 Jan 2027.", grace},
		{Active, 0, "active", "", grace},
		{Active, 365, "in grace", "The license ended on 31 Dec 2027 and " + grace + ".", grace},
		{Active, 372, "ended", "The license ended on 31 Dec 2027.", ""},
		{Suspended, 0, "suspended", "The license is suspended.", grace},
		{Ended, 0, "ended", "The license was ended early.", ""},
		{Revoked, 0, "revoked", "The vendor has revoked the license.", ""},
	} {
		got := Entitlement{State: c.state, Items: items}.Standing(hostedSince + c.days*day)
		if got.Text != c.text || got.Notice != c.notice || got.Grace != c.grace {
			t.Errorf("%s on day %d: got %+v, want %q, %q and %q", c.state, c.days, got, c.text, c.notice, c.grace)
		}
	}
}

func TestFloatingSeatIsNotForOnePerson(t *testing.T) {
	for _, c := range []struct {
		way, quota string
		want       bool
	}{{"device-yearly", "1", true}, {"device-yearly", "2", false}, {"concurrent-device", "1", false}} {
		if got := hostedFor2027(signer.Terms{"ChargeWay": c.way, "Quota": c.quota}).IsForOneSeat(); got != c.want {
			t.Errorf("%s of %s: IsForOneSeat is %t, want %t", c.quota, c.way, got, c.want)
		}
	}
}
