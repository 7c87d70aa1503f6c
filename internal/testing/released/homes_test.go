package released

import (
	"path/filepath"
	"testing"
	"time"

	"muster/internal/freeport"
	"muster/internal/testing/testclock"
	"muster/license"
)

// A PC has the only seat, 3 uses that were sent and 3 that were not. It gets today's SDK, and then the key of another
// project. [APP-2] [CLI-3]
func TestDefaultDirectoriesKeepSeatAndUsage(t *testing.T) {
	withEach(t, "home.tar.gz", func(t *testing.T, r release) {
		s := serverOn(unpack(t, r.file("home.tar.gz")))
		s.start(t, shifted(t))
		s.runInHome(t, s.Key, 9)
		s.must(t, s.Dir, "muster", "project", "create", "--name", "Team", "--items", "cad", "--data", s.DataDir())
		s.runInHome(t, s.must(t, s.Dir, "muster", "key", "Team", "--data", s.DataDir()), 12)
	})
}

// recordHome keeps a server together with the default directory of its only device.
func recordHome(t *testing.T, p programs, r release) {
	t.Helper()
	s := oneSeatServer(t, p)
	s.runInHome(t, s.Key, 3)
	s.runInHome(t, withClosedPort(t, s.Key), 3)
	check(t, s.Stop(time.Minute))
	pack(t, s.Dir, r.file("home.tar.gz"))
}

// runInHome runs an application that counts 3 uses in its default directory.
func (s *server) runInHome(t *testing.T, key string, wantUses uint64) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", filepath.Join(s.Dir, "home"))
	s.must(t, s.Dir, "start", key, string(read(t, s.VendorKey())))
	items, err := s.Counts(t.Context())
	check(t, err)
	if got := items[0].Usage; got.Held != 1 || got.Uses != wantUses {
		t.Fatalf("the server has %d seats and %d uses, want 1 and %d", got.Held, got.Uses, wantUses)
	}
}

func oneSeatServer(t *testing.T, p programs) *server {
	t.Helper()
	item := []license.Field{
		{Name: "ItemId", Value: "cad"}, {Name: "Product", Value: "Cad"}, {Name: "ChargeWay", Value: "device-yearly"},
		{Name: "Quota", Value: "1"}, {Name: "Tolerance", Value: "0"},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
	}
	return itemServer(t, p, item)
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
