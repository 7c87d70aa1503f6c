package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// A job does not work beyond its grant, and outlasts a closed lid:
//
//	licensed → paused    the grant is over; the clock alone decides, since another job may have the seat by now
//	paused → licensed    a check-in has brought a new grant
//	paused → lost        the server has refused for good, or the time to wait is over
//
// With --keep-running, and where processes can't be paused, one brief check-in decides instead of the pause.

// change tells the supervisor of a new state. The zero value is licensed.
type change struct {
	paused bool
	lost   error
}

// jobStatus joins the states of a job's seats: the job is paused while any of them is.
type jobStatus struct {
	*request
	changes chan<- change

	mu     sync.Mutex
	paused int // seats
}

func (j *jobStatus) tell(ctx context.Context, c change) {
	select {
	case j.changes <- c:
	case <-ctx.Done():
	}
}

func (j *jobStatus) pause(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.paused++
	if j.paused == 1 {
		j.tell(ctx, change{paused: true})
		j.say("the program is paused until it has a license again")
	}
}

func (j *jobStatus) resume(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.paused--
	if j.paused == 0 {
		j.say("the program continues")
		j.tell(ctx, change{})
	}
}

// watch follows the grant of a seat until ctx ends, or the job has to.
func (r *runner) watch(ctx context.Context, s *seat, status *jobStatus) {
	for s.awaitEnd(ctx) {
		err := r.bridge(ctx, s, status)
		switch {
		case err == nil || ctx.Err() != nil:
		case r.keepRunning:
			r.warn(fmt.Errorf("the program goes on without a license: %w", err))
			s.queueAgain(ctx)
		default:
			status.tell(ctx, change{lost: err})
			return
		}
	}
}

// bridge follows the end of a grant, and returns nil when the job has a new one.
func (r *runner) bridge(ctx context.Context, s *seat, status *jobStatus) error {
	if r.keepRunning || !canPause {
		return s.regain(ctx, briefly, 0)
	}
	status.pause(ctx)
	forServer, forSeat := r.timesToWait(s.spool.Grant())
	if err := s.regain(ctx, forServer, forSeat); err != nil {
		return err
	}
	status.resume(ctx)
	return nil
}

// timesToWait are those of a paused job. Without --wait, a server that is away gets as long as the grant has lasted, and
// at most a slot. A grant that was revoked or freed is nil.
func (r *runner) timesToWait(ended *license.Grant) (forServer, forSeat time.Duration) {
	switch {
	case ended == nil:
		return briefly, 0
	case r.waitGiven:
		return max(r.wait, briefly), r.wait
	}
	return min(time.Duration(ended.ActiveUntil-ended.Issued)*time.Second, timing.RetryMax), r.wait
}

// awaitEnd returns when the grant is over; false if ctx ends first.
func (s *seat) awaitEnd(ctx context.Context) bool {
	for s.licensed() {
		pause := look
		if g := s.spool.Grant(); g != nil {
			pause = min(look, max(time.Unix(g.ActiveUntil, 0).Sub(s.spool.Now()), time.Millisecond))
		}
		if !sleep(ctx, pause) {
			return false
		}
	}
	return ctx.Err() == nil
}

// regain checks in until the job has a grant. It keeps to its times, also while the check-in waits for a lock of the
// background work. forServer counts from the last answer of the server's queue, or else from the start.
func (s *seat) regain(ctx context.Context, forServer, forSeat time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var deadline atomic.Pointer[time.Time]
	deadline.Store(new(time.Now().Add(forServer)))
	wait := client.Wait{For: forSeat, Position: s.sayPosition, Answered: func() {
		// After a short grant, forServer can be less than the pause before the next request.
		deadline.Store(new(time.Now().Add(max(forServer, timing.QueuePauseMax+briefly))))
	}}
	ended := make(chan error, 1)
	go func() {
		_, err := s.spool.WaitForSeat(ctx, wait)
		ended <- err
	}()
	for !s.licensed() {
		select {
		case err := <-ended:
			if s.licensed() {
				return nil
			}
			return cmp.Or(err, s.spool.Reason())
		case <-time.After(look):
		}
		if time.Until(*deadline.Load()) <= 0 && !s.licensed() {
			return fmt.Errorf("no license server has answered in time: %w", s.spool.Reason())
		}
	}
	return nil
}

// queueAgain returns when a lost seat is back. After a failure, the background work still checks in.
func (s *seat) queueAgain(ctx context.Context) {
	if !s.queues && !s.onMachine() {
		_, err := s.spool.WaitForSeat(ctx, client.Wait{For: noLimit})
		s.queues = err == nil
	}
	for !s.licensed() && sleep(ctx, look) {
	}
}

// licensed says whether a job keeps running. One whose credit is used up has paid for the work that it is doing.
func (s *seat) licensed() bool {
	reason := s.spool.Reason()
	return reason == nil || errors.Is(reason, client.ErrCredit)
}
