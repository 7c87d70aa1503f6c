package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Effects are what the journal holds: decisions, self-contained, so that replay
// needs no clock, no catalog and no randomness. An entry's body is a sequence of
// effects; each begins with its kind. Integers are little-endian. The kinds and
// layouts are frozen: a new meaning gets a new kind.
const (
	effReportOld   = 1 // a report without the seat's detail; nothing writes it any more
	effStep        = 2 // a stream's sequence went on, nothing else
	effStream      = 3 // a stream row was made or given to another stream
	effLink        = 4 // a stream row's successor
	effSeat        = 5 // a seat's new content
	effSeatRow     = 6 // a new row of further seats
	effFlags       = 7 // a device row's flags
	effCounter     = 8 // a counter row was given to a key
	effCount       = 9 // something else than a report was counted
	effObject      = 10
	effGrants      = 11 // the Merkle root of the batch's grants
	effSlotRow     = 12 // a row that remembers a seat's slots was begun
	effSlotUse     = 13 // a seat was counted in a slot
	effDayUse      = 14 // a seat was counted on a day
	effAuthorized  = 15 // a check-in was granted
	effDenied      = 16 // a check-in or report was refused
	effPeak        = 17 // more are in use at a time than before in an hour or day
	effDetailPage  = 18 // a page of details was given to a ring
	effClock       = 19 // the clock was set back
	effReport      = 20 // a report: step, seat refresh and counts
	effClockStep   = 22 // an earlier clock was accepted; the difference
	effDisputedOld = 21 // a report had counts above the ceiling, which are in its record; nothing writes it any more
	effMinute      = 23 // a minute was closed in the ledger
	effLabel       = 24 // a device has sent its label
	effNoLabels    = 25 // a project wants no labels of devices any more
	effCredit      = 26 // what is set aside for a stream
	effMachine     = 27 // on which machine a client is
	effDisputed    = 28 // a report had counts above the ceiling
	effWithdraw    = 29 // a report was rejected after it was counted
	effSlotsPacked = 30 // two rows of a seat's slots were packed into one
	effUseRow      = 31 // a device got a row in a day or month
	effUse         = 32 // something was counted for a device
	effHeld        = 33 // how long a device holds a seat
	effUseSettled  = 34 // the disputes of an item's devices were decided
	effUseDeleted  = 35 // use by device was switched off
	effRefusal     = 36 // a device's latest refusal
	effShortage    = 37 // an item had no room for a device
	effUseSetBack  = 38 // use by device and refusals follow a clock that is set back
	effHold        = 39 // a hold's new content
)

// EntryKind is the journal entry kind of a batch of effects.
const EntryKind = 1

// effect is one change of the state. Each kind has its fields, its encoding (append and read) and its apply in one
// place: a file effect_*.go, or report.go. Deciding appends an effect to the entry and applies it;
// replay reads and applies it.
//
// Apply is the only way in which state changes. It reads no clock and no catalog, and no
// page to decide what to write to another (see [muster/engine/table]). What is derived
// from rows, the index and the seat counts, is rebuilt after a start has replayed the journal,
// and kept up from then on.
//
// The numbers that bound a quota, those of the statistics and the latest records are
// changed by the same effect, so they can't disagree [STAT-3].
type effect interface {
	read(r *reader)
	apply(c *Core)
}

// finder is an effect whose fields below "Not on disk" are derived from its stored fields. When
// deciding, find runs before the effect is written, so that the rows it needs are made first. In
// replay it runs before the effect is applied.
type finder interface{ find(c *Core) }

// newEffect makes an effect to read, other than a report; nil if the kind is unknown.
func newEffect(kind uint8) effect {
	switch kind {
	case effStep:
		return &stepEffect{}
	case effStream:
		return &streamEffect{}
	case effLink:
		return &linkEffect{}
	case effSeat:
		return &seatEffect{}
	case effHold:
		return &holdEffect{}
	case effSeatRow:
		return &seatRowEffect{}
	case effFlags:
		return &flagsEffect{}
	case effCounter:
		return &counterEffect{}
	case effCount:
		return &countEffect{}
	case effObject:
		return &objectEffect{}
	case effGrants:
		return &grantsEffect{}
	case effSlotRow:
		return &slotRowEffect{}
	case effSlotsPacked:
		return &slotsPackedEffect{}
	case effSlotUse:
		return &slotUseEffect{}
	case effDayUse:
		return &dayUseEffect{}
	case effAuthorized:
		return &authorizedEffect{}
	case effDenied:
		return &deniedEffect{}
	case effPeak:
		return &peakEffect{}
	case effDetailPage:
		return &detailPageEffect{}
	case effClock:
		return &clockEffect{}
	case effClockStep:
		return &clockStepEffect{}
	case effDisputedOld:
		return &disputedOldEffect{}
	case effDisputed:
		return &disputedEffect{}
	case effWithdraw:
		return &withdrawEffect{}
	case effMinute:
		return &minuteEffect{}
	case effLabel:
		return &labelEffect{}
	case effNoLabels:
		return &noLabelsEffect{}
	case effCredit:
		return &creditEffect{}
	case effMachine:
		return &machineEffect{}
	}
	return newUseEffect(kind)
}

var le = binary.LittleEndian

// appendable is an effect that the core writes.
type appendable interface {
	effect
	append(b []byte) []byte
}

// write adds an effect to the entry under way, and applies it.
func (c *Core) write(e appendable) {
	c.body = e.append(c.body)
	e.apply(c)
}

// reader reads the fields of effects; a short body sets short.
type reader struct {
	b     []byte
	short bool
}

var errShortEffect = errors.New("an effect is cut short")

func errUnknownEffect(kind uint8) error {
	return fmt.Errorf("unknown effect kind %d: the journal was written by a newer muster", kind)
}

func (r *reader) take(n int) []byte {
	if n > len(r.b) {
		r.short = true
		return make([]byte, min(n, 64))
	}
	p := r.b[:n]
	r.b = r.b[n:]
	return p
}

func (r *reader) u8() uint8   { return r.take(1)[0] }
func (r *reader) u16() uint16 { return le.Uint16(r.take(2)) }
func (r *reader) u32() uint32 { return le.Uint32(r.take(4)) }
func (r *reader) u64() uint64 { return le.Uint64(r.take(8)) }

// replayOne decodes the first effect of the body and applies it. Those that come in
// every batch need no memory of their own.
func (c *Core) replayOne(r *reader) error {
	switch kind := r.u8(); kind {
	case effReport, effReportOld:
		e := r.report(kind, c.replayLines[:0])
		c.replayLines = e.lines
		if !r.short {
			if kind == effReportOld { // the seat's detail stays as it is
				e.detail = c.editSeat(e.place).detail
			}
			e.find(c)
			e.apply(c)
		}
	case effUse:
		e := useEffect{}
		if e.read(r); !r.short {
			e.apply(c)
		}
	case effStep:
		e := stepEffect{}
		if e.read(r); !r.short {
			e.apply(c)
		}
	case effStream:
		e := streamEffect{}
		if e.read(r); !r.short {
			e.apply(c)
		}
	case effSeat:
		e := seatEffect{}
		if e.read(r); !r.short {
			e.apply(c)
		}
	default:
		e := newEffect(kind)
		if e == nil {
			return errUnknownEffect(kind)
		}
		if e.read(r); !r.short {
			if e, ok := e.(finder); ok {
				e.find(c)
			}
			e.apply(c)
		}
	}
	switch {
	case r.short:
		return errShortEffect
	case c.fault != nil:
		return c.fault
	}
	return nil
}

// eachEffect reads the body of an entry without applying it.
func eachEffect(body []byte, report func(*reportEffect), other func(effect)) error {
	var last reportEffect
	for r := (reader{b: body}); len(r.b) > 0; {
		kind := r.u8()
		if kind == effReport || kind == effReportOld {
			last = r.report(kind, last.lines[:0])
			report(&last)
		} else if e := newEffect(kind); e != nil {
			e.read(&r)
			other(e)
		} else {
			return errUnknownEffect(kind)
		}
		if r.short {
			return errShortEffect
		}
	}
	return nil
}
