package replica

import (
	"sync/atomic"

	"muster/storage/cluster"
)

// health is how a cluster is, as the node that leads it sees the others. It is looked at
// twice a second.
type health struct {
	nodes, voters, away, votersAway, behind, standby, term atomic.Uint64
	apart                                                  atomic.Int64 // milliseconds that the clocks are apart at most
	answer                                                 atomic.Int64 // milliseconds that the slowest node took to answer
	alone, led                                             atomic.Bool
}

// lookAtOthers brings it up to date.
func (r *Replica) lookAtOthers() {
	members, h := r.members.Load(), &r.health
	h.nodes.Store(uint64(len(members.Nodes)))
	h.voters.Store(uint64(len(members.Group.Voters)))
	r.with(func(m *cluster.Member) {
		h.alone.Store(m.Alone())
		m.Ask(func(x *cluster.Raft) {
			away, votersAway, behind := x.Others()
			if r.replacedBy.Load() != nil { // the cluster goes on without this node
				away, votersAway, behind = 0, 0, 0
			}
			h.away.Store(uint64(away))
			h.votersAway.Store(uint64(votersAway))
			h.behind.Store(behind)
			h.term.Store(x.Term())
			h.led.Store(x.Leader() != 0)
			standby, _ := members.Of(cluster.Standby)
			h.standby.Store(x.Lacks(standby.ID))
		})
	})
}
