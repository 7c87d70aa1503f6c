package sim

import (
	"iter"
	"slices"
	"testing"
)

// story lets the world go on while something happens to its machines.
type story struct {
	t    *testing.T
	step func()
}

// never is more steps than any run has.
const never = 1 << 30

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

// chooseStory begins a story, or makes one due that has to wait for a whole cluster. Those promise that nothing is
// lost, so they don't come after a blind restore.
func (w *clusterWorld) chooseStory() {
	switch k := w.r.IntN(5); {
	case !w.isFounded():
	case k == 0:
		w.tell(w.longBatch)
	case w.blind && w.form == mainStandby && k == 4 && w.restores == 0:
		w.tell(w.restoreMain)
	case w.blind && (k < 4 || w.restores > 0):
		if w.restores == 0 || w.r.IntN(3) == 0 {
			w.tell(w.restoreBlindly)
		}
	case w.form == threeNodes && w.r.IntN(3) > 0:
		w.due = []func(story, *clusterNode, *clusterNode, *clusterNode){w.cloneNode, w.cloneFirst}[w.r.IntN(2)]
	default:
		w.due = w.restoreNode
	}
}

// isFounded says whether all nodes have the cluster's first state, as they do after they have joined.
func (w *clusterWorld) isFounded() bool {
	return !slices.ContainsFunc(w.nodes, func(n *clusterNode) bool {
		return !n.isWitness() && (n.store == nil || n.store.Core.Object(batchesAt) == nil)
	})
}

// beginDue begins the story that is due, once all nodes take part and any majority can lead. Otherwise an outdated
// node could stop the cluster until an operator recovers it: restoreBlindly has those cases.
func (w *clusterWorld) beginDue() {
	leader := w.leader()
	if w.acked.index == 0 || leader == nil || leader.edit != nil || leader.doubts || !leader.knowsAllVoters() {
		return
	}
	if slices.ContainsFunc(w.nodes, (*clusterNode).lacksStart) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(w.nodes), func(n *clusterNode) bool { return n == leader })
	for _, n := range others {
		if !n.knowsAllVoters() || n.file.outdated || n.left || n.removed || n.frozen > 0 || !leader.knows(n.id) {
			return
		}
		if slices.ContainsFunc(others, func(other *clusterNode) bool { return !n.knows(other.id) }) {
			return // a real node would ask for newer members
		}
		if n.part.Term() > leader.part.Leading() { // it was replaced, and may not know of a change of members
			return
		}
	}
	for _, n := range others {
		n.edit = nil // from an earlier lead: it may remove a node that the story needs
	}
	w.network.heal()
	k, due := w.r.IntN(len(others)), w.due
	w.due = nil
	w.tell(func(s story) { due(s, leader, others[k], others[(k+1)%len(others)]) })
}

// tell begins a story. Meanwhile the operator does nothing else, and there are no other misfortunes unless it is stormy.
func (w *clusterWorld) tell(tale func(story)) {
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		tale(story{w.t, func() { yield(struct{}{}) }})
	})
	w.endStory = stop
	w.story = func() {
		if _, more := next(); !more {
			stop()
			w.story, w.stormy = nil, false
		}
	}
}

// longBatch stops a leader between deciding and proposing. Meanwhile the lead changes, and may return.
func (w *clusterWorld) longBatch(s story) {
	slow := w.leader()
	if slow == nil {
		return
	}
	w.stories["long batches"]++
	slow.stalls = true
	s.wait(w.r.IntN(50))
	if slow.part != nil {
		slow.endTerm()
	}
	s.wait(w.r.IntN(200))
	if leader := w.leader(); leader != nil && w.r.IntN(4) > 0 {
		leader.giveWay(func(next *clusterNode) bool { return next == slow })
	}
	s.wait(w.r.IntN(100))
	if slow.part != nil && slow.doubts && slow.leads == 0 && slow.part.Leading() > 0 {
		w.stories["long batches of a leader that was elected again"]++
	}
	slow.stalls = false
}
