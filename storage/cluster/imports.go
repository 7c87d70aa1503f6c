package cluster

import (
	"errors"
	"math"
	"slices"
)

// A node that its cluster went on without exports its uses, and a node that serves imports them [HA-10] [HA-12]. The
// export names the history that the uses are from. So the importing node can tell whether the sum will be complete.

// History identifies the changes that a node has.
type History struct {
	Part
	Final uint64 `json:"final"` // the last change that it knows to be final
	Last  uint64 `json:"last"`  // the last entry that may have been confirmed
	// ForkTime is the time of the entry after which the exported uses begin, Unix nanoseconds; 0: it is not known.
	ForkTime int64 `json:"forkTime,omitempty"`
}

// History is that of this node, which has these members.
func (r *Raft) History(m *Members) History {
	h := History{Part: m.Part(), Final: r.config.Log.LastContent(r.state.Commit), Last: r.state.Commit}
	if r.diverged {
		h.Last = r.config.Log.Last()
	}
	return h
}

// Fork is the last entry that the history has in common with a part, if each has later changes of its own.
//
// It is 0 if the history merely has more or less than the part had when that went on alone: the part has noted its
// totals of then. It is also 0 if the reigns don't show a fork.
func (h History) Fork(p Part) uint64 {
	fork, _ := lastInCommon(h.Reigns, p.Reigns)
	wentOn := p.From != "" && (p.From == h.Cluster || p.From == h.From)
	if fork < h.Last && (p.Cluster == h.Cluster || wentOn && fork < p.Shared) {
		return fork
	}
	return 0
}

// Comparable says whether the reigns still show what the history has in common with a part.
func (h History) Comparable(p Part) bool {
	_, found := lastInCommon(h.Reigns, p.Reigns)
	return found || len(h.Reigns) == 0 || len(p.Reigns) == 0
}

// lastInCommon is the last entry with content before two histories have different reigns. found is false if they have
// no reign in common.
func lastInCommon(a, b []Reign) (last uint64, found bool) {
	last = math.MaxUint64
	for i, reign := range slices.Backward(a) {
		j := slices.IndexFunc(b, reign.is)
		if j < 0 {
			continue
		}
		for _, later := range [][]Reign{a[i+1:], b[j+1:]} {
			if len(later) > 0 {
				last = min(last, later[0].Began-1-later[0].Empty)
			}
		}
		return last, true
	}
	return last, false
}

// TimeOf is the time of an entry, 0 if the log no longer has it.
func (r *Raft) TimeOf(index uint64) int64 {
	time, _ := r.config.Log.Time(index)
	return time
}

// Imported is the longest history whose uses after a fork were imported. Further imports for that fork count only what
// they have beyond it, so they have to be of the same history.
type Imported struct {
	Fork   uint64  `json:"fork"`
	Final  uint64  `json:"final"`
	Reigns []Reign `json:"reigns"` // the newest ones
}

// importedReigns is how many reigns of an imported history are remembered.
const importedReigns = 8

// The reasons why an import may lack uses. Each says what else can be done.
var (
	ErrNotComparable = errors.New("the leader has changed so often since the two sides parted that their histories " +
		"can't be compared. If no node was restored meanwhile, the file is complete")
	ErrForkUnknown = errors.New("it was exported while its node reached no node that serves, so it lacks the uses " +
		"that a restore has undone. Instead, export again while that node reaches this one")
	ErrEarlierFork = errors.New("the two sides parted earlier than the export could tell, as after a restore of a " +
		"machine with its memory")
	ErrOtherHistory = errors.New("an earlier import was of another history that parted at the same change, as after " +
		"two restores. Only the uses beyond those of that import would count")
)

// CheckImport returns why the uses of a history after a fork may be counted only in part by the cluster with these
// members, or nil. This node is one of that cluster.
func (r *Raft) CheckImport(m *Members, h History, fork uint64) error {
	own := r.TimeOf(fork)
	switch {
	case fork == 0 && !h.Comparable(m.Part()):
		return ErrNotComparable
	case fork == 0 && h.Fork(m.Part()) > 0:
		return ErrForkUnknown
	case own != 0 && h.ForkTime != 0 && own != h.ForkTime:
		return ErrEarlierFork
	}
	for _, before := range m.Imports {
		common, found := lastInCommon(before.Reigns, h.Reigns)
		if before.Fork == fork && (!found || common < min(before.Final, h.Final)) {
			return ErrOtherHistory
		}
	}
	return nil
}

// NoteImport notes that the uses of a history after a fork are imported. It forgets the forks that no export can find
// any more.
func (m *Members) NoteImport(h History, fork uint64) {
	isLonger := func(i Imported) bool { return i.Fork == fork && i.Final > h.Final }
	if len(h.Reigns) == 0 || slices.ContainsFunc(m.Imports, isLonger) {
		return
	}
	m.Imports = slices.DeleteFunc(m.Imports, func(i Imported) bool {
		return i.Fork == fork || i.Fork > 0 && len(m.Reigns) > 0 && i.Fork < m.Reigns[0].Began
	})
	m.Imports = append(m.Imports, Imported{fork, h.Final, h.Reigns[max(0, len(h.Reigns)-importedReigns):]})
}
