package cluster_test

import (
	"errors"
	"slices"
	"testing"

	"muster/storage/cluster"
)

// reign is one that began with an entry, on the side of a cluster that the time stands for.
func reign(term, began uint64, side int64) cluster.Reign {
	return cluster.Reign{Term: term, Began: began, Index: began + 1, Time: side}
}

func history(last uint64, reigns ...cluster.Reign) cluster.History {
	return cluster.History{Part: cluster.Part{Cluster: "c", Reigns: reigns}, Final: last, Last: last}
}

// An import that may lack uses is known as such. [HA-12] [OPS-10]
func TestCheckImport(t *testing.T) {
	n := threeVoters(t, 1)
	n.runOnly(n.nodes...)
	n.propose()
	leader, _ := n.runOnly(n.nodes...)
	fork, _ := leader.raft.Final()
	common := reign(1, 1, 1)
	serving := cluster.Members{Cluster: "c", Reigns: []cluster.Reign{common, reign(2, fork+1, 2)}}
	first := history(50, common)
	first.ForkTime = leader.raft.TimeOf(fork)
	if first.ForkTime == 0 || first.Fork(serving.Part()) != fork {
		t.Fatalf("the fork is %d at the time %d, want entry %d with its time", first.Fork(serving.Part()), first.ForkTime, fork)
	}
	withMemory := first
	withMemory.ForkTime++
	serving.NoteImport(first, fork)
	serving.NoteImport(history(30, common), fork) // a node that was behind

	for name, c := range map[string]struct {
		history cluster.History
		fork    uint64
		want    error
	}{
		"the same file again":              {first, fork, nil},
		"a node that was ahead":            {history(70, common, reign(2, 51, 3)), fork, nil},
		"another history from the fork":    {history(70, common, reign(2, fork+1, 4)), fork, cluster.ErrOtherHistory},
		"one that parted from it later":    {history(70, common, reign(2, 40, 4)), fork, cluster.ErrOtherHistory},
		"totals, although there is a fork": {first, 0, cluster.ErrForkUnknown},
		"totals without a common reign":    {history(70, reign(1, 1, 9)), 0, cluster.ErrNotComparable},
		"another entry at the fork":        {withMemory, fork, cluster.ErrEarlierFork},
	} {
		if err := leader.raft.CheckImport(&serving, c.history, c.fork); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

// A node keeps its changes if the leader has forgotten the reigns that they are from. [HA-12] [OPS-10]
func TestForgottenReigns(t *testing.T) {
	n := threeVoters(t, 1)
	n.runOnly(n.nodes...)
	n.propose()
	node, _ := n.runOnly(n.nodes...)
	known := node.raft.Reigns(nil)
	leader := cluster.Members{Reigns: slices.Clone(known)}
	for later := uint64(1); later <= cluster.ReignsKept; later++ {
		leader.NoteReign(reign(known[0].Term+later, 100*later, 2))
		if keeps := node.raft.Undoes(leader.Reigns, known); keeps != (later == cluster.ReignsKept) {
			t.Fatalf("after %d changes of the leader, the node keeps its state: %v", later, keeps)
		}
	}
}
