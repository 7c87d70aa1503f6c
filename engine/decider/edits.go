package decider

import (
	"fmt"
	"sync/atomic"
	"time"

	"muster/engine"
)

const (
	// editsMax bounds the edits that wait; further callers wait for room.
	editsMax = 64
	// editsTime is how long a cycle makes edits, and the last may go beyond: devices
	// wait meanwhile.
	editsTime = time.Millisecond
)

// edit is a function that an operator has run in the decider.
type edit struct {
	run   func(*engine.Core) error
	err   error
	state atomic.Int32
	done  chan struct{} // closed when it is decided and durable
}

// States of an edit: it waits until the decider takes it or its caller goes.
const (
	editWaits = iota
	editTaken
	editWithdrawn
)

// made runs the edit. One that would change a core which follows is stopped before it does.
func (e *edit) made(core *engine.Core) (err error) {
	defer func() {
		if r := recover(); r == engine.ErrFollows {
			err = engine.ErrFollows
		} else if r != nil {
			panic(r)
		}
	}()
	return e.run(core)
}

// withdraw takes back an edit that still waits; false means that it was taken.
func (e *edit) withdraw() bool { return e.state.CompareAndSwap(editWaits, editWithdrawn) }

// afterEnd is the outcome of an edit when the decider has ended.
func (e *edit) afterEnd() error {
	select {
	case <-e.done: // with the last work
		return e.err
	default:
	}
	switch {
	case e.withdraw():
		return ErrStopping
	case e.err != nil: // it changed nothing
		return e.err
	}
	return errUnknown
}

var errUnknown = fmt.Errorf("the server could not write this change: %w", engine.ErrInDoubt)

// edits is the work of what Do was given: as many as the time of a cycle allows.
type edits struct {
	waiting chan *edit
	first   *edit // taken from waiting already
	made    []*edit
	time    time.Duration // of a cycle
}

// any says that there is something to do.
func (s *edits) any() bool { return s.first != nil || len(s.waiting) > 0 }

// Decide implements [Work].
func (s *edits) Decide(y *Cycle) {
	s.made = s.made[:0]
	for began := time.Now(); y.err == nil; {
		e := s.next()
		if e == nil {
			return
		}
		if e.state.CompareAndSwap(editWaits, editTaken) {
			start := time.Now()
			e.err = e.made(y.core)
			y.core.Edit.Current() // what the edit costs is made now
			y.Stats.EditSeconds.Observe(time.Since(start).Seconds())
			s.made = append(s.made, e)
			y.endEntryIfFull()
		}
		if time.Since(began) > s.time {
			return
		}
	}
}

func (s *edits) next() (e *edit) {
	if e, s.first = s.first, nil; e != nil {
		return e
	}
	select {
	case e = <-s.waiting:
	default:
	}
	return e
}

// Refuse implements [Work].
func (s *edits) Refuse() {
	for _, e := range s.made {
		if e.err == nil {
			e.err = errUnknown
		}
	}
}

// Answer implements [Work].
func (s *edits) Answer() {
	for _, e := range s.made {
		close(e.done)
	}
	clear(s.made)
	s.made = s.made[:0] // a cycle may end before it decides
}
