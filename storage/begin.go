package storage

import (
	"errors"

	"muster/engine"
	"muster/storage/raftlog"
)

// Begin has a node's log go on with a cluster of one, at a time in unix nanoseconds. leaves says that the state is
// one that others may go on with too, who have the log up to the entry common: see [engine.Core.Leave]. put writes who
// belongs to the cluster.
func (s *Store) Begin(now int64, self uint64, leaves bool, common uint64, put func(*engine.Core)) error {
	core, state := s.Core, s.Log.State()
	state.Term, state.Vote = state.Term+1, self
	write := func(kind uint8) error {
		content := raftlog.Content{Time: core.UnixNano(), Effects: core.Close()}
		state.Commit = core.Index()
		data := raftlog.AppendContent(nil, raftlog.KindEffects, content)
		err := s.Log.Append(state, []raftlog.Entry{{Index: core.Index(), Term: state.Term, Kind: kind, Data: data}})
		if err == nil {
			core.Publish()
		}
		return err
	}
	core.Lead()
	core.Begin(now, nil)
	if leaves {
		own, err := s.reported(common)
		if err != nil {
			return err
		}
		err = core.Separate(own, func() error {
			if err := write(raftlog.KindEffects); err != nil {
				return err
			}
			core.Begin(now, nil)
			return nil
		})
		if err != nil {
			return err
		}
	}
	put(core)
	if err := write(raftlog.KindBegin); err != nil {
		return err
	}
	core.StopLeading()
	return nil
}

// reported sums up what the entries behind one report, as far as they are kept.
func (s *Store) reported(behind uint64) ([]engine.Counted, error) {
	var sum engine.Uncounted
	var broken error
	err := sum.AddTail(s.Core, func(yield func([]byte) bool) {
		for c, err := range s.Log.From(max(behind, s.Log.First()) + 1) {
			if broken = err; err != nil || !yield(c.Effects) {
				return
			}
		}
	})
	return sum.Counts, errors.Join(broken, err)
}
