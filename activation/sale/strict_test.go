package sale

import "testing"

const (
	feaAddOn = `{"ItemId": "fea", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 2, "Modules": "FEA"`
	pool     = `"model": "floating", "months": 12, "items": [{"Quota": 20, "Tokens": {"none": 2, "CFD": 8}`
	// defaults13 are those that release 1.3.0 stored.
	defaults13 = `"defaults": ["free-cap", "trial-without-grace"], `
)

func TestNewSalesPermitWhatTheyName(t *testing.T) { // [FILE-7]
	s := newShop(t)
	strict := []string{"Modules", "Tolerance", "Machine", "Undated"}
	for order, want := range map[string]string{
		`"template": "forever"`:                                              "app none 0 bound refused",
		`"template": "forever", "serverVersion": "1.3.0"`:                    "app none 0 bound",
		`"template": "trial"`:                                                "app 0 bound",
		`"template": "monthly", "terms": {"Modules": "all", "Tolerance": 5}`: "app 5 bound",
	} {
		s.want(order, termsOf(s.sell(order).Items, strict...), want)
	}
	s.want("the sale", s.sell(`"template": "monthly"`).Permits["app"], "at most 1 device; no modules")
	open := do(s, s.PutTemplate, article("open", `"model": "subscription", "items": [{"Tolerance": 10`))
	s.want("the template", open.Permits["app"],
		"at most 110 devices, including a tolerance of 10 %, if 100 are ordered; no modules")
}

func TestStoredTemplateSellsWhatItDid(t *testing.T) { // [FILE-6]
	s := newShop(t)
	const floating = `"model": "floating", "months": 12, "updatesMonths": 6, "items": [{"Quota": 2`
	do(s, s.PutTemplate, article("old", defaults13+floating))
	do(s, s.PutTemplate, article("old", floating)) // as a script does at each deployment
	e := s.sell(`"template": "old"`)
	s.want("the sale", termsOf(e.Items, "OveruseBudget", "Modules", "Machine", "Undated"), "app 0")
	e = s.amend(e, `"months": 12, "terms": {"UpdatesUntil": "2031-01-01"}`)
	s.want("its renewal", termsOf(e.Items, "OveruseBudget", "Modules", "Machine", "Undated"), "app 0")
	s.warns(s.amend(e, `"items": [`+feaAddOn+`, "Start": "2027-01-01", "Expiry": "2027-06-30"}]`), "item app permits all modules")
}

func TestAddOnOfASaleNeedsItsBase(t *testing.T) { // [MOD-1]
	s := newShop(t)
	do(s, s.PutProduct, `"code": "DBR", "modules": ["FEA", "CFD"]`)
	const base = `"model": "subscription", "months": 12, "items": [` + feaAddOn + `}, {"Quota": 5`
	do(s, s.PutTemplate, article("suite", base))
	s.want("in a template", termsOf(s.sell(`"template": "suite"`).Items, "Modules", "DependsOn"), "fea FEA app, app none")
	e := s.amend(s.sell(`"template": "monthly"`), `"items": [`+feaAddOn+`, "Start": "2027-01-01", "Expiry": "2027-01-20"}]`)
	s.want("added later", termsOf(e.Items, "Modules", "DependsOn"), "app none, fea FEA app")
	refuse(s, s.PutTemplate, article("two", base+`, "ItemId": "other", "Product": "DBR"}, {"Quota": 1`), "name its base")
}

func TestTokenPoolIsSold(t *testing.T) { // [MOD-3]
	s := newShop(t)
	do(s, s.PutProduct, `"code": "DBR", "modules": ["CFD"]`)
	do(s, s.PutTemplate, article("Solver", pool))
	e := s.sell(`"template": "Solver"`)
	s.want("the words", get(s, s.record(e).Summary)[0].Allows, "DBR (2 tokens) with CFD (8 tokens) for 20 tokens at a time")
	s.want("a change", TermChange{Field: "Tokens", After: e.Items[0]["Tokens"]}.InWords().After, "the base product=2, CFD=8")
	refuse(s, s.amending(e), `"terms": {"Tokens": "FEA=5"}`, `has no module "FEA"`)
	refuse(s, s.amending(e), `"serverVersion": "1.3.0"`, "has the term Tokens, which muster 1.3.0 refuses")
	refuse(s, s.TakeOrder, maria+`"template": "Solver", "serverVersion": "1.3.0"`, "has the term Tokens")
	refuse(s, s.TakeOrder, maria+`"template": "Solver", "devices": true`, "not for single devices")
	refuse(s, s.PutTemplate, article("x", pool)+`, "hosted": false, "devices": true`, "not for single devices")
}
