package replica

import (
	"muster/engine/catalog"
	"muster/storage/cluster"
)

// OneMore makes an invitation for one new node.
func (r *Replica) OneMore() (string, error) {
	invitation, err := r.invite(r.edit)
	return invitation.String(), err
}

// Members are the nodes of its cluster. Not to be changed.
func (r *Replica) Members() *cluster.Members { return r.members.Load() }

// WhileHandingOver calls f while the node decides nothing, since another one is to lead. None
// takes over, and it goes on.
func (r *Replica) WhileHandingOver(f func()) {
	r.stopDeciding()
	f()
	r.goOn()
}

// WhileOnlyElected calls f while the node is elected and does not lead yet.
func (r *Replica) WhileOnlyElected(f func()) {
	r.StopLeading()
	f()
	r.goOn()
}

// Others says whether Raft knows of nodes that are away or behind.
func (r *Replica) Others() (some bool) {
	r.with(func(m *cluster.Member) {
		m.Ask(func(x *cluster.Raft) {
			away, _, behind := x.Others()
			some = away > 0 || behind > 0
		})
	})
	return some
}

// Over says why the node no longer serves devices, "" if it may.
func (r *Replica) Over() string {
	if over := r.replacedBy.Load(); over != nil {
		return over.String()
	}
	return ""
}

// MainRecord is what a standby knows of its main.
func (r *Replica) MainRecord() mainRecord { return *r.pair.known.Load() }

// RenewStart notes a further start.
func (r *Replica) RenewStart() { r.renewStart() }

// Address is where the other nodes reach this one.
func (r *Replica) Address() string { return *r.address.Load() }

// MayJoin says whether a node of a level may join.
func (r *Replica) MayJoin(of catalog.Level) error {
	return r.mayJoin(joinAsk{Name: "d", Level: of})
}

// Term is the node's term of Raft.
func (r *Replica) Term() (term uint64) {
	r.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { term = x.Term() }) })
	return term
}

// Leading is [cluster.Raft.Leading].
func (r *Replica) Leading() (term uint64) {
	r.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { term = x.Leading() }) })
	return term
}

// Elect asks Raft to pass the lead to a node, without this node's decider. It says whether that node leads.
func (r *Replica) Elect(next *Replica) bool {
	r.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { x.Transfer(next.file.ID, 0) }) })
	return next.Leading() != 0
}

// CallsRemoved says whether this node answers an unknown one that it was removed.
func (r *Replica) CallsRemoved() bool { return r.stands(cluster.Key{1}).Standing == standsRemoved }

// WitnessFirst is the entry after which the log of the witness begins.
func (r *Replica) WitnessFirst() (first uint64) {
	for _, info := range r.view(r.quit).infos {
		first = max(first, info.First)
	}
	return first
}

// AdvancePurgeOf acts on the status of a node that waits for entries to finish a purge.
func (r *Replica) AdvancePurgeOf(diverged bool) error {
	return r.advancePurges(map[uint64]nodeInfo{1: {Purging: true, Diverged: diverged}})
}
