package api

import (
	"fmt"
	"strings"
	"testing"

	"muster/license"
)

// A license for an older server has no term that this server would refuse. [FILE-6]
func TestServerVersion(t *testing.T) {
	b := newBed(t)
	b.call("PUT", "templates/reader", `{"items": [{"ItemId": "readers", "Product": "DBR", "ChargeWay": "device-yearly", "Machine": "bound"}], "days": 365, "serversMax": 2}`, 200, nil)

	e := b.sold("200001", "")
	if e.Needs == nil || e.Needs.Release != license.Release3.String() || fmt.Sprint(e.Needs.Terms) != "[Machine: bound of item readers]" || e.LeftOut != nil {
		t.Errorf("sold without a version: needs %+v, left out %v", e.Needs, e.LeftOut)
	}
	e = b.sold("200001", `, "serverVersion": "muster 0.2.0\ncommit ec3f8f09\n"`)
	if e.Needs != nil || e.ServerVersion != "0.2.0 (ec3f8f0)" || fmt.Sprint(e.LeftOut) != "[Machine: bound of item readers]" || e.Items[0]["FreeCap"] != "2" {
		t.Errorf("sold for 0.2.0: %+v", e)
	}
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	if f := b.file(&e, newest); f.Needs() != license.Release1 {
		t.Errorf("its file needs %s", f.Needs())
	}

	// a note alone makes no new file, whatever form its terms have there
	noted := b.sold("200001", `, "terms": {"OfflineFor": "7d", "Quota": 5}`)
	b.call("POST", "entitlements/"+noted.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	var amended Amended
	b.call("PATCH", "entitlements/"+noted.License, `{"note": "called"}`, 200, &amended)
	if len(amended.Changes) > 0 || amended.File != nil || amended.Entitlement.Items[0]["OfflineFor"] != "7d" {
		t.Errorf("a note changes %+v", amended)
	}

	// what somebody asks for is not left out silently
	order := `{"customer": {"organization": "200001"}, "template": "reader", "serverVersion": "0.3.0-pre", "terms": {"Quota": 5%s}%s}`
	for _, in := range []string{fmt.Sprintf(order, `, "Machine": "bound"`, ""), fmt.Sprintf(order, "", `, "items": [{"ItemId": "readers", "Machine": "bound"}]`)} {
		if said := b.refused(b.staff, localToken, "POST", "entitlements", in, "invalid"); !strings.Contains(said, "muster 0.3.0-pre does not know Machine: bound of item readers") || !strings.Contains(said, "upgrade to muster 0.3.0-pre2 or newer") {
			t.Errorf("%s: %s", in, said)
		}
	}
	if said := b.refused(b.staff, localToken, "POST", "entitlements", `{"customer": {"organization": "200001"}, "template": "reader", "serverVersion": "0.1"}`, "invalid"); !strings.Contains(said, "no release of muster") {
		t.Error(said)
	}
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+e.License, `{"terms": {"Machine": "bound"}}`, "invalid")

	// the customer upgrades, and goes back
	var a Amended
	if b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 30}, "preview": true}`, 200, &a); len(a.Newer) != 0 {
		t.Errorf("offered to a server that would refuse it: %+v", a.Newer)
	}
	if b.call("PATCH", "entitlements/"+e.License, `{"serverVersion": "e7f8a17", "terms": {"Machine": "bound"}}`, 200, &a); a.File == nil || a.Entitlement.Needs == nil {
		t.Errorf("after the upgrade: %+v", a)
	}
	var own License
	if b.callAs(b.customers, e.Code, "GET", "licenses/"+e.License, nil, 200, &own); own.Needs == nil || own.Needs.Release != license.Release3.String() {
		t.Errorf("the customer sees %+v", own.Needs)
	}
	a = Amended{}
	b.call("PATCH", "entitlements/"+e.License, `{"serverVersion": "ee6f649"}`, 200, &a)
	if f := b.file(&e, newest); len(a.Entitlement.LeftOut) != 1 || len(a.Changes) != 1 || f.Needs() != license.Release1 || f.Revision != 3 {
		t.Errorf("for an older server again: %+v, revision %d needs %s", a, f.Revision, f.Needs())
	}
	a = Amended{}
	if b.call("PATCH", "entitlements/"+e.License, `{"serverVersion": "", "preview": true}`, 200, &a); a.Entitlement.ServerVersion != "" || len(a.Newer) != 1 || a.Newer[0].Needs != license.Release3.String() {
		t.Errorf("without a version: %+v", a)
	}
}

// The version of a server that is newer than this program stays as it was given.
func TestNewerServer(t *testing.T) {
	b := newBed(t)
	if e := b.sold("200001", `, "serverVersion": " Muster 99.1.0 ", "terms": {"Quota": 5, "Machine": "bound"}`); e.ServerVersion != "99.1.0" || e.Needs == nil {
		t.Errorf("%+v", e)
	}
}
