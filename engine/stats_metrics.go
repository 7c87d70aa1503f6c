package engine

import (
	"sync/atomic"

	"muster/protocol"
)

// tallies count decisions by project and code for metrics: plain numbers for
// the decider, copied to atomics once a batch. They begin at zero with the
// process; billed counts are in the counters table.
type tallies struct {
	first   []*tally // by project ordinal: that of protocol.OK
	touched []*tally
	shown   atomic.Pointer[[]*tally] // first, for readers; it only grows at its end
}

// tally counts one code. Those of a project are a list: it has few of all codes.
type tally struct {
	code    protocol.Code
	touched bool
	plain   uint64
	shown   atomic.Uint64
	next    atomic.Pointer[tally]
}

func (t *tallies) grow(projects int) {
	for len(t.first) < max(projects, 1) {
		t.first = append(t.first, &tally{code: protocol.OK})
	}
	shown := t.first
	t.shown.Store(&shown)
}

func (t *tallies) add(project uint32, code protocol.Code) {
	if project >= uint32(len(t.first)) {
		project = 0
	}
	of := t.first[project]
	for ; of.code != code; of = of.next.Load() {
		if of.next.Load() == nil {
			of.next.Store(&tally{code: code})
		}
	}
	of.plain++
	if !of.touched {
		of.touched = true
		t.touched = append(t.touched, of)
	}
}

func (t *tallies) publish() {
	for _, of := range t.touched {
		of.touched = false
		of.shown.Store(of.plain)
	}
	t.touched = t.touched[:0]
}

// Tallies calls visit with the number of decisions since start for every
// project and code that had one. Any goroutine may call it.
func (c *Core) Tallies(visit func(project uint32, code protocol.Code, n uint64)) {
	for project, of := range *c.tally.shown.Load() {
		for ; of != nil; of = of.next.Load() {
			if n := of.shown.Load(); n != 0 {
				visit(uint32(project), of.code, n)
			}
		}
	}
}
