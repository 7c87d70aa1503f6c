package released

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
)

// startActivation starts an activation server for the time of the test, on dir/vendor.
func startActivation(t *testing.T, p programs, dir string, flags ...string) (staff, customers port) {
	t.Helper()
	passphrase, data := filepath.Join(dir, "passphrase"), filepath.Join(dir, "vendor")
	write(t, passphrase, []byte("a passphrase\n"))
	cmd := exec.Command(p.path("muster-vendor"), "serve", "--data", data, "--vendor", "Acme Inc", "--passphrase-file", passphrase, "--listen", "127.0.0.1:0", "--customers", "127.0.0.1:0")
	cmd.Args, cmd.Stderr = append(cmd.Args, flags...), os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	staff.token = filepath.Join(data, "local.token")
	customers.token = staff.token // what the tests ask there needs none
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if _, at, found := strings.Cut(lines.Text(), "staff, API"); found {
			staff.url = strings.TrimSpace(at)
		}
		if _, at, found := strings.Cut(lines.Text(), "  customers"); found {
			customers.url = strings.TrimSuffix(strings.TrimSpace(at), "/")
		}
		if lines.Text() == "ready" {
			return staff, customers
		}
	}
	t.Fatal("the activation server ended before it was ready")
	return staff, customers
}

// sqliteFormat is the format number in the head of an SQLite file, its user_version.
func sqliteFormat(t *testing.T, path string) uint32 {
	t.Helper()
	return binary.BigEndian.Uint32(read(t, path)[60:])
}

// wayBack starts a server on the backup for the release, which has to be in its own format.
func wayBack(t *testing.T, p programs, backup string, format uint32) port {
	t.Helper()
	if got := sqliteFormat(t, backup); got != format {
		t.Errorf("the backup for the release has format %d, want %d", got, format)
	}
	dir := t.TempDir()
	restoreWithoutKey(t, p, dir, backup)
	api, _ := startActivation(t, p, dir)
	return api
}

// restoreWithoutKey restores into dir/vendor. The recordings have no secrets.key.
func restoreWithoutKey(t *testing.T, p programs, dir, backup string) {
	t.Helper()
	p.must(t, ".", "muster-vendor", "restore", backup, "--data", filepath.Join(dir, "vendor"), "--yes")
	p.must(t, dir, "muster-vendor", "give-up-secrets", "--data", "vendor", "--yes")
}

// recordActivation sells a license, activates it and keeps a backup of the vendor's data.
func recordActivation(t *testing.T, p programs, into string) {
	t.Helper()
	dir := t.TempDir()
	api, _ := startActivation(t, p, dir)
	vendor := func(args ...string) { p.must(t, dir, "muster-vendor", append(args, "--data", "vendor")...) }
	write(t, filepath.Join(dir, "items.yaml"), []byte("Items:\n  - {ItemId: seats, Product: reader, ChargeWay: device-yearly, Quota: 30}\n"))
	vendor("product", "set", "reader", "--name", "Reader")
	vendor("template", "set", "seats", "--items", "items.yaml", "--days", "3650")
	vendor("entitlement", "create", "--organization", "200001", "--name", "Customer", "--template", "seats", "--license", "100001")
	vendor("entitlement", "activate", "100001", "--uuid", "01234567-89AB-CDEF-0123-456789ABCDEF")
	vendor("backup", "vendor.backup")
	calls := withoutPath(filepath.Join(dir, "vendor"), api.ask(t, api.calls(t)))
	writeJSON(t, filepath.Join(into, "vendor-calls.json"), calls)
	write(t, filepath.Join(into, "vendor.backup"), read(t, filepath.Join(dir, "vendor.backup")))
}

// TestActivationServers restores the vendor's data of each release that has an activation
// server. [VEND-1]
func TestActivationServers(t *testing.T) {
	withEach(t, "vendor.backup", func(t *testing.T, r release) {
		r.setClockToBackups(t)
		p, dir, backup := shifted(t), t.TempDir(), r.file("vendor.backup")
		restoreWithoutKey(t, p, dir, backup)
		calls := readJSON[[]call](t, r.file("vendor-calls.json"))
		api, _ := startActivation(t, p, dir)
		api.stillAnswers(t, r, calls)
		p.must(t, dir, "muster-vendor", "backup", "now.backup", "--data", "vendor")
		if format := sqliteFormat(t, backup); format != sqliteFormat(t, filepath.Join(dir, "now.backup")) {
			former := wayBack(t, p, filepath.Join(dir, "vendor", fmt.Sprintf("format-%d.backup", format)), format)
			former.stillAnswers(t, r, calls)
		}
		shop{api.asMachine(t)}.checkEmptyEdit(t, "100001")
		var preview struct {
			Changes []struct{ Field, Before string }
		}
		text := p.must(t, dir, "muster-vendor", "entitlement", "change", "100001", "--term", "Quota=40", "--preview", "--json", "--data", "vendor")
		if err := json.Unmarshal([]byte(text), &preview); err != nil || len(preview.Changes) == 0 {
			t.Fatalf("%s: %v", text, err)
		}
		for _, c := range preview.Changes {
			if c.Before == "" {
				t.Errorf("a change of the quota gives an old license the term %s", c.Field)
			}
		}
		p.must(t, dir, "muster-vendor", "customer", "erase", "200001", "--yes", "--data", "vendor")
		if left, _ := filepath.Glob(filepath.Join(dir, "vendor", "format-*")); left != nil { // [SALE-7]
			t.Errorf("the erased buyer is still in %q", left)
		}
	})
}

// Today's server activates a license at the activation server of the last release, and follows a change of its key.
// [LINK-1] [LINK-3]
func TestActivationAtLastRelease(t *testing.T) {
	proof.Long(t)
	old := lastPrograms(t)
	dir, address, s := t.TempDir(), freeport.Must(t), &bench.Server{Dir: t.TempDir()}
	if _, err := s.OwnVendor(nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Restart(bench.ServerOptions{Binary: todays(t).path("muster"), CPU: -1, Stderr: os.Stderr}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Kill)
	vendor := func(line string) string {
		return old.must(t, dir, "muster-vendor", append(strings.Fields(line), "--data", "vendor", "--json")...)
	}
	operator := func(line string) string {
		return todays(t).must(t, dir, "muster", append(strings.Fields(line), "--data", s.DataDir())...)
	}
	withKey := func(name string, steps func(fingerprint string)) {
		t.Run(name, func(t *testing.T) { // the activation server ends with it
			write(t, filepath.Join(dir, "passphrase"), []byte("a passphrase\n"))
			old.must(t, dir, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", name, "--passphrase-file", "passphrase")
			key, _ := license.ParsePublicKey(read(t, filepath.Join(dir, name+".pub")))
			startActivation(t, old, dir, "--customers", address, "--import-key", filepath.Join(dir, name))
			steps(key.ID)
		})
	}
	withKey("first.key", func(fingerprint string) {
		write(t, filepath.Join(dir, "items.yaml"), []byte("Items:\n  - {ItemId: scans, Product: reader, ChargeWay: scan, Quota: 30}\n"))
		vendor("product set reader")
		vendor("template set scans --items items.yaml --days 365")
		var sold struct{ Link string }
		json.Unmarshal([]byte(vendor("entitlement create --name Customer --template scans --license 100001")), &sold)
		operator("activate " + sold.Link + " --yes --trust " + fingerprint)
	})
	withKey("second.key", func(fingerprint string) {
		vendor("entitlement change 100001 --term Quota=40")
		said := operator("activation check 100001") + operator("activation import 100001 --trust "+fingerprint)
		if !strings.Contains(said, "signed with a new key") || !strings.Contains(said, "updated to revision 2") {
			t.Error(said)
		}
	})
}
