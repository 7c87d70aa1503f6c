package released

import (
	"path/filepath"
	"testing"

	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
)

// A PC with the only seat gets a new SDK, and then the key of another project. [APP-2] [CLI-3]
func TestDefaultDirectoriesKeepSeatAndUsage(t *testing.T) {
	proof.Long(t)
	newer := startProgram(t, license.Today)
	for release := license.Release4; release < license.Today; release++ { // earlier ones have no default directory
		t.Run(commitOf(release), func(t *testing.T) {
			older, s := startProgram(t, release), oneSeatServer(t)
			t.Setenv("XDG_STATE_HOME", t.TempDir())
			vendor := string(read(t, s.VendorKey()))
			run := func(p programs, key string, wantUses uint64) {
				t.Helper()
				p.must(t, s.Dir, "start", key, vendor)
				items, err := s.Counts(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				if got := items[0].Usage; got.Held != 1 || got.Uses != wantUses {
					t.Fatalf("the server has %d seats and %d uses, want 1 and %d", got.Held, got.Uses, wantUses)
				}
			}
			run(older, s.Key, 3)
			run(older, withClosedPort(t, s.Key), 3)
			run(newer, s.Key, 9)

			s.must(t, s.Dir, "muster", "project", "create", "--name", "Team", "--items", "cad", "--data", s.DataDir())
			run(newer, s.must(t, s.Dir, "muster", "key", "Team", "--data", s.DataDir()), 12)
			run(older, s.Key, 15)
		})
	}
}

// startProgram builds testdata/start with the SDK of a release.
func startProgram(t *testing.T, r license.Release) programs {
	t.Helper()
	p, tree, source := programs{t.TempDir()}, ".", "./testdata/start"
	if r != license.Today {
		tree = t.TempDir()
		if err := export(commitOf(r), tree); err != nil {
			t.Skip(err)
		}
		write(t, filepath.Join(tree, source, "main.go"), read(t, filepath.Join(source, "main.go")))
	}
	if err := buildIn(p.dir, tree, "-trimpath", source); err != nil {
		t.Fatal(err)
	}
	return p
}

func oneSeatServer(t *testing.T) *server {
	t.Helper()
	item := []license.Field{
		{Name: "ItemId", Value: "cad"}, {Name: "Product", Value: "Cad"}, {Name: "ChargeWay", Value: "device-yearly"},
		{Name: "Quota", Value: "1"}, {Name: "Tolerance", Value: "0"},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
	}
	return itemServer(t, todays(t), item)
}

// withClosedPort is a license key whose server is away.
func withClosedPort(t *testing.T, text string) string {
	t.Helper()
	key, err := license.ParseLicenseKey(text)
	if err != nil {
		t.Fatal(err)
	}
	for i := range key.Addresses {
		key.Addresses[i].HostPort = freeport.Must(t)
	}
	return key.String()
}
