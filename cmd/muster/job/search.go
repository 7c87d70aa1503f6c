package job

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// search finds the device of a job, and gets its seat [SEAT-5].
type search struct {
	*request
	began time.Time
	wait  time.Duration
	// patient says that the wait also covers a server that is away.
	patient bool
}

// wrongDevice means that the machine's device got a seat of a charge way under which each job needs its own.
type wrongDevice license.ChargeWay

func (w wrongDevice) Error() string {
	return fmt.Sprintf("the license has changed to %s: start the job again", license.ChargeWay(w))
}

// findByEitherName asks under the name of the program, and then under that of this command.
func (f *search) findByEitherName(ctx context.Context) (*seat, error) {
	s, refusal := f.find(ctx)
	if client.CodeOf(refusal) != protocol.ValidationMismatch || f.use.Validation != "" {
		return s, refusal
	}
	machine.ActFor("")
	s, err := f.find(ctx)
	if client.CodeOf(err) == protocol.ValidationMismatch {
		return nil, refusal
	}
	return s, err
}

// find returns a seat with a grant.
func (f *search) find(ctx context.Context) (*seat, error) {
	for first := true; ; first = false {
		s, err := f.findOnce(ctx)
		if !f.triesAgain(err, first) || ctx.Err() != nil {
			return s, err
		}
		if first && serverAway(err) {
			f.warn(fmt.Errorf("waiting for the license server: %w", err))
		}
		sleep(ctx, min(timing.QueueRetry+rand.N(timing.QueueRetry), f.left()))
		f.listed = nil
	}
}

// triesAgain is true while the server is away, and once if the license has changed its charge way during the wait.
func (f *search) triesAgain(err error, first bool) bool {
	return serverAway(err) && f.patient && f.left() > 0 || first && client.CodeOf(err) == protocol.ChargeWayMismatch
}

// left counts down in whole seconds, since the error of a wait shows it.
func (f *search) left() time.Duration {
	return max(f.wait-time.Since(f.began).Truncate(time.Second), 0)
}

func (f *search) findOnce(ctx context.Context) (s *seat, err error) {
	err = f.inDirectories(ctx, func() (err error) {
		s, err = f.takeBest(ctx)
		return err
	})
	return s, err
}

func (f *search) takeBest(ctx context.Context) (*seat, error) {
	if f.parent != nil {
		s, err := f.takeAny(ctx, []device{*f.parent})
		if !needsOtherItem(err) && !errors.As(err, new(wrongDevice)) {
			return s, err
		}
	}
	ways := f.chargeWays(ctx)
	if s := f.takeBorrowed(ctx, ways); s != nil {
		return s, nil
	}
	s, err := f.takeAny(ctx, f.devicesFor(ways))
	if wrong := wrongDevice(0); errors.As(err, &wrong) { // the items could not be listed, or have changed since
		return f.takeAny(ctx, []device{f.own(license.ChargeWay(wrong))})
	}
	return s, err
}

// takeBorrowed takes the machine's borrowed seat; nil if there is none, or another job has it.
func (f *search) takeBorrowed(ctx context.Context, ways []license.ChargeWay) *seat {
	d, borrowed := f.machine(0), false
	mayLend := len(ways) == 0 || slices.ContainsFunc(ways, seatPerJob)
	if mayLend && !isEmpty(d.dir) {
		f.inspect(d, func(s *spool.Spool) { borrowed = s.Borrowed() })
	}
	if !borrowed {
		return nil
	}
	d.kind = borrowedDevice
	s, _ := f.takeSeat(ctx, d, 0) // the next device reports a refusal
	return s
}

// devicesFor lists the devices that a job may be under some charge ways. A job's own device names its charge way.
// Otherwise the import of a node-locked license would give each waiting job a seat for a year.
func (f *search) devicesFor(ways []license.ChargeWay) (devices []device) {
	shared := slices.DeleteFunc(slices.Clone(ways), seatPerJob)
	switch {
	case len(shared) == len(ways):
		return []device{f.machine(0)}
	case len(shared) == 0 && len(ways) > 1: // one check-in has to queue for all of them
		return []device{f.own(0)}
	}
	for _, way := range ways {
		if seatPerJob(way) {
			devices = append(devices, f.own(way))
		} else {
			devices = append(devices, f.machine(way))
		}
	}
	return devices
}

// takeAny tries each device without waiting, and then queues with one that has found no room.
func (f *search) takeAny(ctx context.Context, devices []device) (*seat, error) {
	if len(devices) == 1 && f.mayQueueAtOnce(devices[0]) {
		return f.takeSeat(ctx, devices[0], f.left())
	}
	var best device
	var refusal error
	for _, d := range devices {
		s, err := f.takeNow(ctx, d)
		if err == nil || ctx.Err() != nil {
			return s, err
		}
		if refusal == nil || prospect(d, err) > prospect(best, refusal) {
			best, refusal = d, err
		}
	}
	if !noRoom(refusal) || f.left() == 0 {
		return nil, refusal
	}
	return f.takeSeat(ctx, best, f.left())
}

// mayQueueAtOnce says that the server has just answered, and no other directory could serve. A first try without
// waiting would then only count as a second denial.
func (f *search) mayQueueAtOnce(d device) bool {
	return f.listed != nil && f.listed.err == nil && (d.kind == ownDevice || len(f.pool.formerNames()) == 0)
}

// prospect ranks the failures of devices by how soon a wait may help.
func prospect(d device, err error) int {
	switch {
	case noRoom(err) && d.kind == ownDevice:
		return 3
	case noRoom(err):
		return 2
	case !needsOtherItem(err):
		return 1
	}
	return 0
}

func (f *search) takeNow(ctx context.Context, d device) (s *seat, err error) {
	if d.kind != machineDevice {
		return f.takeSeat(ctx, d, 0)
	}
	err = f.orFormer(d, func(d device) (err error) {
		s, err = f.takeSeat(ctx, d, 0)
		return err
	})
	return s, err
}
