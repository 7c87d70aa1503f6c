package released

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/chain"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
	"muster/license"
)

// A buyer whom 1.0.0 has stored leaves both servers. The host is named until it is upgraded. [SALE-7]
func TestErasureOfAnOlderBuyer(t *testing.T) {
	proof.Long(t)
	older, _ := programsOf(t, license.Release5)
	host, dir := scanServer(t, older), t.TempDir()
	token := older.must(t, dir, "muster", "token", "create", "--name", "v", "--scope", "write", "--data", host.DataDir())
	write(t, filepath.Join(dir, "token"), []byte(token))
	const addHost = "muster-vendor host add old --host-token-file token --data vendor --address "
	t.Run("sale", func(t *testing.T) { // its server ends with it
		staff, _ := startActivation(t, older, dir)
		older.stderrOf(t, dir, addHost+host.URL)
		sellToZenobia(t, staff)
		wantZenobia(t, true, staff, host.port(t))
	})
	staff, _ := startActivation(t, todays(t), dir)
	await := func(words string) {
		proof.Until(t, "the erasure says "+words, func() bool {
			_, answer := staff.get(t, "/api/v1/customers/Z/erasure")
			return strings.Contains(string(answer), words)
		})
	}
	todays(t).must(t, dir, "muster-vendor", "customer", "erase", "Z", "--data", "vendor")
	await("host old has not finished erasing customer Z: it runs muster 1.0, which can't erase; upgrade it")

	upgraded := host.Options()
	upgraded.Binary = todays(t).path("muster")
	if err := errors.Join(host.Stop(time.Minute), host.Restart(upgraded)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(host.Kill)
	todays(t).stderrOf(t, dir, addHost+host.URL) // its port may be another one
	await(`"finished": true`)
	wantZenobia(t, false, staff, host.port(t))
}

func wantZenobia(t *testing.T, want bool, servers ...port) {
	t.Helper()
	for _, s := range servers {
		status, backup := s.get(t, "/api/v1/backup")
		if got := traces.In(t, backup, "zenobia") != nil; got != want || status != 200 {
			t.Errorf("the backup of %s (status %d) names the buyer: %t, want %t", s.url, status, got, want)
		}
		_, audit := s.get(t, "/api/v1/audit/export")
		if _, err := chain.Verify(audit); err != nil {
			t.Error(err)
		}
	}
}

func sellToZenobia(t *testing.T, staff port) {
	shop := staff.asMachine(t)
	shop.must(t, "PUT", "products/reader", "{}", nil)
	shop.must(t, "POST", "entitlements", `{"hosted": true, "license": "77", "lastDay": "never", "note": "for Zenobia",
		"customer": {"organization": "Z", "name": "Zenobia", "contacts": ["zenobia@old.example"]},
		"items": [{"ItemId": "a", "Product": "reader", "ChargeWay": "scan", "Quota": 5}]}`, nil)
	shop.must(t, "PUT", "customers/Z", `{"name": "Zenobia B", "contacts": ["zenobia@new.example"]}`, nil)
	var key struct{ LicenseKey string }
	proof.Until(t, "the host has the sale", func() bool {
		status, answer := staff.get(t, "/api/v1/entitlements/77/key")
		return status == 200 && json.Unmarshal(answer, &key) == nil
	})
	_, vendorKey := staff.get(t, "/api/v1/signer/key")
	ring, err := spool.VendorKeys(string(vendorKey))
	if err != nil {
		t.Fatal(err)
	}
	sendLabel(t, spool.Options{
		Dir: t.TempDir(), LicenseKey: key.LicenseKey, Vendor: ring, Use: client.Use{Product: "reader"}, Label: "Zenobia's PC",
	})
}

func sendLabel(t *testing.T, o spool.Options) {
	s, err := spool.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for range 2 { // the first answer asks for it
		if _, err := s.CheckIn(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}
