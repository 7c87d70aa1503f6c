package released

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// upgradeDevices are under load while servers are upgraded: half of them have seats, and the others scan.
const upgradeDevices = 400

func upgradeLoad() bench.Load {
	return bench.Load{Devices: upgradeDevices, Conns: 4, Depth: 32, PerRecord: 4, Mix: bench.Renewing(8), Uses: bench.SeatAndScanUses("desktop"), Module: "QR"}
}

func upgradeServer(t *testing.T, p programs) bench.ServerOptions {
	return bench.ServerOptions{Binary: p.path("muster"), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Items: bench.SeatsAndScans(upgradeDevices)}
}

// TestUpgradeOfServer upgrades a server of each release under the same command line. Its devices are served on, and
// each scan counts once. [OPS-5]
func TestUpgradeOfServer(t *testing.T) {
	proof.Long(t)
	for release := license.Release1; release < license.Today; release++ {
		t.Run(commitOf(release), func(t *testing.T) {
			was, _ := programsOf(t, release)
			o := upgradeServer(t, was)
			now := todays(t).path("muster")
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			s, err := bench.StartServer(ctx, o)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { s.Kill() }) // the process of then
			fleet, err := bench.NewFleet(ctx, s.Key, upgradeLoad())
			if err != nil {
				t.Fatal(err)
			}
			defer fleet.Close()
			if err := fleet.CheckIn(ctx); err != nil {
				t.Fatal(err)
			}
			run := func() {
				load, stop := context.WithTimeout(ctx, time.Second)
				defer stop()
				if err := fleet.Run(load); err != nil {
					t.Fatal(err)
				}
				told, counted, seats := uint64(0), uint64(0), uint64(0)
				for _, i := range fleet.Told.Items() {
					told += i.Uses
				}
				items, err := s.Counts(ctx)
				if err != nil {
					t.Fatal(err)
				}
				for _, i := range items {
					counted, seats = counted+i.Usage.Uses, seats+i.Usage.Held
				}
				if counted != told || told == 0 || seats != upgradeDevices || fleet.Told.Refused.Load() > 0 {
					t.Errorf("%d scans counted, %d were acknowledged; %d seats held, want %d; %d requests refused", counted, told, seats, upgradeDevices, fleet.Told.Refused.Load())
				}
			}
			run()
			if d, err := client.Check(ctx, client.CheckOptions{LicenseKey: s.Key}); err != nil || !d.OK {
				t.Errorf("the check of an older server: %v\n%v", err, d)
			}
			o.Binary = now
			if err := errors.Join(s.Stop(30*time.Second), s.Restart(o), fleet.Reconnect(ctx)); err != nil {
				t.Fatal(err)
			}
			run()
		})
	}
}
