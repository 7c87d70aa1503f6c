package spool

import (
	"context"
	"errors"
	"time"

	"muster/client"
	"muster/license"
)

// WaitForSeat is [Spool.CheckIn] that waits in the server's queue while all seats are taken [WAIT-1]. When the
// time is over, the error has the code 120. The end of ctx and [Spool.Close] end the wait. Other calls and other
// processes go on meanwhile.
func (s *Spool) WaitForSeat(ctx context.Context, wait client.Wait) (*license.Grant, error) {
	return s.WaitWithin(ctx, wait, 0)
}

// WaitWithin is [Spool.WaitForSeat] whose first check-in has at most reach to find a server; 0 is Options.Timeout.
func (s *Spool) WaitWithin(ctx context.Context, wait client.Wait, reach time.Duration) (g *license.Grant, err error) {
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()
	first := true
	err = s.own().client.Await(ctx, wait, func(extras client.Extras) (err error) {
		if !first {
			g, err = s.checkIn(ctx, extras)
			return err
		}
		first = false
		ctx, cancel := within(ctx, reach)
		defer cancel()
		g, err = s.checkInAnew(ctx, extras)
		return err
	})
	if err != nil && s.closed.Load() {
		return nil, ErrClosed
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) && !errors.Is(err, context.Canceled) {
		err = errors.Join(ctx.Err(), err)
	}
	return g, err
}

// within ends a context after a time; with 0 it does not.
func within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit <= 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, limit)
}
