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
// No step is stored. After a restart, a journal that still has the erasure's entry is purged again.

// PurgeStep is what a purge waits for.
type PurgeStep int

// The steps.
const (
	PurgeDone       PurgeStep = iota
	PurgeEntry                // a further entry, which can begin the new segment
	PurgeCheckpoint           // a further entry and a checkpoint
	PurgeBackup               // the end of a backup, which keeps the journal
)

type purge struct {
	erasure uint64        // entry of the erasure under way
	record  uint64        // the journal's last record when its purge began
	done    atomic.Uint64 // the files have no entry up to this one
}

// Purged reports whether the files are free of all that an entry has erased. Any goroutine may call it.
func (s *Store) Purged(erasure uint64) bool { return erasure <= s.purge.done.Load() }

// Purge begins or continues the purge for the newest erasure. One goroutine calls it.
func (s *Store) Purge(erasure uint64) (PurgeStep, error) {
	step, err := s.purge.advance(s.Journal, erasure)
	if step == PurgeCheckpoint && s.keeping.any() {
		step = PurgeBackup
	}
	return step, err
}

func (p *purge) advance(j *journal.Journal, erasure uint64) (PurgeStep, error) {
	if erasure <= p.done.Load() {
		return PurgeDone, nil
	}
	if p.erasure != erasure {
		record := j.LastIndex()
		if err := j.Discard(); err != nil {
			return PurgeEntry, err
		}
		p.erasure, p.record = erasure, record
	}
	switch {
	case j.FirstIndex() > p.record:
		p.done.Store(erasure)
		return PurgeDone, nil
	case j.SegmentStart() <= p.record:
		return PurgeEntry, nil
	}
	return PurgeCheckpoint, nil
}

// Purge is [Store.Purge] for a witness. It needs no checkpoint: [Witness.Release] takes that step.
func (w *Witness) Purge() (PurgeStep, error) {
	w.giving.Lock()
	defer w.giving.Unlock()
	w.mu.Lock()
	erasure := w.base.Erasure
	w.mu.Unlock()
	return w.purge.advance(w.Log.Journal(), erasure)
}

// findPurged notes which entries were gone before this start.
func (s *Store) findPurged() {
	oldest := s.Journal.FirstIndex()
	if s.Log != nil {
		oldest = s.Log.OldestAtOpen()
	}
	s.purge.done.Store(max(oldest, 1) - 1)
}

func (k *keeping) any() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.backups > 0
}
