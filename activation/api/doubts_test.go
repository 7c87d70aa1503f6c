package api

import (
	"slices"
	"strings"
	"testing"
)

// A license that permits nothing is sold and activated with a warning, and previews have it too.
func TestDoubts(t *testing.T) {
	b := newBed(t)
	const nobody, over = "item readers has a quota of 0, so nobody can use it", "item readers has ended: its last day was 2025-01-01 UTC"
	for terms, want := range map[string][]string{`"terms": {"Quota": 0}`: {nobody}, `"terms": {"Quota": 5}, "firstDay": "2024-01-01", "lastDay": "2025-01-01"`: {over}, `"terms": {"Quota": 5}`: nil} {
		var e, again Entitlement
		b.call("POST", "entitlements", `{"customer": {"name": "Acme"}, "template": "reader", `+terms+`}`, 201, &e)
		b.call("GET", "entitlements/"+e.License, nil, 200, &again)
		var preview, done Binding
		b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation-preview", `{"servers": "`+one+`", "shared": true}`, 200, &preview)
		b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`", "shared": true}`, 200, &done)
		for where, got := range map[string][]string{"the sale": e.Warnings, "the license": again.Warnings, "the preview": preview.Warnings, "the activation": done.Warnings} {
			if !slices.Equal(got, want) {
				t.Errorf("%s: %s warns of %q", terms, where, got)
			}
		}
		b.call("POST", "entitlements/"+e.License+"/state", `{"state": "ended"}`, 200, nil) // so the next customer may have the server
	}
	e := b.sold("200001", "")
	var a Amended
	if b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 0}, "preview": true}`, 200, &a); !slices.Equal(a.Entitlement.Warnings, []string{nobody}) {
		t.Errorf("the preview of a change warns of %q", a.Entitlement.Warnings)
	}
	if done := b.tableOK("entitlement-import?dryRun=yes", "organization,template,quota\n200001,reader,0\n"); !strings.Contains(done.List[0].Detail, nobody) {
		t.Errorf("the preview of an import says %+v", done.List)
	}
}
