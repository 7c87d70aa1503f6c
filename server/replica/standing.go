package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"muster/storage/cluster"
)

// A node that was removed while it was off finds the others closing its connections. It can't tell that
// from a fault of the network, so it asks how it stands, by the way on which new nodes ask to join:
// there, unknown keys are answered too. The node that leads answers. [HA-10]

// standing is what the cluster says of one that asks.
type standing string

const (
	standsMember  standing = "member"
	standsRemoved standing = "removed" // or never was one
	standsLeft    standing = "left"    // a part of the cluster goes on without it
)

// EndedError is what a node ends with that has no place in its cluster any more. Starting it again does
// not help.
type EndedError struct{ error }

// errRemoved is why a node ends that is no member any more.
var errRemoved = errors.New("this node was removed from its cluster")

// stands answers a node how it stands. A removal is for good, and a replaced leader may not know a new node. So a
// majority confirms the list of members before that answer.
func (r *Replica) stands(key cluster.Key) joinAnswer {
	if !r.leads.Load() {
		leader, ok := r.leader()
		if !ok || leader.ID == r.file.ID {
			return joinAnswer{Error: "the cluster has no leader at the moment; try again"}
		}
		return joinAnswer{Leader: &leader}
	}
	if over := r.laterEpoch(); over != nil {
		return joinAnswer{Standing: standsLeft, Over: over}
	}
	stands := standingIn(r.members.Load(), key)
	if stands == standsRemoved {
		err := r.change(r.edit, func(m *cluster.Members, _ time.Time) ([]byte, error) {
			stands = standingIn(m, key)
			return nil, nil
		})
		if err != nil {
			return joinAnswer{Error: err.Error()}
		}
	}
	return joinAnswer{Standing: stands, Over: new(r.self())}
}

func standingIn(m *cluster.Members, key cluster.Key) standing {
	switch {
	case slices.ContainsFunc(m.Nodes, func(n cluster.Node) bool { return n.Key == key }):
		return standsMember
	case m.HasLeft(key):
		return standsLeft
	}
	return standsRemoved
}

// reigns are those of the cluster that has answered.
func (a joinAnswer) reigns() ([]cluster.Reign, error) {
	if a.Over == nil {
		return nil, nil
	}
	return a.Over.Reigns, nil
}

// askStanding asks a node for the standing of the node with this seed, and asks the leader too if the
// node names one.
func askStanding(ctx context.Context, seed []byte, to cluster.Peer) (a joinAnswer, err error) {
	return askLeader(ctx, seed, to, joinAsk{Stands: true})
}

// askOthers asks the other nodes for this one's standing, until one answers. Without an answer, it is empty.
func (r *Replica) askOthers(ctx context.Context) joinAnswer {
	for _, peer := range r.others.Load().Peers {
		short, cancel := context.WithTimeout(ctx, askTime)
		a, err := askStanding(short, r.file.Seed, peer)
		cancel()
		if err == nil {
			return a
		}
	}
	return joinAnswer{}
}

// findStanding finds out whether this node has a place among the others, since it sees no leader. If it has
// changes that they lack, it diverges: as a member too, because its own history may not know their leader.
func (r *Replica) findStanding(ctx context.Context) {
	switch a := r.askOthers(ctx); {
	case a.Standing == standsMember:
		_ = r.mayGiveUp(0, a.reigns) // it logs a divergence, and otherwise waits for the leader
	case a.Standing == standsRemoved && r.mayGiveUp(0, a.reigns) == nil:
		r.removed()
	case a.Standing == standsLeft && a.Over != nil && a.Over.follows(r.members.Load()):
		_ = r.yield(*a.Over) // it is tried again
	}
}

// removed ends this node, which is no member any more.
func (r *Replica) removed() { r.leave(errRemoved, func(f *clusterFile) { f.Removed = true }) }

// leave ends this node for good, and notes why.
func (r *Replica) leave(why error, change func(*clusterFile)) {
	if r.isRemoved.Swap(true) {
		return
	}
	r.server.Service.Suspend()
	go func() { // the decider writes the file, and may have called this
		select {
		case <-r.complete: // Join may find this out, before there is a decider
		case <-r.quit.Done():
			return
		}
		if err := r.note(change); err != nil {
			r.server.Log.Warn("the file that says who this node is could not be written", "error", err)
		}
		r.config.Again <- why
	}()
}

// electionTime is how long a majority of nodes may take to agree on a leader.
const electionTime = 5 * time.Second

// mayRecover asks all nodes that this one knows, and again while they may be electing a leader.
func (f clusterFile) mayRecover(ctx context.Context) error {
	for began := time.Now(); ; time.Sleep(tickOfHandOver) {
		run := atomic.Int32{}
		refused := make(chan error, len(f.Peers))
		for _, peer := range f.Peers {
			go func() { refused <- f.refuseRecovery(ctx, peer, &run) }()
		}
		for range f.Peers {
			if err := <-refused; err != nil {
				return err
			}
		}
		if nodes := len(f.Peers) + 1; 2*int(run.Load()) <= nodes || time.Since(began) > electionTime {
			return ctx.Err()
		}
	}
}

// refuseRecovery finds out whether a node is needed alone: not while another one leads, and not if the
// others have removed it. That they refuse it is no sign that they are gone. It counts those that run and do not lead.
func (f clusterFile) refuseRecovery(ctx context.Context, peer cluster.Peer, run *atomic.Int32) error {
	info, gone := isGone(ctx, toAddress(peer, f.Seed))
	if !gone && info.Leads {
		return fmt.Errorf("node %d at %s leads the cluster: start this node as usual, and see \"muster cluster status\"; with --force this node takes over, and the others stop serving when they hear of it", peer.ID, peer.Address)
	}
	if !gone {
		run.Add(1)
		return nil
	}
	a, err := askStanding(ctx, f.Seed, peer)
	refused := refusal{}
	switch {
	case errors.As(err, &refused): // it may be starting
		return fmt.Errorf("the node at %s runs, and has not reported the state of this one yet (%w): wait until it is ready, for with it the cluster may go on; with --force this node takes over, and the others stop serving when they hear of it", peer.Address, refused)
	case err != nil:
		return nil // nothing answers there
	case a.Standing == standsMember:
		return errors.New("the cluster has a leader, and this node is a member: start it as usual")
	}
	return fmt.Errorf("the node at %s runs, and this one is no member of its cluster any more: start it as usual, "+
		"and it says what to do with its data; with --force this node serves beside the others, so stop them first",
		peer.Address)
}

// GetsEntries says whether this node has a leader, or is one.
func (r *Replica) GetsEntries() bool {
	_, hasLeader := r.leader()
	return hasLeader && r.replacedBy.Load() == nil
}

// Serves says whether this node is the one that devices should find.
func (r *Replica) Serves() bool {
	return r.leads.Load() && r.replacedBy.Load() == nil && !r.isRemoved.Load()
}
