package released

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
)

// upgradeDevices are under load while servers are upgraded: half of them have seats, and the others scan.
const upgradeDevices = 400

func upgradeLoad() bench.Load {
	return bench.Load{Devices: upgradeDevices, Conns: 4, Depth: 32, PerRecord: 4, Mix: bench.Renewing(8), Uses: bench.SeatAndScanUses("desktop"), Module: "QR"}
}

func upgradeServer(t *testing.T, p programs) bench.ServerOptions {
	return bench.ServerOptions{
		Binary: p.path("muster"), Under: proof.HighPriority(), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr,
		Items: bench.SeatsAndScans(upgradeDevices),
	}
}

// TestUpgradeOfServer upgrades a server of the last release under the same command line. Its devices are served on,
// each scan counts once, and there is a way back. [OPS-5]
func TestUpgradeOfServer(t *testing.T) {
	proof.Long(t)
	was := lastPrograms(t)
	o := upgradeServer(t, was)
	now := todays(t).path("muster")
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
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
	o.Binary = now
	if err := errors.Join(s.Stop(30*time.Second), s.Restart(o), fleet.Reconnect(ctx)); err != nil {
		t.Fatal(err)
	}
	run()
	if d, err := client.Check(ctx, client.CheckOptions{LicenseKey: s.Key}); err != nil || !d.OK {
		t.Errorf("the check of the earlier key: %v\n%v", err, d)
	}
	u := newUpgrade(ctx, t, &bench.Cluster{Servers: []*bench.Server{s}})
	u.useEverything(0, "300")
	u.goesBack(was)
}

// goesBack stops all nodes, and starts the older program on the first one's directory, in which every function was used.
// The program must refuse the format, or show the same items and changes. After a refusal, it restores the backup that the
// upgrade has left.
func (u *upgrade) goesBack(older programs) {
	u.t.Helper()
	s := u.Servers[0]
	before := u.itemStates(0)
	u.Kill()
	var log bytes.Buffer
	if err := s.Restart(bench.ServerOptions{Binary: older.path("muster"), CPU: -1, Stderr: &log}); err == nil {
		defer u.Kill()
		u.Upgrade(older.path("muster"))
		for node := 1; node < len(u.Servers); node++ { // some changes show only with a leader
			if err := u.Restart(node); err != nil {
				u.t.Fatal(err)
			}
		}
		u.until("the same items in the older program", func() error { // a node applies its last entries after the election
			if after := u.itemStates(0); !slices.Equal(after, before) {
				return fmt.Errorf("it shows\n%v, want\n%v", after, before)
			}
			return nil
		})
		u.keepsChanges()
		return
	}
	if !strings.Contains(log.String(), "start the version that wrote it") {
		u.t.Errorf("the older program ends with %q, want it to name the newer format", log.String())
	}
	u.keepWayBack()
	backups, err := filepath.Glob(filepath.Join(s.Dir, "format-*.backup"))
	if len(backups) != 1 {
		u.t.Fatalf("the upgrade has left the backups %v, %v; want one", backups, err)
	}
	said := older.must(u.t, u.t.TempDir(), "muster", "restore", backups[0], "--data", "back", "--vendor-key", s.VendorKey())
	if !strings.Contains(said, "100001/seats") {
		u.t.Errorf("the older program restores\n%s\nwant the license from before the upgrade", said)
	}
}

// keepWayBack copies the first node's backup of the upgrade out of its data directory, where an erasure deletes it.
func (u *upgrade) keepWayBack() {
	s := u.Servers[0]
	backups, _ := filepath.Glob(filepath.Join(s.DataDir(), "format-*.backup")) // the pattern is valid
	for _, backup := range backups {
		write(u.t, filepath.Join(s.Dir, filepath.Base(backup)), read(u.t, backup))
	}
}

type itemState struct{ Name, State string }

func (u *upgrade) itemStates(node int) []itemState {
	u.t.Helper()
	var list struct{ Items []itemState }
	text, err := u.call(node, "GET", "/api/v1/items", "")
	if err := errors.Join(err, json.Unmarshal(text, &list)); err != nil {
		u.t.Fatal(err)
	}
	return list.Items
}
