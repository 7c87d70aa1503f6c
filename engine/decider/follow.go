package decider

import (
	"errors"

	"muster/engine"
	"muster/protocol"
)

// Final is an entry that a cluster has agreed on.
type Final struct {
	Index   uint64
	Time    int64 // nanoseconds since 1970 UTC
	Effects []byte
}

// Follow applies entries that were decided elsewhere, in order, and moves a checkpoint on.
// An error is final, as that of Run.
func (y *Cycle) Follow(entries []Final) error {
	y.takeOutcome()
	for _, e := range entries {
		if y.err != nil {
			return y.err
		}
		y.err = y.core.Replay(e.Index, e.Time, e.Effects)
		y.written += int64(len(e.Effects))
		y.Stats.Entries.Add(1)
		y.Stats.EntryBytes.Add(uint64(len(e.Effects)))
	}
	if y.err == nil {
		y.publish()
		y.stepCheckpoint()
	}
	return y.err
}

// Lead says that entries are decided here from now on.
func (y *Cycle) Lead() {
	y.follows = false
	y.core.Lead()
}

// StopLeading says that entries are decided elsewhere from now on. All that was decided here is
// final.
func (y *Cycle) StopLeading() {
	y.follows = true
	y.core.StopLeading()
}

// errWritten means that the state is not that of the others any more.
var errWritten = errors.New("something was changed on a node that does not lead; please report this line as a bug")

// runReadOnly answers work that only reads.
func (y *Cycle) runReadOnly(work []Work) error {
	y.core.Look(y.now())
	for _, w := range work {
		w.Decide(y)
	}
	if y.core.Changed() {
		y.err = errWritten
		return y.err
	}
	for _, w := range work {
		w.Answer()
	}
	y.stepCheckpoint()
	return nil
}

// confirmed makes sure that this node still leads, where a batch has answers and no
// effects: they might be known better elsewhere. [HA-1]
func (y *Cycle) confirmed() {
	index, err := y.journal.Append(engine.EntryKind, 0, y.core.UnixNano(), nil)
	if err == nil {
		err = y.core.Replay(index, 0, nil)
	}
	y.err = err
}

// Refuse answers requests that nothing was decided.
func Refuse(requests []engine.Decision) {
	for i := range requests {
		requests[i].Reply = engine.Reply{Detail: &protocol.Answer{Kind: protocol.KindRefused, ID: requests[i].Request.ID, Code: protocol.NotServing}}
	}
}
