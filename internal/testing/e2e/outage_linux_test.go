package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
)

// All connections between nodes are cut for longer than TCP waits between two tries. When they are
// back, a node leads again. With -cycles they are cut for two minutes. [HA-9]
func TestLongOutage(t *testing.T) {
	proof.Long(t)
	nodes := inNetworks(t, 3)
	if nodes == nil {
		return
	}
	outage := 30 * time.Second
	if *crashCycles > 0 {
		outage = 2 * time.Minute
	}
	ctx, cancel := context.WithTimeout(t.Context(), outage+3*time.Minute)
	defer cancel()
	c, fleet := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), placesOf(nodes))
	untilServed(ctx, t, c.Servers)
	loseOn(t, nodes, 100) // on arrival: TCP tries sooner again when its own machine drops packets
	time.Sleep(outage)
	for i, s := range c.Servers {
		if isReady(ctx, s) {
			t.Errorf("node %d serves without a majority", i)
		}
	}
	loseOn(t, nodes, 0)
	_, took := untilServed(ctx, t, c.Servers)
	t.Logf("measured: after %v without a connection between nodes, one leads %v after their return", outage, took.Round(time.Millisecond))
	if err := fleet.Failover(ctx); err != nil {
		t.Fatal(err)
	}
	mustAgree(ctx, t, fleet, c, 0)
}

// A machine loses power and comes back with another address behind its name. When the leader dies then,
// the other two go on. [HA-9]
func TestNewAddressBehindName(t *testing.T) {
	proof.Long(t)
	nodes := inNetworks(t, 3)
	if nodes == nil {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c, fleet := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), placesOf(nodes))
	leader, _ := untilServed(ctx, t, c.Servers)
	moved := (leader + 1) % 3
	heal := cutOff(t, nodes[moved], moved, 0) // its end sends no packet
	c.Servers[moved].Kill()
	ip(t, "-n %s address del 10.99.1.1%d/24 dev eth1", nodes[moved], moved)
	ip(t, "-n %s address add 10.99.1.2%d/24 dev eth1", nodes[moved], moved)
	names, err := os.ReadFile(hostsOf(nodes))
	if err == nil {
		err = os.WriteFile(hostsOf(nodes), []byte(strings.ReplaceAll(string(names), fmt.Sprintf("10.99.1.1%d", moved), fmt.Sprintf("10.99.1.2%d", moved))), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	heal()
	if err := c.Restart(moved); err != nil {
		t.Fatal(err)
	}
	var problems any
	takesPart := func() bool {
		status, err := c.Status(ctx)
		if err != nil {
			problems = err
			return false
		}
		problems = status.Problems
		return len(status.Problems) == 0
	}
	if !proof.Eventually(ctx, takesPart) {
		t.Fatalf("the node does not take part under its new address: %v", problems)
	}
	cutOff(t, nodes[leader], leader, 0)
	c.Servers[leader].Kill()
	others := []*bench.Server{c.Servers[moved], c.Servers[3-moved-leader]}
	_, took := untilServed(ctx, t, others)
	t.Logf("measured: one node has a new address, the leader died, and another node leads after %v", took.Round(time.Millisecond))
	if err := fleet.Failover(ctx); err != nil {
		t.Fatal(err)
	}
}
