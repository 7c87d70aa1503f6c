package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"muster/activation/outbox"
	"muster/activation/outlook"
	"muster/activation/store"
	"muster/internal/words"
	"muster/license/ledger"
	"muster/license/ledger/ledgertest"
)

// state sends a statement, as the staff or as the customer with his code.
func (b *bed) state(e *Entitlement, text []byte, byCustomer bool) (status int, answer string) {
	h, path, token := b.staff, "entitlements/", localToken
	if byCustomer {
		h, path, token = b.customers, "licenses/", e.Code
	}
	r := request("POST", path+e.License+"/statements", text)
	r.Header.Set("Authorization", "Bearer "+token)
	w := b.send(h, r)
	return w.Code, w.Body.String()
}

// A statement is checked against the last one of its server, and kept with what was wrong. [LEDG-2]
func TestStatements(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	server := ledgertest.New(t, 1)
	server.Work(20)
	early := server.Copy()
	accepted := func(s *ledgertest.Server, byCustomer bool, kind string) {
		t.Helper()
		status, answer := b.state(&e, s.Sign(s.Statement()), byCustomer)
		if status != http.StatusOK || !strings.Contains(answer, `"kind": "`+kind+`"`) && kind != "" {
			t.Fatalf("%d, want %q in %s", status, kind, answer)
		}
	}
	if status, answer := b.state(&e, server.Sign(server.Statement()), false); status != http.StatusUnprocessableEntity || !strings.Contains(answer, "this is a statement of server") {
		t.Errorf("of a server that the license is not for: %d %s", status, answer)
	}
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+server.Identity.UUID().String()+`"]}`, 200, nil)
	accepted(server, false, "")
	server.Work(5)
	accepted(server, true, ledger.KindContinues)

	old := early.Copy()
	if status, answer := b.state(&e, old.Sign(old.Statement()), false); status != http.StatusConflict {
		t.Errorf("an old one: %d %s", status, answer)
	}
	text := strings.Replace(string(server.Sign(server.Statement())), "\nUses: ", "\nUses: 1", 1)
	if status, answer := b.state(&e, []byte(text), false); status != http.StatusUnprocessableEntity || !strings.Contains(answer, "was changed after the server signed it") {
		t.Errorf("an edited one: %d %s", status, answer)
	}
	early.Work(500)
	early.Rewinds = []ledger.Rewind{{Found: early.Now, To: early.Now - 60, Minutes: 5}}
	accepted(early, true, ledger.KindRewound)
	early.Work(1)
	accepted(early, false, ledger.KindUnexplained) // it stays, and is not past
	early.Rewinds = nil
	accepted(early, false, ledger.KindContinues)

	var list StatementList
	b.call("GET", "entitlements/"+e.License+"/statements", nil, 200, &list)
	if len(list.Statements) != 1 {
		t.Fatalf("%+v", list)
	}
	got := list.Statements[0]
	if got.Statement.Wrong() || len(got.Past) != 2 || !strings.Contains(got.Past[1].Text, "does not know any more") || got.Statement.Items[0].Used != 7*521 || !got.Received.Equal(words.UnixTime(b.now.Unix())) {
		t.Errorf("%+v", got)
	}
	var messages MessageList
	b.call("GET", "messages", nil, 200, &messages)
	if messages.Messages[0].Type != outbox.Stated {
		t.Errorf("%+v", messages.Messages[0])
	}
}

// Who outgrows a license stands before who hardly uses it, also by statements that an older version
// has kept. [PLAN-5]
func TestUsage(t *testing.T) {
	b := newBed(t)
	name := ""
	for i, day := range []uint64{1, 100, 100_000} { // scans on each of 60 days, of a quota of 10,000
		e := b.sold("200001", "")
		server := ledgertest.New(t, byte(i+1))
		if i < 2 { // the last server speaks of a license that it does not have
			name = e.License + "/scan"
		}
		server.Item.Name, server.Item.Quota = name, 10_000
		server.Worked(60, day)
		b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": ["`+server.Identity.UUID().String()+`"]}`, 200, nil)
		if status, answer := b.state(&e, server.Sign(server.Statement()), false); status != http.StatusOK {
			t.Fatal(answer)
		}
	}
	check := func() {
		t.Helper()
		var list UsageList
		b.call("GET", "usage", nil, 200, &list)
		if len(list.Usage) != 2 || list.Usage[0].Fit != outlook.Outgrows || list.Usage[0].Renewal != 81_000 || list.Usage[1].Fit != outlook.Unused {
			t.Errorf("%+v", list)
		}
		b.call("GET", "usage?fit=unused", nil, 200, &list)
		if len(list.Usage) != 1 || list.Usage[0].Customer == "" || !strings.Contains(list.Usage[0].Why, "a year needs 365") {
			t.Errorf("%+v", list)
		}
		var summary Summary
		if b.call("GET", "summary", nil, 200, &summary); summary.Outgrown != 1 {
			t.Errorf("%+v", summary)
		}
	}
	check()
	if err := b.Store.Write(t.Context(), func(tx *store.Tx) error { return outlooks.Remove(tx, "true") }); err != nil {
		t.Fatal(err)
	}
	if err := b.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	check()
	b.call("GET", "usage?fit=x", nil, 422, nil)
}

// An active license is seen among any number of former ones. [SOLD-5]
func TestUsageAmongFormerItems(t *testing.T) {
	b := newBed(t)
	e, server := b.sold("200001", ""), ledgertest.New(t, 1)
	b.call("POST", "entitlements/"+e.License+"/activation",
		`{"servers": ["`+server.Identity.UUID().String()+`"]}`, 200, nil)
	s := server.Statement()
	s.Items = slices.Repeat(s.Items, 2*outlook.ForecastsMax+1)
	s.Items[outlook.ForecastsMax].Name = e.License + "/" + b.file(&e, newest).Items[0].ID
	items, err := b.readOutlook(t.Context(), s)
	if err != nil || items[0].License != e.License {
		t.Errorf("license %s is not the first of %d items: %v", e.License, len(items), err)
	}
}
