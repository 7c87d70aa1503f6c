package released

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
)

// TestSDKsInOneDirectory has applications with the SDK of each release and with today's work in one directory, as while
// the programs of a machine are updated one by one. Each scan counts once. The license has terms that the older SDKs
// don't know.
func TestSDKsInOneDirectory(t *testing.T) {
	proof.Long(t)
	newer := programs{t.TempDir()}
	if err := buildIn(newer.path("released-app"), ".", "./testdata/recorder/app"); err != nil {
		t.Fatal(err)
	}
	newer.dir = newer.path("released-app")
	const rounds, perRun = 8, 8
	for release := license.Release1; release < license.Today; release++ {
		t.Run(commitOf(release), func(t *testing.T) {
			older, old := programsOf(t, release)
			if !old {
				return // it has said why
			}
			o := upgradeServer(t, todays(t))
			o.Items = [][]license.Field{{
				{Name: "ItemId", Value: "scan"}, {Name: "Product", Value: "scan"}, {Name: "Modules", Value: "QR"}, {Name: "ChargeWay", Value: "scan"}, {Name: "Quota", Value: "10000"},
				{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
				{Name: "Values", Value: "MaxCores=16"}, {Name: "UpdatesUntil", Value: "2026-06-30"}, {Name: "Every", Value: "year"},
			}}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			s, err := bench.StartServer(ctx, o)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Kill()
			spool := filepath.Join(s.Dir, "spool")
			var running sync.WaitGroup
			for program, p := range map[string]programs{"released-app": older, "app": newer} {
				running.Go(func() {
					for range rounds {
						if out, code := p.run(t, s.Dir, program, "leave", spool, s.Key, s.VendorKey()); code != 0 {
							t.Errorf("%s: %s", p.path(program), out)
						}
					}
				})
			}
			running.Wait()
			for range 2 {
				newer.must(t, s.Dir, "app", "send", spool, s.Key, s.VendorKey())
			}
			items, err := s.Counts(ctx)
			if err != nil {
				t.Fatal(err)
			}
			if n := items[0].Usage.Uses; n != 2*rounds*perRun {
				t.Errorf("%d scans are counted, %d were made", n, 2*rounds*perRun)
			}
		})
	}
}
