package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
)

// loseOn drops so many of a hundred packets that nodes get from each other.
func loseOn(t *testing.T, nodes []string, percent int) {
	t.Helper()
	lose := fmt.Sprintf("numgen random mod 100 < %d", percent)
	if percent == 100 {
		lose = ""
	}
	for _, node := range nodes {
		dropOn(t, node, lose)
	}
}

// dropOn drops those packets that a node gets from the others, as a rule of nft says, and no others any more.
func dropOn(t *testing.T, node, which string) {
	t.Helper()
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("nft (Debian: nftables) is not installed")
	}
	rule := fmt.Sprintf("add table inet loss; add chain inet loss in { type filter hook input priority 0; }; flush chain inet loss in; add rule inet loss in iifname eth1 %s drop", which)
	if out, err := exec.Command("ip", "netns", "exec", node, "nft", rule).CombinedOutput(); err != nil {
		t.Fatalf("nft: %v: %s", err, out)
	}
}

// term counts the elections that a cluster has had.
func term(ctx context.Context, t *testing.T, c *bench.Cluster) (newest float64) {
	t.Helper()
	for _, s := range c.Servers {
		values, err := s.Metrics(ctx)
		if err != nil {
			t.Fatal(err)
		}
		newest = max(newest, values["muster_cluster_term"])
	}
	return newest
}

// A cluster keeps its leader while a tenth of all packets between nodes is lost, and serves on while three
// tenths are. With -cycles the first takes ten minutes.
func TestPacketLoss(t *testing.T) {
	proof.Long(t)
	nodes := inNetworks(t, 3)
	if nodes == nil {
		return
	}
	times := map[int]time.Duration{10: 20 * time.Second, 30: 20 * time.Second}
	if *crashCycles > 0 {
		times[10], times[30] = 10*time.Minute, 2*time.Minute
	}
	ctx, cancel := context.WithTimeout(t.Context(), times[10]+times[30]+5*time.Minute)
	defer cancel()
	c, fleet := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), placesOf(nodes))
	during := func(percent int) (elections float64) {
		loseOn(t, nodes, percent)
		time.Sleep(time.Second) // nodes publish their term twice a second
		before, told, replaced := term(ctx, t, c), fleet.Told.Reports.Load(), 0
		load, stop := context.WithTimeout(ctx, times[percent])
		for load.Err() == nil {
			if err := fleet.Run(load); err != nil {
				replaced++
				if err := fleet.Failover(ctx); err != nil {
					t.Fatal(err)
				}
			}
		}
		stop()
		elections = term(ctx, t, c) - before
		t.Logf("measured: %d %% of the packets lost for %v: %v elections, %d times another node served, %d reports", percent, times[percent], elections, replaced, fleet.Told.Reports.Load()-told)
		if fleet.Told.Reports.Load() == told {
			t.Errorf("nothing was served while %d %% of the packets were lost", percent)
		}
		return elections
	}
	elections := during(10)
	for try := 1; elections > 0 && try < 3; try++ { // a leader without a processor for a second is replaced too
		elections = during(10)
	}
	if elections > 0 {
		t.Errorf("%v elections, and some in each time before", elections)
	}
	during(30)
	loseOn(t, nodes, 0)
	last, stop := context.WithTimeout(ctx, time.Second) // all requests get their answers
	defer stop()
	for err := fleet.Run(last); err != nil; err = fleet.Run(last) {
		if err := fleet.Failover(ctx); err != nil {
			t.Fatal(err)
		}
	}
	mustAgree(ctx, t, fleet, c, 0)
}
