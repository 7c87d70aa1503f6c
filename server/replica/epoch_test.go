package replica_test

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license/ledger"
	"muster/server"
	"muster/server/replica"
)

// stays fails if something does not hold for a while, in which a cluster elects several leaders.
func stays(t *testing.T, what string, f func() bool) {
	t.Helper()
	proof.Stays(t, what, 3*time.Second, f)
}

// Two of three nodes seem lost, and the third one is recovered. When the two get power again, they have a
// majority, and stop serving at the first contact. [HA-10]
func TestRecoveredNodeCounts(t *testing.T) {
	t.Parallel()
	all, last := recoverLast(t)
	var restores []ledger.Restore
	note := func(c *engine.Core) error { restores = c.Restores(); return nil }
	if err := last.node().Decider.Do(t.Context(), note); err != nil || len(restores) != 1 || restores[0].Backup == 0 {
		t.Errorf("statements are to say that the state of others is missing: %+v, %v", restores, err)
	}
	all[0].start()
	all[1].start()
	silent := func() bool {
		return !serves(all[0])() && !serves(all[1])() && all[0].node().Replica.Over() != "" && all[1].node().Replica.Over() != ""
	}
	proof.Until(t, "the others serve nobody", silent)
	stays(t, "one node serves", func() bool { return silent() && serves(last)() })
	if why := all[0].node().Replica.Over(); !strings.Contains(why, "node c at "+last.cluster.Address+" goes on without this one, in epoch 2") {
		t.Errorf("it says %q", why)
	}

	// The operator decides that one of the others counts, and that ends the epoch of the first.
	other := all[1]
	if err := replica.Recover(t.Context(), other.stopped(), other.cluster, false); err == nil || !strings.Contains(err.Error(), "goes on without this one") {
		t.Errorf("a node that others went on without recovers: %v", err)
	}
	if err := replica.Recover(t.Context(), other.config.Data, other.cluster, true); err != nil {
		t.Fatal(err)
	}
	other.start()
	proof.Until(t, "the other one serves", serves(other))
	if epoch := other.node().Replica.Members().Epoch; epoch != 3 {
		t.Errorf("it begins epoch %d after it has met epoch 2", epoch)
	}
}

func removeFrom(t *testing.T, leader *member, name string) error {
	edit := func(f func(*engine.Core) error) error { return leader.node().Decider.Do(t.Context(), f) }
	return plane(leader).Remove(admin.Edit(edit), name)
}

// ends waits until a node has ended by itself, and returns why.
func (m *member) ends() (err error) {
	m.t.Helper()
	select {
	case err = <-m.ended:
		m.ended = nil
	case <-time.After(time.Minute):
		m.t.Fatalf("node %s runs on", m.name)
	}
	return err
}

// A removed node ends by itself, also if it was off meanwhile, and can't be recovered beside the
// cluster. [HA-10]
func TestRemovedNodeEnds(t *testing.T) {
	for name, off := range map[string]bool{"while it runs": false, "while it is off": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			removedNodeEnds(t, off)
		})
	}
}

func removedNodeEnds(t *testing.T, off bool) {
	all := startThree(t)
	leader := leaderOf(t, all)
	gone := without(all, leader)[0]
	if off {
		gone.end()
	}
	proof.Until(t, "the node is removed", func() bool { return removeFrom(t, leader, gone.name) == nil })
	if off {
		if err := replica.Recover(t.Context(), gone.config.Data, gone.cluster, false); err == nil || !strings.Contains(err.Error(), "no member of its cluster any more") {
			t.Errorf("a node that was removed while it was off recovers: %v", err)
		}
		gone.start()
	}
	if err := gone.ends(); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
		t.Errorf("off %v: the removed node ends with %v", off, err)
	}
	if _, err := server.Open(gone.config); err == nil {
		t.Error("the removed node starts again")
	}
	if err := replica.Recover(t.Context(), gone.config.Data, gone.cluster, false); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
		t.Errorf("a removed node recovers: %v", err)
	}
	tell(t, without(all, gone), "served")
}

// A witness that comes back with an old node gives it no majority: both hear of the later epoch. [HA-10]
func TestWitnessOfOldEpochEnds(t *testing.T) {
	t.Parallel()
	a, b, w := startTwoForWitness(t)
	w.config.Metrics = freeport.Must(t)
	stop := startWitness(t, w)
	proof.Until(t, "all nodes vote", func() bool { return len(a.node().Replica.Members().Group.Voters) == 3 })
	closed, err := http.Get("http://" + w.config.Metrics + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer closed.Body.Close()
	if closed.StatusCode != http.StatusForbidden {
		t.Errorf("the metrics without metrics-open: %s, want 403", closed.Status)
	}
	tell(t, []*member{a, b}, "kept")
	proof.Until(t, "b has it", func() bool { return noted1(b) == "kept" })
	a.end()
	stop()
	if err := replica.Recover(t.Context(), b.stopped(), b.cluster, false); err != nil {
		t.Fatal(err)
	}
	b.start()
	proof.Until(t, "b serves alone", serves(b))
	w.config.Metrics, w.config.MetricsOpen = "127.0.0.1:0", true
	again, err := replica.OpenWitness(w.config.Witness())
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.Get(again.MetricsURL + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(answer.Body)
	if _ = answer.Body.Close(); err != nil || !strings.Contains(string(text), "\nmuster_cluster_voters 3\n") || !strings.Contains(string(text), "muster_cluster_info{") {
		t.Errorf("the witness can't be scraped: %v\n%s", err, text)
	}
	if err := again.Run(t.Context()); !errors.As(err, new(replica.EndedError)) {
		t.Errorf("the witness of the old epoch ends with %v", err)
	}
	if err := again.Close(); err != nil {
		t.Error(err)
	}
	if _, err := replica.OpenWitness(w.config.Witness()); !errors.As(err, new(replica.EndedError)) {
		t.Errorf("it starts again: %v", err)
	}
	a.start()
	proof.Until(t, "a gives up", func() bool { return a.node().Replica.Over() != "" })
	proof.Until(t, "b has told all", func() bool { return len(b.node().Replica.Members().Left) == 0 })
}

// A node gets another address while the cluster runs, and listens there after its next start. [HA-7]
func TestNodeMoves(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := leaderOf(t, all)
	moved := without(all, leader)[0]
	edit := func(f func(*engine.Core) error) error { return leader.node().Decider.Do(t.Context(), f) }
	move := func(address string) error { return plane(leader).Move(t.Context(), edit, moved.name, address) }
	if err := move(leader.cluster.Address); err == nil || !strings.Contains(err.Error(), "has the address") {
		t.Errorf("two nodes get one address: %v", err)
	}
	next := freeport.Must(t)
	err := move(next)
	for err != nil && strings.Contains(err.Error(), "is needed") { // another node was slow to answer
		err = move(next)
	}
	if err != nil {
		t.Fatal(err)
	}
	proof.Until(t, "the node knows its address", func() bool { return moved.node().Replica.Address() == next })
	moved.end()
	moved.start()
	proof.Until(t, "the others reach it there", func() bool {
		s := plane(leader).Status(t.Context())
		return len(s.Problems) == 0 && slices.ContainsFunc(s.Nodes, func(n admin.NodeStatus) bool { return n.Address == next && n.Reachable })
	})
	other := without(without(all, leader), moved)[0]
	other.end()
	if err := move(freeport.Must(t)); err == nil || !strings.Contains(err.Error(), "is needed") {
		t.Errorf("a node that is needed moves to where nothing answers: %v", err)
	}
}

// The node that leads hands over before it is removed. [HA-7]
func TestLeaderIsRemoved(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := leaderOf(t, all)
	err := removeFrom(t, leader, leader.name)
	for err != nil && strings.Contains(err.Error(), "is needed") { // another node was slow to answer
		err = removeFrom(t, leader, leader.name)
	}
	if !errors.Is(err, admin.ErrHandedOver) {
		t.Fatalf("the leader removes itself: %v", err)
	}
	rest := without(all, leader)
	proof.Until(t, "another one removes it", func() bool { return removeFrom(t, leaderOf(t, rest), leader.name) == nil })
	if err := leader.ends(); !errors.As(err, new(replica.EndedError)) {
		t.Errorf("it ends with %v", err)
	}
	tell(t, rest, "served")
}

// The status says in a number and in words how many nodes may fail. [HA-11]
func TestStatusSaysWhatItSurvives(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := leaderOf(t, all)
	says := func(survives int, words string) {
		t.Helper()
		var s admin.ClusterStatus
		proof.Until(t, words, func() bool {
			s = plane(leader).Status(t.Context())
			return s.Survives == survives && strings.Contains(s.Summary, words)
		})
		if len(s.Problems) > 0 != (survives == 0) {
			t.Errorf("%d more nodes may fail, and the status says %q, %q", survives, s.Summary, s.Problems)
		}
	}
	says(1, "one more node may fail")
	without(all, leader)[0].end()
	says(0, "no other node may fail")
}

// A node that is killed after the log has its new epoch, and before its file says so, goes on in that epoch: others
// that it left can still be brought in.
func TestKilledWhileItBegins(t *testing.T) {
	all := startThree(t)
	tell(t, all, "kept")
	last := all[2]
	proof.Until(t, "it has everything", func() bool { return noted1(last) == "kept" })
	all[0].end()
	all[1].end()
	if err := replica.Recover(t.Context(), last.stopped(), last.cluster, false); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(last.config.Data, replica.File)
	asked, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	last.start()
	proof.Until(t, "it serves alone", serves(last))
	first := last.node().Replica.Members()
	last.end()
	if err := os.WriteFile(file, asked, 0o600); err != nil {
		t.Fatal(err)
	}
	last.start()
	proof.Until(t, "it serves again", serves(last))
	if m := last.node().Replica.Members(); m.From != first.From || m.Epoch != first.Epoch || m.Since != first.Since {
		t.Errorf("it began again: %+v, and had %+v", m, first)
	}
	last.end()
}

// A leader without a majority may have been replaced, and then does not know new nodes. It must not end them. [HA-1]
func TestRemovalNeedsMajority(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	leader := tell(t, all, "first")
	r := leader.node().Replica
	if !r.CallsRemoved() {
		t.Error("a leader with a majority does not call an unknown node removed")
	}
	for _, m := range without(all, leader) {
		m.end()
	}
	if r.CallsRemoved() {
		t.Error("a leader without a majority calls an unknown node removed")
	}
}
