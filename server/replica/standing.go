package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"muster/engine"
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

// stands answers a node how it stands. The edit makes sure that this node leads, and that its list of
// members is the newest.
func (r *Replica) stands(key cluster.Key) (a joinAnswer) {
	if !r.leads.Load() {
		leader, ok := r.leader()
		if !ok || leader.ID == r.file.ID {
			return joinAnswer{Error: "the cluster has no leader at the moment; try again"}
		}
		return joinAnswer{Leader: &leader}
	}
	members, is := r.members.Load(), func(p cluster.Peer) bool { return p.Key == key }
	err := r.edit(func(core *engine.Core) (err error) {
		members, err = cluster.ParseMembers(core.Object(membersKey))
		return err
	})
	switch {
	case err != nil:
		a.Error = err.Error()
	case r.replacedBy.Load() != nil:
		a = joinAnswer{Standing: standsLeft, Over: r.replacedBy.Load()}
	case slices.ContainsFunc(members.Others(0), is): // this node too, which may ask itself after an election
		a.Standing = standsMember
	case members.HasLeft(key):
		self := r.self()
		a = joinAnswer{Standing: standsLeft, Over: &self}
	default:
		a.Standing = standsRemoved
	}
	return a
}

// askStanding asks a node for the standing of the node with this seed, and asks the leader too if the
// node names one. A node of an older release answers with an error.
func askStanding(ctx context.Context, seed []byte, to cluster.Peer) (a joinAnswer, err error) {
	return askLeader(ctx, seed, to, joinAsk{Stands: true})
}

// findStanding asks the others whether this node has a place among them, since it sees no leader.
func (r *Replica) findStanding(ctx context.Context) {
	for _, peer := range r.others.Load().Peers {
		short, cancel := context.WithTimeout(ctx, askTime)
		a, err := askStanding(short, r.file.Seed, peer)
		cancel()
		switch {
		case err != nil:
			continue
		case a.Standing == standsRemoved:
			r.removed()
		case a.Standing == standsLeft && a.Over != nil && a.Over.follows(r.members.Load()):
			_ = r.yield(*a.Over) // it is tried again
		}
		return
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
		return fmt.Errorf("node %d at %s leads the cluster, and nothing is lost: remove this node there and join it again; with --force this node takes over, and the others stop serving when they hear of it", peer.ID, peer.Address)
	}
	if !gone {
		run.Add(1)
		return nil
	}
	a, err := askStanding(ctx, f.Seed, peer)
	refused := refusal{}
	switch {
	case errors.As(err, &refused): // it may be starting, or of an older version
		return fmt.Errorf("the node at %s runs, and has not reported the state of this one yet (%w): wait until it is ready, for with it the cluster may go on; with --force this node takes over, and the others stop serving when they hear of it", peer.Address, refused)
	case err != nil:
		return nil // nothing answers there
	case a.Standing == standsMember:
		return errors.New("the cluster has a leader, and this node is a member: start it as usual")
	}
	return fmt.Errorf("the node at %s runs, and this one is no member of its cluster any more: remove the data directory, and join this machine again; with --force this node takes over, and the others stop serving when they hear of it", peer.Address)
}

// reignsOfOthers are those of the node that leads the others. It asks again while they may be electing it.
func (f clusterFile) reignsOfOthers(ctx context.Context) []cluster.Reign {
	for began := time.Now(); ; time.Sleep(tickOfHandOver) {
		answers := make(chan nodeInfo, len(f.Peers))
		for _, peer := range f.Peers {
			go func() {
				info, _ := ask(ctx, toAddress(peer, f.Seed))
				answers <- info
			}()
		}
		run := false
		for range f.Peers {
			info := <-answers
			if info.Leads {
				return info.Reigns
			}
			run = run || info.Version != ""
		}
		if !run || time.Since(began) > electionTime || ctx.Err() != nil {
			return nil
		}
	}
}

// Serves says whether this node is the one that devices should find.
func (r *Replica) Serves() bool {
	return r.leads.Load() && r.replacedBy.Load() == nil && !r.isRemoved.Load()
}
