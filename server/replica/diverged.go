package replica

import (
	"errors"
	"fmt"

	"muster/storage/cluster"
)

// After a restore, a node may have confirmed changes that its cluster lacks: see [cluster.Raft.Diverge]. It is then in
// the state of a node that a later epoch has left behind. It keeps its changes and answers its operator, who
// promotes it or carries its uses over. [HA-12]

// diverged is what replaces such a node: its own cluster, in no later epoch.
var diverged = &replacement{}

// divergedText says what has happened to a node, and what can be done. It begins with the node's name.
func divergedText(name string, kind cluster.Kind, isPair bool) string {
	const cause = "has confirmed changes that its cluster lacks, as after a restore of another node, or was " +
		"away for too long to rule that out. It keeps them, and takes no part. "
	promote := `To go on with them, run "muster cluster promote" on node ` + name
	switch {
	case kind == cluster.Witness:
		return "the witness " + name + " " + cause + "A witness can't pass them on: start the other nodes, since " +
			"one may have them too. Then stop the witness, remove it, and join it again"
	case isPair:
		return "node " + name + " " + cause + promote
	}
	return "node " + name + " " + cause + promote + `. To keep only their uses, run "muster cluster export" there, ` +
		`and "muster cluster import" on a node that serves; then stop it, remove it, and join it again`
}

// divergedCost is what the promotion of a diverged node costs.
const divergedCost = "This node goes on alone, with its changes. The other nodes stop serving when they hear of it. " +
	"What was edited on them since the restore is lost. " + CarryOver + "."

// errRemovedPromotion refuses the promotion of a diverged node whose key the others have forgotten.
var errRemovedPromotion = errors.New("this node was removed, so the other nodes won't give way to it: they would " +
	`serve beside it. To keep its uses, run "muster cluster export" here, and "muster cluster import" on a node that ` +
	"serves. To give up all their changes since the restore instead, stop them for good, and promote this node again")

// whyOver says why this node no longer serves devices, and what can be done.
func (r *Replica) whyOver(by *replacement) string {
	if by != diverged {
		return by.String()
	}
	_, isPair := r.other()
	return divergedText(r.file.Name, cluster.Full, isPair)
}

// laterEpoch is the part that goes on without this node in a later epoch, nil if there is none.
func (r *Replica) laterEpoch() *replacement {
	if by := r.replacedBy.Load(); by != diverged {
		return by
	}
	return nil
}

// diverge implements [cluster.RaftConfig].Diverged.
func (r *Replica) diverge() {
	r.replacedBy.CompareAndSwap(nil, diverged)
	r.led(0)
	r.server.Log.Error(r.whyOver(diverged))
	go func() { // it may be the decider that waits
		if err := r.note(func(f *clusterFile) { f.Diverged = true }); err != nil {
			r.server.Log.Warn("the divergence could not be noted; the next start finds it again", "error", err)
		}
	}()
}

// diverge implements [cluster.RaftConfig].Diverged.
func (w *Witness) diverge() {
	w.log.Error(divergedText(w.Name, cluster.Witness, false))
	w.noteState()
}

// mayGiveUp is [cluster.Member.MayGiveUp].
func (r *Replica) mayGiveUp(leader uint64, askLeader func() ([]cluster.Reign, error)) error {
	err := cluster.ErrInDoubt
	r.with(func(m *cluster.Member) { err = m.MayGiveUp(leader, askLeader, r.members.Load().Reigns) })
	return err
}

// mayGiveUp is [cluster.Member.MayGiveUp].
func (w *Witness) mayGiveUp(leader uint64, askLeader func() ([]cluster.Reign, error)) error {
	members, _ := w.known()
	err := cluster.ErrInDoubt
	w.with(func(m *cluster.Member) { err = m.MayGiveUp(leader, askLeader, members.Reigns) })
	return err
}

// reignsOf asks the sender of a whole state for its reigns.
func reignsOf(askSender func() (nodeInfo, error)) func() ([]cluster.Reign, error) {
	return func() ([]cluster.Reign, error) {
		info, err := askSender()
		if err != nil {
			return nil, fmt.Errorf("its sender can't be asked for its history; it is tried again: %w", err)
		}
		return info.Reigns, nil
	}
}
