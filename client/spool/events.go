package spool

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// EventKind says what has happened.
type EventKind string

// The kinds of events. Each comes once when its condition begins.
const (
	// Renewed means that a check-in has replaced an earlier grant.
	Renewed EventKind = "renewed"
	// InGrace means that the license has expired, and serves its days of grace.
	InGrace EventKind = "in-grace"
	// Ended means that the grant's time is over, that a revision has ended it, or that the device has lost a seat
	// which the operator freed.
	Ended EventKind = "ended"
	// UsedUp means that the device's credit or the license's quota is used up.
	UsedUp EventKind = "used-up"
)

// Event is a change of the license that an application may want to show.
type Event struct {
	Kind EventKind
	Text string // a sentence for people
}

// eventsMax is how many events wait to be read. The oldest go first.
const eventsMax = 16

// Events is the spool's one channel of events. The last 16 wait in it, so those of [Start] are not missed.
// Close closes it. Events that depend on the clock come while [Spool.Run] runs, also without a server.
func (s *Spool) Events() <-chan Event { return s.events.queue }

// events turns conditions into events. Its methods call nothing outside, so a client may call them under its lock.
type events struct {
	queue    chan Event
	granted  chan struct{} // wakes watch: the times have changed
	checkIns atomic.Uint64 // that brought a grant

	mu     sync.Mutex
	closed bool
	holds  map[EventKind]bool // conditions that were told
	// The causes of UsedUp.
	noCredit bool
	alone    bool   // that credit is one of a device license
	refused  string // why the last check-in got 120
	flagged  uint32 // the item of which a report was told so

	reported uint32 // the item of the last accepted report
	freed    uint32 // the item whose seat the operator has freed
	dropped  bool   // its grant, after a refused check-in
}

func (e *events) init() {
	e.queue, e.granted, e.holds = make(chan Event, eventsMax), make(chan struct{}, 1), map[EventKind]bool{}
}

// emit never waits. The caller holds mu.
func (e *events) emit(kind EventKind, text string) {
	for !e.closed {
		select {
		case e.queue <- Event{kind, text}:
			return
		default:
		}
		select {
		case <-e.queue:
		default:
		}
	}
}

// set emits an event if its condition begins. The caller holds mu.
func (e *events) set(kind EventKind, holds bool, text string) {
	if holds && !e.holds[kind] {
		e.emit(kind, text)
	}
	e.holds[kind] = holds
}

func (e *events) setUsedUp() {
	if e.refused != "" {
		e.set(UsedUp, true, e.refused)
	} else if e.flagged != 0 {
		e.set(UsedUp, true, "the license's quota is used up")
	} else if e.alone {
		e.set(UsedUp, e.noCredit, usesUsedUp)
	} else {
		e.set(UsedUp, e.noCredit, creditUsed(nil).What)
	}
}

// answered notes what the server says to a report of any folder.
func (e *events) answered(item uint32, a *protocol.Answer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if a.Kind == protocol.KindAccepted {
		e.reported = item
	}
	switch {
	case a.Reason.Cause == protocol.CauseRevoked: // see revoked
	case a.Code == protocol.SeatFreed:
		e.freed = item
	case a.Flags&protocol.QuotaUsedUp != 0:
		e.flagged = item
	case a.Kind == protocol.KindAccepted && e.flagged == item:
		e.flagged = 0
	}
	e.setUsedUp()
}

// takeReported says whether a report of an item was accepted since the last call.
func (e *events) takeReported(item uint32) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	last := e.reported
	e.reported = 0
	return last == item
}

// revoked notes that a revision has ended the grant.
func (e *events) revoked(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.set(Ended, true, text)
}

func (e *events) isFreed(item uint32) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.freed == item
}

func (e *events) isDropped() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.dropped
}

func (e *events) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.closed {
		e.closed = true
		close(e.queue)
	}
}

// noteCheckIn notes how a check-in has ended, and which grant there was before it.
func (s *Spool) noteCheckIn(before *license.Grant, err error) {
	e, g := &s.events, s.Grant()
	left, limited := s.Left()
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case err == nil:
		e.freed, e.dropped, e.refused, e.flagged, e.holds[Ended] = 0, false, "", 0, false
		e.checkIns.Add(1)
		if before != nil {
			e.emit(Renewed, "the grant was renewed")
		}
		select {
		case e.granted <- struct{}{}:
		default:
		}
	case refused(err):
		e.refused = ""
		if refusal := (*client.Error)(nil); errors.As(err, &refusal) && refusal.Code == protocol.LimitExceeded {
			e.refused = refusal.What()
		}
		if before != nil && g == nil && e.freed == before.Item {
			e.dropped = true
			e.set(Ended, true, seatLost)
		}
	}
	e.noCredit = limited && left == 0
	e.setUsedUp()
}

// noteCredit notes whether the credit is used up.
func (s *Spool) noteCredit() {
	left, limited := s.Left()
	s.events.mu.Lock()
	defer s.events.mu.Unlock()
	s.events.noCredit = limited && left == 0
	s.events.setUsedUp()
}

// noteTime notes the conditions that depend on the clock, and returns how long they stay as they are.
func (s *Spool) noteTime() time.Duration {
	checkIns := s.events.checkIns.Load()
	g, now := s.Grant(), s.Now()
	if g == nil {
		return lookEvery
	}
	over := grantOver(g, now.Unix())
	if s.alone != nil {
		over = s.aloneOver(g)
	}
	s.events.mu.Lock()
	defer s.events.mu.Unlock()
	if s.events.checkIns.Load() != checkIns { // the grant may be the one before a check-in
		return lookEvery
	}
	second, wait := now.Unix(), lookEvery
	grace := "the license expired on " + lastDay(g.Expires) + "; its last day of grace is " + lastDay(g.GraceUntil)
	s.events.set(InGrace, g.Expires <= second && second < g.GraceUntil, grace)
	s.events.set(Ended, second >= g.ActiveUntil, over.What)
	for _, change := range []int64{g.Expires, g.ActiveUntil} {
		if change > second {
			wait = min(wait, time.Unix(change, 0).Sub(now))
		}
	}
	return wait
}

// watch notes conditions at once, and then in the background until stop is called. It does not wait for the network.
func (s *Spool) watch(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	look := func() time.Duration {
		s.follow()
		s.noteCredit() // other processes use it too
		return s.noteTime()
	}
	var watching sync.WaitGroup
	wait := look()
	watching.Go(func() {
		for ; ; wait = look() {
			select {
			case <-ctx.Done():
				return
			case <-s.events.granted:
			case <-time.After(wait):
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
