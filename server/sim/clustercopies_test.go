package sim

import (
	"iter"
	"maps"
	"slices"
	"testing"
	"time"

	"muster/engine"
	"muster/storage/cluster"
	"muster/storage/journal/simdisk"
)

// Machines are cloned, and put back to snapshots, at random moments. What the connections between nodes do about that
// is simulated here: see [cluster.Starts]. Starts, votes and logs are the real ones.

// nodeFile is what a machine keeps beside the state: which node it is, and whom it has met.
type nodeFile struct {
	starts   cluster.Starts
	met      map[uint64]int64 // the latest start of each other node
	outdated bool
}

func newNodeFile() nodeFile { return nodeFile{met: map[uint64]int64{}} }

// acked is the newest entry that was acknowledged to a leader.
type acked struct{ index, term uint64 }

// copy is the machine of a node once more, as after a power cut.
func (n *clusterNode) copy() *clusterNode {
	file := n.file
	file.met = maps.Clone(file.met)
	return &clusterNode{
		world: n.world, machine: len(n.world.nodes), id: n.id, members: n.members, joined: n.joined, file: file,
		disks: n.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Clone().Crash(n.world.r) }),
	}
}

// putBack replaces the files of a node that is off.
func (n *clusterNode) putBack(snapshot *clusterNode) {
	n.disks, n.members, n.file, n.seen = snapshot.disks, snapshot.members, snapshot.file, 0
}

// introduce notes a start, and says whether another process runs as the node and keeps its place.
func (n *clusterNode) introduce() (runs bool) {
	n.file.starts = n.file.starts.Next(time.Unix(0, n.world.now))
	for _, other := range n.world.nodes {
		if other.part == nil || other.id == n.id || n.world.network.isCut(n, other) {
			continue
		}
		runs = runs || other.speaksWithAnother(n) && n.misplaced()
		n.file.outdated = n.file.outdated || n.file.starts.Lack(other.file.met[n.id])
	}
	return runs
}

// speaksWithAnother says whether a node has a connection with another process that has the key of from.
func (n *clusterNode) speaksWithAnother(from *clusterNode) bool {
	other := n.peers[from.id]
	return other != nil && other != from && other.id == from.id && other.part != nil
}

// accepts says whether a node takes a message. Who sends it may have to end, or hear that it is outdated.
func (n *clusterNode) accepts(from *clusterNode) bool {
	switch {
	case !n.speaksWithAnother(from):
	case from.misplaced():
		from.stop()
		from.file.outdated = true
		return false
	case n.members.Needs(from.id, n.present()):
		n.tellOutdated(from)
		return false
	default:
		n.world.displaced++
	}
	n.peers[from.id] = from
	n.tellOutdated(from)
	n.file.met[from.id] = from.file.starts.Latest()
	return true
}

// tellOutdated outdates a process that lacks the latest start of its node.
func (n *clusterNode) tellOutdated(from *clusterNode) {
	if met := n.file.met[from.id]; from.file.starts.Lack(met) {
		from.file.starts = from.file.starts.With(met)
		from.part.Outdate()
	}
}

// lacksStart says whether a node will hear that it is outdated, since another one has met a copy of it.
func (n *clusterNode) lacksStart() bool {
	return slices.ContainsFunc(n.world.nodes, func(other *clusterNode) bool {
		return n.file.starts.Lack(other.file.met[n.id])
	})
}

// misplaced says whether the others can't reach a process at the address of its node.
func (n *clusterNode) misplaced() bool { return n.clone || n.world.network.closed[n.machine] > 0 }

// present are this node and those that it has connections with.
func (n *clusterNode) present() []uint64 {
	ids := []uint64{n.id}
	for id, other := range n.peers {
		if other.part != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// giveWay hands the lead of a misplaced node to one that is not.
func (n *clusterNode) giveWay() {
	for _, next := range n.world.nodes {
		canLead := next.part != nil && !next.isWitness() && !next.file.outdated && n.members.Votes(next.id)
		if canLead && next.id != n.id && !next.misplaced() {
			n.part.Transfer(next.id, 0)
			n.work()
			return
		}
	}
}

// connect has another node hear of this one, which may have nothing to say.
func (n *clusterNode) connect() {
	other := n.world.nodes[n.world.r.IntN(len(n.world.nodes))]
	if other.part != nil && other.id != n.id && other.knows(n.id) && !n.world.network.isCut(n, other) {
		other.accepts(n)
	}
}

// tendOutdated has a leader help nodes that lack changes: see [cluster.Raft.Outdated].
func (n *clusterNode) tendOutdated() (any bool) {
	next, give := uint64(0), false
	for _, other := range n.world.nodes {
		if other.part == nil || other == n {
			continue
		}
		is, stuck := other.part.Outdated()
		if any, give = any || is, give || stuck; !is {
			next = other.id
		}
	}
	if give && next != 0 {
		n.part.Transfer(next, 0)
	}
	return any
}

// story lets the world go on while something happens to its machines.
type story struct {
	t    *testing.T
	step func()
}

func (s story) wait(steps int) {
	for range steps {
		s.step()
	}
}

func (s story) until(ready func() bool) {
	s.t.Helper()
	for n := 0; !ready(); n++ {
		if s.step(); n == 5000 {
			s.t.Fatalf("the story still waits after %d steps, want it to go on", n)
		}
	}
}

// beginStory begins the story that is due, once all three nodes take part and any two are a majority. Otherwise an
// outdated node could stop the cluster until an operator recovers it. Meanwhile, there are no other misfortunes.
func (w *clusterWorld) beginStory() {
	leader := w.leader()
	if w.acked.index == 0 || leader == nil || leader.edit != nil || leader.doubts || !leader.knowsThreeVoters() {
		return
	}
	if slices.ContainsFunc(w.nodes, (*clusterNode).lacksStart) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(w.nodes), func(n *clusterNode) bool { return n == leader })
	for _, n := range others {
		if !n.knowsThreeVoters() || n.file.outdated || n.left || n.removed || n.frozen > 0 || !leader.knows(n.id) {
			return
		}
		if !n.knows(others[0].id) || !n.knows(others[1].id) { // a real node would ask for newer members
			return
		}
		if n.part.Term() > leader.part.Leading() { // it was replaced, and may not know of a change of members
			return
		}
	}
	for _, n := range others {
		n.edit = nil // from an earlier lead: it may remove a node that the story needs
	}
	w.network.heal()
	k, tell := w.r.IntN(2), w.due
	w.due = nil
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		tell(story{w.t, func() { yield(struct{}{}) }}, leader, others[k], others[1-k])
	})
	w.endStory = stop
	w.story = func() {
		if _, more := next(); !more {
			stop()
			w.story = nil
		}
	}
}

const never = 1 << 30

// cloneNode has a copy of a node's machine start while the node restarts, and the third one is off. Then the copy goes, the
// leader loses power, and the third one is back.
func (w *clusterWorld) cloneNode(s story, _, node, third *clusterNode) {
	w.clones++
	third.crash()
	third.off = never
	node.stop()
	copied := node.copy()
	copied.clone = true
	node.off, copied.off = w.r.IntN(500), w.r.IntN(100) // the copy needs longer, since no node connects to it
	w.nodes = append(w.nodes, copied)
	s.until(func() bool { return node.file.outdated || copied.file.outdated })
	s.wait(100 + w.r.IntN(300))
	if copied.part != nil {
		copied.crash()
	}
	w.nodes = w.nodes[:copied.machine]
	s.wait(w.r.IntN(2) * w.r.IntN(100))
	if leader := w.leader(); leader != nil {
		leader.crash()
		leader.off = 200 + w.r.IntN(400)
	}
	third.off = 0
	s.wait(500)
}

// cloneFirst starts a copy of a node's machine before the original, and the leader loses power. Devices are served by
// the third node. The original takes its place back once the former leader runs again.
func (w *clusterWorld) cloneFirst(s story, leader, node, third *clusterNode) {
	w.clones++
	w.cancelDiskFaults()
	node.stop()
	copied := node.copy()
	copied.clone, node.off = true, never
	w.nodes = append(w.nodes, copied)
	s.until(func() bool { return leader.peers[node.id] == copied && third.peers[node.id] == copied })
	s.wait(w.r.IntN(200))
	s.until(func() bool { return leader.part != nil && copied.knowsThreeVoters() && !copied.file.outdated })
	leader.crash()
	leader.off = never
	s.until(func() bool { return third.part != nil && third.leads > 0 })
	node.off, leader.off = w.r.IntN(200), w.r.IntN(200)
	s.until(func() bool { return copied.part == nil && node.part != nil && !node.file.outdated })
	w.nodes = w.nodes[:copied.machine]
}

// cancelDiskFaults takes back the faults that a misfortune has scheduled, for a story that needs its nodes to run.
func (w *clusterWorld) cancelDiskFaults() {
	for _, n := range w.nodes {
		n.disks.journal.PowerOffAt(0)
		n.disks.state.FailAt(simdisk.OpWrite, 0, nil)
	}
}

// knowsThreeVoters says whether a node runs, and any two nodes are a majority to it.
func (n *clusterNode) knowsThreeVoters() bool {
	return n.part != nil && len(n.members.Group.Voters) == 3 && len(n.members.Group.Before) == 0
}

// restoreNode puts a node back to a snapshot while the others run. Then the leader loses power. Only the leader knows
// what the node had acknowledged, so it runs until the node has noticed the loss. restoreBlindly has the other case.
func (w *clusterWorld) restoreNode(s story, leader, node, _ *clusterNode) {
	w.restored++
	w.cancelDiskFaults()
	leader.frozen = 0
	snapshot := node.copy()
	s.wait(w.r.IntN(600))
	if node.part == nil || w.leader() == nil || w.leader() == node {
		return
	}
	had := node.store.Log.Last()
	node.crash()
	node.putBack(snapshot)
	s.until(func() bool { return node.part != nil && (node.file.outdated || node.store.Log.Last() >= had) })
	if leader := w.leader(); leader != nil {
		leader.crash()
		leader.off = w.r.IntN(400)
	}
	s.wait(500)
}

// restoreBlindly puts a node back to a snapshot that forms a majority with one which was off: they can't know what they lack.
// The former leader returns later, with all changes.
func (w *clusterWorld) restoreBlindly(s story, leader, node, third *clusterNode) {
	snapshot := node.copy()
	third.crash()
	third.off = never
	s.wait(w.r.IntN(600))
	if leader != w.leader() || node.part == nil {
		third.off = 0
		return
	}
	leader.crash()
	node.crash()
	node.putBack(snapshot)
	w.keeper, w.keeperKnew, leader.off, third.off = leader, 0, never, 0
	s.wait(w.r.IntN(1500))
	leader.off = 0
	s.wait(1000)
	if w.forked == 0 {
		w.keeper = nil
	}
}

// lacks says whether a node that begins to lead in a term lacks what was acknowledged. An earlier leader may hear late
// that it was elected.
func (n *clusterNode) lacks(a acked, leads uint64) bool {
	if a.index == 0 || leads < a.term && n.world.keeper == nil {
		return false
	}
	log := n.store.Log
	term, err := log.Term(a.index)
	return a.index > log.Last() || err == nil && term != a.term
}

// leadsWithout is a leader that lacks what was acknowledged: another node has to keep it.
func (w *clusterWorld) leadsWithout(n *clusterNode) {
	if w.keeper == nil {
		w.t.Fatalf("node %d leads, and lacks entry %d of term %d, which was acknowledged", n.id, w.acked.index, w.acked.term)
	}
	w.fork(n.store.Log.Last())
}

// fork has other devices go on, with a cluster that has only the entries up to last of what was acknowledged.
func (w *clusterWorld) fork(last uint64) {
	w.acked, w.term = acked{}, 0 // the cluster has lost the later terms too, and may use them again
	if w.forked > 0 {
		return
	}
	w.forked, w.before = last, w.devices
	clear(w.pages)
	w.devices = w.newDevices(100)
	for _, n := range w.nodes {
		n.inbox = nil
	}
}

// keeps has a node that was to give up final changes go on alone with them, and looks whether it has them all.
func (w *clusterWorld) keeps(n *clusterNode) {
	if n != w.keeper && w.forked > 0 && w.keeper.part != nil && w.keeper.part.Leads() {
		w.kept++ // the keeper was elected for its later term, so this node keeps the changes since the fork
		n.switchOff()
		return
	}
	if n != w.keeper {
		w.t.Fatalf("node %d says that its cluster lacks changes", n.id)
	}
	w.fork(1) // a leader of the others may not have decided anything yet
	w.kept++
	n.goOnAlone()
	made, acked := 0, 0
	for _, d := range w.before {
		made, acked = made+d.made, acked+d.acked
	}
	if uses := int(n.uses()); uses < acked || uses > made {
		w.t.Errorf("node %d has kept %d uses, of %d that were acknowledged and %d that were made", n.id, uses, acked, made)
	}
}

// isForked says whether the story has ended with a cluster that lacks changes. Operators would go on from there.
func (w *clusterWorld) isForked() bool {
	if w.forked == 0 || w.kept == 0 && w.story != nil {
		return false
	}
	if w.kept == 0 && w.keeperKnew > w.forked {
		w.t.Errorf("node %d has given up entries up to %d, which it knew to be final", w.keeper.id, w.keeperKnew)
	}
	return true
}

// uses are those that a node counts.
func (n *clusterNode) uses() (sum uint64) {
	for _, item := range n.store.Core.Catalog().Items {
		if item != nil {
			sum += item.Usage.Uses.Load()
		}
	}
	return sum
}

// reign is that of the node, whose next entry notes it.
func (n *clusterNode) reign(core *engine.Core) cluster.Reign {
	r := n.part.Reign()
	if r.Index == 0 {
		r.Index, r.Time = core.Index(), core.UnixNano()
	}
	return r
}
