package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// look is how often a job checks its grant, and a waiting one the pool.
const look = time.Second / 2

// seat is a job's device. Under a license that counts uses, it has a grant and takes no seat.
type seat struct {
	*request
	pool  pool
	dir   *jobDir
	spool *spool.Spool
}

// newSeat takes a directory of the pool. It contacts no server.
func newSeat(r *request) (s *seat, err error) {
	s = &seat{request: r}
	if s.pool, err = openPool(r.key, r.use.Product); err != nil {
		return nil, err
	}
	if s.dir, err = s.pool.take(r.use); err != nil {
		return nil, err
	}
	if s.spool, err = r.open(s.dir.path, r.use); err != nil {
		s.dir.leave(false)
		return nil, err
	}
	return s, nil
}

// await gets a grant, and waits in the server's queue for at most a time. A stored grant serves if no server answers.
func (s *seat) await(ctx context.Context, most time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	var reaping sync.WaitGroup
	defer reaping.Wait()
	defer cancel()
	startReaping := sync.OnceFunc(func() { reaping.Go(func() { s.reapWhileWaiting(ctx) }) })
	wait := client.Wait{For: most, Position: func(position int) {
		s.say("waiting for a seat, at position %d of the queue", position)
		startReaping()
	}}
	reach := time.Duration(0)
	if s.spool.Valid() {
		reach = briefly
	}
	_, err := s.spool.WaitWithin(ctx, wait, reach)
	if err != nil && (refused(err) || !s.spool.Valid()) {
		return err
	}
	s.warnOfGrace(s.spool.Grant())
	return nil
}

// reapWhileWaiting gives back the seats of killed jobs. They would be taken until their grants end.
func (s *seat) reapWhileWaiting(ctx context.Context) {
	var reaper *jobDir
	every(ctx, look, func() {
		if reaper == nil {
			if locked, err := s.pool.lock("reaper"); err == nil {
				reaper = locked
			}
		}
		if reaper != nil {
			s.reapAll(ctx)
		}
	})
	if reaper != nil {
		_ = reaper.lock.Close()
	}
}

func (s *seat) reapAll(ctx context.Context) {
	for ctx.Err() == nil && s.reap(ctx) {
	}
}

// reap gives back the seat of one abandoned directory, and says whether it did.
func (s *seat) reap(ctx context.Context) (done bool) {
	dir := s.pool.abandoned()
	if dir == nil {
		return false
	}
	defer func() { done = dir.leave(done) }()
	use, err := useOf(dir.path)
	if err != nil { // its job was killed before it had asked for anything
		use = s.use
	}
	left, err := s.open(dir.path, use)
	if err != nil {
		return false
	}
	defer left.Close()
	return giveBack(ctx, left) == nil
}

// hold renews the grant and reports use until stop is called. lost gets the reason each time the grant is gone.
func (s *seat) hold(lost func(reason error)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var working sync.WaitGroup
	count := s.slotCounter()
	count()
	working.Go(func() { s.spool.Run(ctx, s.warnOfNew()) })
	working.Go(func() {
		every(ctx, look, func() {
			if count() {
				_ = s.spool.Send(ctx) // Run tries again, and reports what fails
			}
		})
	})
	working.Go(func() { s.watch(ctx, lost) })
	return func() {
		cancel()
		working.Wait()
	}
}

// slotCounter counts one use in each slot, and says whether it did. Reports and the rule for idle seats go by that.
func (s *seat) slotCounter() func() bool {
	counted := int64(0)
	return func() bool {
		slot := s.spool.Now().Unix() / protocol.SlotSeconds
		if slot == counted || !s.spool.Valid() || !takesSeat(s.spool.Grant()) {
			return false
		}
		counted = slot
		s.warn(s.spool.Add("", 1))
		return true
	}
}

// watch calls lost when the grant is over and a last check-in has failed. That one helps after a suspend.
func (s *seat) watch(ctx context.Context, lost func(reason error)) {
	had := true
	every(ctx, look, func() {
		has := mayGoOn(s.spool.Reason())
		if had && !has {
			last, cancel := context.WithTimeout(ctx, briefly)
			defer cancel()
			_, err := s.spool.CheckIn(last)
			reason := s.spool.Reason()
			has = mayGoOn(reason)
			if !has && ctx.Err() == nil {
				lost(cmp.Or(err, reason))
			}
		}
		had = has
	})
}

// mayGoOn says whether a job keeps running. One whose credit is used up has paid for the work that it is doing.
func mayGoOn(reason error) bool { return reason == nil || errors.Is(reason, client.ErrCredit) }

// warnOfNew prints the problems of the background work. It leaves out those of the same kind as the last.
func (s *seat) warnOfNew() func(error) {
	var last protocol.Code
	var at time.Time
	return func(err error) {
		if code := client.CodeOf(err); code != last || time.Since(at) > timing.LogEvery {
			last, at = code, time.Now()
			s.warn(err)
		}
	}
}

// leave gives the seat back, also those of killed jobs, and the directory to the next job.
func (s *seat) leave() {
	had := s.spool.Valid()
	if !had {
		s.spool.Hurry() // only a check-in whose answer was lost can have brought a seat
	}
	err := giveBack(context.Background(), s.spool)
	if err != nil && had {
		s.warn(fmt.Errorf("the next job on this machine sends the usage and takes over the seat: %w", err))
	}
	s.warn(s.spool.Close())
	s.dir.leave(err == nil)
	if had && err == nil {
		s.reapAll(context.Background())
	}
}

// giveBack sends the usage, and releases a seat. A grant without a seat stays, for work offline.
func giveBack(ctx context.Context, s *spool.Spool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timing.CallTimeout)
	defer cancel()
	if g := s.Grant(); g != nil && !takesSeat(g) {
		err = s.Finish(ctx)
	} else if err = s.Release(ctx); err == nil {
		err = s.Send(ctx) // what a killed "muster use" has left
	}
	if refused(err) && !errors.Is(err, client.ErrNoAnswer) { // a refused report is settled too
		return nil
	}
	return err
}

func takesSeat(g *license.Grant) bool {
	return g != nil && !g.ChargeWay.Metered() && g.ChargeWay != license.Domain
}

// every calls f after each pause, until ctx ends.
func every(ctx context.Context, pause time.Duration, f func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
			f()
		}
	}
}
