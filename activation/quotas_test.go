package activation

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"muster/activation/api"
	"muster/internal/calendar"
	"muster/internal/testing/testclock"
	"muster/internal/words"
	"muster/license"
	"muster/license/ledger"
	"muster/license/ledger/ledgertest"
)

// demoTemplate has two items that count different things, and one without a limit.
const demoTemplate = `{"items": [{"ItemId": "seats", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 300},
	{"ItemId": "scans", "Product": "DBR", "ChargeWay": "scan", "Quota": 1000000000},
	{"ItemId": "site", "Product": "DBR", "ChargeWay": "domain", "Quota": 1, "Domains": "example.com"}], "days": 365, "serversMax": 2}`

func quotas(e *api.Entitlement) string {
	var all []string
	for _, item := range e.Items {
		all = append(all, item["ItemId"]+" "+item["Quota"])
	}
	return strings.Join(all, ", ")
}

// Each item of a license has a quota of its own, where it is sold and where it is changed.
func TestQuotaOfEachItem(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/demo", demoTemplate, nil)
	page := v.opens(b.StaffURL + "/new-entitlement?template=demo&customer=Acme")
	for _, want := range []string{`name="quota-seats" type="text" value="300"`, `name="quota-scans" type="text" value="1000000000"`, ">devices<", `value="Acme"`} {
		if !strings.Contains(page, want) {
			t.Errorf("the form lacks %s", want)
		}
	}
	if strings.Contains(page, `name="quota"`) || strings.Contains(page, "quota-site") {
		t.Error("the form asks for a quota that no item has")
	}
	order := []string{"customer", "Acme", "template", "demo"}
	if page := v.sends("entitlements", 422, append(order, "quota", "50")...); !strings.Contains(page, "Barcode Reader (seats) and Barcode Reader (scans)") || !strings.Contains(page, `value="300"`) {
		t.Errorf("one quantity for all items:\n%s", page)
	}
	if page := v.sends("entitlements", 422, append(order, "quotasOf", "reader-pro", "quota", "7")...); !strings.Contains(page, "another template") || !strings.Contains(page, `value="300"`) {
		t.Errorf("the quantity of another template:\n%s", page)
	}
	v.sends("entitlements", 200, append(order, "quotasOf", "demo", "quota-seats", "50", "quota-scans", "")...)
	e := b.newest()
	if got := quotas(e); got != "seats 50, scans 1000000000, site 1" {
		t.Errorf("sold: %s", got)
	}
	path := "entitlements/" + e.License
	if page := v.sends(path, 422, "quota", "90"); !strings.Contains(page, "One quantity can’t be for several items") {
		t.Errorf("one quota for all items:\n%s", page)
	}
	if page := v.sends(path, 200, "quota-seats", "90"); !strings.Contains(page, `<input type="hidden" name="quota-seats" value="90">`) {
		t.Errorf("the preview:\n%s", page)
	}
	v.sends(path, 200, "quota-seats", "90", "seen", "yes")
	if got := quotas(b.newest()); got != "seats 90, scans 1000000000, site 1" {
		t.Errorf("changed: %s", got)
	}
}

// The draft of a renewal has the quota that each item of the license will need.
func TestRenewalDraft(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/demo", demoTemplate, nil)
	var e api.Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Acme"}, "template": "demo"}`, &e)
	servers := map[string]*ledgertest.Server{"seats": ledgertest.NewAt(t, 1, aMonthAgo()), "scans": ledgertest.NewAt(t, 2, aMonthAgo())}
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+servers["seats"].Identity.UUID().String()+`", "`+servers["scans"].Identity.UUID().String()+`"]}`, nil)
	for item, uses := range map[string]uint64{"seats": 10, "scans": 100} {
		s := servers[item]
		s.Item.Name, s.Item.Quota = e.License+"/"+item, 100
		s.Worked(60, uses)
		b.call("POST", "entitlements/"+e.License+"/statements", string(s.Sign(s.Statement())), nil)
	}
	page := v.opens(b.StaffURL + "/usage")
	var usage api.UsageList
	b.call("GET", "usage", "", &usage)
	if len(usage.Usage) != 2 || !strings.Contains(page, "Barcode Reader: ") {
		t.Fatalf("%+v; the page:\n%s", usage, page)
	}
	for _, u := range usage.Usage {
		if button := "with " + u.RenewalKind.Of(u.Renewal) + ` until <span class="nowrap">` + words.Date(u.RenewedUntil); !strings.Contains(page, button) {
			t.Errorf("the page lacks %q:\n%s", button, page)
		}
	}
	_, draft, _ := strings.Cut(page, `href="entitlements/`+e.License+`?`)
	draft, _, _ = strings.Cut(draft, "#")
	page = v.opens(b.StaffURL + "/entitlements/" + e.License + "?" + html.UnescapeString(draft))
	for _, u := range usage.Usage {
		want := fmt.Sprintf(`name="quota-%s" type="text" value="%d"`, u.Item, u.Renewal)
		if !strings.Contains(page, want) {
			t.Errorf("the draft %s lacks %s", draft, want)
		}
	}
}

// newest is the entitlement that was made last.
func (b *bed) newest() *api.Entitlement {
	b.t.Helper()
	var list api.EntitlementList
	b.call("GET", "entitlements?limit=1", "", &list)
	return &list.Entitlements[0]
}

// The page of a license says in a sentence what each item allows, and warns of use above the quota.
func TestLicenseInSentences(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/demo", demoTemplate, nil)
	var e api.Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Acme"}, "template": "demo", "lastDay": "`+testclock.FarDay+`"}`, &e)
	server := ledgertest.NewAt(t, 1, aMonthAgo())
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+server.Identity.UUID().String()+`"]}`, nil)
	server.Item.Name, server.Item.Quota = e.License+"/scans", 25
	server.Worked(1, 28)
	b.call("POST", "entitlements/"+e.License+"/statements", string(server.Sign(server.Statement())), nil)
	page := v.opens(b.StaffURL + "/entitlements/" + e.License)
	before, terms, _ := strings.Cut(page, `id="all-terms"`)
	for _, want := range []string{"Barcode Reader for 300 devices, until 31 Dec " + testclock.FarYear, "1,000,000,000 scans", "any use under example.com"} {
		if !strings.Contains(before, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(before, "Free cap") || !strings.Contains(terms, "Grace") {
		t.Error("the terms are not folded away")
	}
	if warning, _, _ := strings.Cut(page, "28 used, 25 licensed"); strings.LastIndex(warning, "alert-warning") < strings.LastIndex(warning, "alert-info") {
		t.Error("use above the quota looks well")
	}
}

func TestStatementShowsTokensByModule(t *testing.T) { // [MOD-3]
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/pool", `{"model": "floating", "items": [{"ItemId": "pool", "Product": "DBR", "Quota": 20, "Tokens": "none=2, QR=8"}], "days": 365}`, nil)
	var e api.Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Acme"}, "template": "pool"}`, &e)
	server := ledgertest.NewAt(t, 1, aMonthAgo())
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+server.Identity.UUID().String()+`"]}`, nil)
	peak := func(module string, tokens uint64) ledger.Use {
		return ledger.Use{Project: "-", Module: module, Peak: true, Total: tokens, First: server.Now / calendar.DaySeconds, Days: []uint64{tokens}}
	}
	server.Item.Name, server.Item.ChargeWay, server.Item.Quota = e.License+"/pool", license.ConcurrentInstance, 20
	server.Item.Uses = []ledger.Use{peak("", 20), peak("QR", 16), peak("none", 4)}
	b.call("POST", "entitlements/"+e.License+"/statements", string(server.Sign(server.Statement())), nil)
	page := v.opens(b.StaffURL + "/entitlements/" + e.License)
	for _, want := range []string{"<td>tokens at a time</td>", "QR 16, the base product 4"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
