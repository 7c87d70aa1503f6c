package released

import (
	"os"
	"strconv"
	"testing"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
)

// TestMoreApplicationsThanConnections runs 60 applications with the Go SDK of each release against today's server,
// which has room for 20 connections. Those SDKs keep their connections, so the server has to close idle ones. No
// application gets an error, and each scan counts once. [FLEET-2]
func TestMoreApplicationsThanConnections(t *testing.T) {
	proof.Long(t)
	for _, release := range sampledReleases() {
		t.Run(commitOf(release), func(t *testing.T) {
			sdk, old := programsOf(t, release)
			if !old {
				return // it has said why
			}
			t.Run("tcp", func(t *testing.T) { serveCrowd(t, sdk, bench.Load{}) })
			if release >= license.Release2 {
				t.Run("http", func(t *testing.T) { serveCrowd(t, sdk, bench.Load{HTTP: true}) })
			}
		})
	}
}

func serveCrowd(t *testing.T, sdk programs, by bench.Load) {
	const applications, rounds = 60, 2
	args := []string{"--connections-max", "20"}
	if by.HTTP { // the first release can't read a license key with an HTTP address
		args = append(args, "--http", "127.0.0.1:0")
	}
	s, err := bench.StartServer(t.Context(), bench.ServerOptions{
		Binary: todays(t).path("muster"), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr,
		Args: args,
		Items: [][]license.Field{{
			{Name: "ItemId", Value: "scan"}, {Name: "Product", Value: "scan"}, {Name: "Modules", Value: "QR"},
			{Name: "ChargeWay", Value: "scan"}, {Name: "Quota", Value: "10000"},
			{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Kill()
	key, err := s.KeyFor(by)
	if err != nil {
		t.Fatal(err)
	}
	sdk.must(t, s.Dir, "released-crowd", strconv.Itoa(applications), strconv.Itoa(rounds), "spools", key, s.VendorKey())
	items, err := s.Counts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if n := items[0].Usage.Uses; n != applications*rounds {
		t.Errorf("%d scans are counted, %d were made", n, applications*rounds)
	}
}
