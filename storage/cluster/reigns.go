package cluster

import (
	"math"
	"slices"
)

// Reign is a time in which one node led. Its first entry with content notes it in the list of members. So the reigns
// tell histories apart when their entries are not kept any more.
type Reign struct {
	Term  uint64 `json:"term"`
	Began uint64 `json:"began"` // its first entry, which has no content
	Index uint64 `json:"index"` // the entry with content
	Time  int64  `json:"time"`  // of that entry, Unix nanoseconds
	// Empty is how many entries before Began have no content either: those of leaders that never decided.
	Empty uint64 `json:"empty,omitempty"`
}

const (
	// ReignsKept is how many reigns are remembered. A node that was away for more can't compare its history, and keeps
	// it. They take up to 30 of the 64 KiB that nodes read of each other's answers.
	ReignsKept = 256
	// reignsKeptLeast is how many a leader of 1.3 remembers. A shorter list has all reigns.
	reignsKeptLeast = 64
)

// is ignores Empty, which stored reigns may lack.
func (r Reign) is(other Reign) bool {
	r.Empty = other.Empty
	return r == other
}

// Reign is that of the node if it leads. If it has no entry with content yet, that is the next one, at the given time.
func (r *Raft) Reign(next int64) Reign {
	log := r.config.Log
	reign := Reign{Term: r.state.Term, Began: log.LastBegan(), Time: next}
	reign.Index, reign.Empty = reign.Began+1, reign.Began-1-log.LastContent(reign.Began-1)
	if reign.Began < log.Last() {
		var err error
		reign.Time, err = log.Time(reign.Index)
		if err != nil {
			reign.Index = math.MaxUint64 // not kept any more, so only the first entry can be compared
		}
	}
	return reign
}

// Reigns adds this node's reign to the noted ones, if it is elected. It may send its state before that is noted.
func (r *Raft) Reigns(noted []Reign) []Reign {
	m := Members{Reigns: slices.Clone(noted)}
	if r.leads {
		m.NoteReign(r.Reign(0)) // an entry with content that another node has in that place is a different one
	}
	return m.Reigns
}

// NoteReign notes the reign of the node that is about to write the list. False means that it is noted already.
func (m *Members) NoteReign(r Reign) (changed bool) {
	if n := len(m.Reigns); n > 0 && m.Reigns[n-1].Term == r.Term {
		return false
	}
	m.Reigns = append(m.Reigns, r)
	m.Reigns = m.Reigns[max(0, len(m.Reigns)-ReignsKept):]
	return true
}

// Undoes says whether a leader with these reigns lacks final changes of this node, or may lack them.
// known are this node's reigns.
func (r *Raft) Undoes(reigns, known []Reign) bool {
	if len(reigns) > 0 && len(known) > 0 {
		own := known[len(known)-1]
		isCovered := reigns[0].Began <= own.Began && own.Term <= reigns[len(reigns)-1].Term
		if isCovered && !slices.ContainsFunc(reigns, own.is) {
			return true
		}
	}
	for _, reign := range slices.Backward(reigns) {
		if r.hasOther(timeMark(reign.Began, reign.Term, 0)) {
			return true
		}
		if reign.Index > r.state.Commit {
			continue
		}
		if _, err := r.config.Log.Time(reign.Index); err != nil { // it is not kept any more
			return !slices.ContainsFunc(known, reign.is)
		}
		return r.hasOther(timeMark(reign.Index, reign.Term, reign.Time))
	}
	return len(known) > 0 && len(reigns) >= reignsKeptLeast // they are all newer, and the older ones are forgotten
}

// Part describes the nodes that go on with a cluster's state, for a node that does not.
type Part struct {
	Cluster string  `json:"cluster,omitempty"` // what tells two parts of the same epoch apart
	From    string  `json:"from,omitempty"`    // see [Members]
	Shared  uint64  `json:"shared,omitempty"`
	Reigns  []Reign `json:"reigns,omitempty"`
}

// Part describes the nodes with this list.
func (m *Members) Part() Part { return Part{m.Cluster, m.From, m.Shared, m.Reigns} }
