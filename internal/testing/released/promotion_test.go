package released

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
)

// operated is a cluster with its operator, who uses the command line.
type operated struct {
	*bench.Cluster
	t *testing.T
}

func startOperated(t *testing.T, p programs, nodes int) operated {
	t.Helper()
	c, err := bench.StartCluster(t.Context(), upgradeServer(t, p), nodes)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Kill)
	return operated{c, t}
}

func (o operated) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// try runs "muster cluster" on a node, with the node's own program.
func (o operated) try(node *bench.Server, args ...string) (out []byte, code int) {
	o.t.Helper()
	own := programs{filepath.Dir(node.Options().Binary)}
	return own.run(o.t, node.Dir, "muster", append([]string{"cluster", "--data", node.DataDir()}, args...)...)
}

func (o operated) must(node *bench.Server, args ...string) {
	o.t.Helper()
	out, code := o.try(node, args...)
	if code != 0 {
		o.t.Fatalf("muster cluster %v: exit code %d, want 0: %s", args, code, out)
	}
}

// status is empty while the node does not answer.
func (o operated) status(node *bench.Server) (status admin.ClusterStatus) {
	o.t.Helper()
	text, err := node.Call(o.t.Context(), "GET", "/api/v1/cluster", nil)
	if err == nil {
		o.check(json.Unmarshal(text, &status))
	}
	return status
}

func (o operated) warns(node *bench.Server, text string) bool {
	return strings.Contains(strings.Join(o.status(node).Problems, "\n"), text)
}

// scan reports uses from a new device.
func (o operated) scan(uses uint32) {
	o.t.Helper()
	first := o.Servers[0]
	device, err := client.New(client.Options{LicenseKey: first.Key, Vendor: first.Ring(), Timeout: 30 * time.Second})
	o.check(err)
	defer device.Close()
	proof.Until(o.t, "a device is served", func() bool {
		_, err := device.CheckIn(o.t.Context(), bench.SeatAndScanUses("desktop")[1])
		return err == nil
	})
	o.check(device.Report(o.t.Context(), client.Count{Count: uses}))
}

func (o operated) mustCount(node *bench.Server, want uint64) {
	o.t.Helper()
	items, err := node.Counts(o.t.Context())
	o.check(err)
	got := uint64(0)
	for _, item := range items {
		got += item.Usage.Uses
	}
	if got != want {
		o.t.Errorf("%d uses are counted, want %d", got, want)
	}
}

// startPair starts a main and its standby, which both have one use.
func startPair(t *testing.T, p programs) (o operated, main, standby *bench.Server) {
	t.Helper()
	o = startOperated(t, p, 1)
	o.check(o.Join(t.Context(), "--standby"))
	o.check(o.TakeKey(t.Context()))
	main, standby = o.Servers[0], o.Servers[1]
	proof.Until(t, "the standby is in step", func() bool { return strings.Contains(o.status(main).Summary, "promoted") })
	o.scan(1)
	return o, main, standby
}

// promoteAlone starts a node of a pair that is off, promotes it, reports uses to it and stops it.
func (o operated) promoteAlone(node int, uses uint32) {
	o.t.Helper()
	o.check(o.Restart(node))
	o.must(o.Servers[node], "promote", "--yes")
	o.scan(uses)
	o.Servers[node].Kill()
}

// untilOneYields waits until one node of a pair has stopped serving, and returns the places of both.
func (o operated) untilOneYields() (winner, loser int) {
	o.t.Helper()
	proof.Until(o.t, "one of two promoted nodes stops serving", func() bool {
		winner, loser = loser, 1-loser
		return o.warns(o.Servers[loser], "goes on without this one")
	})
	return winner, loser
}

// carryOver brings the uses of one node to the other one. A second import must add nothing.
func (o operated) carryOver(from, to *bench.Server) {
	o.t.Helper()
	file := filepath.Join(o.t.TempDir(), "uncounted.json")
	o.must(from, "export", file)
	o.must(to, "import", file)
	o.must(to, "import", file)
	out, code := o.try(from, "import", file)
	if code == 0 {
		o.t.Errorf("the node imports its own uses, want a refusal: %s", out)
	}
}

// A promotion needs --yes, also on a main. A main that waits for its standby offers it in its status. [HA-3] [HA-11]
func TestPromotionAsksFirst(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	o, main, standby := startPair(t, todays(t))
	standby.Kill()
	out, code := o.try(main, "promote")
	if code == 0 || !strings.Contains(string(out), "--yes") {
		t.Fatalf("promote without --yes: exit code %d and %q, want a refusal that names --yes", code, out)
	}
	main.Kill()
	o.check(o.Restart(0))
	proof.Until(t, "the main has elected itself", func() bool {
		metrics, _ := main.Metrics(t.Context())
		return metrics["muster_cluster_sees_leader"] == 1
	})
	status := o.status(main)
	if status.Epoch != 1 || status.Leader != "" || status.Promotion == "" {
		t.Errorf("the status is %+v, want epoch 1, no leader and the cost of a promotion", status)
	}
}

// Both nodes of a pair are promoted. The standby wins, and gets all uses of the main. [HA-3] [HA-10]
func TestPromotionOnBothSides(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	o, main, standby := startPair(t, todays(t))
	o.must(main, "wait", "1s")
	standby.Kill()
	o.scan(10)
	main.Kill()
	o.promoteAlone(1, 100)
	o.promoteAlone(0, 1000)
	o.check(o.Restart(0))
	o.check(o.Restart(1))
	winner, _ := o.untilOneYields()
	if o.Servers[winner] != standby {
		t.Fatal("the main wins, want the standby")
	}
	o.scan(10_000)
	o.carryOver(main, standby)
	o.mustCount(standby, 11_111)
}
