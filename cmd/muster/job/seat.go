package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/errno"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// look is how often a job checks its grant, and a waiting one the pool.
const look = time.Second / 2

// seat is a job's open device. Under a license that counts uses, it has a grant and takes no seat.
type seat struct {
	*request
	device device
	entry  *entry
	nested io.Closer // the lock in the parent's directory, or nil
	spool  *spool.Spool
	queues bool // the spool queues by itself for a lost seat, as it does after a wait
}

// takeSeat gets a grant for a device, and waits for at most a time. After an error, it holds nothing.
func (r *request) takeSeat(ctx context.Context, d device, wait time.Duration) (*seat, error) {
	s := &seat{request: r, device: d, queues: wait > 0}
	if err := s.lockEntry(); err != nil {
		return nil, err
	}
	if err := s.openDevice(ctx); err != nil {
		s.unlock(false)
		return nil, err
	}
	err := s.await(ctx, wait)
	if err == nil {
		return s, nil
	}
	settled := s.close()
	if errors.Is(err, license.ErrGrant) {
		r.releaseUntrusted(s.device)
	}
	s.unlock(settled)
	return nil, err
}

func (s *seat) lockEntry() (err error) {
	switch s.device.kind {
	case ownDevice:
		s.entry, err = s.pool.takeOwn(s.device.user)
	case borrowedDevice:
		s.entry, err = s.pool.lock("borrowed")
	default:
		s.entry, err = s.pool.lockNumbered("shared-", "")
	}
	return err
}

func (s *seat) openDevice(ctx context.Context) (err error) {
	s.device.dir = cmp.Or(s.device.dir, s.entry.path)
	if s.device.kind == parentDevice && !s.onMachine() {
		s.nested, err = s.entry.lockNested(s.device.dir)
		if err != nil {
			return err
		}
	}
	if err := s.entry.write(s.device); errno.DiskFull(err) { // [APP-6]
		s.warn(fmt.Errorf("the commands inside of the job will not find it: %w", err))
	} else if err != nil {
		return err
	}
	s.spool, err = s.open(ctx, s.device)
	return err
}

// onMachine says whether other jobs of the machine may be the same device.
func (s *seat) onMachine() bool {
	return s.device.kind == machineDevice || s.device.dir == s.machineDir
}

// await gets a grant, and waits in the server's queue for at most a time. A stored grant serves if no server answers.
func (s *seat) await(ctx context.Context, most time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	var reaping sync.WaitGroup
	defer reaping.Wait()
	defer cancel()
	startReaping := sync.OnceFunc(func() { reaping.Go(func() { s.reapWhileWaiting(ctx) }) })
	wait := client.Wait{For: most, Position: func(position int) {
		s.sayPosition(position)
		startReaping()
	}}
	isNew := s.spool.Grant() == nil
	err := s.checkIn(ctx, wait)
	if most == 0 && noRoom(err) && s.device.kind == ownDevice && s.reap(ctx) { // another user's job was killed
		s.reapAll(ctx)
		err = s.checkIn(ctx, wait)
	}
	if err != nil && (refused(err) || !s.spool.Valid()) {
		return markUnanswered(err)
	}
	return s.accept(s.spool.Grant(), isNew)
}

func (s *seat) checkIn(ctx context.Context, wait client.Wait) error {
	reach := time.Duration(0)
	if s.spool.WorksOffline() {
		reach = briefly
	}
	ask := func(ctx context.Context) error {
		_, err := s.spool.WaitWithin(ctx, wait, reach)
		return err
	}
	if reach == 0 || wait.For > 0 {
		return ask(ctx)
	}
	s.spool.Hurry()
	return s.patience.Wait(ctx, briefly, ask)
}

func (s *seat) sayPosition(position int) {
	what := "a seat"
	if len(s.device.use.Modules) > 0 {
		what += " with " + strings.Join(s.device.use.Modules, ", ")
	}
	s.say("waiting for %s, at position %d of the queue", what, position)
}

// accept checks that a grant fits the device, and prints what the user has to know about it.
func (s *seat) accept(g *license.Grant, isNew bool) error {
	if g == nil { // another process has just ended it; watch asks again
		return nil
	}
	onLoan := s.device.kind != machineDevice && s.spool.Borrowed()
	if s.onMachine() && seatPerJob(g.ChargeWay) && !onLoan {
		return wrongDevice(g.ChargeWay)
	}
	if isNew {
		s.noteKeptSeat(s.device, g)
	}
	s.warnOfGrace(g)
	return nil
}

// reapWhileWaiting gives back the seats of killed jobs. They would be taken until their grants end.
func (s *seat) reapWhileWaiting(ctx context.Context) {
	var reaper *entry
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
	e := s.pool.abandoned(anyUser)
	if e == nil {
		return false
	}
	d, _, err := readJob(e.path)
	if err != nil { // its job was killed before it had asked for anything
		d = device{dir: e.path, use: s.device.use}
	}
	s.inspect(d, func(left *spool.Spool) { done = giveBack(ctx, left) == nil })
	return e.leave(done)
}

// hold renews the grant, reports use and runs watch, until stop is called.
func (s *seat) hold(watch func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var working sync.WaitGroup
	count := s.slotCounter()
	count()
	working.Go(func() { s.spool.Run(ctx, s.warnOfNew()) })
	working.Go(func() { every(ctx, look, count) })
	working.Go(func() { watch(ctx) })
	return func() {
		cancel()
		working.Wait()
	}
}

// slotCounter counts one use in each slot. Reports and the rule for idle seats go by that. The background work sends
// the use with its next round, since all jobs would otherwise report in a slot's first second.
func (s *seat) slotCounter() func() {
	counted := int64(0)
	return func() {
		slot := s.spool.Now().Unix() / protocol.SlotSeconds
		if slot == counted || !s.spool.Valid() || !takesSeat(s.spool.Grant()) {
			return
		}
		counted = slot
		s.warn(s.spool.Add("", 1))
	}
}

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

// leave gives the seat back, also those of killed jobs, and the entry to the next job.
func (s *seat) leave() {
	had := s.spool.Valid()
	settled := s.close()
	s.unlock(settled)
	if had && settled {
		s.reapAll(context.Background())
	}
}

// close gives the seat back, and says whether the server has everything.
func (s *seat) close() (settled bool) {
	defer func() { s.warn(s.spool.Close()) }()
	if s.onMachine() && s.spool.Grant() == nil { // an unanswered check-in must not take a device seat now
		return true
	}
	had := s.spool.Valid()
	if !had {
		s.spool.Hurry() // only a check-in whose answer was lost can have brought a seat
	}
	err := s.finish(context.Background())
	if err != nil && had && !s.spool.Borrowed() {
		s.warn(fmt.Errorf("the next job on this machine sends the usage and takes over the seat: %w", err))
	}
	return err == nil
}

// finish gives the release of a seat its full time, since others may wait for it, unless the server is known to be away.
func (s *seat) finish(ctx context.Context) error {
	if s.spool.HoldsShortSeat() && !s.patience.Away() {
		return giveBack(ctx, s.spool)
	}
	return s.patience.Wait(ctx, timing.LastSend, func(ctx context.Context) error { return giveBack(ctx, s.spool) })
}

func (s *seat) unlock(settled bool) {
	if s.nested != nil {
		_ = s.nested.Close()
	}
	s.entry.leave(settled || s.device.kind != ownDevice)
}

// giveBack sends the usage, and releases a job's seat. Every other grant stays, also for work offline.
func giveBack(ctx context.Context, s *spool.Spool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timing.CallTimeout)
	defer cancel()
	if s.Grant() != nil && !s.HoldsShortSeat() {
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
	for sleep(ctx, pause) {
		f()
	}
}

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}
