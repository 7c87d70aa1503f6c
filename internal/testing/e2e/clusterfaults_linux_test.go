package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
)

// TestClusterFaults runs five real nodes under load, and kills or freezes them, one,
// or all at once, or has the leader's disk be slow. After each fault it compares what the cluster counts with a ledger kept outside:
// nothing that was acknowledged is lost, nothing counts twice. [HA-1]
func TestClusterFaults(t *testing.T) {
	proof.Long(t)
	cycles := cmp.Or(*crashCycles/5, 3) // each takes several seconds
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute+proof.Patience(cycles, time.Minute))
	defer cancel()
	c, fleet := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), make([]bench.Place, 5))
	var waits []time.Duration
	done := 0
	for cycle := range proof.Rounds(cycles) {
		fault := make(chan error, 1)
		var began time.Time
		time.AfterFunc(time.Duration(200+rand.IntN(800))*time.Millisecond, func() {
			began = time.Now()
			fault <- clusterFault(ctx, t, c, cycle+1)
		})
		load, stop := context.WithTimeout(ctx, 6*time.Second) // a follower's end is not noticed
		err := fleet.Run(load)
		if err != nil {
			if err = fleet.Failover(ctx); err == nil {
				waits = append(waits, time.Since(began))
			}
		}
		stop()
		if err := cmp.Or(err, <-fault); err != nil {
			t.Fatalf("cycle %d: %v", cycle, err)
		}
		last, stop := context.WithTimeout(ctx, 300*time.Millisecond)
		for err = fleet.Run(last); err != nil; err = fleet.Run(last) {
			if err := fleet.Failover(ctx); err != nil {
				t.Fatalf("cycle %d: %v", cycle, err)
			}
		}
		stop()
		mustAgree(ctx, t, fleet, c, cycle)
		if done = cycle + 1; done%10 == 0 {
			fmt.Printf("%d cycles, %d scans acknowledged: 0 lost, 0 double\n", done, fleet.Told.Reports.Load())
		}
	}
	t.Logf("%d scans over %d faults: 0 lost, 0 double; served again after %v", fleet.Told.Reports.Load(), done, waits)
}

// clusterFault does something to a node, or to all, and undoes it.
func clusterFault(ctx context.Context, t *testing.T, c *bench.Cluster, cycle int) error {
	leader, nodes := max(c.Leader(ctx), 0), len(c.Servers)
	switch follower := (leader + 1 + rand.IntN(nodes-1)) % nodes; cycle % 6 {
	case 5: // every sync takes 300 ms more, until the process ends
		if _, err := exec.LookPath("strace"); err == nil {
			if err := attach(t, append(straceWith("fdatasync:delay_enter=300000"), "-p", strconv.Itoa(c.Servers[leader].PID()))); err != nil {
				return err
			}
			time.Sleep(2 * time.Second)
		}
	case 2:
		return restarted(c, follower)
	case 3: // it hangs, and does not know that it was replaced
		if err := freeze(c.Servers[leader], syscall.SIGSTOP); err != nil {
			return err
		}
		time.Sleep(3 * time.Second)
		return freeze(c.Servers[leader], syscall.SIGCONT)
	case 4:
		return restarted(c, leader, follower)
	case 0:
		all := make([]int, nodes)
		for i := range all {
			all[i] = i
		}
		return restarted(c, all...)
	}
	return restarted(c, leader)
}

// restarted kills nodes at the same moment, and starts them again.
func restarted(c *bench.Cluster, nodes ...int) error {
	for _, i := range nodes {
		c.Servers[i].Kill()
	}
	time.Sleep(time.Duration(rand.IntN(1500)) * time.Millisecond)
	for _, i := range nodes {
		if err := c.Restart(i); err != nil {
			return err
		}
	}
	return nil
}

func freeze(s *bench.Server, signal os.Signal) error {
	process, err := os.FindProcess(s.PID())
	if err != nil {
		return err
	}
	return process.Signal(signal)
}
