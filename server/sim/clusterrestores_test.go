package sim

import (
	"math/big"
	"slices"

	"muster/engine"
	"muster/storage/cluster"
)

// Any nodes of any form of cluster are restored from snapshots, in any state. The others may be off, so that the
// cluster goes on without confirmed changes. At the end, an operator follows the manual. [HA-12]

// members are the machines whose data an operator keeps.
func (w *clusterWorld) members() []*clusterNode {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *clusterNode) bool { return n.ended || n.left })
}

// restoreBlindly restores some nodes, mostly such that they are a majority with those that were off since the snapshot.
// The remaining ones return later, with all changes.
func (w *clusterWorld) restoreBlindly(s story) {
	w.stories["restores "+w.form.String()]++
	w.stormy = w.r.IntN(3) == 0
	nodes := w.members()
	w.r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	split := 1 + w.r.IntN(2)*w.r.IntN(len(nodes))
	restored, rest := nodes[:split], nodes[split:]
	split = min(len(rest), max(0, (len(nodes)+1)/2-len(restored)))
	if w.r.IntN(5) == 0 {
		split = w.r.IntN(len(rest) + 1)
	}
	lagging, keepers := rest[:split], rest[split:]

	var snapshots []*clusterNode
	for _, n := range restored {
		snapshots = append(snapshots, n.copy())
		s.wait(w.r.IntN(2) * w.r.IntN(100))
	}
	for _, n := range lagging {
		w.takeAway(n)
	}
	w.holdElections(s, "elections before a restore")
	if slices.Contains(restored, w.leader()) {
		w.stories["restored leaders"]++
	}
	for _, n := range keepers {
		if w.r.IntN(6) > 0 {
			w.takeAway(n)
		}
	}
	s.wait(w.r.IntN(2) * w.r.IntN(100))
	w.restores++
	for i, n := range restored {
		if n.part != nil {
			n.crash()
		}
		n.putBack(snapshots[i])
	}
	w.writeOff()
	w.bringBack(lagging)
	w.holdElections(s, "elections after a restore")
	leader := w.leader()
	w.bringBack(keepers)
	s.wait(500)
	if leader != nil && !w.stormy && w.leader() == nil {
		w.stories["serving clusters that a returning node has stopped"]++
	}
}

// restoreMain restores the main of a pair to a recent snapshot. The standby returns with more changes, and is cut off
// again as soon as the main leads. A main that took a heartbeat for agreement would then go on alone.
func (w *clusterWorld) restoreMain(s story) {
	main := w.leader()
	standby := slices.DeleteFunc(w.members(), func(n *clusterNode) bool { return n == main })
	if main == nil || len(standby) != 1 {
		return
	}
	w.stories["restored mains"]++
	snapshot := main.copy()
	s.wait(50)
	w.network.isolate(w, standby[0], never)
	w.restores++
	if main.part != nil {
		main.crash()
	}
	main.putBack(snapshot)
	w.writeOff()
	s.wait(300)
	w.bringBack(standby)
	w.awaitLeader(s)
	w.network.isolate(w, standby[0], 100)
	s.wait(500)
}

// takeAway cuts a machine off from power or from the network, or suspends it, until bringBack.
func (w *clusterWorld) takeAway(n *clusterNode) {
	how := w.r.IntN(6)
	switch {
	case n.part == nil:
	case how == 0:
		n.stop()
	case how == 1:
		n.frozen = never
	case how > 2:
		n.crash()
	}
	n.off = never
	w.network.isolate(w, n, never)
}

func (w *clusterWorld) bringBack(nodes []*clusterNode) {
	for _, n := range nodes {
		n.off, n.frozen = 0, 0
	}
	w.network.heal()
	for _, n := range w.nodes {
		if n.off > never/2 {
			w.network.isolate(w, n, never)
		}
	}
}

// holdElections lets the cluster work for a while, and ends up to two terms.
func (w *clusterWorld) holdElections(s story, name string) {
	s.wait(w.r.IntN(700))
	for range w.r.IntN(3) {
		leader := w.leader()
		if leader == nil {
			return
		}
		w.stories[name]++
		switch w.r.IntN(3) {
		case 0:
			leader.stop()
		case 1:
			leader.crash()
		default:
			leader.endTerm()
		}
		s.wait(w.r.IntN(400))
	}
}

// mustKeepAll checks that each confirmed batch is served, or kept by a diverged node. Without a leader, the status
// has to name a node as the cause, and no node gives anything up.
func (w *clusterWorld) mustKeepAll(leader *clusterNode) {
	kept := new(big.Int)
	for _, n := range w.members() {
		if leader == nil || n == leader || n.file.diverged {
			_, all := n.onDisk()
			kept.Or(kept, all)
		}
	}
	if batch := w.ledger.missing(kept); batch > 0 {
		w.t.Fatalf("batch %d was confirmed, and is neither served nor kept by a diverged node", batch)
	}
	if new(big.Int).AndNot(&w.ledger.confirmed, kept).Sign() > 0 {
		w.stories["losses of the last changes before a power cut"]++
	}
	switch {
	case leader != nil, w.restores > 0 && !w.hasMajority():
	case w.restores > 0 && w.witnessIsAhead():
		w.stories["witnesses ahead of both full nodes"]++
	default:
		w.t.Fatal("no node leads, and none says why")
	}
}

// witnessIsAhead says whether the log of the witness begins after those of the full nodes. The status names that too.
func (w *clusterWorld) witnessIsAhead() bool {
	var first, newest uint64
	for _, n := range w.members() {
		switch {
		case n.file.diverged:
		case n.isWitness():
			first = n.log().First()
		default:
			newest = max(newest, n.store.Core.Index())
		}
	}
	return first > newest
}

// hasMajority says whether enough nodes are left to serve. The status names the others: they are outdated, have
// diverged, or are members only to a node that was restored.
func (w *clusterWorld) hasMajority() bool {
	isOut := func(n *clusterNode) bool { return n.file.diverged || n.file.outdated }
	sound := slices.DeleteFunc(w.members(), isOut)
	if len(sound) == 0 || w.form == mainStandby && len(sound) < len(sound[0].members.Nodes) {
		return false
	}
	for _, n := range sound {
		for _, voters := range [][]uint64{n.members.Group.Voters, n.members.Group.Before} {
			left := slices.DeleteFunc(slices.Clone(sound), func(m *clusterNode) bool { return !slices.Contains(voters, m.id) })
			if len(voters) > 0 && 2*len(left) <= len(voters) {
				return false
			}
		}
	}
	return true
}

// followManual ends a run with restores. The cluster imports the uses of diverged nodes; or one node goes on alone,
// and imports those of all others.
func (w *clusterWorld) followManual(s story, leader *clusterNode) {
	full := slices.DeleteFunc(w.members(), (*clusterNode).isWitness)
	others := slices.DeleteFunc(slices.Clone(full), func(n *clusterNode) bool { return !n.file.diverged })
	winner := leader
	switch {
	case leader == nil:
		w.stories["recoveries without a leader"]++
		winner = full[w.r.IntN(len(full))]
	case len(others) == 0:
		return
	case w.r.IntN(2) == 0:
		w.stories["promotions of a diverged node"]++
		winner = others[w.r.IntN(len(others))]
	default:
		w.stories["imports from a diverged node"]++
	}
	unanswered := 0
	if winner != leader {
		final, all := winner.onDisk()
		_, unanswered = w.ledger.uses(new(big.Int).AndNot(all, final))
		others = slices.DeleteFunc(full, func(n *clusterNode) bool { return n == winner })
		for _, n := range w.members() {
			if n != winner {
				n.switchOff()
			}
		}
		w.promoted++
		winner.goOnAlone()
		s.until(func() bool { return winner.leads > 0 })
		w.answerAll(s)
	}
	w.mustCarryOver(s, winner, others, unanswered)
}

// mustCarryOver imports the uses of some nodes, twice, and checks the sum. The manual names its limit, the reports
// without an answer: one that two histories have counted counts twice, and the winner takes its last ones as shared.
func (w *clusterWorld) mustCarryOver(s story, winner *clusterNode, others []*clusterNode, unanswered int) {
	served := batchesOf(winner.store.Core)
	kept, whole := new(big.Int).Set(served), true
	for _, n := range others {
		_, all := n.onDisk()
		kept.Or(kept, all)
		for range 2 {
			whole = winner.importFrom(s, n) && whole
		}
	}
	least, _ := w.ledger.uses(new(big.Int).Or(served, new(big.Int).And(kept, &w.ledger.owed)))
	least -= unanswered
	_, most := w.ledger.uses(kept)
	if !whole {
		w.stories["imports that may be short"]++
		least, _ = w.ledger.uses(served)
	}
	if uses := int(winner.uses()); uses < least || uses > most {
		w.t.Errorf("node %d counts %d uses after the import, want %d to %d", winner.id, uses, least, most)
	}
}

// importFrom is "muster cluster export" on another node, and "muster cluster import" on this one. whole is false if
// the import needs the operator's consent, since it may be short.
func (n *clusterNode) importFrom(s story, other *clusterNode) (whole bool) {
	wasOff := other.part == nil
	if wasOff {
		other.start()
	}
	history := other.part.History(other.members)
	file, whole, err := other.store.Uncounted(0, history.Fork(n.members.Part()))
	if err != nil {
		n.world.t.Fatal(err)
	}
	if file.Fork == 0 && other.members.Cluster == n.members.Cluster {
		// The export refuses, and says that the cluster lacks nothing unless memory was restored.
		if _, all := other.onDisk(); all.AndNot(all, batchesOf(n.store.Core)).Sign() > 0 {
			n.world.t.Fatalf("node %d has diverged, and can't tell where", other.id)
		}
		n.world.stories["nodes that have only met a diverged leader"]++
		file = engine.Uncounted{}
	}
	history.ForkTime = other.part.TimeOf(file.Fork)
	if whole && file.Fork > 0 && file.Fork < other.log().First() {
		n.world.stories["whole exports after a purge"]++
	}
	if wasOff {
		other.stop()
	}
	n.mustEdit(s, func(c *engine.Core) {
		members := must(cluster.ParseMembers(c.Object(membersAt)))
		whole = whole && n.part.CheckImport(members, history, file.Fork) == nil
		members.NoteImport(history, file.Fork)
		c.PutObject(membersAt, members.Encode())
		c.MergeLast(file.Last, file.Fork)
		c.Merge(file.Counts, file.Fork)
	})
	return whole
}
