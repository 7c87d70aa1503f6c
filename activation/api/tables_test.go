package api

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

func (b *bed) table(path, text string) *httptest.ResponseRecorder {
	r := request("POST", path, text)
	r.Header.Set("Authorization", "Bearer "+localToken)
	r.Header.Set("Content-Type", "text/csv")
	return b.send(b.staff, r)
}

// Tables come in whole or not at all, also as spreadsheets write them, and go out with the
// same columns.
func TestTables(t *testing.T) {
	b := newBed(t)
	for text, want := range map[string]string{
		"organization,name,contacts\n1,Acme,ann@example.com\n2,,\n": `line 3: column \"name\": a customer has a name`,
		"organization,name\n1,Acme,x\n":                             "stands in a column without a name",
		"organization,colour\n9,red\n":                              "a customer has a name",
		"":                                                          "the table is empty",
		"\ufeffOrganization;Name;Contacts\r\n1;Acme, Inc;ann@example.com\r\n2;Beta Ltd;\r\n": `"rows": 2`,
	} {
		if w := b.table("customer-import", text); !strings.Contains(w.Body.String(), want) {
			t.Errorf("%q: %d %s, want %q", text, w.Code, w.Body, want)
		}
	}
	if w := b.table("entitlement-import", "organization,template,quota,last day\n1,reader,5,2027-12-31\n2,reader,none,\n"); !strings.Contains(w.Body.String(), "line 3: ") {
		t.Errorf("%s", w.Body)
	}
	if w := b.table("entitlement-import", "organization,template,quota,last day,order\n1,reader,5,2027-12-31,=A1\n2,reader,6,2027-12-31,\n"); w.Code != 200 {
		t.Errorf("%s", w.Body)
	}
	r := request("GET", "entitlements?format=csv", nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	w := b.send(b.staff, r)
	lines := strings.Split(strings.TrimSpace(w.Body.String()), "\n")
	if len(lines) != 3 || !strings.HasPrefix(lines[2], "1,reader,5,2026-12-17T12:00:00Z,2027-12-31,'=A1,L20261217-") {
		t.Errorf("%s", w.Body)
	}
	var list CustomerList
	b.call("GET", "customers?search=acme", nil, 200, &list)
	if len(list.Customers) != 1 || list.Customers[0].Contacts[0] != "ann@example.com" {
		t.Errorf("%+v", list)
	}
	b.table("customer-import", "organization,note\n1,from the fair\n")
	b.call("PUT", "customers/1", `{"name": "Acme Ltd"}`, 200, nil)
	b.call("GET", "customers?search=acme", nil, 200, &list)
	if c := list.Customers[0]; c.Name != "Acme Ltd" || c.Note != "from the fair" || len(c.Contacts) != 1 {
		t.Errorf("what was left out changed: %+v", c)
	}
	b.call("GET", "customers?search=!", nil, 200, &list)
	b.refused(b.staff, localToken, "GET", "entitlements?show=all", nil, "bad-parameter")
}

// A table that can't be read to its end does not look as if it were whole.
func TestBrokenTable(t *testing.T) {
	b := newBed(t)
	table := "organization,name\n"
	for i := range pageRowsMax + 1 {
		table += fmt.Sprintf("%d,Acme\n", i+1)
	}
	b.tableOK("customer-import", table)
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error {
		return tx.Run("UPDATE customers SET doc = json_set(doc, '$.contacts', 'no list') WHERE organization = '1'")
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(b.staff)
	defer server.Close()
	r, err := http.NewRequestWithContext(t.Context(), "GET", server.URL+"/api/v1/customers?format=csv", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+localToken)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if got, err := io.ReadAll(answer.Body); err == nil {
		t.Errorf("%d bytes came as a whole table", len(got))
	}
	if !strings.Contains(b.log.String(), "no list") && !strings.Contains(b.log.String(), "contacts") {
		t.Errorf("the log says %q", &b.log)
	}
}

// A webhook hears of what happened, signed, also when it was away before.
func TestWebhook(t *testing.T) { // [VEND-1]
	b := newBed(t)
	const secret = "a secret of sixteen"
	var got []outbox.Message
	down := true
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if down || r.Header.Get(outbound.HeaderSignature) != outbound.Sign(secret, r.Header.Get(outbound.HeaderTimestamp), body) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		var m outbox.Message
		if err := json.Unmarshal(body, &m); err != nil {
			t.Error(err)
		}
		got = append(got, m)
	}))
	defer hook.Close()
	b.call("PUT", "webhooks/shop", `{"url": "`+hook.URL+`", "secret": "`+secret+`", "events": ["license.activated", "entitlement.created"]}`, 200, nil)
	e := b.sold("200001", "")
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 30}}`, 200, nil) // the shop does not want to know
	deliver := func() {
		t.Helper()
		if err := b.outbox.Deliver(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	deliver()
	down = false
	b.now = b.now.Add(2 * 60e9)
	deliver()
	deliver()
	if len(got) != 2 || got[0].Type != outbox.Created || got[1].License != e.License || strings.Contains(string(got[0].Data), e.Code) {
		t.Errorf("%+v", got)
	}
	var list MessageList
	b.call("GET", "messages", nil, 200, &list)
	first := list.Messages[len(list.Messages)-1]
	if d := first.Deliveries[0]; d.State != outbound.Delivered || d.Attempts != 2 || d.To != "shop" {
		t.Errorf("%+v", first)
	}
	var hooks WebhookList
	b.call("GET", "webhooks", nil, 200, &hooks)
	if hooks.Webhooks[0].Secret != "" {
		t.Error("a secret is shown")
	}
}

// The home page's numbers follow every change.
func TestSummary(t *testing.T) {
	b := newBed(t)
	e, other := b.sold("200001", ""), b.sold("200002", `, "lastDay": "2026-12-30"`)
	b.sold("200002", `, "draft": true`)
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	var s Summary
	b.call("GET", "summary", nil, 200, &s)
	if s.Customers != 2 || s.Unactivated != 1 || s.Unused != 1 ||
		s.Expiring != 1 || len(s.States) != 2 || s.States[0] != (Count{Active, 2}) || s.States[1] != (Count{Draft, 1}) {
		t.Errorf("%+v", s)
	}
	b.call("POST", "entitlements/"+other.License+"/state", `{"state": "suspended"}`, 200, nil)
	b.call("GET", "summary", nil, 200, &s)
	if s.Unactivated != 0 || len(s.States) != 3 {
		t.Errorf("%+v", s)
	}
	var list EntitlementList
	b.call("GET", "entitlements?search=customer+2000", nil, 200, &list)
	if len(list.Entitlements) != 3 || list.Entitlements[2].Customer != "Customer 200001" {
		t.Errorf("%+v", list)
	}
}

// Two rows with one license id are found before anything is written, also far apart.
func TestImportFindsTwins(t *testing.T) {
	b := newBed(t)
	b.tableOK("customer-import", "organization,name\n00123,Acme\n")
	b.tableOK("customer-import", "organization,name\n00123,Acme\n123456,Beta\n")
	table := "organization,template,quota,last day,license\n"
	for i := range 300 {
		table += fmt.Sprintf("00123,reader,%d,2027-12-31,L%d\n", i+5, i%250)
	}
	if w := b.table("entitlement-import", table); w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), "line 2 has the license id") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	var list EntitlementList
	if b.call("GET", "entitlements", nil, 200, &list); len(list.Entitlements) != 0 {
		t.Errorf("%d rows were imported", len(list.Entitlements))
	}
}

// A license can be made shorter by days, as before there were months.
func TestFewerDays(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", `, "lastDay": "2027-01-31"`)
	var a Amended
	if b.call("PATCH", "entitlements/"+e.License, `{"days": -10}`, 200, &a); a.Entitlement.LastDay != "2027-01-21" {
		t.Errorf("its last day is %s", a.Entitlement.LastDay)
	}
}
