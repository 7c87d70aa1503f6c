package activation

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
)

// An article is made by its model and its name for people, changes its model, and is sold.
func TestArticleOfAModel(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	article := func(want signer.Terms) api.Template {
		t.Helper()
		var list api.TemplateList
		b.call("GET", "templates", "", &list)
		a := list.Templates[slices.IndexFunc(list.Templates, func(a api.Template) bool { return a.Name == "Reader Pro" })]
		want["Product"], want["Quota"], want["ItemId"] = "DBR", "5", want["ChargeWay"]
		if !maps.Equal(a.Items[0], want) {
			t.Errorf("the item is %v, want %v", a.Items[0], want)
		}
		return a
	}
	const form = "catalog/templates/Reader%20Pro"
	choose := func(status int, model string) string {
		t.Helper()
		pairs := v.filled("catalog?template=Reader+Pro", form)
		pairs[slices.Index(pairs, "model")+1] = model
		return v.sends(form, status, pairs...)
	}
	v.sends("catalog/templates", 200, "name", "Reader Pro", "model", "floating", "lasts", "12",
		"product", "DBR", "chargeWay", "", "quota", "5")
	article(signer.Terms{"ChargeWay": "concurrent-device", "OveruseBudget": "0"})
	choose(200, "node-locked")
	article(signer.Terms{"ChargeWay": "device-yearly", "Machine": "bound", "Tolerance": "0"})
	choose(200, "perpetual")
	if a := article(signer.Terms{"ChargeWay": "device-yearly", "Machine": "bound"}); a.Months != 0 {
		t.Errorf("a perpetual license lasts %d months", a.Months)
	}
	if page := choose(422, "rental"); !strings.Contains(page, "is not a license model") {
		t.Errorf("an unknown model:\n%s", page)
	}

	var sold api.Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Beta"}, "template": "Reader Pro"}`, &sold)
	if expiry := sold.Items[0]["Expiry"]; !strings.HasPrefix(expiry, "9999-12-31") {
		t.Errorf("a perpetual license ends on %s", expiry)
	}
	v.sends("catalog/templates", 422, "name", "=Reader/Pro", "product", "DBR", "chargeWay", "scan")
}

// Items are added to an article, changed and removed by fields alone.
func TestArticleWithSeveralItems(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	const form = "catalog/templates/Bundle"
	has := func(want ...signer.Terms) {
		t.Helper()
		var list api.TemplateList
		if b.call("GET", "templates", "", &list); !slices.EqualFunc(list.Templates[0].Items, want, maps.Equal) {
			t.Errorf("the items are %v, want %v", list.Templates[0].Items, want)
		}
	}
	save := func(status int, more ...string) string {
		t.Helper()
		return v.sends(form, status, append(more, v.filled("catalog?template=Bundle", form)...)...)
	}
	v.sends("catalog/templates", 200, "name", "Bundle", "product", "DBR", "chargeWay", "scan", "modules", "1D",
		"product-2", "", "product-3", "DBR", "chargeWay-3", "scan", "title-3", "QR: fast", "quota-3", "1,000",
		"terms-3", "Grace: 7d")
	first := signer.Terms{"ItemId": "scan", "Product": "DBR", "ChargeWay": "scan", "Modules": "1D"}
	second := signer.Terms{
		"ItemId": "scan-2", "Product": "DBR", "ChargeWay": "scan", "Description": "QR: fast", "Quota": "1000", "Grace": "7d",
	}
	has(first, second)
	save(200)
	has(first, second)
	if page := save(422, "quota-3", "5"); !strings.Contains(page, "Choose the product of item 3.") {
		t.Error("an item without a product is not named")
	}
	save(422, "remove", "yes", "remove-2", "yes")
	save(200, "remove", "yes")
	has(second)
}
