package spool

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// EventKind says what has happened.
type EventKind string

// The kinds of events. Each comes once when its condition begins.
const (
	// Renewed means that a check-in has replaced an earlier grant, or brought one after Ended or a refusal's UsedUp.
	Renewed EventKind = "renewed"
	// InGrace means that the license has expired, and serves its days of grace.
	InGrace EventKind = "in-grace"
	// Ended means that the grant's time is over, that a revision has ended it, or that the device has lost a seat
	// which the operator freed or another program gave back.
	Ended EventKind = "ended"
	// UsedUp means that the device's credit or the license's quota is used up.
	UsedUp EventKind = "used-up"
	// Queued means that the background work waits for a seat that was lost. It comes with each new position.
	Queued EventKind = "queued"
)

// Event is a change of the license that an application may want to show.
type Event struct {
	Kind EventKind
	Text string // a sentence for people
	// Position is that of [Queued], from 1.
	Position int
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
	hosted   *hosted       // words events for a buyer; may be nil

	mu     sync.Mutex
	closed bool
	holds  map[EventKind]bool // conditions that were told
	// The causes of UsedUp.
	noCredit bool
	alone    bool          // that credit is one of a device license
	refused  *client.Error // the last check-in got 120
	flagged  uint32        // the item of which a report was told so

	reported uint32 // the item of the last accepted report
	freed    uint32 // the item whose seat the operator has freed
	taken    bool   // the grant, by another program
	lapsed   bool   // Ended was told since the last grant
	position int    // of the background work in the server's queue
	// The last grant that was noted. A Send may find it too, after another call has taken over a loan.
	noted *license.Grant
}

func (e *events) init() {
	e.queue, e.granted, e.holds = make(chan Event, eventsMax), make(chan struct{}, 1), map[EventKind]bool{}
}

// emit never waits. The caller holds mu.
func (e *events) emit(event Event) {
	if e.hosted != nil {
		event = e.hosted.wordEvent(event)
	}
	for !e.closed {
		select {
		case e.queue <- event:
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
		e.emit(Event{Kind: kind, Text: text})
		e.lapsed = e.lapsed || kind == Ended
	}
	e.holds[kind] = holds
}

func (e *events) setUsedUp() {
	if e.refused != nil {
		e.set(UsedUp, true, e.refused.What())
	} else if e.flagged != 0 {
		e.set(UsedUp, true, sentences.QuotaUsedUp)
	} else if e.alone {
		e.set(UsedUp, e.noCredit, sentences.DeviceLicenseUsedUp)
	} else {
		e.set(UsedUp, e.noCredit, sentences.CreditUsed)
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
	case a.Reason.Cause == protocol.CauseRevoked: // see noteRevoked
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

// forgetItems is for a move to another server, whose items have other numbers.
func (e *events) forgetItems() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.reported, e.freed, e.flagged = 0, 0, 0
}

// ended notes that the grant has ended before its time.
func (e *events) ended(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.set(Ended, true, text)
}

// grantTaken notes that another program has given the seat back.
func (e *events) grantTaken() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.taken = true
	e.set(Ended, true, sentences.GrantTaken)
}

// queued notes the position of the background work in the server's queue; 0: it has left.
func (e *events) queued(position int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.position = position
	if position > 0 {
		e.emit(Event{Queued, fmt.Sprintf(sentences.Queued, strconv.Itoa(position)), position})
	}
}

// forgetWait drops the events of a wait that was over before the application could listen.
func (e *events) forgetWait() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for range len(e.queue) {
		<-e.queue
	}
	clear(e.holds)
}

// loss is what the events know of a grant that is gone or over.
type loss struct {
	taken, lapsed bool
	refused       *client.Error
	position      int
}

func (e *events) loss() loss {
	e.mu.Lock()
	defer e.mu.Unlock()
	return loss{e.taken, e.lapsed, e.refused, e.position}
}

func (e *events) isFreed(item uint32) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.freed == item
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
	if before != nil && client.CodeOf(err) == protocol.LimitExceeded { // Ended comes before UsedUp
		s.noteFreed()
	}
	e := &s.events
	g, usedUp := s.Grant(), s.creditUsedUp()
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case err == nil:
		if e.hosted != nil {
			e.hosted.granted()
		}
		if before != nil && g != e.noted || e.lapsed || e.refused != nil {
			e.emit(Event{Kind: Renewed, Text: sentences.Renewed})
		}
		e.noted, e.freed, e.flagged, e.refused = g, 0, 0, nil
		e.taken, e.lapsed, e.holds[Ended] = false, false, false
		e.checkIns.Add(1)
		select {
		case e.granted <- struct{}{}:
		default:
		}
	case refused(err):
		e.refused = nil
		if refusal := (*client.Error)(nil); errors.As(err, &refusal) && refusal.Code == protocol.LimitExceeded {
			e.refused = refusal
		}
	}
	e.noCredit = usedUp
	e.setUsedUp()
}

// noteCredit notes whether the credit is used up.
func (s *Spool) noteCredit() {
	usedUp := s.creditUsedUp()
	s.events.mu.Lock()
	defer s.events.mu.Unlock()
	s.events.noCredit = usedUp
	s.events.setUsedUp()
}

// noteTime notes the conditions that depend on the clock, and returns how long they stay as they are.
func (s *Spool) noteTime() time.Duration {
	checkIns := s.events.checkIns.Load()
	g, now := s.Grant(), s.Now()
	if g == nil {
		return timing.Look
	}
	over := grantOver(g, now.Unix())
	if s.alone != nil {
		over = ended(g, s.Now(), s.DeviceCode())
	}
	s.events.mu.Lock()
	defer s.events.mu.Unlock()
	if s.events.checkIns.Load() != checkIns { // the grant may be the one before a check-in
		return timing.Look
	}
	second, wait := now.Unix(), timing.Look
	s.events.set(InGrace, g.Expires <= second && second < g.GraceUntil, graceText(g))
	s.events.set(Ended, second >= g.ActiveUntil, over.What)
	for _, change := range []int64{g.Expires, g.ActiveUntil} {
		if change > second {
			wait = min(wait, time.Unix(change, 0).Sub(now))
		}
	}
	return wait
}

func graceText(g *license.Grant) string {
	return fmt.Sprintf(sentences.InGrace, lastDay(g.Expires), lastDay(g.GraceUntil))
}

// watch notes conditions at once, and then in the background until stop is called. It does not wait for the network.
func (s *Spool) watch(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	look := func() time.Duration {
		s.restore()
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
