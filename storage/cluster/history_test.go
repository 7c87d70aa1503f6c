package cluster_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/cryptotest"

	"muster/storage/cluster"
	"muster/storage/journal/simdisk"
)

// threeVoters starts a cluster.
func threeVoters(t *testing.T, seed uint64) *network {
	cryptotest.SetGlobalRandom(t, seed) // Raft's own chance
	n := &network{t: t, r: rand.New(rand.NewPCG(seed, 4)), cut: map[[2]uint64]bool{}, leaders: map[uint64]uint64{}}
	group := cluster.Group{Voters: []uint64{1, 2, 3}}
	for _, id := range group.Voters {
		m := &machine{net: n, id: id, disk: simdisk.New(), segment: 64 << 10, group: group}
		n.nodes = append(n.nodes, m)
		m.start()
	}
	return n
}

// runOnly lets some machines run for several elections' time. The others hang, and get no messages. It returns the
// machine that leads then, if any, and the rest.
func (n *network) runOnly(running ...*machine) (leader *machine, rest []*machine) {
	for _, from := range n.nodes {
		for _, to := range n.nodes {
			n.cut[[2]uint64{from.id, to.id}] = !slices.Contains(running, from) || !slices.Contains(running, to)
		}
	}
	for range 200 {
		for _, m := range running {
			m.raft.Tick()
			m.work()
		}
		for range 4 {
			n.deliver()
		}
	}
	for _, m := range running {
		if m.raft.Leading() != 0 {
			leader = m
		} else {
			rest = append(rest, m)
		}
	}
	return leader, rest
}

// A leader hangs and is replaced. A node is put back to a snapshot from before that election, and the old leader
// wakes up. The two are no majority. [HA-1]
func TestOutdatedNodeIgnoresReplacedLeader(t *testing.T) {
	n := threeVoters(t, 1)
	old, rest := n.runOnly(n.nodes...)
	node := rest[0]
	snapshot := node.disk.Clone()
	n.runOnly(rest...)
	node.disk = snapshot
	node.start()
	node.raft.Outdate()
	n.propose()
	leader, _ := n.runOnly(old, node)
	if leader != nil {
		t.Fatalf("node %d leads in term %d, want no leader before term %d", leader.id, old.raft.Term(), rest[1].raft.Term())
	}
	n.runOnly(n.nodes...)
	outdated, _ := node.raft.Outdated()
	if outdated {
		t.Error("the node is outdated after all nodes are back, want it to vote again")
	}
}

// A leader sends its whole state right after its election, before its reign is noted. A node that is only behind
// takes it. One with other final entries refuses it. [HA-1]
func TestStateOfNewLeader(t *testing.T) {
	n := threeVoters(t, 1)
	keeper, rest := n.runOnly(n.nodes...)
	snapshot := rest[0].disk.Clone()
	n.propose()
	n.runOnly(keeper, rest[0])
	rest[0].disk = snapshot
	rest[0].start()
	n.final = n.final[:1] // the two go on without the last entry
	leader, behind := n.runOnly(rest...)
	reigns := leader.raft.Reigns(nil)
	if !keeper.raft.Undoes(reigns, nil) {
		t.Errorf("a node gives up a final entry for a state with the reigns %v, want a refusal", reigns)
	}
	if behind[0].raft.Undoes(reigns, nil) {
		t.Errorf("a follower refuses a state with the reigns %v, want it taken", reigns)
	}
}

// Two nodes are put back to before an election, and elect another leader in the same term. Its log is a part of the
// first leader's log, since the first entry of a reign is always the same. Its state lacks the later entries. [HA-1]
func TestStateOfNewLeaderInUsedTerm(t *testing.T) {
	n := threeVoters(t, 1)
	snapshots := map[*machine]*simdisk.Disk{}
	for _, m := range n.nodes {
		snapshots[m] = m.disk.Clone()
	}
	keeper, rest := n.runOnly(n.nodes...)
	n.propose()
	n.runOnly(n.nodes...)
	for _, m := range rest {
		m.disk = snapshots[m]
		m.start()
	}
	n.final = nil
	clear(n.leaders)
	leader, behind := n.runOnly(rest...)
	if leader.raft.Term() != keeper.raft.Term() {
		t.Fatalf("the new leader has term %d, want term %d once more", leader.raft.Term(), keeper.raft.Term())
	}
	reigns := leader.raft.Reigns(nil)
	if !keeper.raft.Undoes(reigns, nil) {
		t.Errorf("a node gives up a final entry for a state with the reigns %v, want a refusal", reigns)
	}
	if behind[0].raft.Undoes(reigns, nil) {
		t.Errorf("a follower refuses a state with the reigns %v, want it taken", reigns)
	}
}
