package activation

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
)

// The tick that binds grants to machines is set in the forms for new articles and sales. Who does not see it gets no such term.
func TestMachineTick(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	item := func(name string) signer.Terms {
		t.Helper()
		var list api.TemplateList
		b.call("GET", "templates", "", &list)
		return list.Templates[slices.IndexFunc(list.Templates, func(a api.Template) bool { return a.Name == name })].Items[0]
	}
	// with returns the fields of a form as a browser fills it in, with some values replaced.
	with := func(page, action string, pairs ...string) []string {
		t.Helper()
		filled := v.filled(page, action)
		for i := 0; i < len(pairs); i += 2 {
			for j := 0; j < len(filled); j += 2 {
				if filled[j] == pairs[i] {
					filled = slices.Delete(filled, j, j+2)
					j -= 2
				}
			}
		}
		return append(filled, pairs...)
	}

	v.sends("catalog/templates", 200, with("catalog", "catalog/templates", "name", "tick", "product", "DBR", "quota", "5")...)
	v.sends("catalog/templates", 200, with("catalog", "catalog/templates", "name", "none", "product", "DBR", "quota", "5", "machine", "any")...)
	v.sends("catalog/templates", 200, with("catalog", "catalog/templates", "name", "site", "product", "DBR", "chargeWay", "domain", "terms", "ItemId: site\nDomains: example.com", "quota", "1")...)
	for name, want := range map[string]string{"tick": "bound", "none": "any", "site": ""} {
		if got := item(name)["Machine"]; got != want {
			t.Errorf("the template %s has Machine %q, want %q", name, got, want)
		}
		before := item(name)
		v.sends("catalog/templates/"+name, 200, v.filled("catalog?template="+name, "catalog/templates/"+name)...)
		if !maps.Equal(item(name), before) {
			t.Errorf("saving %s changed %v to %v", name, before, item(name))
		}
	}

	sell := func(article string, pairs ...string) (sold signer.Terms, page string) {
		t.Helper()
		if pairs = append(pairs, "customer", "Acme"); article != "site" { // its use is unlimited
			pairs = append(pairs, "quota", "5")
		}
		page = v.sends("entitlements", 200, with("new-entitlement?template="+article, "entitlements", pairs...)...)
		var list api.EntitlementList
		b.call("GET", "entitlements?limit=1", "", &list)
		return list.Entitlements[0].Items[0], page
	}
	for _, c := range []struct {
		article, tick, want string
	}{{"reader-pro", "bound", "bound"}, {"reader-pro", "any", ""}, {"tick", "bound", "bound"}, {"tick", "any", ""}, {"none", "any", ""}, {"none", "bound", "bound"}} {
		form := v.filled("new-entitlement?template="+c.article, "entitlements")
		if ticked := slices.Contains(form, "bound"); ticked != (c.article != "none") {
			t.Errorf("%s: at first the tick is %v", c.article, ticked)
		}
		if sold, page := sell(c.article, "machine", c.tick); sold["Machine"] != c.want {
			t.Errorf("%s sold with the tick %s: %v\n%s", c.article, c.tick, sold, page)
		}
	}
	if _, page := sell("tick", "serverVersion", "muster 1.3.0"); !strings.Contains(page, "<dd>1.3.0</dd>") {
		t.Errorf("the version of the server is missing:\n%s", page)
	}
	if page := v.sends("entitlements", 422, "customer", "Acme", "template", "tick", "serverVersion", "1.2.0"); !strings.Contains(page, "upgrade that server") {
		t.Errorf("an old server:\n%s", page)
	}
}

// A sale changes an article's terms only where somebody has changed the tick.
func TestMixedArticle(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/mixed", `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly", "Machine": "bound", "Quota": "5"}, {"ItemId": "b", "Product": "DBR", "ChargeWay": "scan", "Machine": "any", "Quota": "5"}], "days": 365, "serversMax": 2}`, nil)
	form := v.filled("new-entitlement?template=mixed", "entitlements")
	form[slices.Index(form, "customer")+1] = "Acme"
	v.sends("entitlements", 200, form...)
	var list api.EntitlementList
	b.call("GET", "entitlements?limit=1", "", &list)
	if items := list.Entitlements[0].Items; items[0]["Machine"] != "bound" || items[1]["Machine"] == "bound" {
		t.Errorf("sold %v", items)
	}
}

// The tick shows a default of the article, and removing the tick overrides that default.
func TestTickOfDefault(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	b.call("PUT", "templates/old", `{"defaults": ["machine-bound"], "days": 365,
		"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": "5"}]}`, nil)
	if form := v.filled("catalog?template=old", "catalog/templates/old"); !slices.Contains(form, "bound") {
		t.Errorf("the template's form is %v, want the tick", form)
	}
	for tick, want := range map[string]string{"bound": "bound", "any": ""} {
		form := v.filled("new-entitlement?template=old", "entitlements")
		form[slices.Index(form, "customer")+1] = "Acme"
		form[slices.Index(form, "machine")+1] = tick
		v.sends("entitlements", 200, form...)
		var list api.EntitlementList
		b.call("GET", "entitlements?limit=1", "", &list)
		if got := list.Entitlements[0].Items[0]["Machine"]; got != want {
			t.Errorf("sold with the tick %s: Machine %q, want %q", tick, got, want)
		}
	}
}
