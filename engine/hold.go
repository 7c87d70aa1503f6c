package engine

import (
	"iter"
	"sync/atomic"
)

// A client has one seat on an item, but its programs can have different grants: for the modules of a token pool
// [MOD-3], or for different numbers of instances of a strict item [INST-4]. A hold records what such grants permit, and
// the seat weighs as much as its holds together. So quota, queue, caps and statistics need only the seat.
//
// The states of a hold:
//
//	state     flag          meaning
//	counted   none          it is part of its seat's weight
//	released  holdReleased  given back by the device
//	freed     holdFreed     its seat was freed by the operator
//	expired   any           until has passed, and its place can be used again

// hold is a module of a token pool, or a number of instances, for which a client may have a grant.
type hold struct {
	item   uint16 // ordinal
	module uint16 // ordinal; 0: the weight is a number of instances
	weight uint16 // tokens or instances
	flags  uint16
	until  uint32 // unix seconds
}

// Flags of a hold.
const (
	holdLent = 1 << iota // its grant works without contact
	holdReleased
	holdFreed

	holdEnded = holdReleased | holdFreed
)

func (h *hold) counted(now uint32) bool { return h.until > now && h.flags&holdEnded == 0 }

// holdWeight adds up holds: the tokens of all modules, and the largest number of instances.
type holdWeight struct{ tokens, instances uint64 }

func (w *holdWeight) add(h *hold) {
	if h.module == 0 {
		w.instances = max(w.instances, uint64(h.weight))
	} else {
		w.tokens += uint64(h.weight)
	}
}

func (w *holdWeight) total() uint64 { return w.tokens + w.instances }

// holdPlace says where a hold is: its row · holdsPerRow + its number.
type holdPlace uint32

// holdIndex is the part of the core that finds holds, and counts the tokens of each module. It is derived from the
// rows, and writes no effects.
type holdIndex struct {
	*state
	shares *shares

	first []uint32 // by a client's primary row: row + 1 of its holds, 0: it has none
	next  []uint32 // by row: row + 1 of the same client's further holds

	modules  []*moduleTokens
	byModule map[moduleKey]*moduleTokens
	touched  []*moduleTokens // whose numbers readers have not been shown yet
	passed   uint32          // second up to which time has passed

	sweep holdSweep
}

// moduleKey names a module of an item by their ordinals.
type moduleKey struct{ item, module uint16 }

// moduleTokens are the tokens that all clients hold for a module.
type moduleTokens struct {
	moduleKey
	expiries
	peak    hourPeak
	usage   *atomic.Uint64 // nil for instances
	touched bool
}

func (s *state) holdRow(n uint32) *holdRow { return (*holdRow)(s.holdTable.At(n)) }

// of lists all places of the client with a primary row, also the free ones.
func (x *holdIndex) of(primary uint32) iter.Seq2[holdPlace, *hold] {
	return func(yield func(holdPlace, *hold) bool) {
		if primary >= uint32(len(x.first)) {
			return
		}
		for next := x.first[primary]; next != 0; next = x.next[next-1] {
			row := x.holdRow(next - 1)
			for i := range row.holds {
				if !yield(holdPlace((next-1)*holdsPerRow+uint32(i)), &row.holds[i]) {
					return
				}
			}
		}
	}
}

// indexAll derives the index from the rows. The places in which readers see the numbers stay.
func (x *holdIndex) indexAll() {
	x.first, x.next, x.passed, x.sweep = nil, nil, x.second, holdSweep{due: x.holdTable.Rows() > 0}
	for _, m := range x.modules {
		m.expiries, m.peak = expiries{}, hourPeak{}
		x.touch(m)
	}
	for n := range x.holdTable.Rows() {
		row := x.holdRow(n)
		x.link(n, row.owner)
		for i := range row.holds {
			x.count(&row.holds[i], 1)
		}
	}
}

// link adds a new row to those of its client.
func (x *holdIndex) link(row, primary uint32) {
	if missing := int(primary) + 1 - len(x.first); missing > 0 {
		x.first = append(x.first, make([]uint32, missing)...)
	}
	x.next = append(x.next, x.first[primary])
	x.first[primary] = row + 1
}

// count adds a hold to the tokens of its module, or with the sign -1 takes it away.
func (x *holdIndex) count(h *hold, sign int32) {
	if !h.counted(x.passed) {
		return
	}
	m := x.module(moduleKey{h.item, h.module})
	m.advance(x.passed)
	m.add(h.until, sign*int32(h.weight))
	x.touch(m)
}

func (x *holdIndex) module(k moduleKey) *moduleTokens {
	m := x.byModule[k]
	if m == nil {
		m = &moduleTokens{moduleKey: k}
		if k.module != 0 {
			m.usage = x.shares.usage(uint32(k.item)).AddModule(k.module)
		}
		x.byModule[k], x.modules = m, append(x.modules, m)
	}
	return m
}

func (x *holdIndex) touch(m *moduleTokens) {
	if !m.touched && m.usage != nil {
		m.touched = true
		x.touched = append(x.touched, m)
	}
}

// pass lets time pass for all holds. It reports whether this is the first call in a second.
func (x *holdIndex) pass() bool {
	if x.second == x.passed {
		return false
	}
	x.passed = x.second
	for _, m := range x.modules {
		before := m.held
		m.advance(x.second)
		if m.held != before {
			x.sweep.due = true
			x.touch(m)
		}
	}
	return true
}

func (x *holdIndex) publish() {
	for _, m := range x.touched {
		m.touched = false
		show(m.usage, m.held)
	}
	x.touched = x.touched[:0]
}
