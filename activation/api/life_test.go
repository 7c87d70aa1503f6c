package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/activation/sale"
	"muster/internal/web/rest"
	"muster/license"
)

const (
	one   = "1124F01D-61BD-9F64-7FA6-477D77F24A7D"
	two   = "812830AF-52F7-3160-ADB9-837611A234A7"
	three = "37B5BB43-DDC7-0EB4-6F02-816AD6ECC28A"
)

// The whole life of what a customer bought. [VEND-2] [VEND-3] [VEND-4]
func TestLife(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	if e.LastDay != "2027-12-16" || e.ServersMax != 2 || !strings.HasSuffix(e.Link, "/c/"+e.Code) {
		t.Errorf("%+v", e)
	}
	customer := func(path string, in any, status int, out any) {
		t.Helper()
		b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/"+path, in, status, out)
	}
	var binding Binding
	customer("activation-preview", `{"servers": "my server: `+strings.ToLower(one)+`"}`, 200, &binding)
	if binding.Outcome != sale.OutcomeActivated || binding.File != nil || binding.Items[0].Text != "Barcode Reader with 1D, QR for 25 devices" {
		t.Errorf("%+v", binding)
	}
	customer("activation", `{"servers": ["`+one+`"]}`, 200, &binding)
	f := b.file(&e, "newest")
	if f.Revision != 1 || f.ServerUUIDs[0].String() != one || f.Items[0].Quota != 25 || f.CheckImport(f.ServerUUIDs[0], license.BindHardware) != nil {
		t.Errorf("%+v", f)
	}
	customer("activation", `{"servers": ["`+one+`"]}`, 200, &binding) // the same file again
	if binding.Outcome != sale.OutcomeUnchanged || binding.File.Revision != 1 {
		t.Errorf("%+v", binding)
	}
	customer("activation", `{"servers": ["`+one+`", "`+two+`"]}`, 200, &binding)
	if binding.Outcome != sale.OutcomeAdded || binding.Left != 1 {
		t.Errorf("%+v", binding)
	}
	customer("activation", `{"servers": ["`+two+`", "`+three+`"], "reason": "the first one broke"}`, 200, &binding)
	if binding.Outcome != sale.OutcomeMoved || binding.Left != 0 || binding.Revision != 3 {
		t.Errorf("%+v", binding)
	}

	var amended Amended
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 80}, "lastDay": "2028-12-31", "reason": "renewed", "preview": true}`, 200, &amended)
	if amended.File != nil || len(amended.Changes) != 3 || amended.Changes[0] != (TermChange{Item: "readers", Field: "Expiry", Before: "2027-12-16", After: "2028-12-31"}) {
		t.Errorf("%+v", amended)
	}
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 80}, "lastDay": "2028-12-31", "reason": "renewed"}`, 200, &amended)
	if f := b.file(&e, "newest"); f.Revision != 4 || f.Items[0].Quota != 80 || f.ServerUUIDs[1].String() != three || f.Activated != b.now.Unix() {
		t.Errorf("%+v", f)
	}
	b.call("POST", "entitlements/"+e.License+"/state", `{"state": "revoked", "reason": "not paid"}`, 200, &amended)
	if f := b.file(&e, "newest"); f.Revision != 5 || !f.Items[0].Revoked {
		t.Errorf("%+v", f)
	}
	b.call("POST", "entitlements/"+e.License+"/state", `{"state": "active"}`, 200, &amended)
	b.call("POST", "entitlements/"+e.License+"/state", `{"state": "ended"}`, 200, &amended)
	if f := b.file(&e, "newest"); f.Revision != 7 || f.Items[0].Revoked || license.LastDay(f.Items[0].Expiry) != "2026-12-17 UTC" || f.Items[0].Grace != 0 {
		t.Errorf("%+v", f.Items[0])
	}
	b.call("PATCH", "entitlements/"+e.License, `{"lastDay": "2030-12-31"}`, 200, &amended)
	if amended.Entitlement.State != Active {
		t.Errorf("a renewed license is %s", amended.Entitlement.State)
	}
	var files FileList
	b.call("GET", "entitlements/"+e.License+"/files", nil, 200, &files)
	if len(files.Files) != 8 || files.Files[4].Reason != "renewed" || files.Files[5].Changes[0].Before != one+", "+two {
		t.Errorf("%+v", files.Files)
	}
	if f := b.file(&e, "2"); f.Revision != 2 {
		t.Errorf("an older file has revision %d", f.Revision)
	}
}

// A trial may be extended once. [FILE-4]
func TestTrial(t *testing.T) {
	b := newBed(t)
	b.call("PUT", "templates/trial", `{"items": [{"ItemId": "trial", "Product": "DBR", "ChargeWay": "device-monthly", "Quota": 100}], "days": 30, "trial": true}`, 200, nil)
	var e Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Beta Ltd"}, "template": "trial"}`, 201, &e)
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+e.License, `{"lastDay": "2028-01-01"}`, "bad-value")
	b.call("PATCH", "entitlements/"+e.License, `{"extendTrial": true}`, 200, nil)
	if f := b.file(&e, "newest"); f.Trial != license.TrialExtended || f.Revision != 2 {
		t.Errorf("%+v", f)
	}
	b.refused(b.staff, localToken, "PATCH", "entitlements/"+e.License, `{"extendTrial": true}`, "trial-spent")
}

// An order that is sent twice is one entitlement, with one code. [VEND-7]
func TestOrderTwice(t *testing.T) {
	b := newBed(t)
	order := func(key, quota string) *http.Request {
		r := request("POST", "entitlements", `{"customer": {"organization": "200001", "name": "Acme"}, "template": "reader", "terms": {"Quota": `+quota+`}, "order": "`+key+`"}`)
		r.Header.Set("Authorization", "Bearer "+localToken)
		r.Header.Set(rest.KeyHeader, key)
		return r
	}
	first, again := b.send(b.staff, order("A-1001", "5")), b.send(b.staff, order("A-1001", "5"))
	if first.Code != 201 || again.Code != 201 || first.Body.String() != again.Body.String() || first.Header().Get("Location") == "" || first.Header().Get("Location") != again.Header().Get("Location") || again.Header().Get("Idempotency-Replayed") != "true" {
		t.Errorf("%d %s\n%d %s", first.Code, first.Body, again.Code, again.Body)
	}
	if other := b.send(b.staff, order("A-1001", "6")); other.Code != 422 || !strings.Contains(other.Body.String(), "idempotency-key-reused") {
		t.Errorf("%d %s", other.Code, other.Body)
	}
	if failed := b.send(b.staff, order("A-1002", `"many"`)); failed.Code != 422 {
		t.Errorf("%d %s", failed.Code, failed.Body)
	}
	if mended := b.send(b.staff, order("A-1002", "7")); mended.Code != 201 { // what failed has taken no key
		t.Errorf("%d %s", mended.Code, mended.Body)
	}
	var list EntitlementList
	b.call("GET", "entitlements?search=a-100", nil, 200, &list)
	if len(list.Entitlements) != 2 { // of the first key, and of the mended request
		t.Errorf("%d licenses", len(list.Entitlements))
	}
}

// Many are renewed at once, after a look at which. [VEND-4]
func TestRenewals(t *testing.T) {
	b := newBed(t)
	first, second := b.sold("200001", `, "lastDay": "2027-01-10"`), b.sold("200002", `, "lastDay": "2027-01-20"`)
	b.sold("200003", `, "lastDay": "2027-06-30"`)
	b.callAs(b.customers, first.Code, "POST", "licenses/"+first.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	var renewed Renewed
	b.call("POST", "renewals", `{"until": "2027-01-31", "days": 365, "preview": true}`, 200, &renewed)
	want := RenewedEntitlement{first.License, "Customer 200001", "reader", "2027-01-10", "2028-01-10", ""}
	if len(renewed.Entitlements) != 2 || renewed.Signatures != 1 || renewed.Entitlements[0] != want {
		t.Errorf("%+v", renewed)
	}
	b.call("GET", "entitlements/"+second.License, nil, 200, &second)
	if second.LastDay != "2027-01-20" {
		t.Errorf("a preview renewed: %s", second.LastDay)
	}
	const chosen = `{"until": "2027-01-31", "days": 365, "preview": true, "licenses": [%s]}`
	b.call("POST", "renewals", fmt.Sprintf(chosen, `"`+second.License+`"`), 200, &renewed)
	if len(renewed.Entitlements) != 1 || renewed.Entitlements[0].License != second.License {
		t.Errorf("one was chosen: %+v", renewed)
	}
	b.refused(b.staff, localToken, "POST", "renewals", fmt.Sprintf(chosen, ""), "invalid")
	b.call("POST", "renewals", `{"until": "2027-01-31", "days": 365}`, 200, &renewed)
	b.call("GET", "entitlements/"+second.License, nil, 200, &second)
	if f := b.file(&first, "newest"); f.Revision != 2 || second.LastDay != "2028-01-20" {
		t.Errorf("revision %d, and %s", f.Revision, second.LastDay)
	}
}

// A yearly customer loses no day in a leap year, and it is said who is left out. [VEND-4]
func TestRenewalsByMonths(t *testing.T) {
	b := newBed(t)
	first, second := b.sold("200001", `, "lastDay": "2027-02-28"`), b.sold("200002", `, "lastDay": "2027-01-31"`)
	b.call("POST", "entitlements/"+second.License+"/state", `{"state": "suspended"}`, 200, nil)
	var renewed Renewed
	b.call("POST", "renewals", `{"until": "2027-02-28", "months": 12}`, 200, &renewed)
	if want := (RenewedEntitlement{first.License, "Customer 200001", "reader", "2027-02-28", "2028-02-29", ""}); len(renewed.Entitlements) != 1 || renewed.Entitlements[0] != want {
		t.Errorf("renewed %+v", renewed.Entitlements)
	}
	if want := (NotRenewed{second.License, "Customer 200002", "2027-01-31", "it is suspended"}); len(renewed.LeftOut) != 1 || renewed.LeftOut[0] != want {
		t.Errorf("left out %+v", renewed.LeftOut)
	}
	b.call("POST", "renewals", `{"until": "2027-02-28"}`, 422, nil)
	b.call("POST", "renewals", `{"until": "2027-02-28", "months": 1, "days": 1}`, 422, nil)
}

func TestLater(t *testing.T) {
	at := func(day string) int64 {
		time, err := license.ParseTime(day, false)
		if err != nil {
			t.Fatal(err)
		}
		return time
	}
	for _, c := range []struct {
		from         string
		months, days int
		want         string
	}{
		{"2027-01-31", 1, 0, "2027-02-28"}, {"2028-02-29", 12, 0, "2029-02-28"}, {"2027-12-15", 1, 0, "2028-01-15"},
		{"2027-03-01", 12, 0, "2028-03-01"}, {"2027-03-01", 0, 365, "2028-02-29"}, {"2027-08-31", 18, 0, "2029-02-28"},
	} {
		if got := sale.Later(at(c.from), c.months, c.days); got != at(c.want) {
			t.Errorf("%s, %d months and %d days later: %s, want %s", c.from, c.months, c.days, license.FormatTime(got), c.want)
		}
	}
}

func TestLaterEnd(t *testing.T) {
	for _, c := range []struct {
		last   string
		months int
		want   string
	}{
		{"2028-02-28", 12, "2029-02-28"}, {"2028-02-29", 12, "2029-02-28"}, {"2027-02-28", 12, "2028-02-29"}, {"2027-01-28", 1, "2027-02-28"},
		{"2027-12-31", 12, "2028-12-31"}, {"2027-01-31", 1, "2027-02-28"}, {"2027-06-30", 1, "2027-07-31"}, {"2027-06-15", 1, "2027-07-15"},
	} {
		end, err := license.ParseTime(c.last, true)
		if err != nil {
			t.Fatal(err)
		}
		if got := sale.LastDay(sale.LaterEnd(end, c.months, 0)); got != c.want {
			t.Errorf("%d months after %s: %s, want %s", c.months, c.last, got, c.want)
		}
	}
}

// Customers get one mail before a license ends, and none after it. [VEND-4]
func TestSweep(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "lastDay": "2027-01-31"`)
	events := func() (n int) {
		var list MessageList
		if err := b.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
		b.call("GET", "messages", nil, 200, &list)
		for _, m := range list.Messages {
			if m.Type == "license.expiring" {
				n++
			}
		}
		return n
	}
	for at, want := range map[string]int{"2027-01-01": 0} {
		b.at(at)
		if got := events(); got != want {
			t.Errorf("%s: %d", at, got)
		}
	}
	for i, at := range []string{"2027-01-05", "2027-01-06", "2027-01-28", "2027-01-29", "2027-01-31", "2027-02-03", "2027-02-08"} {
		b.at(at)
		if got, want := events(), []int{1, 1, 2, 2, 3, 3, 3}[i]; got != want {
			t.Errorf("%s: told %d times, want %d", at, got, want)
		}
		b.call("GET", "entitlements/"+e.License, nil, 200, &e)
		if (e.State == Ended) != (at == "2027-02-08") {
			t.Errorf("%s: it is %s", at, e.State)
		}
	}
}

func (b *bed) at(date string) {
	b.t.Helper()
	now, err := time.Parse(time.DateOnly, date)
	if err != nil {
		b.t.Fatal(err)
	}
	b.now = now.Add(12 * time.Hour)
}
