package released

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// TestUpgrade upgrades a cluster node by node, from each release that has them, while devices use it. After each node,
// operators change things and import licenses, and devices use every charge way. [HA-7]
func TestUpgrade(t *testing.T) {
	proof.Long(t)
	for release := license.Release2; release < license.Today; release++ { // the first one with clusters
		t.Run(commitOf(release), func(t *testing.T) {
			p, old := programsOf(t, release)
			oldest := release
			if !old {
				oldest = license.Today
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			c, err := bench.StartCluster(ctx, upgradeServer(t, p), 3)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Kill()
			u := &upgrade{Cluster: c, t: t, ctx: ctx, oldest: oldest, reported: map[string]uint64{}}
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
				u.upgradeNode(node, fleet)
				if node == last {
					u.oldest = license.Today
				}
				u.work(node, fleet)
				u.work(last, fleet) // the old program, but at the end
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
		})
	}
}

// upgrade is a cluster whose nodes are upgraded one by one.
type upgrade struct {
	*bench.Cluster
	t        *testing.T
	ctx      context.Context
	oldest   license.Release // of its nodes
	reported map[string]uint64
	alone    []string // licenses that a single server alone may serve
	steps    int
	devices  byte
}

// upgradeNode has a node run today's program, under load.
func (u *upgrade) upgradeNode(node int, fleet *bench.Fleet) {
	u.t.Helper()
	upgraded := make(chan error, 1)
	go func() {
		err := u.Servers[node].Stop(30 * time.Second)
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
	u.until("a whole cluster", func() error {
		status, err := u.Status(u.ctx)
		if err == nil && (status.Leader == "" || len(status.Problems) > 0) {
			err = errors.New(strings.Join(status.Problems, "; "))
		}
		return err
	})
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

// work changes the cluster through each node while one of them leads, and uses each charge way. Terms that a node does not
// know are refused.
func (u *upgrade) work(leader int, fleet *bench.Fleet) {
	u.t.Helper()
	u.until("another leader", func() error {
		_, err := u.Servers[leader].Send(u.ctx, "PUT", "/api/v1/cluster/leader", "application/json", []byte(`{"node":"`+bench.NodeName(leader)+`"}`))
		if err == nil && u.Leader(u.ctx) != leader {
			err = errors.New("another node leads")
		}
		return err
	})
	u.until("the fleet", func() error { return fleet.Failover(u.ctx) })
	u.steps++
	for node := range u.Servers {
		name := fmt.Sprintf("step-%d-node-%d", u.steps, node)
		if _, err := u.call(node, "POST", "/api/v1/projects", `{"name":"`+name+`"}`); err != nil {
			u.t.Errorf("%s: no project can be made: %v", name, err)
		}
	}
	id, by := fmt.Sprint(300+u.steps), u.steps%len(u.Servers)
	u.imports(by, id, nil)
	u.imports(by, id+"1", []license.Field{{Name: "Machine", Value: "bound"}, {Name: "Credit", Value: "5"}})
	u.mustNotServe(by, id+"2")
	projects, err := u.call(leader, "GET", "/api/v1/projects", "")
	if n := strings.Count(string(projects), `"step-`); err != nil || n != u.steps*len(u.Servers) {
		u.t.Errorf("step %d: there are %d projects, %v", u.steps, n, err)
	}
}

// imports imports a license of every charge way, with terms that its items can have, and uses it.
func (u *upgrade) imports(node int, id string, terms []license.Field) {
	u.t.Helper()
	text, err := u.Servers[0].License(id, 1, everyWay(terms))
	if err != nil {
		u.t.Fatal(err)
	}
	known := terms == nil || u.oldest >= license.Release3
	var answer []byte
	u.until("the import of license "+id, func() error {
		answer, err = u.call(node, "POST", "/api/v1/license-files?project=new&name="+id, string(text))
		if known && err != nil && strings.Contains(err.Error(), "can't be reached") { // on a busy machine
			return err
		}
		return nil
	})
	if known != (err == nil) {
		u.t.Errorf("license %s with %v, while the oldest node runs %s: %v", id, terms, u.oldest, err)
	}
	if err != nil {
		return
	}
	var imported struct{ Project string }
	if err := json.Unmarshal(answer, &imported); err != nil {
		u.t.Fatal(err)
	}
	key := struct{ LicenseKey string }{}
	text, err = u.call(node, "GET", "/api/v1/projects/"+imported.Project+"/key", "")
	if err := errors.Join(err, json.Unmarshal(text, &key)); err != nil {
		u.t.Fatal(err)
	}
	for way := license.Scan; way <= license.ConcurrentInstance; way++ {
		u.uses(key.LicenseKey, id, way)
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
	var list struct {
		Items []struct{ Name, State string }
	}
	text, err = u.call(node, "GET", "/api/v1/items", "")
	if err := errors.Join(err, json.Unmarshal(text, &list)); err != nil {
		u.t.Fatal(err)
	}
	for _, i := range list.Items {
		if of, _, _ := strings.Cut(i.Name, "/"); slices.Contains(u.alone, of) != (i.State == "suspended") {
			u.t.Errorf("step %d: item %s is %s", u.steps, i.Name, i.State)
		}
	}
}

// known are terms that every release with clusters knows.
var known = []license.Field{
	{Name: "Description", Value: "every term"}, {Name: "Versions", Value: "3"}, {Name: "Edition", Value: "pro"}, {Name: "Deployment", Value: "server"},
	{Name: "Modules", Value: "core"}, {Name: "Grace", Value: "1d"}, {Name: "OfflineFor", Value: "2d"}, {Name: "Tolerance", Value: "3"},
	{Name: "FromFirstUse", Value: "true"}, {Name: "Networks", Value: "127.0.0.0/8"}, {Name: "Domains", Value: "example.com"},
	{Name: "ExtraSuffixes", Value: "force.com"}, {Name: "FreeCap", Value: "5"}, {Name: "OveruseBudget", Value: "100"},
	{Name: "SlotCeiling", Value: "500"}, {Name: "ActiveTime", Value: "20m"}, {Name: "Revoked", Value: "false"},
}

// everyWay has an item of every charge way, with all terms that it can have.
func everyWay(terms []license.Field) (items [][]license.Field) {
	for way := license.Scan; way <= license.ConcurrentInstance; way++ {
		item := []license.Field{
			{Name: "ItemId", Value: way.String()}, {Name: "Product", Value: way.String()}, {Name: "ChargeWay", Value: way.String()}, {Name: "Quota", Value: "30"},
			{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: "2099-12-31"},
		}
		if way == license.Domain { // it can't do without
			item = append(item, license.Field{Name: "Domains", Value: "example.com"})
		}
		for _, term := range append(slices.Clip(known), terms...) {
			if with := append(slices.Clip(item), term); valid(with) {
				item = with
			}
		}
		items = append(items, item)
	}
	return items
}

func valid(item []license.Field) bool {
	_, err := license.ParseItem(item)
	return err == nil
}

// uses checks a device in and has it report 7 uses, each message until it is answered.
func (u *upgrade) uses(key, id string, way license.ChargeWay) {
	u.t.Helper()
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		u.t.Fatal(err)
	}
	u.devices++
	uuid := protocol.UUID{0xfe, u.devices, byte(u.oldest)}
	say := func(r protocol.Request) (a protocol.Answer) {
		u.until("an answer to a device", func() error {
			conn, err := client.Dial(u.ctx, parsed, uuid, client.Ticket{})
			if err != nil {
				return err
			}
			defer conn.Close()
			if err := errors.Join(conn.SetDeadline(time.Now().Add(5*time.Second)), conn.Write(&r), conn.Read(func(got *protocol.Answer) { a = *got })); err != nil {
				return err
			}
			if a.Kind == protocol.KindBusy || a.Kind == protocol.KindRefused && a.Code == protocol.NotServing {
				return fmt.Errorf("answered %+v", a)
			}
			return nil
		})
		return a
	}
	in := &protocol.CheckIn{Product: []byte(way.String()), Version: 3, Edition: []byte("pro"), Modules: [][]byte{[]byte("core")}, Deployment: []byte("server"), Validation: []byte("www.example.com"), Instances: 1, Machine: 0x0001_0002_0003_0004, Terms: protocol.TermCredit}
	a := say(protocol.Request{Kind: protocol.KindCheckIn, UUID: uuid, Tag: 1, CheckIn: in})
	if a.Challenge != 0 {
		in.Challenge = a.Challenge
		a = say(protocol.Request{Kind: protocol.KindCheckIn, UUID: uuid, Tag: 1, CheckIn: in})
	}
	if a.Kind != protocol.KindGranted {
		u.t.Errorf("license %s, %s: a device is answered %+v", id, way, a)
		return
	}
	if !way.Metered() {
		return
	}
	report := protocol.Request{Kind: protocol.KindReport, UUID: uuid, Stream: a.Stream, Token: a.Token, Item: a.Item, Seq: a.Seq + 1, Tag: 1, Lines: []protocol.Line{{Slot: uint32(a.Time / 1000 / protocol.SlotSeconds), Count: 7}}}
	if a = say(report); a.Kind != protocol.KindAccepted {
		u.t.Errorf("license %s, %s: a report is answered %+v", id, way, a)
	}
	u.reported[id+"/"+way.String()] += 7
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
