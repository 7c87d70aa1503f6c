package cluster

import (
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"muster/storage/raftlog"
)

// Raft counts on what a node has acknowledged. When an older copy of a disk or of a machine is put back, and that node
// forms a majority with one that was away, the cluster goes on without final changes, and may use their terms again.
// A node that still has these changes must not replace them: it stops. It compares the times of entries too,
// since two leaders of the same term make theirs at different times.

// ErrLacks means that a node has final changes that its cluster lacks.
var ErrLacks = errors.New("this node has final changes that its cluster lacks, as after an older copy of another node was put back. They are safe here. To bring them back, run \"muster cluster recover --force\" on this node and start it: it serves devices then, and the others stop. Before you remove their data directories, carry over the uses that only they have counted, with \"muster cluster export\" on each of them and \"muster cluster import\" here")

// contradicts says whether a leader sends other entries than those that this node knows to be final.
func (r *Raft) contradicts(m *pb.Message) bool {
	if m.GetType() != pb.MsgApp || m.GetTerm() < r.state.Term {
		return false
	}
	if time := m.GetContext(); len(time) == 8 && r.hasOther(m.GetIndex(), m.GetLogTerm(), int64(binary.LittleEndian.Uint64(time))) {
		return true
	}
	for i, e := range m.GetEntries() {
		if e.GetIndex() > r.state.Commit { // mostly the first one
			break
		}
		sent := fromRaft(m.GetEntries()[i : i+1])[0]
		if c, err := sent.Content(); err == nil && r.hasOther(sent.Index, sent.Term, c.Time) {
			return true
		}
	}
	return false
}

// hasOther says whether an entry is not the one that this node knows to be final in its place.
func (r *Raft) hasOther(index, term uint64, time int64) bool {
	if index == 0 || index > r.state.Commit {
		return false
	}
	return isOther(r.config.Log, index, term, time)
}

// isOther says whether a log has another entry in a place, as far as it is kept.
func isOther(log *raftlog.Log, index, term uint64, time int64) bool {
	own, err := log.Term(index)
	if err != nil {
		return false
	}
	made, err := log.Time(index)
	return own != term || err == nil && made != time
}

// withTime adds the time of the entry before those that a message has.
func (r *Raft) withTime(m *pb.Message) {
	if time, err := r.config.Log.Time(m.GetIndex()); err == nil {
		m.Context = binary.LittleEndian.AppendUint64(nil, uint64(time))
	}
}

// Reign is a time in which one node led. Its first entry with content tells it from all others.
type Reign struct {
	Term  uint64 `json:"term"`
	Began uint64 `json:"began"` // its first entry, which has no content
	Index uint64 `json:"index"` // the entry with content
	Time  int64  `json:"time"`  // of that entry, Unix nanoseconds
}

// reignsKept is how many reigns are remembered. A node that was away for more is not checked.
const reignsKept = 64

// Reign is that of the node if it leads. Index is 0 if it has no entry with content yet.
func (r *Raft) Reign() Reign {
	reign := Reign{Term: r.state.Term, Began: r.config.Log.LastBegan()}
	if time, err := r.config.Log.Time(reign.Began + 1); err == nil {
		reign.Index, reign.Time = reign.Began+1, time
	}
	return reign
}

// Reigns adds this node's reign to the noted ones, if it is elected. It may send its state before that is noted.
func (r *Raft) Reigns(noted []Reign) []Reign {
	m := Members{Reigns: slices.Clone(noted)}
	if r.leads {
		reign := r.Reign()
		switch {
		case reign.Began == r.config.Log.Last():
			reign.Index = reign.Began + 1 // still to come: an entry that another node has there is a different one
		case reign.Index == 0:
			reign.Index = math.MaxUint64 // not kept any more, so only the first entry can be compared
		}
		m.Reign(reign)
	}
	return m.Reigns
}

// Reigned says whether the reign of a term is noted.
func (m *Members) Reigned(term uint64) bool {
	return len(m.Reigns) > 0 && m.Reigns[len(m.Reigns)-1].Term == term
}

// Reign notes the reign of the node that is about to write the list.
func (m *Members) Reign(r Reign) {
	if !m.Reigned(r.Term) {
		m.Reigns = append(m.Reigns, r)
		m.Reigns = m.Reigns[max(0, len(m.Reigns)-reignsKept):]
	}
}

// Common is the last entry that a log has in common with a cluster that has had these reigns.
func Common(log *raftlog.Log, reigns []Reign) uint64 {
	for _, reign := range reigns {
		if isOther(log, reign.Began, reign.Term, 0) || isOther(log, reign.Index, reign.Term, reign.Time) {
			return reign.Began - 1
		}
	}
	return log.Last()
}

// Undoes says whether a whole state, whose leader has had these reigns, lacks final changes of this node, which knows
// of the others.
func (r *Raft) Undoes(reigns, known []Reign) bool {
	final, term := r.Final()
	for _, reign := range slices.Backward(reigns) {
		if reign.Began <= final && reign.Term > term { // this needs no entry that may have been released
			return true
		}
		if reign.Index > final {
			if r.hasOther(reign.Began, reign.Term, 0) {
				return true
			}
			continue
		}
		if _, err := r.config.Log.Time(reign.Index); err != nil { // it is not kept any more
			return !slices.Contains(known, reign)
		}
		return r.hasOther(reign.Index, reign.Term, reign.Time)
	}
	return false // they are all newer
}

// outdated is set on a node that lacks what it had acknowledged, or promised in a vote: its data directory was put back
// to an older state, or another process has taken part with a copy of it. With its vote, the cluster could go on without
// final changes. So it does not vote until it has everything again that was final when it found a leader.
//
// It may also have forgotten an election, and would then give a majority to the leader that was replaced in it. So it
// asks the other nodes for their terms before it follows a leader.
type outdated struct {
	is    bool
	term  uint64 // of the leader that it has found
	final uint64 // the last entry that was final then
	stuck bool   // that leader counts on entries that the node has lost, and does not send them again

	terms map[uint64]uint64 // answers of the other nodes, by node
}

func newOutdated(is bool) outdated { return outdated{is: is, terms: map[uint64]uint64{}} }

// Outdate stops the node from voting until it is up to date again. config.Outdated is called for both changes.
func (r *Raft) Outdate() {
	if !r.outdated.is && !r.leads {
		r.setOutdated(true)
	}
}

// Outdated says whether the node does not vote for that reason, and whether another node has to lead before it can get
// what it lacks.
func (r *Raft) Outdated() (is, stuck bool) { return r.outdated.is, r.outdated.stuck }

// Renew begins a new term on a leader. The leader then asks the other nodes again what they have, one
// of which is stuck. Where another node can lead, a transfer is quicker.
func (r *Raft) Renew() {
	if !r.leads {
		return
	}
	self, next := r.config.ID, r.state.Term+1
	err := r.node.Step(&pb.Message{Type: pb.MsgHeartbeatResp.Enum(), From: &self, To: &self, Term: &next}) // a later term ends its own
	if err == nil {
		err = r.node.Campaign()
	}
	if err != nil {
		r.config.Logger.Warn("this node could not begin a new term; it is tried again", "error", err)
	}
}

func (r *Raft) setOutdated(is bool) {
	r.outdated = newOutdated(is)
	if r.config.Outdated != nil {
		r.config.Outdated(is)
	}
}

// ignores says whether an outdated node takes no notice of a message: of votes, of a leader that may have been
// replaced, and of one that takes entries as final which the node has lost. From a leader it notes what it needs.
func (r *Raft) ignores(m *pb.Message) bool {
	lost := m.GetType() == pb.MsgHeartbeat && m.GetCommit() > r.config.Log.Last() // it had acknowledged more
	if lost {
		r.Outdate()
	}
	o := &r.outdated
	if !o.is {
		return false
	}
	if m.GetType() == pb.MsgPreVoteResp && m.GetReject() {
		o.terms[m.GetFrom()] = max(o.terms[m.GetFrom()], m.GetTerm())
	}
	latest, missing := r.latestTerm()
	if len(missing) > 0 || m.GetTerm() < latest {
		return true
	}
	if term := m.GetTerm(); term > o.term && (m.GetType() == pb.MsgApp || lost) {
		o.term, o.final, o.stuck = term, m.GetCommit(), false
	}
	o.stuck = o.stuck || lost
	switch m.GetType() {
	case pb.MsgVote, pb.MsgPreVote, pb.MsgVoteResp, pb.MsgPreVoteResp, pb.MsgTimeoutNow:
		return true
	}
	return o.stuck && m.GetTerm() == o.term // that leader answers each refusal with the same entries
}

// latestTerm is the highest term that the others have named to an outdated node. missing are the nodes that it
// still has to ask. None are missing once every majority with this node has a member that has answered.
func (r *Raft) latestTerm() (term uint64, missing []uint64) {
	group := r.node.Status().Config
	voters := group.Voters.IDs()
	nodes := slices.Sorted(maps.Keys(voters))
	if r.config.Peers != nil {
		nodes = r.config.Peers()
	}
	answers := 0
	for _, id := range nodes {
		_, learns := group.Learners[id]
		named, answered := r.outdated.terms[id]
		switch {
		case id == r.config.ID:
		case !answered:
			missing = append(missing, id)
		case !learns:
			answers++
		}
		term = max(term, named)
	}
	if 2*answers >= len(voters) {
		return term, nil
	}
	return term, missing
}

// askForTerms asks other nodes for a trial vote in the first term. That changes nothing there, and every release
// refuses it with its own term.
func (r *Raft) askForTerms() {
	_, missing := r.latestTerm()
	for _, id := range missing {
		r.post([]*pb.Message{{Type: pb.MsgPreVote.Enum(), From: new(r.config.ID), To: new(id), Term: new(uint64(1))}})
	}
}

// lookOutdated finds out whether the node is up to date again: an entry of the leader's own term comes after
// everything that was final before.
func (r *Raft) lookOutdated() {
	o, final := &r.outdated, r.state.Commit
	if !o.is || o.term == 0 || o.term != r.state.Term || final < o.final {
		return
	}
	if term, err := r.config.Log.Term(final); err == nil && term == o.term {
		r.setOutdated(false)
	}
}
