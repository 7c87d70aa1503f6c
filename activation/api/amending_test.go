package api

import (
	"fmt"
	"strings"
	"testing"

	"muster/activation/store"
	"muster/internal/web"
)

// A license of a product that is removed goes on, and can be renewed, suspended and revoked;
// only new items need a product that still exists.
func TestRemovedProduct(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "lastDay": "2027-01-31"`)
	b.call("DELETE", "products/DBR", nil, 204, nil)
	b.call("POST", "renewals", `{"until": "2027-01-31", "months": 12}`, 200, nil)
	for _, state := range []State{Suspended, Active, Revoked, Active, Ended} {
		b.call("POST", "entitlements/"+e.License+"/state", NewState{State: state}, 200, nil)
	}
	for _, change := range []string{`{"terms": {"Modules": "1D"}}`, `{"items": [{"ItemId": "more", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": 1, "Start": "2027-01-01", "Expiry": "2027-12-31"}]}`} {
		if said := b.refused(b.staff, localToken, "PATCH", "entitlements/"+e.License, change, "invalid"); !strings.Contains(said, `no product "DBR"`) {
			t.Errorf("%s: %s", change, said)
		}
	}
}

// A renewal that one license makes impossible says which.
func TestRenewalNamesLicense(t *testing.T) {
	b := newBed(t)
	b.sold("200001", `, "lastDay": "2027-01-30"`)
	e := b.sold("200002", `, "lastDay": "2027-01-31"`)
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error { // as an older version may have left it
		return tx.Run("UPDATE entitlements SET doc = json_set(doc, '$.items[0].ChargeWay', 'unknown') WHERE license = ?", e.License)
	})
	if err != nil {
		t.Fatal(err)
	}
	if said := b.refused(b.staff, localToken, "POST", "renewals", `{"until": "2027-01-31", "months": 12}`, "bad-value"); !strings.Contains(said, "license "+e.License+": ") {
		t.Errorf("it says %q", said)
	}
}

// A license without an end is left out of a renewal, and has nothing to renew.
func TestRenewalWithoutEnd(t *testing.T) {
	b := newBed(t)
	endless := b.sold("200001", `, "lastDay": "never"`)
	b.sold("200002", `, "lastDay": "2027-01-31"`)
	var done Renewed
	b.call("POST", "renewals", `{"until": "9999-12-31", "months": 12}`, 200, &done)
	if len(done.Entitlements) != 1 || done.Entitlements[0].After != "2028-01-31" || len(done.LeftOut) != 1 || done.LeftOut[0].License != endless.License || done.LeftOut[0].Why != "it has no end" {
		t.Errorf("%+v", done)
	}
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+endless.License, `{"months": 12}`, "conflict")
}

// A renewal leaves the signer running, whose last signature of the hour stops it.
func TestRenewalsWithinLimit(t *testing.T) {
	b := newBed(t)
	for i := range 2 {
		e := b.sold(fmt.Sprint(200001+i), `, "lastDay": "2027-01-31"`)
		b.call("POST", "entitlements/"+e.License+"/activation", fmt.Sprintf(`{"servers": %q}`, []string{one, two}[i]), 200, nil)
	}
	renewal := Renewal{Until: "2027-01-31", Months: 12}
	b.call("PUT", "signer/limit", SignerLimit{2}, 200, nil)
	if said := b.refused(b.staff, localToken, "POST", "renewals", renewal, "conflict"); !strings.Contains(said, "needs 2 signatures") {
		t.Errorf("it says %q", said)
	}
	b.call("PUT", "signer/limit", SignerLimit{3}, 200, nil)
	for _, filter := range []string{"organization", "template"} { // [ACT-8]
		var refusal web.Problem
		b.call("POST", "renewals", `{"until": "2027-01-31", "months": 12, "`+filter+`": ""}`, 400, &refusal)
		if !strings.Contains(refusal.Detail, "leave the field out") {
			t.Errorf("an empty %s: %s", filter, refusal.Detail)
		}
	}
	b.call("POST", "renewals", renewal, 200, nil)
	var state SignerState
	if b.call("GET", "signer", nil, 200, &state); state.Stopped || state.Left != 1 {
		t.Errorf("after a renewal the signer is %+v", state)
	}
}

// A shop that wants to know of changes hears of every state, also when there is a new license
// file, and when the time is over. [VEND-4]
func TestEveryStateIsTold(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "lastDay": "2027-01-31"`)
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	told := func() (texts []string) {
		t.Helper()
		var list MessageList
		b.call("GET", "messages", nil, 200, &list)
		for _, m := range list.Messages {
			if m.Type == "entitlement.changed" {
				texts = append(texts, m.Text)
			}
		}
		return texts
	}
	for i, state := range []State{Suspended, Active, Revoked, Active} {
		b.call("POST", "entitlements/"+e.License+"/state", NewState{State: state}, 200, nil)
		if texts := told(); len(texts) != i+1 || !strings.HasSuffix(texts[0], string(state)) {
			t.Errorf("%s: told %q", state, texts)
		}
	}
	b.at("2027-03-01")
	if err := b.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	if texts := told(); len(texts) != 5 || !strings.HasSuffix(texts[0], "has ended") {
		t.Errorf("after its time told %q", texts)
	}
}

// Who has just got a short license is not told at once that it ends.
func TestShortLicense(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "lastDay": "2027-01-05"`)
	draft := b.sold("200002", `, "lastDay": "2027-01-31", "draft": true`)
	expiring := func(at string) (n int) {
		t.Helper()
		b.at(at)
		if err := b.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
		var list MessageList
		b.call("GET", "messages", nil, 200, &list)
		for _, m := range list.Messages {
			if m.Type == "license.expiring" {
				n++
			}
		}
		return n
	}
	if n := expiring("2026-12-18"); n != 0 {
		t.Errorf("told %d times at once", n)
	}
	if n := expiring("2026-12-30"); n != 1 {
		t.Errorf("told %d times a week before the end", n)
	}
	b.call("PATCH", "entitlements/"+e.License, `{"lastDay": "2027-01-20"}`, 200, nil)
	b.at("2027-01-10")
	b.call("POST", "entitlements/"+draft.License+"/state", `{"state": "active"}`, 200, nil)
	if n := expiring("2027-01-11"); n != 1 {
		t.Errorf("told %d times right after a renewal and a draft that was handed out", n)
	}
}

// Why an import broke off stands in the log.
func TestImportLogsCause(t *testing.T) {
	b := newBed(t)
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error {
		return tx.Run("CREATE TRIGGER full BEFORE INSERT ON customers BEGIN SELECT RAISE(ABORT, 'no room is left'); END")
	})
	if err != nil {
		t.Fatal(err)
	}
	if w := b.table("customer-import", "organization,name\n1,Acme\n"); w.Code != 500 || !strings.Contains(w.Body.String(), "line 2: ") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if !strings.Contains(b.log.String(), "no room is left") {
		t.Errorf("the log says %q", &b.log)
	}
}

func TestRenewalNamesSubscriptionThatItLeavesOut(t *testing.T) {
	b := newBed(t)
	product := b.sold("200001", "").Items[0]["Product"]
	b.call("PUT", "templates/monthly", `{"model": "subscription", "months": 1, "hosted": true, "recurring": true,
		"items": [{"ItemId": "app", "Product": "`+product+`", "Quota": 1}]}`, 200, nil)
	b.sold("200002", `, "template": "monthly"`)
	var done Renewed
	b.call("POST", "renewals", `{"until": "2099-12-31", "months": 1, "organization": "200002"}`, 200, &done)
	if len(done.Entitlements) != 0 || len(done.LeftOut) != 1 || done.LeftOut[0].Why != "its payments renew it" {
		t.Errorf("%+v", done)
	}
}

// A note alone makes no new file, whatever form its terms have there.
func TestNoteMakesNoFile(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "terms": {"OfflineFor": "7d", "Quota": 5}`)
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	var amended Amended
	b.call("PATCH", "entitlements/"+e.License, `{"note": "called"}`, 200, &amended)
	if len(amended.Changes) > 0 || amended.File != nil || amended.Entitlement.Items[0]["OfflineFor"] != "7d" {
		t.Errorf("a note changes %+v", amended)
	}
}
