package storage

import (
	"sync/atomic"

	"muster/storage/journal"
)

// Erased names stay in the journal, and in older versions of pages. A backup copies both. So each node purges its files
// after an erasure [SALE-7]:
//
//  1. The journal begins a new segment.
//  2. The first checkpoint after an erasure is a new generation, which replaces all older pages.
//  3. The next checkpoint releases the older segments.
//
// A later erasure waits for the purge under way, and the next purge covers all that came meanwhile. So a purge takes one
// segment and one generation, however many erasures arrive [OPS-10].
//
// No step is stored. After a restart, a journal that still has the erasure's entry is purged again.

// PurgeStep is what a purge waits for.
type PurgeStep int

// The steps.
const (
	PurgeDone       PurgeStep = iota
	PurgeRoom                 // room on the disk for the new segment
	PurgeEntry                // a further entry, which can begin the new segment
	PurgeCheckpoint           // a checkpoint
)

type purge struct {
	erasure uint64        // entry of the erasure that is purged, or was last
	record  uint64        // the journal's last record when its purge began
	done    atomic.Uint64 // the files have no entry up to this one
}

// PurgedThrough is an entry up to which all that was erased has left the files. Any goroutine may call it.
func (s *Store) PurgedThrough() uint64 { return s.purge.done.Load() }

// Purge continues the purge under way, or else begins one for an erasure. room is how many bytes the journal may take
// for that. One goroutine calls it.
func (s *Store) Purge(erasure uint64, room int64) (PurgeStep, error) {
	return s.purge.advance(s.Journal, erasure, room)
}

func (p *purge) advance(j *journal.Journal, erasure uint64, room int64) (PurgeStep, error) {
	if done := p.done.Load(); p.erasure <= done {
		if erasure <= done {
			return PurgeDone, nil
		}
		record := j.LastIndex()
		if err := j.Discard(); err != nil {
			return PurgeDone, err
		}
		p.erasure, p.record = erasure, record
	}
	switch {
	case j.FirstIndex() > p.record:
		p.done.Store(p.erasure)
		return PurgeDone, nil
	case j.SegmentStart() > p.record:
		return PurgeCheckpoint, nil
	case j.Ending():
		return PurgeEntry, nil
	case room < j.SegmentBytes():
		return PurgeRoom, nil
	}
	j.EndSegment()
	return PurgeEntry, nil
}

// Purge is [Store.Purge] for a witness. It needs no checkpoint: [Witness.Release] takes that step.
func (w *Witness) Purge(room int64) (PurgeStep, error) {
	w.giving.Lock()
	defer w.giving.Unlock()
	w.mu.Lock()
	erasure := w.base.Erasure
	w.mu.Unlock()
	return w.purge.advance(w.Log.Journal(), erasure, room)
}

// findPurged notes which entries were gone before this start.
func (s *Store) findPurged() {
	oldest := s.Journal.FirstIndex()
	if s.Log != nil {
		oldest = s.Log.OldestAtOpen()
	}
	s.purge.done.Store(max(oldest, 1) - 1)
}
