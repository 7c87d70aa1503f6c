package replica

import (
	"strings"
	"testing"

	"muster/admin"
	"muster/storage/cluster"
)

// viewOf is a cluster of so many nodes, all well, that the first one leads.
func viewOf(nodes int) view {
	v := view{&admin.ClusterStatus{Leader: "a"}, &cluster.Members{Epoch: 1}, nil, nil}
	for i := range nodes {
		id, name := uint64(i+1), string(rune('a'+i))
		v.members.Nodes = append(v.members.Nodes, cluster.Node{ID: id, Name: name})
		v.members.Group.Voters = append(v.members.Group.Voters, id)
		v.Nodes = append(v.Nodes, admin.NodeStatus{Name: name, Reachable: true, Version: "0.3.0"})
	}
	return v
}

// What is wrong with a node is said, with what to do, and nothing that this node can't know. [HA-11]
func TestProblems(t *testing.T) {
	away := func(v view, nodes ...int) {
		for _, i := range nodes {
			v.Nodes[i].Reachable = false
		}
	}
	for name, x := range map[string]struct {
		change  func(view)
		want    string // in the problems; "": there are none
		without string
	}{
		"all is well":          {func(view) {}, "", ""},
		"a node is away":       {func(v view) { away(v, 2) }, "if one more node fails", "recover"},
		"a node is lost":       {func(v view) { away(v, 2) }, "muster cluster remove c", ""},
		"two are lost":         {func(v view) { away(v, 1, 2); v.Leader = "" }, "muster cluster recover", "muster cluster remove"},
		"it is cut off":        {func(v view) { away(v, 1, 2); v.Leader = "" }, "If the others reach each other, they serve devices", "devices are not served"},
		"the disk is full":     {func(v view) { v.Nodes[2].DiskLow = true }, "Node a serves devices meanwhile", "not served"},
		"all disks are full":   {func(v view) { v.Nodes[0].DiskLow = true }, "devices are not served", ""},
		"a clock is wrong":     {func(v view) { v.Nodes[2].ClockOffset = -1.5 }, "the clock of node c is -1.5 s off", "node a"},
		"its own is wrong":     {func(v view) { v.Nodes[1].ClockOffset, v.Nodes[2].ClockOffset = 5, 5 }, "the clock of node a is -5.0 s off", "node b"},
		"one of two is wrong":  {func(v view) { away(v, 2); v.Nodes[1].ClockOffset = 5 }, "the clocks of nodes a and b are 5.0 s apart", "off"},
		"a node is slow":       {func(v view) { v.Nodes[2].Behind = behindMuch + 1 }, "it catches up by itself", ""},
		"a license is not its": {func(v view) { v.Nodes[2].ForeignLicenses, v.Nodes[2].Server = []string{"L1", "L2"}, "UUID" }, "node c can't serve license L1 and L2", ""},
		"an upgrade goes on":   {func(v view) { v.Nodes[2].Version = "0.2.0" }, "", ""},
	} {
		v := viewOf(3)
		x.change(v)
		v.Survives = v.survives()
		got := strings.Join(v.problems(), "\n")
		if !strings.Contains(got, x.want) || (got == "") != (x.want == "") || x.without != "" && strings.Contains(got, x.without) {
			t.Errorf("%s: %q, want %q without %q", name, got, x.want, x.without)
		}
	}
	v := viewOf(3)
	v.Nodes[2].Version = "0.2.0"
	if notes := strings.Join(v.notes(), "\n"); !strings.Contains(notes, "node c runs version 0.2.0, and the leader 0.3.0") {
		t.Errorf("an upgrade under way: %q", notes)
	}
	v.members.Left = make([]cluster.Peer, 2)
	if notes := strings.Join(v.notes(), "\n"); !strings.Contains(notes, "went on without 2 nodes") || !strings.Contains(notes, "muster cluster export") {
		t.Errorf("after a recovery: %q", notes)
	}
}

// The status says how many more nodes may fail at this moment.
func TestSurvives(t *testing.T) {
	five := viewOf(5)
	joining := viewOf(5) // the last two have just joined, and don't vote yet
	joining.members.Group.Voters = []uint64{1, 2, 3}
	changing := viewOf(5) // a majority of the three is needed too until the change is ended
	changing.members.Group.Before = []uint64{1, 2, 3}
	witness := viewOf(3)
	witness.members.Nodes[2].Kind = cluster.Witness
	alone := viewOf(3)
	alone.members.Nodes[2].Kind, alone.Nodes[1].Reachable = cluster.Witness, false
	full := viewOf(3)
	full.Nodes[1].DiskLow, full.Nodes[2].DiskLow = true, true
	for name, x := range map[string]struct {
		view
		want int
	}{"the others' disks are full": {full, 0}, "five": {five, 2}, "joining": {joining, 1}, "changing": {changing, 1}, "witness": {witness, 1}, "one and a witness": {alone, 0}, "one": {viewOf(1), 0}} {
		if got := x.survives(); got != x.want {
			t.Errorf("%s: %d may fail, want %d", name, got, x.want)
		}
	}
}

// A main waits for a standby that is too old. That standby runs, so a promotion would be the wrong advice. [HA-13]
func TestOldStandbyIsToBeUpgraded(t *testing.T) {
	v := viewOf(2)
	v.Leader, v.members.Nodes[1].Kind, v.Nodes[1].Reachable = "", cluster.Standby, false
	v.infos = []nodeInfo{{}, {Version: "1.2.0", Level: 7}}
	if got := strings.Join(v.problems(), "\n"); !strings.Contains(got, "until you upgrade it") || strings.Contains(got, "promote") {
		t.Errorf("got %q, want the advice to upgrade", got)
	}
}
