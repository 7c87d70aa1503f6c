package e2e

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
)

// built is the real program, built once for all tests
// that run it.
func built(t *testing.T) string {
	t.Helper()
	buildOnce.Do(func() {
		if buildDir, buildErr = os.MkdirTemp("", "muster-test"); buildErr != nil {
			return
		}
		build := exec.Command("go", "build", "-o", buildDir+"/", "muster/cmd/muster")
		build.Env = proof.BuildEnv()
		if out, err := build.CombinedOutput(); err != nil {
			buildErr = fmt.Errorf("go build: %w\n%s", err, out)
		}
	})
	if buildErr != nil {
		t.Fatal(buildErr)
	}
	if runtime.GOOS == "windows" {
		return filepath.Join(buildDir, "muster.exe")
	}
	return filepath.Join(buildDir, "muster")
}

// builtVendor is the vendor's program, beside the server's.
func builtVendor(t *testing.T) string {
	t.Helper()
	dir := filepath.Dir(built(t))
	build := exec.Command("go", "build", "-o", dir+"/", "muster/cmd/muster-vendor")
	build.Env = proof.BuildEnv()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return filepath.Join(dir, "muster-vendor")
}

var (
	buildOnce sync.Once
	buildDir  string // of the built programs
	buildErr  error
)

func TestMain(m *testing.M) {
	code := m.Run()
	if buildDir != "" {
		_ = os.RemoveAll(buildDir)
	}
	os.Exit(code)
}

var crashCycles = flag.Int("cycles", 0, "how often TestKillNine and TestPowerCut end the server; 0: a few times")

// TestKillNine kills the real server under load and compares what it counts after
// each restart with a ledger kept outside: nothing that was acknowledged is lost,
// nothing counts twice. [CLI-3]
func TestKillNine(t *testing.T) {
	proof.Long(t)
	o := crashServer(t, t.TempDir())
	fleet := crashLoop(t, o, cmp.Or(*crashCycles, cyclesDefault()), func(server *bench.Server) error {
		server.Kill()
		<-server.Ended()
		return server.Restart(o)
	})
	if n := fleet.Told.Other.Load(); n != 0 {
		t.Errorf("%d answers were out of order", n)
	}
}

// cyclesDefault is how often a server is killed where no flag says it.
func cyclesDefault() int {
	if testing.Short() {
		return 2
	}
	return 10
}

const crashDevices = 400

// builtWith is the same program with a build tag.
func builtWith(t *testing.T, tag string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "muster-"+tag)
	build := exec.Command("go", "build", "-tags", tag, "-o", program, "muster/cmd/muster")
	build.Env = proof.BuildEnv()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}

func crashServer(t *testing.T, dir string) bench.ServerOptions {
	return bench.ServerOptions{
		Binary: built(t), Under: proof.HighPriority(), Dir: dir, CPU: -1, Stderr: os.Stderr,
		Items: bench.SeatsAndScans(crashDevices),
	}
}

// startCrashCluster starts a cluster, and a fleet whose devices have all checked in. Both end
// with the test.
func startCrashCluster(ctx context.Context, t *testing.T, o bench.ServerOptions, places []bench.Place) (*bench.Cluster, *bench.Fleet) {
	t.Helper()
	c, err := bench.StartClusterAt(ctx, o, places)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Kill)
	var fleet *bench.Fleet
	proof.Eventually(t.Context(), func() bool { // a busy machine may cost the first leader its place
		fleet, err = bench.NewFleet(ctx, c.Servers[0].Key, crashLoad())
		return err == nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { fleet.Close() })
	for err = fleet.CheckIn(ctx); err != nil; err = fleet.CheckIn(ctx) {
		if moved := fleet.Failover(ctx); moved != nil {
			t.Fatal(err, moved)
		}
	}
	return c, fleet
}

// mustAgree compares the ledger with what a node counts that has all entries.
func mustAgree(ctx context.Context, t *testing.T, fleet *bench.Fleet, c *bench.Cluster, cycle int) {
	t.Helper()
	if open := fleet.Outstanding(); open != 0 {
		t.Fatalf("cycle %d: %d requests have no answer", cycle, open)
	}
	told, counted, seats := uint64(0), uint64(0), uint64(0)
	for _, i := range fleet.Told.Items() {
		told += i.Uses
	}
	var leader int
	proof.Eventually(ctx, func() bool { leader = c.Leader(ctx); return leader >= 0 })
	items, err := c.Servers[max(leader, 0)].Counts(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range items {
		counted, seats = counted+i.Usage.Uses, seats+i.Usage.Held
	}
	if counted != told || seats != crashDevices {
		t.Fatalf("cycle %d: %d scans counted, %d were acknowledged; %d seats held, want %d", cycle, counted, told, seats, crashDevices)
	}
	mustAgreeByDevice(t, c.Servers[max(leader, 0)], counted)
}

// mustAgreeByDevice compares the sum over devices with what is billed. [STAT-6]
func mustAgreeByDevice(t *testing.T, server *bench.Server, billed uint64) {
	t.Helper()
	var use admin.UseByDevice
	if err := server.Admin().Call(t.Context(), "GET", "/api/v1/device-use?period=term", nil, &use); err != nil {
		t.Fatal(err)
	}
	listed := uint64(0)
	for _, d := range use.Devices {
		listed += d.Uses
	}
	if listed != billed {
		t.Errorf("the devices have %d uses, and %d are billed", listed, billed)
	}
}

func crashLoad() bench.Load {
	return bench.Load{Devices: crashDevices, Conns: 4, Depth: 32, PerRecord: 4, Mix: bench.Renewing(8), Uses: bench.SeatAndScanUses("desktop"), Module: "QR"}
}

// crashLoop runs a server under load and has crash end it and start it again, so
// many times. After each it compares what the server counts with the ledger.
func crashLoop(t *testing.T, o bench.ServerOptions, cycles int, crash func(*bench.Server) error) *bench.Fleet {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute+proof.Patience(cycles, 10*time.Second))
	defer cancel()
	server, err := bench.StartServer(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { server.Kill(); <-server.Ended() }()
	fleet, err := bench.NewFleet(ctx, server.Key, crashLoad())
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		t.Fatal(err)
	}
	done := 0
	for cycle := range proof.Rounds(cycles) {
		restarted := make(chan error, 1)
		time.AfterFunc(time.Duration(50+rand.IntN(400))*time.Millisecond, func() { restarted <- crash(server) })
		if err := fleet.Run(ctx); err == nil {
			t.Fatal("the fleet did not notice that the server ended")
		}
		if err := <-restarted; err != nil {
			t.Fatalf("cycle %d: %v", cycle, err)
		}
		told, counted, seats := sums(t, fleet, server)
		if open := uint64(fleet.Outstanding()); counted < told || counted > told+open {
			t.Fatalf("cycle %d: %d scans counted, %d were acknowledged and %d requests are open", cycle, counted, told, open)
		}
		mustAgreeByDevice(t, server, counted)
		if seats != crashDevices {
			t.Errorf("cycle %d: %d seats held, want %d", cycle, seats, crashDevices)
		}
		if err := fleet.Reconnect(ctx); err != nil {
			t.Fatalf("cycle %d: %v", cycle, err)
		}
		if done = cycle + 1; done%10 == 0 {
			fmt.Printf("%d cycles, %d scans acknowledged: 0 lost, 0 double\n", done, told)
		}
	}
	last, stop := context.WithTimeout(ctx, 200*time.Millisecond)
	defer stop()
	if err := fleet.Run(last); err != nil {
		t.Fatal(err)
	}
	if told, counted, _ := sums(t, fleet, server); counted != told || fleet.Outstanding() != 0 {
		t.Errorf("at the end %d scans counted, %d acknowledged, %d requests open", counted, told, fleet.Outstanding())
	}
	t.Logf("%d scans over %d cycles: 0 lost, 0 double", fleet.Told.Reports.Load(), done)
	return fleet
}

func sums(t *testing.T, fleet *bench.Fleet, server *bench.Server) (told, counted, seats uint64) {
	t.Helper()
	for _, i := range fleet.Told.Items() {
		told += i.Uses
	}
	items, err := server.Counts(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range items {
		counted, seats = counted+i.Usage.Uses, seats+i.Usage.Held
	}
	return told, counted, seats
}
