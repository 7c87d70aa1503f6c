package released

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license"
)

// TestUpgrade upgrades a cluster of the last release node by node, while devices use it. After each node, operators
// and devices use every function, under a new leader and under an old one. In between, the new leader is killed.
// [HA-7] [HA-13]
func TestUpgrade(t *testing.T) {
	proof.Long(t)
	p := lastPrograms(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c := startOperated(t, p, 3).Cluster
	u := newUpgrade(ctx, t, c)
	var fleet *bench.Fleet
	u.until("the fleet", func() (err error) { // a busy machine may cost the first leader its place
		fleet, err = bench.NewFleet(ctx, c.Servers[0].Key, upgradeLoad())
		return err
	})
	defer fleet.Close()
	u.until("grants for all", func() error {
		err := fleet.CheckIn(ctx)
		if err != nil {
			err = errors.Join(err, fleet.Failover(ctx))
		}
		return err
	})
	c.Upgrade(todays(t).path("muster"))
	last := len(c.Servers) - 1
	for node := range c.Servers {
		u.restartNode(node, fleet, func() error { return u.Servers[node].Stop(30 * time.Second) })
		u.work(node, fleet)
		u.usesHolds(node, node == last)
		if node < last {
			u.restartNode(node, fleet, func() error { u.Servers[node].Kill(); return nil })
			u.work(last, fleet) // the old program
			u.usesHolds(last, false)
		}
		u.agrees(fleet)
	}
	leader := max(c.Leader(ctx), 0)
	c.Servers[leader].Kill() // another one goes on with all that was counted
	u.until("a new leader", func() error { return fleet.Failover(ctx) })
	u.agrees(fleet)
	if err := c.Restart(leader); err != nil {
		t.Fatal(err)
	}
	u.work(leader, fleet) // with a state that it has read from its disk alone
	u.agrees(fleet)
	u.goesBack(p)
}

// A cluster keeps the functions of the last release if a node is down during the whole upgrade.
func TestUpgradeWithNodeDown(t *testing.T) {
	proof.Long(t)
	p := lastPrograms(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	u := &upgrade{Cluster: startOperated(t, p, 3).Cluster, t: t, ctx: ctx}
	u.Kill()
	u.Upgrade(todays(t).path("muster"))
	if err := errors.Join(u.Restart(0), u.Restart(1)); err != nil {
		t.Fatal(err)
	}
	u.until("a setting of the older release", func() error {
		_, err := u.call(0, "PUT", "/api/v1/alerts/thresholds", `{"runsOutDays":[]}`)
		return err
	})
}

// upgrade is a cluster whose nodes are upgraded one by one.
type upgrade struct {
	*bench.Cluster
	t        *testing.T
	ctx      context.Context
	reported map[string]uint64
	alone    []string // licenses that a single server alone may serve
	steps    int
	devices  int

	functions  []function // those that each round uses
	neighbours *neighbours
	changes    map[function]string // what the path of each function has to show
}

func newUpgrade(ctx context.Context, t *testing.T, c *bench.Cluster) *upgrade {
	return &upgrade{
		Cluster: c, t: t, ctx: ctx, functions: functions, neighbours: startNeighbours(t),
		reported: map[string]uint64{}, changes: map[function]string{},
	}
}

// loadBeforeEnd is how long the load runs before a node ends.
const loadBeforeEnd = 200 * time.Millisecond

// restartNode ends a node under load, and starts it with today's program.
func (u *upgrade) restartNode(node int, fleet *bench.Fleet, end func() error) {
	u.t.Helper()
	upgraded := make(chan error, 1)
	go func() {
		time.Sleep(loadBeforeEnd)
		err := end()
		if err == nil {
			err = u.Restart(node)
		}
		upgraded <- err
	}()
	for done := false; !done; {
		load, stop := context.WithTimeout(u.ctx, time.Second)
		err := fleet.Run(load)
		stop()
		if err != nil {
			if err := fleet.Failover(u.ctx); err != nil {
				u.t.Fatal(err)
			}
			continue // requests without an answer are sent again
		}
		select {
		case err := <-upgraded:
			if done = true; err != nil {
				u.t.Fatalf("node %s: %v", bench.NodeName(node), err)
			}
		default:
		}
	}
	u.until("a whole cluster", u.problems)
}

func (u *upgrade) problems() error {
	status, err := u.Status(u.ctx)
	if err == nil && (status.Leader == "" || len(status.Problems) > 0) {
		err = errors.New(strings.Join(status.Problems, "; "))
	}
	return err
}

// until repeats f until it succeeds.
func (u *upgrade) until(what string, f func() error) {
	u.t.Helper()
	var err error
	if !proof.Eventually(u.ctx, func() bool { err = f(); return err == nil }) {
		u.t.Fatalf("waiting for %s: %v", what, err)
	}
}

// call asks a node, and again while the cluster has no leader.
func (u *upgrade) call(node int, method, path, body string) (answer []byte, err error) {
	u.t.Helper()
	u.until("an answer to "+path, func() error {
		kind := "application/json"
		if strings.HasPrefix(path, "/api/v1/license-files") {
			kind = "text/plain"
		}
		answer, err = u.Servers[node].Send(u.ctx, method, path, kind, []byte(body))
		if err != nil && strings.Contains(err.Error(), "leader") {
			return err
		}
		return nil
	})
	return answer, err
}

// lead hands the leadership to a node.
func (u *upgrade) lead(leader int) {
	u.t.Helper()
	u.until("another leader", func() error {
		_, err := u.Servers[leader].Send(u.ctx, "PUT", "/api/v1/cluster/leader", "application/json", []byte(`{"node":"`+bench.NodeName(leader)+`"}`))
		if err == nil && u.Leader(u.ctx) != leader {
			err = errors.New("another node leads")
		}
		return err
	})
}

// work changes the cluster through each node while one of them leads, and uses each charge way.
func (u *upgrade) work(leader int, fleet *bench.Fleet) {
	u.t.Helper()
	u.lead(leader)
	u.until("the fleet", func() error { return fleet.Failover(u.ctx) })
	u.steps++
	for node := range u.Servers {
		name := fmt.Sprintf("step-%d-node-%d", u.steps, node)
		if _, err := u.call(node, "POST", "/api/v1/projects", `{"organizationId":"200001","name":"`+name+`"}`); err != nil {
			u.t.Errorf("%s: no project can be made: %v", name, err)
		}
	}
	id, by := fmt.Sprint(300+u.steps), u.steps%len(u.Servers)
	u.useEverything(by, id)
	u.mustNotServe(by, id+"2")
	projects, err := u.call(leader, "GET", "/api/v1/projects", "")
	if n := strings.Count(string(projects), `"step-`); err != nil || n != u.steps*len(u.Servers) {
		u.t.Errorf("step %d: there are %d projects, %v", u.steps, n, err)
	}
}

// mustNotServe imports a license that no cluster may serve, and looks at all of that kind. [HA-5]
func (u *upgrade) mustNotServe(node int, id string) {
	u.t.Helper()
	text, err := u.Servers[0].License(id, 1, everyWay(nil), license.Field{Name: "Standby", Value: "none"})
	if err != nil {
		u.t.Fatal(err)
	}
	if _, err := u.call(node, "POST", "/api/v1/license-files?project=new&name="+id, string(text)); err != nil {
		u.t.Errorf("license %s: %v", id, err)
	}
	u.alone = append(u.alone, id)
	for _, i := range u.itemStates(node) {
		if of, _, _ := strings.Cut(i.Name, "/"); slices.Contains(u.alone, of) != (i.State == "suspended") {
			u.t.Errorf("step %d: item %s is %s", u.steps, i.Name, i.State)
		}
	}
}

// agrees compares what the cluster counts with what devices were told.
func (u *upgrade) agrees(fleet *bench.Fleet) {
	u.t.Helper()
	counted, err := u.Counts(u.ctx)
	if err != nil {
		u.t.Fatal(err)
	}
	told := fleet.Told.Items()
	for _, i := range counted {
		if want := told[i.Name].Uses + u.reported[i.Name]; i.Usage.Uses != want {
			u.t.Errorf("%s: %d uses are counted, %d were acknowledged", i.Name, i.Usage.Uses, want)
		}
	}
}
