package spool

import (
	"context"
	"math/rand/v2"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/protocol"
)

const slot = protocol.SlotSeconds * time.Second

// Run sends once a slot, or before where little is left of what was set aside, and checks in
// when RenewAt has come, until ctx ends or the spool is closed. After a Release meanwhile it checks in no more before the
// application has. It passes errors to failed, and tries again in the next slot: the work goes on
// while Valid. Where no server answers and the work would have to stop before that, it tries again after a
// second, two, four, and so on, and more often again towards the grant's end.
// It also watches the clock for [Spool.Events], and asks for a new revision after a
// day without contact. It writes a deleted directory back. After [Spool.WaitForSeat] has got a seat, it waits in the
// server's queue whenever that seat is lost.
func (s *Spool) Run(ctx context.Context, failed func(error)) {
	s.released.Store(false)
	s.setHurry(false, (*client.Client).Relax)
	defer s.watch(ctx)()
	defer s.queue.leave()
	defer s.takeProblems(failed)()
	if s.alone != nil {
		s.runAlone(ctx, failed)
		return
	}
	for away := 0; ctx.Err() == nil && !s.closed.Load(); {
		low, answered := s.low, true
		problem := func(err error) {
			if err != nil && ctx.Err() == nil { // a call that the application has ended is no problem
				if !s.expected(err) {
					failed(err)
				}
				low, answered = nil, answered && refused(err)
			}
		}
		s.noteTime() // after a suspend, the end of the grant is the first event
		problem(s.withPortal(ctx, s.sendToHost))
		asked := s.Now()
		err := s.renew(ctx, client.Extras{Background: true}) // also when Send was told that the seat is free
		problem(err)
		if client.CodeOf(err) == protocol.LimitExceeded {
			s.queueAgain(ctx)
		}
		away++
		if answered {
			s.refresh(ctx)
			away = 0
		}
		s.rest(ctx, low, asked, away, failed)
	}
}

// takeProblems notes that Run reads the problems. Its result passes on one that is left at the end.
func (s *Spool) takeProblems(failed func(error)) (done func()) {
	s.runs.Store(true)
	return func() {
		s.runs.Store(false)
		select {
		case err := <-s.problems:
			failed(err)
		default:
		}
	}
}

// renew checks in if it is time for that.
func (s *Spool) renew(ctx context.Context, extras client.Extras) error {
	s.seat.Lock()
	defer s.seat.Unlock()
	s.follow()
	if s.alone != nil || s.waiting.Load() > 0 || s.released.Load() && s.Grant() == nil || s.Now().Before(s.RenewAt()) {
		return nil
	}
	if !s.own().client.Valid() {
		s.noteTime() // the suspend may have come during the round
	}
	_, err := s.checkIn(ctx, extras)
	return err
}

// rest returns when there is something to do: in the next slot, when RenewAt comes, or when low says
// so. asked is when the round has asked for a renewal, and away how many times in a row no server has answered.
// Other problems go to failed meanwhile.
func (s *Spool) rest(ctx context.Context, low <-chan struct{}, asked time.Time, away int, failed func(error)) {
	began, then := time.Now(), s.Now()
	g, wait, again := s.Grant(), slot, retryAfter(away)
	if g != nil {
		again = min(again, timing.RetryLimit(time.Unix(g.ActiveUntil, 0).Sub(then)))
	}
	if !s.Valid() {
		again = min(again, timing.RetryStopped-rand.N(timing.RetryStopped/2))
	}
	if due := s.RenewAt(); due.After(asked) || due.After(then) { // it may have come since, as in a suspend
		wait = min(wait, due.Sub(then))
	} else if g != nil { // the renewal failed, or the license ends: another one may follow
		if left := time.Unix(g.ActiveUntil, 0).Sub(then); left > 0 {
			wait = min(wait, retryAtEnd(left))
		}
	}
	for {
		passed := max(time.Since(began), s.Now().Sub(then))
		if now := s.Grant(); now != g && !s.released.Load() { // it was lost, or a call has brought another one
			g, wait = now, min(wait, passed+max(s.RenewAt().Sub(s.Now()), 0))
		}
		left := wait - passed
		if away > 0 && s.pressing() {
			left = min(left, again-passed)
		}
		if left <= 0 || s.closed.Load() {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-low:
			return
		case err := <-s.problems:
			failed(err)
		case <-time.After(min(left, timing.Look)):
		}
	}
}

// retryAfter doubles from a second to a slot. The random part keeps devices that lost the same
// server from coming back at once.
func retryAfter(away int) time.Duration {
	wait := min(timing.RetryFirst<<min(max(away-1, 0), 8), timing.RetryMax)
	return min(wait+rand.N(wait/2), timing.RetryMax)
}

// retryAtEnd is the pause after a refused renewal: until shortly before the grant's end, when there may be room
// again, and then until that end.
func retryAtEnd(left time.Duration) time.Duration {
	if left > 2*timing.CallTimeout {
		left -= timing.CallTimeout
	}
	return left + rand.N(time.Second)
}

// pressing says that the application can't work now, or may have to stop before the next slot.
func (s *Spool) pressing() bool {
	g := s.Grant()
	if g == nil || s.Elsewhere() {
		return !s.released.Load()
	}
	c, limited := s.credit()
	return s.Now().Add(slot).Unix() >= g.ActiveUntil || limited && c.left < uint64(g.Credit+1)/2
}
