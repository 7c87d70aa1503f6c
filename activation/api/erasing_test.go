package api

import (
	"bytes"
	"path/filepath"
	"testing"

	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/testing/traces"
	"muster/license/ledger"
	"muster/license/ledger/ledgertest"
)

// keyed sends a request with an Idempotency-Key.
func (b *bed) keyed(key, path, body string) []byte {
	b.t.Helper()
	r := request("POST", path, body)
	r.Header.Set("Authorization", "Bearer "+localToken)
	r.Header.Set("Idempotency-Key", key)
	w := b.send(b.staff, r)
	if w.Code/100 != 2 {
		b.t.Fatalf("POST %s: %d %s", path, w.Code, w.Body)
	}
	return w.Body.Bytes()
}

func (b *bed) lacksZenobia() {
	b.t.Helper()
	if err := store.Backup(b.t.Context(), b.dir, filepath.Join(b.dir, "copy")); err != nil { // it verifies both logs
		b.t.Fatal(err)
	}
	if found := traces.InDir(b.t, b.dir, "enobia"); found != nil { // the search tables leave out the start of a word
		b.t.Errorf("the files have %q, want no trace", found)
	}
}

// [SALE-7]
func TestErasureLeavesNoTrace(t *testing.T) {
	b := newBed(t)
	_, mail := openPostbox(t)
	b.call("PUT", "mail", mail, 200, nil)
	own, devices := b.sold("200001", `, "note": "Zenobia called"`), b.sold("200001", `, "devices": true`)
	b.call("PUT", "customers/200001", `{"name": "Zenobia <Ö>", "contacts": ["zenobia@old.example"]}`, 200, nil)
	b.licensed(&devices, NewDeviceLicense{Code: deviceCode(1), Label: "Zenobia's till"})
	b.licensed(&devices, NewDeviceLicense{Code: deviceCode(2), Replaces: 1, Reason: "Zenobia dropped it"})
	server, path := ledgertest.New(t, 1), "entitlements/"+own.License
	server.Work(20)
	b.call("POST", path+"/activation", `{"servers": ["`+server.Identity.UUID().String()+`"]}`, 200, nil)
	stated := server.Statement()
	stated.Restores = []ledger.Restore{{Time: server.Now, Backup: server.Now - 60, Reason: "Zenobia's disk"}}
	if status, answer := b.state(&own, server.Sign(stated), false); status != 200 {
		t.Fatal(answer)
	}
	b.call("PATCH", path, `{"months": 1, "reason": "Zenobia paid"}`, 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Zenobia B", "contacts": ["zenobia@new.example"], "note": "Zenobia"}`,
		200, nil)

	b.call("POST", "customers/200001/erasure", nil, 200, nil)
	b.call("POST", "customers/200001/erasure", nil, 200, nil)
	b.lacksZenobia()
	b.file(&own, "newest")
	b.grantOf(b.licensed(&devices, NewDeviceLicense{Code: deviceCode(2)}))
	b.call("GET", "usage", nil, 200, nil)
}

func TestErasureKeepsAnswersAndOthers(t *testing.T) {
	b := newBed(t)
	order := func(license, customer string) []byte {
		return b.keyed(license, "entitlements", `{"license": "`+license+`", "lastDay": "never", "customer": `+customer+
			`, "items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan", "Quota": 5}]}`)
	}
	b.sold("200001", "")
	const (
		erased   = `{"organization": "Z", "name": "Zenobia", "contacts": ["desk@example.org"]}`
		similar  = `{"name": "Quentin", "contacts": ["desk@example.org"]}`
		namesake = `{"organization": "1", "name": "Zenobia"}` // with the number of the erased buyer's license
	)
	order("1", erased)
	order("2", similar)
	before := order("3", namesake)
	b.call("POST", "customers/Z/erasure", nil, 200, nil)
	if again := append(order("1", erased), order("2", similar)...); bytes.Contains(again, []byte("Zenobia")) {
		t.Errorf("the repeated answers name the buyer: %s", again)
	}
	if again := order("3", namesake); !bytes.Equal(again, before) {
		t.Errorf("the namesake gets %s, want %s", again, before)
	}
	var audit chain.Page
	b.call("GET", "audit?search=zenobia", nil, 200, &audit)
	if len(audit.Entries) != 2 {
		t.Errorf("got %+v, want the namesake's two entries", audit.Entries)
	}
}

func TestErasedCustomerGetsANameAgain(t *testing.T) {
	b := newBed(t)
	b.sold("200001", "")
	b.call("POST", "customers/200001/erasure", nil, 200, nil)
	b.call("PUT", "customers/200001", `{"note": "ticket 7"}`, 200, nil)
	b.call("GET", "customers/200001/erasure", nil, 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Zenobia"}`, 200, nil)
	b.refused(b.staff, localToken, "GET", "customers/200001/erasure", nil, "not-found")
}

func TestErasureOfARemovedCustomer(t *testing.T) {
	b := newBed(t)
	b.refused(b.staff, localToken, "POST", "customers/Z/erasure", nil, "not-found")
	b.call("PUT", "customers/Z", `{"name": "Zenobia"}`, 200, nil)
	b.call("DELETE", "customers/Z", nil, 204, nil)
	b.call("POST", "customers/Z/erasure", nil, 200, nil)
	b.lacksZenobia()
}
