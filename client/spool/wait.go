package spool

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// WaitForSeat is [Spool.CheckIn] that waits in the server's queue while all seats are taken [WAIT-1]. When the
// time is over, the error has the code 120. The end of ctx and [Spool.Close] end the wait. Other calls and other
// processes go on meanwhile. From then on, [Spool.Run] waits in the same way when the seat is lost.
// The time also covers a server that is away, see [client.Client.WaitForSeat].
func (s *Spool) WaitForSeat(ctx context.Context, wait client.Wait) (*license.Grant, error) {
	return s.WaitWithin(ctx, wait, 0)
}

// WaitWithin is [Spool.WaitForSeat] whose first check-in has at most reach to find a server; 0 is Options.Timeout.
// It is only for muster itself.
func (s *Spool) WaitWithin(ctx context.Context, wait client.Wait, reach time.Duration) (g *license.Grant, err error) {
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()
	answered := false
	err = s.own().client.Await(ctx, wait, func(extras client.Extras) (err error) {
		if answered {
			g, err = s.checkIn(ctx, extras)
			return err
		}
		ctx, cancel := within(ctx, reach)
		defer cancel()
		g, err = s.checkInAnew(ctx, extras)
		answered, reach = refused(err), 0
		return err
	})
	if err == nil && wait.For > 0 {
		s.queue.wanted.Store(true)
	}
	if err != nil && s.closed.Load() {
		return nil, ErrClosed
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) && !errors.Is(err, context.Canceled) {
		err = errors.Join(ctx.Err(), err)
	}
	return g, s.forBuyer(err)
}

// queue is the wait of [Spool.Run] for a seat that the device has lost.
type queue struct {
	wanted atomic.Bool // the application waits for its seats

	mu     sync.Mutex
	cancel context.CancelFunc
	ended  chan struct{}
}

// queueAgain begins that wait. It has a goroutine of its own, so that Run goes on sending.
func (s *Spool) queueAgain(ctx context.Context) {
	s.seat.Lock()
	defer s.seat.Unlock()
	q := &s.queue
	if !q.wanted.Load() || s.released.Load() || s.waiting.Load() > 0 || s.own().client.Valid() {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	q.cancel, q.ended = cancel, ended
	s.waiting.Add(1)
	go func() {
		defer close(ended)
		defer cancel()
		defer s.waiting.Add(-1)
		defer s.events.queued(0)
		defer context.AfterFunc(s.life, cancel)()
		err := s.waitInBackground(ctx)
		if err != nil && ctx.Err() == nil && client.CodeOf(err) != protocol.LimitExceeded { // Run has reported that one
			s.report(err)
		}
	}()
}

func (s *Spool) waitInBackground(ctx context.Context) error {
	wait := client.Wait{For: timing.QueueAgain, Position: s.events.queued}
	return s.own().client.Await(ctx, wait, func(extras client.Extras) error {
		_, err := s.checkIn(ctx, extras)
		return err
	})
}

// leave ends the wait, if there is one.
func (q *queue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.cancel != nil {
		q.cancel()
		<-q.ended
	}
}

// within ends a context after a time; with 0 it does not.
func within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit <= 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, limit)
}
