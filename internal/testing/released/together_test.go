package released

import (
	"sync"
	"testing"

	"muster/internal/testing/proof"
)

// Applications with the last release's SDK and with today's work in one directory, as while the programs of a machine
// are updated one by one. Each scan counts once.
func TestSDKsInOneDirectory(t *testing.T) {
	proof.Long(t)
	const rounds, perRun = 8, 8
	older, newer, s := lastPrograms(t), shifted(t), scanServer(t, todays(t))
	var running sync.WaitGroup
	for _, p := range []programs{older, newer} {
		running.Go(func() {
			for range rounds {
				if out, code := p.run(t, s.Dir, "app", "leave", "spool", s.Key, s.VendorKey()); code != 0 {
					t.Errorf("%s: %s", p.path("app"), out)
				}
			}
		})
	}
	running.Wait()
	for range 2 {
		newer.must(t, s.Dir, "app", "send", "spool", s.Key, s.VendorKey())
	}
	if n := s.scans(t); n != 2*rounds*perRun {
		t.Errorf("%d scans are counted, %d were made", n, 2*rounds*perRun)
	}
}
