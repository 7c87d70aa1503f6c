package main

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/activation/api"
	"muster/internal/backups"
	"muster/internal/testing/traces"
)

// muster runs a command line in this process.
func muster(t *testing.T, want int, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	if code := Run(args, strings.NewReader(""), &out, &out); code != want {
		t.Fatalf("muster-vendor %q: exit code %d, want %d\n%s", args, code, want, &out)
	}
	return out.String()
}

// A backup of a running server becomes another one, on which customers' codes go on
// working; a damaged one becomes nothing. [VEND-1]
func TestBackupAndRestore(t *testing.T) {
	dir, backup := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "backup.db")
	p := startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	muster(t, 0, "product", "set", "DBR")
	items := filepath.Join(t.TempDir(), "items.yaml")
	if err := os.WriteFile(items, []byte("Items:\n  - ItemId: a\n    Product: DBR\n    ChargeWay: scan\n    Quota: 5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	muster(t, 0, "template", "set", "reader", "--items", items, "--days", "365")
	sold := muster(t, 0, "entitlement", "create", "--name", "Acme", "--template", "reader", "--license", "100001")
	_, code, _ := strings.Cut(sold, "/c/")
	code, _, _ = strings.Cut(code, "\n")
	code = strings.TrimSpace(code)
	muster(t, 0, "entitlement", "activate", "100001", "--uuid", "1124F01D-61BD-9F64-7FA6-477D77F24A7D")
	file := muster(t, 0, "entitlement", "file", "100001", "newest")
	if said := muster(t, 1, "serve", "--data", dir); !strings.Contains(said, "stop it first") {
		t.Errorf("a second server: %s", said)
	}
	muster(t, 0, "backup", backup, "--data", dir)
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}

	data, err := os.ReadFile(backup)
	if err != nil {
		t.Fatal(err)
	}
	damaged := filepath.Join(t.TempDir(), "damaged.db")
	if err := os.WriteFile(damaged, bytes.Replace(data, []byte("LicenseStatus: Activated"), []byte("LicenseStatus: activated"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	restored := filepath.Join(t.TempDir(), "restored")
	if said := muster(t, 1, "restore", damaged, "--data", restored); !strings.Contains(said, "nothing was restored") || !strings.Contains(said, "license 100001") {
		t.Errorf("a damaged backup: %s", said)
	}
	muster(t, 0, "restore", backup, "--data", restored)
	muster(t, 0, "give-up-secrets", "--data", restored, "--yes")
	p = startProcess(t, restored)
	var open api.LicenseList
	if err := p.send(strings.TrimSuffix(p.customers, "/"), code, "GET", "licenses", "", "", &open); err != nil || open.Licenses[0].License != "100001" {
		t.Errorf("%+v, %v", open, err)
	}
	t.Setenv("MUSTER_VENDOR_DATA", restored)
	if again := muster(t, 0, "entitlement", "file", "100001", "newest"); again != file {
		t.Errorf("another file:\n%s", again)
	}
	// Customers may have files that were issued after the backup: theirs are not made again.
	muster(t, 0, "entitlement", "change", "100001", "--term", "Quota=6", "--yes")
	if next := muster(t, 0, "entitlement", "file", "100001", "newest"); !strings.Contains(next, "\nRevision: 102\n") {
		t.Errorf("the next file:\n%s", next)
	}
	if said := muster(t, 1, "entitlement", "code", "100001"); !strings.Contains(said, "can't be shown") {
		t.Errorf("a code opens after a restore: %s", said)
	}
}

// The database that a restore has replaced can be restored in turn, with what a killed server left in its log.
func TestUndoRestore(t *testing.T) {
	dir, backup := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "backup.db")
	p := startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	muster(t, 0, "backup", backup, "--data", dir)
	muster(t, 0, "customer", "set", "123", "--name", "Later")
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = p.Wait()
	muster(t, 0, "restore", backup, "--data", dir, "--replace")
	muster(t, 0, "restore", filepath.Join(dir, "before-restore", "1", "activation.db"), "--data", dir, "--replace")
	startProcess(t, dir)
	if said := muster(t, 0, "customer", "list"); !strings.Contains(said, "Later") {
		t.Errorf("the customer from after the backup is gone: %s", said)
	}
}

// A command that changes something changes what it names, and nothing else.
func TestChangesWhatIsNamed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	muster(t, 0, "product", "set", "DBR", "--module", "1D", "--module", "QR")
	muster(t, 0, "product", "set", "DBR", "--name", "Barcode Reader")
	if said := muster(t, 0, "product", "list"); !strings.Contains(said, "Barcode Reader") || !strings.Contains(said, "QR") {
		t.Errorf("the modules are gone: %s", said)
	}
	items := filepath.Join(t.TempDir(), "items.yaml")
	if err := os.WriteFile(items, []byte("Items:\n  - ItemId: a\n    Product: DBR\n    ChargeWay: scan\n    Quota: 5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	muster(t, 0, "template", "set", "reader", "--items", items, "--days", "365", "--servers", "2")
	muster(t, 0, "template", "set", "reader", "--days", "730")
	if said := muster(t, 0, "template", "list", "--json"); !strings.Contains(said, `"serversMax": 2`) || !strings.Contains(said, `"days": 730`) {
		t.Errorf("%s", said)
	}
	muster(t, 0, "customer", "set", "200001", "--name", "Acme")
	if said := muster(t, 2, "entitlement", "create", "--organization", "200001", "--name", "Other", "--template", "reader"); !strings.Contains(said, `is called "Acme", not "Other"`) {
		t.Errorf("%s", said)
	}
	muster(t, 0, "entitlement", "create", "--organization", "200001", "--name", "Acme", "--template", "reader")
	muster(t, 0, "entitlement", "create", "--organization", "200002", "--name", "New", "--template", "reader")
}

// The mail server has the flags that alerts have, and one way to trust it.
func TestMailFlags(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	set := []string{"mail", "set", "--host", "127.0.0.1", "--from", "a@example.com", "--to", "b@example.com", "--cc", "c@example.com", "--bcc", "d@example.com"}
	pin, ca := strings.Repeat("ab", 32), filepath.Join(t.TempDir(), "ca.pem")
	server := httptest.NewTLSServer(nil) // has a certificate
	server.Close()
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		code  int
		flags []string
		want  string
	}{
		{0, []string{"--trust-any"}, `"mode": "any"`},
		{0, []string{"--trust-sha256", pin}, `"sha256": "` + pin + `"`},
		{0, []string{"--trust-ca", ca}, "BEGIN CERTIFICATE"},
		{2, []string{"--trust-any", "--trust-sha256", pin}, "give one of --trust-ca, --trust-sha256 and --trust-any"},
		{0, nil, "BEGIN CERTIFICATE"},
		{0, []string{"--clear", "trust-ca"}, `"mode": "system"`},
	} {
		if said := muster(t, c.code, append(append(set, "--json"), c.flags...)...); !strings.Contains(said, c.want) || c.code == 0 && !strings.Contains(said, `"bcc": "d@example.com"`) {
			t.Errorf("%q: %s", c.flags, said)
		}
	}
}

// A backup has no secret of a receiver. A restore says what needs secrets.key, and that file brings it back. [OPS-7]
func TestRestoreNeedsTheKeyForSecrets(t *testing.T) {
	dir, restored, backup := filepath.Join(t.TempDir(), "data"), t.TempDir(), filepath.Join(t.TempDir(), "backup.db")
	arrived := make(chan bool, 10)
	shop := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { arrived <- r.URL.Path == "/quentin" }))
	defer shop.Close()
	const mail = `{"host": "127.0.0.1", "port": 1, "from": "a@example.org", "to": "b@example.org", "user": "u"%s}`
	p := startProcess(t, dir)
	must(t, p.send(p.staff, p.token, "PUT", "mail", "", fmt.Sprintf(mail, `, "password": "zenobia"`), nil))
	must(t, p.send(p.staff, p.token, "PUT", "webhooks/shop", "", `{"url": "`+shop.URL+`/quentin", "secret": "xerxes of 16 letters"}`, nil))
	muster(t, 0, "backup", backup, "--data", dir)
	if found := traces.InDir(t, filepath.Dir(backup), "zenobia", "quentin", "xerxes"); found != nil {
		t.Errorf("the backup has %q", found)
	}

	if said := muster(t, 0, "restore", backup, "--data", restored); !strings.Contains(said, "opens the mail server's password and the webhooks") {
		t.Errorf("the restore says: %s", said)
	}
	muster(t, 0, "give-up-secrets", "--data", restored, "--yes")
	p = startProcess(t, restored)
	if said := muster(t, 0, "status", "--data", restored); !strings.Contains(said, "emails wait") || !strings.Contains(said, "webhook shop gets no events") {
		t.Errorf("the status without the key: %s", said)
	}
	if err := p.send(p.staff, p.token, "PUT", "mail", "", fmt.Sprintf(mail, ""), nil); err == nil {
		t.Error("the mail server is saved without its lost password")
	}
	must(t, p.Process.Kill())
	_ = p.Wait()

	must(t, os.Rename(filepath.Join(dir, "secrets.key"), filepath.Join(restored, "secrets.key")))
	said := muster(t, 0, "restore", backup, "--data", restored, "--replace", "--yes")
	if strings.Contains(said, "secrets.key") {
		t.Errorf("the restore with the key says: %s", said)
	}
	p = startProcess(t, restored)
	must(t, p.send(p.staff, p.token, "POST", "messages/test", "", "", nil))
	if !<-arrived || strings.Contains(muster(t, 0, "status", "--data", restored), "secrets.key") {
		t.Error("the key has not brought the webhook and the password back")
	}
}

// The first start has failed, as it does when the company's name is missing.
func TestNewServerWaitsWithItsFirstBackup(t *testing.T) { // [OPS-9]
	dir, began := filepath.Join(t.TempDir(), "data"), time.Now()
	muster(t, 1, "serve", "--data", dir)
	p := startProcess(t, dir)
	var list backups.List
	must(t, p.send(p.staff, p.token, "GET", "backups", "", "", &list))
	if list.Every != backups.Daily || len(list.Files) > 0 || list.Next.Before(began.Add(59*time.Minute)) {
		t.Errorf("got %+v, want a daily schedule that waits", list)
	}
}
