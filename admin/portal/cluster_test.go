package portal

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/engine"
	"muster/license"
)

// fakeCluster is a cluster of two whose nodes can move.
type fakeCluster struct {
	admin.Cluster
	moved, removed string
	asOf           time.Time
}

func (*fakeCluster) Follows() bool { return false }

func (c *fakeCluster) AsOf() time.Time { return c.asOf }

func (*fakeCluster) FindDevices(context.Context) []string { return nil }

func (*fakeCluster) Status(context.Context) admin.ClusterStatus {
	return admin.ClusterStatus{Clustered: true, Leader: "one", Nodes: []admin.NodeStatus{{Name: "one", Devices: "one:4808", Role: admin.NodeLeads}, {Name: "two", Devices: "two:4808", Role: admin.NodeFollows}}}
}

func (c *fakeCluster) Move(_ context.Context, edit admin.Edit, name, address string) error {
	if address == "nowhere" {
		return errors.New("that is no address")
	}
	c.moved = name + " to " + address
	return edit(func(*engine.Core) error { return nil })
}

func (c *fakeCluster) Remove(edit admin.Edit, name string) error {
	c.removed = name
	return edit(func(*engine.Core) error { return nil })
}

func (*fakeCluster) Invite(edit admin.Edit) (admin.Invitation, error) {
	return admin.Invitation{}, edit(func(*engine.Core) error { return nil })
}

// Machines are replaced one after the other. The last one that license keys lead to stays until they were shown
// again. [PRJ-3]
func TestLastNodeOfKeysStays(t *testing.T) {
	b, project := stocked(t)
	show := func() { b.call("GET", "projects/"+project+"/key", nil, nil) }
	b.Nodes = []license.Address{{Transport: "tcp", HostPort: "one:4808"}}
	show()
	b.Nodes = append(b.Nodes, license.Address{Transport: "tcp", HostPort: "two:4808"})
	v := b.as(access.RoleAdmin)
	v.post("/cluster/nodes/one/remove").has("Node one is the only one that the license keys of " + project + " lead to")
	if b.cluster.removed != "" {
		t.Errorf("node %s is removed", b.cluster.removed)
	}
	show()
	if g := v.post("/cluster/nodes/one/remove"); g.status != 303 || b.cluster.removed != "one" {
		t.Errorf("%d: node %q is removed", g.status, b.cluster.removed)
	}
}

// An operator gives a node another address on the page of the cluster. [HA-7]
func TestNodeMovesByForm(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	v.page("/cluster").has(`action="cluster/address"`)
	if g := v.post("/cluster/address", "name", "two", "address", "nowhere"); g.status != 409 {
		t.Errorf("no address: %d", g.status)
	} else {
		g.has("That is no address", "nowhere")
	}
	if g := v.post("/cluster/address", "name", "two", "address", " two.example.com:4809 "); g.status != 303 || b.cluster.moved != "two to two.example.com:4809" {
		t.Errorf("%d: moved %q", g.status, b.cluster.moved)
	}
	b.as(access.RoleViewer).page("/cluster").lacks("cluster/address")
}

// Each page says once which license keys that were given out lack a node, or have an old port of one, until
// they were shown again. [PRJ-3]
func TestOldKeysOnEveryPage(t *testing.T) {
	b, project := stocked(t)
	one, two := license.Address{Transport: "tcp", HostPort: "one:4808"}, license.Address{Transport: "tcp", HostPort: "two:4808"}
	b.Nodes = []license.Address{one, two}
	v := b.as(access.RoleViewer)
	show := func() { b.call("GET", "projects/"+project+"/key", nil, nil) }
	says := func(node string) {
		t.Helper()
		for _, path := range append(pagesOf(project), "/cluster") {
			g := v.page(path)
			if node == "" {
				g.lacks("The license keys of")
			} else if n := strings.Count(g.body, "The license keys of "+project+" do not have "+node); n != 1 {
				t.Errorf("%s says %d times that keys lack %s", path, n, node)
			}
		}
	}
	show()
	says("")
	b.Nodes = []license.Address{one, two, {Transport: "tcp", HostPort: "three:4808"}}
	says("tcp://three:4808")
	show()
	says("")
	b.Nodes[1].HostPort = "two:4444"
	says("tcp://two:4444")
	show()
	says("")
}

// Every page of a node that sees no leader says until when its numbers hold, in the visitor's time zone. [HA-7]
func TestPagesWithoutLeader(t *testing.T) {
	b, _ := stocked(t)
	v := b.as(access.RoleViewer)
	v.get("/items").lacks("no leader")
	b.cluster.asOf = time.Date(2026, 11, 23, 11, 58, 30, 0, time.UTC)
	v.get("/items").has("Data as of 2026-11-23 11:58:30 UTC: this node has seen no leader since")
}
