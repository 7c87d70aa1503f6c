package replica_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/internal/testing/proof"
	"muster/server/replica"
	"muster/storage/cluster"
)

// fork leaves a change on one of three nodes alone, which is off. Another one was away, and the third was restored
// from a snapshot. These two serve. The keeper has seen more elections than they have.
func fork(t *testing.T) (keeper *member, rest []*member) {
	t.Helper()
	all := startThree(t)
	keeper, restored, away := all[0], all[1], all[2]
	tell(t, all, "old")
	proof.Until(t, "all have it", func() bool { return noted1(restored) == "old" && noted1(away) == "old" })
	away.end()
	old := copyOf(t, restored)
	for n := range 3 {
		restored.start()
		tell(t, all[:2], fmt.Sprint("kept ", n))
		proof.Until(t, "the keeper has it", func() bool { return noted1(keeper) == fmt.Sprint("kept ", n) })
		restored.end()
		proof.Until(t, "the keeper has no majority", func() bool { return !serves(keeper)() })
	}
	keeper.end()
	putBack(t, restored, old)
	restored.start()
	away.start()
	tell(t, all[1:], "without the kept ones")
	return keeper, all[1:]
}

// saysDiverged waits until the status of a node names one that has diverged, and does not call it replaceable.
func saysDiverged(t *testing.T, m *member, name string) {
	t.Helper()
	proof.Until(t, "node "+m.name+" says that "+name+" has diverged", func() bool {
		said := problems(t, m)
		return strings.Contains(said, name+" has confirmed changes that its cluster lacks") &&
			!strings.Contains(said, "cluster remove "+name)
	})
}

// The node with the only copy of some changes stays up with them, and the others go on. It can be promoted. [HA-12]
func TestOnlyCopyOfChangesIsKept(t *testing.T) {
	t.Parallel()
	for name, far := range map[string]bool{"entries": false, "a whole state": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			keeper, rest := fork(t)
			if far {
				leaveBehind(t, rest)
			}
			for range 2 { // it knows that after a restart too
				keeper.end()
				keeper.start()
				for _, m := range append(rest, keeper) {
					saysDiverged(t, m, keeper.name)
				}
			}
			leader := tell(t, rest, "they go on")
			if status := plane(leader).Status(t.Context()); status.Survives != 0 || status.Nodes[0].Role != admin.NodeDiverged {
				t.Errorf("%d nodes may fail, and the keeper is %s; want 0, and diverged", status.Survives, status.Nodes[0].Role)
			}
			if err := removeFrom(t, leader, keeper.name); err == nil || !strings.Contains(err.Error(), "stop it before") {
				t.Errorf("its removal: %v, want a refusal", err)
			}
			if err := plane(leader).Transfer(keeper.name); err == nil || !strings.Contains(err.Error(), "takes no part") {
				t.Errorf("a transfer to it: %v, want a refusal", err)
			}
			if _, err := plane(keeper).Promote(t.Context(), "test", 0); err != nil {
				t.Fatal(err)
			}
			proof.Until(t, "it serves alone", func() bool { return serves(keeper)() && !serves(rest[0])() && !serves(rest[1])() })
			if text := noted1(keeper); text != "kept 2" {
				t.Errorf("it has %q, want its own last change", text)
			}
		})
	}
}

// The node with the only copy returns while the others have no leader, and wins the election. So its voter is the one
// that diverges. That one can be promoted, and the winner's uses can be exported. [HA-12]
func TestKeeperWinsElection(t *testing.T) {
	t.Parallel()
	keeper, rest := fork(t)
	restored, voter := rest[0], rest[1]
	proof.Until(t, "the voter has it", func() bool { return noted1(voter) == "without the kept ones" })
	restored.end()
	voter.end()
	keeper.start()
	voter.start()
	saysDiverged(t, keeper, voter.name)
	restored.start()
	if _, err := plane(voter).Promote(t.Context(), "test", 0); err != nil {
		t.Fatal(err)
	}
	proof.Until(t, "it serves its changes", func() bool {
		return serves(voter)() && noted1(voter) == "without the kept ones"
	})
	proof.Until(t, "the winner gives way", func() bool { return strings.Contains(problems(t, keeper), "without this one") })
	u, err := plane(keeper).Uncounted(t.Context())
	if text := noted1(keeper); err != nil || u.Fork == 0 || text != "kept 2" {
		t.Errorf("the winner has %q, and exports from entry %d, %v; want its own last change and the fork", text, u.Fork, err)
	}
}

// An operator removes the node while it is off. It does not end with the advice to remove its data, and neither does a
// recovery give that advice. [HA-12]
func TestRemovedNodeKeepsOnlyCopy(t *testing.T) {
	t.Parallel()
	keeper, rest := fork(t)
	proof.Until(t, "it is removed", func() bool { return removeFrom(t, leaderOf(t, rest), keeper.name) == nil })
	mustRefuseRecovery := func(want string) {
		t.Helper()
		err := replica.Recover(t.Context(), keeper.config.Data, keeper.cluster, false)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a recovery beside the leader: %v, want %q", err, want)
		}
	}
	mustRefuseRecovery("start it as usual")
	keeper.start()
	saysDiverged(t, keeper, keeper.name)
	if u, err := plane(keeper).Uncounted(t.Context()); err != nil || u.Fork == 0 {
		t.Errorf("its export begins behind entry %d, %v; want the fork", u.Fork, err)
	}
	_, err := plane(keeper).Promote(t.Context(), "test", 0)
	if err == nil || !strings.Contains(err.Error(), "won't give way") {
		t.Errorf("its promotion beside the leader: %v, want a refusal", err)
	}
	keeper.end()
	mustRefuseRecovery("has confirmed changes")
}

// leaveBehind makes so many changes on two nodes that another one needs the whole state.
func leaveBehind(t *testing.T, nodes []*member) {
	t.Helper()
	for n := range 60 { // more than a segment of the log
		text := strings.Repeat(strconv.Itoa(n), 50<<10)
		tell(t, nodes, text)
		proof.Until(t, "both have it", func() bool { return noted1(nodes[0]) == text && noted1(nodes[1]) == text })
	}
	for range 2 { // each stop writes a checkpoint, and gives up what is older than the one before
		for _, m := range nodes {
			m.end()
			m.start()
			tell(t, nodes, "again")
		}
	}
}

// A main is restored, and its standby has more. The main does not serve, whether or not the standby can tell by its
// starts. The standby can be promoted, and the main can't. [HA-3] [HA-12]
func TestRestoredMainWaitsForPromotion(t *testing.T) {
	t.Parallel()
	for name, recent := range map[string]bool{"the standby starts late": false, "a recent snapshot": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			main, standby := startTwo(t, cluster.Standby)
			inStep := func() bool { s := plane(main).Status(t.Context()); return s.Leader == main.name && !s.Alone }
			proof.Until(t, "the standby is in step", inStep)
			old := copyOf(t, main)
			main.start()
			proof.Until(t, "the standby is in step again", inStep)
			tell(t, []*member{main}, "new")
			proof.Until(t, "the standby has it", func() bool { return noted1(standby) == "new" })
			main.end()
			standby.end()
			if recent {
				main.change(func(now map[string]any) {
					old.change(func(file map[string]any) { file["starts"] = now["starts"] })
				})
			}
			putBack(t, main, old)
			main.start()
			proof.Until(t, "the main is elected", func() bool { return main.node().Replica.Leading() != 0 })
			standby.start()
			proof.Until(t, "the main says what to do", func() bool {
				said := problems(t, main)
				return strings.Contains(said, "on node b") || strings.Contains(said, "on the other node")
			})
			stays(t, "the main does not serve", func() bool { return !serves(main)() })
			if _, err := plane(main).Promote(t.Context(), "test", time.Hour); err == nil {
				t.Fatal("the main can be promoted beside its standby")
			}
			if _, err := plane(standby).Promote(t.Context(), "test", time.Hour); err != nil {
				t.Fatal(err)
			}
			proof.Until(t, "the standby serves its changes", func() bool { return serves(standby)() && noted1(standby) == "new" })
		})
	}
}

// Both full nodes are restored, and the witness has more. It stays up, and can be replaced. [HA-2] [HA-12]
func TestWitnessKeepsChanges(t *testing.T) {
	t.Parallel()
	a, b, w := startTwoForWitness(t)
	full := []*member{a, b}
	stop := startWitness(t, w)
	proof.Until(t, "all nodes vote", func() bool { return plane(a).Status(t.Context()).Survives == 1 })
	b.end()
	old := copyOf(t, a)
	a.start()
	for n := range 2 { // the second one tells it that the first is final
		tell(t, full[:1], strconv.Itoa(n))
	}
	a.end()
	stop()
	putBack(t, a, old)
	a.start()
	b.start()
	tell(t, full, "without it")
	stop = startWitness(t, w)
	saysDiverged(t, a, w.name)
	tell(t, full, "they go on")
	stop()
	proof.Until(t, "it is removed", func() bool { return removeFrom(t, leaderOf(t, full), w.name) == nil })
}

// Both full nodes are restored to before the witness's log begins. The status says how they serve again. [HA-12]
func TestWitnessIsTooFarAhead(t *testing.T) {
	t.Parallel()
	a, b, w := startTwoForWitness(t)
	full := []*member{a, b}
	stop := startWitness(t, w)
	proof.Until(t, "all nodes vote", func() bool { return plane(a).Status(t.Context()).Survives == 1 })
	oldA, oldB := copyOf(t, a), copyOf(t, b)
	a.start()
	b.start()
	leaveBehind(t, full)
	proof.Until(t, "the witness gives up old entries", func() bool { return a.node().Replica.WitnessFirst() > 30 })
	a.end()
	b.end()
	putBack(t, a, oldA)
	putBack(t, b, oldB)
	a.start()
	proof.Until(t, "the status names the witness", func() bool {
		return strings.Contains(problems(t, a), "stop the witness")
	})
	stop()
	b.start()
	proof.Until(t, "a node serves, or the status advises a recovery", func() bool {
		return serves(a)() || serves(b)() || strings.Contains(problems(t, a), `"muster cluster recover" lets one`)
	})
}

// A node is removed, and then restored together with the leader. The third one has newer changes, and no longer knows
// the node that leads them. [HA-12]
func TestKeeperDoesNotKnowLeader(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	keeper, restored, removed := all[0], all[1], all[2]
	tell(t, all, "old")
	proof.Until(t, "all have it", func() bool { return noted1(restored) == "old" && noted1(removed) == "old" })
	removed.end()
	old := copyOf(t, restored)
	restored.start()
	for n := range 30 { // so that the keeper takes its own list of members for the newer one
		tell(t, all[:2], strconv.Itoa(n))
	}
	proof.Until(t, "it is removed", func() bool { return removeFrom(t, leaderOf(t, all[:2]), removed.name) == nil })
	tell(t, all[:2], "kept")
	proof.Until(t, "the keeper has it", func() bool { return noted1(keeper) == "kept" })
	keeper.end()
	restored.end()
	putBack(t, restored, old)
	restored.start()
	removed.start()
	proof.Until(t, "the removed node leads", func() bool {
		return tell(t, all[1:], "without it") == removed || plane(restored).Transfer(removed.name) == nil
	})
	keeper.start()
	saysDiverged(t, keeper, keeper.name)
	tell(t, all[1:], "they go on")
}

// A diverged node gets no entries, so entries for its purge would never end. [HA-12] [OPS-7]
func TestNoEntriesForThePurgeOfADivergedNode(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := leaderOf(t, all)
	for _, m := range without(all, leader) {
		m.end()
	}
	proof.Until(t, "the leader has no majority, so that each write fails", func() bool { return !serves(leader)() })
	for _, diverged := range []bool{false, true} {
		if writes := leader.node().Replica.AdvancePurgeOf(diverged) != nil; writes == diverged {
			t.Errorf("for a node with diverged = %t, it writes: %t; want %t", diverged, writes, !diverged)
		}
	}
}
