package cluster_test

import "testing"

// A misplaced node lets another one be elected, unless it alone has the newest entries. [HA-1]
func TestMisplacedNodeIsElectedLast(t *testing.T) {
	for seed := range uint64(10) {
		n := threeVoters(t, seed)
		n.misplaced = 1
		misplaced := n.nodes[0]
		first, rest := n.runOnly(n.nodes...)
		if first == misplaced {
			t.Fatalf("seed %d: the misplaced node leads, want another one", seed)
		}
		n.propose()
		n.runOnly(first, misplaced)
		next, _ := n.runOnly(rest...)
		if next != misplaced {
			t.Fatalf("seed %d: node %d leads, want the only one with the newest entry", seed, misplaced.raft.Leader())
		}
	}
}
