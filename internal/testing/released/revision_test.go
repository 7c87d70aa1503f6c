package released

import (
	"path/filepath"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

// TestRevisionReachesReleasedSDKs: a report brings the new grant, without an error or a lost count. [SOLD-4]
func TestRevisionReachesReleasedSDKs(t *testing.T) {
	proof.Long(t)
	for release := license.Release1; release < license.Today; release++ {
		t.Run(commitOf(release), func(t *testing.T) { reviseUnder(t, applicationOf(t, release)) })
	}
}

// applicationOf builds testdata/recorder/app alone, with the SDK of a release.
func applicationOf(t *testing.T, r license.Release) programs {
	p, tree := programs{t.TempDir()}, t.TempDir()
	if err := export(commitOf(r), tree); err != nil {
		t.Skip(err)
	}
	write(t, filepath.Join(tree, "app", "main.go"), read(t, filepath.Join("testdata", "recorder", "app", "main.go")))
	if err := buildIn(p.dir, tree, "-trimpath", "./app"); err != nil {
		t.Fatal(err)
	}
	return p
}

func reviseUnder(t *testing.T, older programs) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	item := func(quota string) []license.Field {
		return testserver.Item("sold", "scan", "scan", quota, license.Field{Name: "Modules", Value: "QR"})
	}
	s, err := testserver.Start()
	check(err)
	defer s.Close()
	dir, key := t.TempDir(), s.Key()
	key.Addresses = key.Addresses[:1] // the first release knows no HTTP
	key.ProjectID, err = s.Import("1002", item("100"))
	check(err)
	write(t, filepath.Join(dir, "vendor.pub"), []byte(s.VendorKey))

	older.must(t, dir, "app", "leave", "spool", key.String(), "vendor.pub")
	check(s.Revise("1002", 2, item("500")))
	older.must(t, dir, "app", "send", "spool", key.String(), "vendor.pub")

	uses, err := s.Uses("sold")
	check(err)
	ring, err := spool.VendorKeys(s.VendorKey)
	check(err)
	stored, err := spool.Open(spool.Options{
		Dir: filepath.Join(dir, "spool"), LicenseKey: key.String(), Vendor: ring,
		Use: client.Use{Product: "scan", Version: 3, ChargeWay: license.Scan, Modules: []string{"QR"}},
	})
	check(err)
	defer stored.Close()
	if g := stored.Grant(); uses != 8 || g == nil || g.Quota != 500 {
		t.Errorf("%d uses and the grant %+v, want 8 and a quota of 500", uses, g)
	}
}
