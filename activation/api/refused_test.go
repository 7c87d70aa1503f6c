package api

import (
	"strings"
	"testing"

	"muster/activation/signer"
	"muster/activation/store"
)

// What customers get wrong has a message of its own, and leaves nothing half done. [VEND-3]
func TestCustomersFaults(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	other := b.sold("200002", "")
	path := "licenses/" + e.License + "/activation"
	b.callAs(b.customers, other.Code, "POST", "licenses/"+other.License+"/activation", `{"servers": "`+three+`"}`, 200, nil)

	activate := func(in, kind, words string) {
		t.Helper()
		if said := b.refused(b.customers, e.Code, "POST", path, in, kind); !strings.Contains(said, words) {
			t.Errorf("%s: %q, want %q", in, said, words)
		}
	}
	activate(`{"servers": "`+one[1:]+`"}`, "invalid", "has 31 digits")
	activate(`{"servers": "`+one+one+`"}`, "invalid", "64 digits")
	activate(`{"servers": ["`+one+`", "`+one+`"]}`, "invalid", "is named twice")
	activate(`{"servers": ""}`, "invalid", "there is no server UUID")
	activate(`{"servers": ["`+one+`", "`+two+`", "`+three+`"]}`, "invalid", "is for 2 servers")
	activate(`{"servers": "`+three+`"}`, "conflict", "another organization")
	activate(`{"servers": "`+three+`", "shared": true}`, "conflict", "another organization") // that is for the staff
	activate(`{"server": "`+one+`"}`, "unknown-field", "no field \"server\"")

	b.callAs(b.customers, e.Code, "POST", path, `{"servers": "`+one+`"}`, 200, nil)
	activate(`{"servers": "`+two+`"}`, "invalid", "why the license moves")
	b.callAs(b.customers, e.Code, "POST", path, `{"servers": "`+two+`", "reason": "new hardware"}`, 200, nil)
	activate(`{"servers": "`+one+`", "reason": "back again"}`, "conflict", "that needs 1 move, and 0 of 1 is left")
	pair := b.sold("200001", "")
	b.callAs(b.customers, pair.Code, "POST", "licenses/"+pair.License+"/activation", `{"servers": ["`+one+`", "`+two+`"]}`, 200, nil)
	if said := b.refused(b.customers, pair.Code, "POST", "licenses/"+pair.License+"/activation", Activation{Servers: "37B5BB43-DDC7-0EB4-6F02-000000000001 37B5BB43-DDC7-0EB4-6F02-816AD6EC0002", Reason: "new hardware"}, "conflict"); !strings.Contains(said, "can't leave 2 servers: that needs 2 moves, and 1 of 1 is left") {
		t.Errorf("two moves of one: %s", said)
	}

	var binding Binding
	almost := strings.Replace(two, "8", "3", 1)
	b.call("PATCH", "entitlements/"+e.License, `{"movesMax": 5}`, 200, nil)
	b.callAs(b.customers, e.Code, "POST", path+"-preview", `{"servers": "`+almost+`"}`, 200, &binding)
	if len(binding.Warnings) != 1 || !strings.Contains(binding.Warnings[0], "typing fault") {
		t.Errorf("%+v", binding)
	}
	for _, state := range []string{"suspended", "revoked"} {
		b.call("POST", "entitlements/"+e.License+"/state", `{"state": "`+state+`"}`, 200, nil)
		activate(`{"servers": "`+one+`", "reason": "x y z"}`, "conflict", "is "+state)
	}
	var files FileList
	b.call("GET", "entitlements/"+e.License+"/files", nil, 200, &files)
	if len(files.Files) != 3 { // activated, moved, revoked
		t.Errorf("%d files", len(files.Files))
	}
}

// Codes that open nothing say why, and who guesses has to wait.
func TestCodes(t *testing.T) { // [VEND-6]
	b := newBed(t)
	e, draft := b.sold("200001", ""), b.sold("200001", `, "draft": true`)
	open := func(code, kind string) {
		t.Helper()
		b.refused(b.customers, "", "POST", "visit", Opening{code}, kind)
	}
	open(e.Code[:10], "mistyped-code")
	open("", "mistyped-code")
	open(strings.Replace(e.Code, e.Code[:1], map[bool]string{true: "3", false: "2"}[e.Code[:1] == "2"], 1), "mistyped-code")
	open(draft.Code, "unknown-code")
	var next ActivationCode
	b.call("POST", "entitlements/"+e.License+"/code", nil, 200, &next)
	open(e.Code, "replaced-code")
	b.refused(b.customers, e.Code, "GET", "licenses", nil, "replaced-code")
	b.callAs(b.customers, next.Code, "GET", "licenses", nil, 200, nil)
	var shown ActivationCode
	b.call("GET", "entitlements/"+e.License+"/code", nil, 200, &shown)
	if shown != next {
		t.Errorf("%+v, want %+v", shown, next)
	}
	for range codesFree {
		b.refusedAny(draft.Code)
	}
	open(draft.Code, "too-many-attempts")
	b.callAs(b.customers, next.Code, "GET", "licenses", nil, 200, nil) // whoever else comes from there is let in
}

func (b *bed) refusedAny(code string) {
	b.t.Helper()
	if w := b.send(b.customers, request("POST", "visit", Opening{code})); w.Code < 400 {
		b.t.Errorf("%s opens something", code)
	}
}

// What the staff or the shop gets wrong. [VEND-2]
func TestOrdersFaults(t *testing.T) {
	b := newBed(t)
	order := func(in, kind, words string) {
		t.Helper()
		if said := b.refused(b.staff, localToken, "POST", "entitlements", in, kind); !strings.Contains(said, words) {
			t.Errorf("%s: %q, want %q", in, said, words)
		}
	}
	acme := `"customer": {"organization": "200009", "name": "Acme"}, `
	order(`{`+acme+`"template": "reader"}`, "invalid", "give a quantity (the term Quota)")
	order(`{`+acme+`"template": "none"}`, "invalid", `no template "none"`)
	order(`{`+acme+`"template": "reader", "terms": {"Quota": {"amount": 5}}}`, "bad-json", "Quota")
	order(`{`+acme+`"template": "reader", "terms": {"Quota": 5, "Colour": "red"}}`, "unknown-field", "Colour")
	order(`{`+acme+`"template": "reader", "terms": {"Quota": 5, "Modules": "QR, PDF417"}}`, "invalid", `no module "PDF417"`)
	order(`{`+acme+`"template": "reader", "terms": {"Quota": 5}, "serversMax": 6}`, "invalid", "1 to 5 servers")
	order(`{`+acme+`"template": "reader", "price": 5}`, "unknown-field", "price")
	order(`{"customer": {"organization": "200009"}, "template": "reader"}`, "invalid", "give a name")
	order(`{"customer": {"name": "Acme", "contacts": ["ann"]}, "template": "reader"}`, "invalid", "no email address")
	order(`{`+acme+`"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan", "Quota": 5}]}`, "invalid", "has no last day")
	order(`[]`, "bad-json", "object")
	b.refused(b.staff, localToken, "GET", "customers/200009", nil, "not-found") // nothing is left of those orders

	e := b.sold("200001", "")
	b.refused(b.staff, localToken, "POST", "entitlements", `{"customer": {"organization": "200001"}, "template": "reader", "terms": {"Quota": 5}, "license": "`+e.License+`"}`, "conflict")
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+e.License, `{"items": [{"ItemId": "readers", "ChargeWay": "scan"}]}`, "bad-value")
	b.refused(b.staff, localToken, "POST", "entitlements/"+e.License+"/state", `{"state": "draft"}`, "conflict")
	b.refused(b.staff, localToken, "DELETE", "customers/200001", nil, "conflict")
	b.refused(b.staff, localToken, "PUT", "templates/x", `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "barter"}]}`, "bad-value")
	b.refused(b.staff, localToken, "PUT", "templates/x", `{"items": []}`, "invalid")
}

// A locked or stopped signer issues nothing, and nothing is half done. [VEND-5]
func TestSignerRefuses(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	path := "licenses/" + e.License + "/activation"
	b.call("PUT", "signer/limit", SignerLimit{2}, 200, nil)
	b.callAs(b.customers, e.Code, "POST", path, `{"servers": "`+one+`"}`, 200, nil)
	b.callAs(b.customers, e.Code, "POST", path, `{"servers": ["`+one+`", "`+two+`"]}`, 200, nil)
	b.refused(b.customers, e.Code, "POST", path, `{"servers": "`+one+`", "reason": "one less"}`, "signer-stopped")
	b.call("GET", "entitlements/"+e.License, nil, 200, &e)
	if e.Revision != 2 || e.Moves != 0 || len(e.Servers) != 2 {
		t.Errorf("%+v", e)
	}
	var list MessageList
	b.call("GET", "messages", nil, 200, &list)
	if list.Messages[0].Type != "license.moved" || list.Messages[1].Type != "signer.stopped" {
		t.Errorf("%+v", list.Messages)
	}
	b.call("PUT", "signer/limit", SignerLimit{100}, 200, nil)
	*b.Signer = signer.Signer{}
	b.refused(b.staff, localToken, "POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`", "reason": "one less"}`, "signer-locked")
	b.refused(b.staff, localToken, "POST", "signer/unlock", Passphrase{"wrong"}, "wrong-passphrase")
	b.call("POST", "signer/unlock", Passphrase{"passphrase"}, 200, nil)
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`", "reason": "one less"}`, 200, nil)
	if err := store.Check(t.Context(), b.dir+"/"+store.File); err != nil {
		t.Error(err)
	}
}
