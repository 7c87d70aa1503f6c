package e2e

import (
	"archive/tar"
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"muster/bench"
	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
)

// runMuster runs any command line.
func runMuster(t *testing.T, args ...string) apiRun {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code := program.Run(t.Context(), args, &stdout, &stderr)
	return apiRun{code, stdout.String(), stderr.String()}
}

// mustMuster runs a command line that must succeed.
func mustMuster(t *testing.T, args ...string) string {
	t.Helper()
	r := runMuster(t, args...)
	if r.code != program.ExitOK {
		t.Fatalf("muster %q: exit code %d, %q", args, r.code, r.stderr)
	}
	return r.stdout
}

// A backup that is taken under load holds everything that was acknowledged when
// it began, and nothing that never was; a server started from it goes on. [OPS-5]
func TestBackupUnderLoad(t *testing.T) {
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	o := bench.ServerOptions{Binary: built(t), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Items: bench.SeatsAndScans(300)}
	server, err := bench.StartServer(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { server.Kill() }()
	fleet, err := bench.NewFleet(ctx, server.Key, bench.Load{Devices: 300, Conns: 4, Depth: 16, PerRecord: 4, Mix: bench.Renewing(8), Uses: bench.SeatAndScanUses("desktop"), Module: "QR"})
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "backup.tar.zst")
	load, stop := context.WithCancel(ctx)
	var before, after atomic.Uint64
	go func() {
		defer stop()
		proof.Eventually(load, func() bool { return fleet.Told.Reports.Load() >= 100 })
		before.Store(fleet.Told.Reports.Load())
		mustMuster(t, "backup", file, "--data", server.DataDir())
		after.Store(fleet.Told.Reports.Load())
	}()
	if err := fleet.Run(load); err != nil {
		t.Fatal(err)
	}
	if r := runMuster(t, "backup", file, "--data", server.DataDir()); r.code != program.ExitUsage || !strings.Contains(r.stderr, "there already") {
		t.Errorf("over a file: %+v", r)
	}
	if r := runMuster(t, "verify", server.DataDir()); r.code != program.ExitLocked {
		t.Errorf("verify of a served directory: %+v", r)
	}
	if r := runMuster(t, "restore", file, "--data", server.DataDir(), "--replace"); r.code != program.ExitLocked {
		t.Errorf("restore over a served directory: %+v", r)
	}
	server.Kill()

	said := mustMuster(t, "restore", file, "--data", server.DataDir(), "--replace", "--vendor-key", server.VendorKey())
	for _, words := range []string{"100001/seats", "device streams  300", "all of it is intact", "is restored in", "before-restore"} {
		if !strings.Contains(said, words) {
			t.Errorf("restore says %q, without %q", said, words)
		}
	}
	if err := server.Restart(o); err != nil {
		t.Fatal(err)
	}
	if _, counted, seats := sums(t, fleet, server); counted < before.Load() || counted > after.Load()+uint64(fleet.Outstanding()) || before.Load() == 0 || seats != 300 {
		t.Errorf("%d scans and %d seats were restored; %d were acknowledged before the backup, %d after", counted, seats, before.Load(), after.Load())
	}
}

var keepFixture = flag.Bool("keep-fixture", false, "write testdata/format-1.tar.zst anew: only for a new format")

// The data directory of format 1 that is kept opens, adds up, and serves the
// devices that were in it.
func TestFormatOne(t *testing.T) { // [OPS-5]
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	fixture, vendor := filepath.Join("testdata", "format-1.tar.zst"), filepath.Join("testdata", "format-1.vendor.pub")
	if *keepFixture {
		makeFixture(ctx, t, fixture, vendor)
	}
	data := filepath.Join(t.TempDir(), "data")
	said := mustMuster(t, "restore", fixture, "--data", data, "--vendor-key", vendor)
	for _, line := range []string{"checkpoint", "device streams  20", "100001/seats  10    50    10              50", "100001/scans  10    50    10              50"} {
		if !strings.Contains(said, line) {
			t.Errorf("the fixture adds up to %q, without %q", said, line)
		}
	}
	if said := mustMuster(t, "verify", data, "--vendor-key", vendor); !strings.Contains(said, "all of it is intact") {
		t.Errorf("verify says %q", said)
	}
}

func makeFixture(ctx context.Context, t *testing.T, fixture, vendor string) {
	o := bench.ServerOptions{Binary: built(t), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Items: bench.SeatsAndScans(20)}
	server, err := bench.StartServer(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Kill()
	load := bench.Load{Devices: 20, Conns: 1, PerRecord: 1, Uses: bench.SeatAndScanUses("desktop"), Module: "QR"}
	fleet, err := bench.NewFleet(ctx, server.Key, load)
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		t.Fatal(err)
	}
	work := func() {
		while, stop := context.WithTimeout(ctx, 250*time.Millisecond)
		defer stop()
		if err := fleet.RunAt(while, 200); err != nil {
			t.Fatal(err)
		}
	}
	work()
	if err := server.Stop(20 * time.Second); err != nil { // with a checkpoint
		t.Fatal(err)
	}
	if err := server.Restart(o); err != nil {
		t.Fatal(err)
	}
	if err := fleet.Reconnect(ctx); err != nil {
		t.Fatal(err)
	}
	work()
	_ = os.Remove(fixture)
	mustMuster(t, "backup", fixture, "--data", server.DataDir())
	key, err := os.ReadFile(server.VendorKey())
	if err == nil {
		err = os.WriteFile(vendor, key, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// What stands in a backup belongs to the server wherever it runs: no token, no setup
// code and no key of the admin port, and none is restored from a backup that held them.
func TestBackupHoldsNoWayIn(t *testing.T) { // [OPS-5]
	proof.Slow(t)
	c := newCLI(t)
	c.stop()
	c.config.AdminTLS = true
	c.start()
	file := filepath.Join(t.TempDir(), "backup")
	c.ok([]string{"backup", file}, "It holds the server's private keys")
	held := heldBy(t, file)
	left := []string{"admin.crt", "admin.crt.hosts", "admin.key", "admin.url", "local.token", "lock", "setup-code"}
	entries, err := os.ReadDir(c.config.Data)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries { // a new file has to be decided about: see inBackups in package storage
		if e.Type().IsRegular() && slices.Contains(held, e.Name()) == slices.Contains(left, e.Name()) {
			t.Errorf("%s is in the backup: %v", e.Name(), slices.Contains(held, e.Name()))
		}
	}

	fixture := filepath.Join("testdata", "format-1.tar.zst")
	if !slices.Contains(heldBy(t, fixture), "local.token") {
		t.Error("the old backup holds no token, so it shows nothing")
	}
	restored := filepath.Join(t.TempDir(), "data")
	mustMuster(t, "restore", fixture, "--data", restored, "--vendor-key", filepath.Join("testdata", "format-1.vendor.pub"))
	for _, name := range left {
		if _, err := os.Stat(filepath.Join(restored, name)); !os.IsNotExist(err) {
			t.Errorf("%s was restored: %v", name, err)
		}
	}
}

// heldBy are the files and directories in a backup.
func heldBy(t *testing.T, file string) (names []string) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	compressed, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer compressed.Close()
	for files := tar.NewReader(compressed); ; {
		h, err := files.Next()
		if err == io.EOF {
			return names
		}
		if err != nil {
			t.Fatal(err)
		}
		name, _, _ := strings.Cut(h.Name, "/")
		names = append(names, name)
	}
}

// A backup that is encrypted to a passphrase or a recipient is restored with that
// alone.
func TestEncryptedBackup(t *testing.T) { // [OPS-5]
	proof.Long(t)
	c := newCLI(t)
	dir := t.TempDir()
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(dir, "key.txt")
	if err := os.WriteFile(key, []byte("# a comment\n"+identity.String()+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	byPhrase, byKey, none := filepath.Join(dir, "phrase.age"), filepath.Join(dir, "key.age"), filepath.Join(dir, "none")
	c.okWith("correct horse\n", []string{"backup", byPhrase, "--passphrase"}, "It is encrypted")
	c.ok([]string{"backup", byKey, "--recipient", identity.Recipient().String()}, "It is encrypted")
	c.fails(program.ExitUsage, "no passphrase was given", "backup", none, "--passphrase")
	c.fails(program.ExitUsage, "expected age1", "backup", none, "--recipient", "me")
	c.fails(program.ExitUsage, "not both", "backup", none, "--recipient", "me", "--passphrase")
	for i, r := range []struct {
		stdin string
		args  []string
		says  string // "": it is restored
	}{
		{"correct horse\n", []string{byPhrase}, ""},
		{"", []string{byKey, "--identity", key}, ""},
		{"wrong\n", []string{byPhrase}, "not to this passphrase"},
		{"", []string{byPhrase}, "passphrase can't be empty"},
		{"", []string{byPhrase, "--identity", key}, "not to this passphrase or identity"},
		{"correct horse\n", []string{byKey}, "--identity FILE"},
		{"", []string{byKey, "--identity", byKey}, "--identity"},
	} {
		data := filepath.Join(dir, fmt.Sprint("restored", i))
		got := runAPI(t, r.stdin, append([]string{"restore", "--data", data}, r.args...)...)
		if (got.code == program.ExitOK) != (r.says == "") || !strings.Contains(got.stderr, r.says) {
			t.Errorf("restore %q: %+v", r.args, got)
		}
		if _, err := os.Stat(data); os.IsNotExist(err) != (r.says != "") {
			t.Errorf("restore %q left %v", r.args, err)
		}
	}
}
