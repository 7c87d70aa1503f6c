package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Raft counts on what a node has acknowledged. When a node is restored from a snapshot, and forms a majority with one
// that was away, the cluster goes on without final changes, and may use their terms again. A node that still has these
// changes has diverged: it keeps them, and takes no part any more. [HA-12]
//
// To find that out, a leader names one of its entries in each heartbeat and before all entries that it sends. It adds
// the entry's time, since two leaders of the same term make their entries at different times.

// ErrDiverged refuses a whole state on a node that has diverged.
var ErrDiverged = errors.New("this node keeps confirmed changes that its cluster lacks")

// Diverged says whether the node keeps changes that its cluster lacks.
func (r *Raft) Diverged() bool { return r.diverged }

// Diverge ends the node's part in the cluster, because a leader lacks its changes. If the node leads or follows another
// one, it goes on: then that leader is the one to diverge.
func (r *Raft) Diverge(leader uint64) {
	known := r.node.BasicStatus().Lead
	if r.diverged || known != 0 && known != leader {
		return
	}
	r.diverged, r.leader = true, 0
	if r.config.Diverged != nil {
		r.config.Diverged()
	}
}

// mark identifies an entry.
type mark struct {
	index, term uint64
	// times are those of Raft.times. There are none if the entry is not kept any more.
	times []byte
}

// timeMark identifies an entry by its own time alone.
func timeMark(index, term uint64, time int64) mark {
	return mark{index, term, binary.LittleEndian.AppendUint64(nil, uint64(time))}
}

// times is the time of an entry. All entries without content have the time 0, so that of the last content follows it.
func (r *Raft) times(index uint64) (times []byte) {
	log := r.config.Log
	for _, of := range slices.Compact([]uint64{index, log.LastContent(index)}) {
		time, err := log.Time(of)
		if err != nil {
			break
		}
		times = binary.LittleEndian.AppendUint64(times, uint64(time))
	}
	return times
}

// latest is the last one of some times, 0 if there is none.
func latest(times []byte) int64 {
	if len(times) < 8 {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(times[len(times)-8:]))
}

// nameEntry makes a leader's message name an entry: the one before its entries, or the last final one. Raft does not
// read these fields of a heartbeat.
func (r *Raft) nameEntry(m *pb.Message) {
	if m.GetType() == pb.MsgHeartbeat {
		index, term := r.Final()
		m.Index, m.LogTerm = &index, &term
	}
	// The next leader may have replaced the entry since Raft made the message.
	if term, err := r.config.Log.Term(m.GetIndex()); err == nil && term == m.GetLogTerm() {
		m.Context = r.times(m.GetIndex())
	}
}

// hasMore says whether a follower claims more entries than this leader has. It has not compared them with those
// that it was sent, so Raft must not count on it.
func (r *Raft) hasMore(m *pb.Message) bool {
	isAnswer := r.leads && m.GetType() == pb.MsgAppResp && m.GetTerm() == r.state.Term
	return isAnswer && !m.GetReject() && m.GetIndex() > r.config.Log.Last()
}

// contradicts says whether a message shows that its sender has another history than this node. A leader of an earlier
// term may have entries that were replaced, so only its final ones count.
func (r *Raft) contradicts(m *pb.Message) bool {
	named := mark{m.GetIndex(), m.GetLogTerm(), m.GetContext()}
	if m.GetType() == pb.MsgHeartbeat {
		return r.hasOther(named)
	}
	if m.GetType() != pb.MsgApp || m.GetTerm() < r.state.Term {
		return false
	}
	if r.hasOther(named) {
		return true
	}
	for i, e := range m.GetEntries() {
		if e.GetIndex() > r.config.Log.Last() { // mostly the first one
			break
		}
		sent := fromRaft(m.GetEntries()[i : i+1])[0]
		c, err := sent.Content()
		if err == nil && r.hasOther(timeMark(sent.Index, sent.Term, c.Time)) {
			return true
		}
	}
	return false
}

// hasOther says whether an entry can't be part of this node's history.
func (r *Raft) hasOther(e mark) bool {
	final, finalTerm := r.Final()
	switch {
	case e.index == 0:
		return false
	case e.index <= final && e.term > finalTerm, e.index >= final && e.term < finalTerm: // terms only rise in a log
		return true
	case e.index > r.config.Log.Last():
		return false
	}
	term, err := r.config.Log.Term(e.index)
	if err != nil { // it is not kept any more, so it has to be older than those that are
		own := r.times(final)
		return latest(own) != 0 && latest(e.times) > latest(own)
	}
	if term != e.term {
		return e.index <= final // Raft replaces a later one
	}
	own := r.times(e.index) // Raft takes the two for the same, final or not
	known := min(len(own), len(e.times))
	return !bytes.Equal(own[:known], e.times[:known])
}
