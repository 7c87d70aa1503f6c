package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// TestPartitions cuts the lines between three real nodes, in one direction or in both, while
// devices reach all of them. A leader that was cut off grants nothing once another one does,
// and what was acknowledged counts once. [HA-1] [HA-4]
func TestPartitions(t *testing.T) {
	proof.Long(t)
	nodes := inNetworks(t, 3)
	if nodes == nil {
		return
	}
	cycles := cmp.Or(*crashCycles/5, 4)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute+proof.Patience(cycles, time.Minute))
	defer cancel()
	c, fleet := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), placesOf(nodes))
	edits, replaced := startRenamers(ctx, t, c), 0
	done := 0
	for cycle := range proof.Rounds(cycles) {
		leader := c.Leader(ctx)
		heal := cutOff(t, nodes[max(leader, 0)], max(leader, 0), cycle%3)
		for end := time.Now().Add(time.Duration(2+rand.IntN(3)) * time.Second); time.Now().Before(end); {
			load, stop := context.WithDeadline(ctx, end)
			if err := fleet.Run(load); err != nil {
				replaced++
				if err := fleet.Failover(ctx); err != nil {
					t.Fatalf("cycle %d: %v", cycle, err)
				}
			}
			stop()
		}
		heal()
		last, stop := context.WithTimeout(ctx, 300*time.Millisecond)
		for err := fleet.Run(last); err != nil; err = fleet.Run(last) {
			if err := fleet.Failover(ctx); err != nil {
				t.Fatalf("cycle %d: %v", cycle, err)
			}
		}
		stop()
		mustAgree(ctx, t, fleet, c, cycle)
		done = cycle + 1
	}
	edits.mustBeOrdered(t)
	if t.Logf("%d scans over %d partitions, devices went to another node %d times: 0 lost, 0 double", fleet.Told.Reports.Load(), done, replaced); replaced == 0 {
		t.Error("no partition has had another node lead")
	}
}

// cutOff has packets between a node and the others dropped: all of them, those to it, or those
// from it. A token bucket that holds nothing drops what leaves an interface.
func cutOff(t *testing.T, network string, node, way int) (heal func()) {
	t.Helper()
	tc := func(where []string, format, device string) {
		t.Helper()
		args := append(where, strings.Fields("tc qdisc "+fmt.Sprintf(format, device))...)
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	both := func(format string) {
		if way != 1 {
			tc([]string{"ip", "netns", "exec", network}, format, "eth1")
		}
		if way != 2 {
			tc(nil, format, fmt.Sprintf("eth1-%d", node))
		}
	}
	both("add dev %s root tbf rate 8bit burst 1 limit 1")
	return func() { both("del dev %s root") }
}
