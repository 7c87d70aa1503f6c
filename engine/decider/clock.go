package decider

import (
	"log/slog"
	"sync"
	"time"
)

const (
	// ClockJumpMax is how much the wall clock may leave the time since boot before
	// it is not followed any more.
	ClockJumpMax = time.Hour
	// ClockStepMax is the largest correction that applies at once.
	ClockStepMax = time.Second
	// ClockSlew is how many seconds it takes to apply one second of a larger correction. Devices measure grants by
	// their own clocks, so on the server a floating seat ends at most 3.6 seconds early or late.
	ClockSlew = 100
	// firstSync is the time after a boot in which a time server may set the clock for the first time.
	firstSync = 10 * time.Minute
)

// Clock is the time that everything is decided by. It runs with the time since boot, which cannot be set, and follows
// the steps of the machine's wall clock according to their size:
//
//   - up to [ClockStepMax]: at once.
//   - up to [ClockJumpMax]: gradually, so that seats neither end early nor stop ending [SEAT-7].
//   - beyond that: only when the operator accepts it, or at the machine's first synchronization, see [Clock.Start].
//
// Any goroutine may use it.
type Clock struct {
	wall func() int64         // unix nanoseconds
	boot func() time.Duration // since the machine started
	log  *slog.Logger

	mu         sync.Mutex
	since      time.Duration // the time since boot at the last reading
	target     int64         // unix nanoseconds then: the wall clock without its jump
	offset     time.Duration // that jump: the wall clock minus target
	correction time.Duration // that remains to be applied: target minus the time

	resumed       bool // the server has decided before this start
	startedBehind bool // the wall clock has not been followed since the start
}

// NewClock makes a clock that begins with what the wall clock says.
func NewClock(wall func() int64, boot func() time.Duration, log *slog.Logger) *Clock {
	return &Clock{wall: wall, boot: boot, log: log, target: wall(), since: boot()}
}

// Now is the time in unix nanoseconds.
func (c *Clock) Now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read()
}

// read brings all fields up to date, and returns the time.
func (c *Clock) read() int64 {
	wall := c.wall()
	c.pass(c.boot())
	switch step := time.Duration(wall - c.target); {
	case step.Abs() <= ClockJumpMax:
		c.follow(wall, c.correction+step)
		if step.Abs() > ClockStepMax && c.correction != 0 {
			c.log.Info("the wall clock was corrected; the server's time follows gradually",
				"by", step.Round(time.Second).String(), "takes", (c.correction.Abs() * ClockSlew).Round(time.Second).String())
		}
	case step > 0 && (c.startedBehind || c.resumed && c.since < firstSync):
		c.follow(wall, 0)
	default:
		if c.offset == 0 {
			c.log.Error("the wall clock jumped and is not followed: set it right, or, if it is right now, run \"muster clock accept\"",
				"wall", time.Unix(0, wall).UTC(), "used", time.Unix(0, c.target).UTC())
		}
		c.offset = step
	}
	return c.target - int64(c.correction)
}

// pass lets the time run until a time since boot, and applies that part of the correction.
func (c *Clock) pass(boot time.Duration) {
	most := max(0, boot/ClockSlew-c.since/ClockSlew)
	c.correction -= max(-most, min(c.correction, most))
	c.target += int64(boot - c.since)
	c.since = boot
}

func (c *Clock) follow(wall int64, correction time.Duration) {
	if c.offset != 0 {
		c.log.Info("the wall clock is followed again", "wall", time.Unix(0, wall).UTC())
	}
	c.target, c.offset, c.startedBehind = wall, 0, false
	c.setCorrection(correction)
}

// setCorrection keeps the time at most [ClockJumpMax] behind: a machine that is often paused would else fall further
// and further behind, and serve expired licenses.
func (c *Clock) setCorrection(d time.Duration) {
	c.correction = min(d, ClockJumpMax)
	if d.Abs() <= ClockStepMax {
		c.correction = 0
	}
}

// Offset is the jump of the wall clock that is not followed, 0 if there is none.
func (c *Clock) Offset() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	return c.offset
}

// Correction is how much the time has yet to gain on the wall clock; it is negative while the time is ahead.
func (c *Clock) Correction() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	return c.correction
}

// Corrected is the time with its whole correction, for comparisons with the clocks of other machines.
func (c *Clock) Corrected() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	return c.target
}

// Start takes over the last time and the remaining correction of an earlier process. The time never starts before last.
//
// A machine without a clock battery starts behind, until a time server sets it. That jump forward is followed if it
// comes soon after the boot, or if the wall clock was far behind last. A later start would have accepted it too.
func (c *Clock) Start(last int64, correction time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resumed = last != 0
	c.read()
	c.setCorrection(max(correction, -ClockJumpMax))
	c.notBefore(last)
	c.startedBehind = c.offset < 0
}

// notBefore lets the time run on from last, if it is earlier.
func (c *Clock) notBefore(last int64) {
	switch now := c.read(); {
	case last <= now:
	case last-c.target > int64(ClockJumpMax):
		c.target, c.correction = last, 0
		c.read()
	default:
		c.setCorrection(time.Duration(c.target - last))
	}
}

// Accept follows the wall clock at once, whatever it says, and returns that.
func (c *Clock) Accept() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall := c.wall()
	c.since = c.boot()
	c.follow(wall, 0)
	return wall
}

// Align takes over the present time of the cluster's leader, so that a failover makes no step.
func (c *Clock) Align(leader int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	if apart := time.Duration(c.target - leader); apart.Abs() <= ClockJumpMax {
		c.setCorrection(apart)
	}
}

// TakeOver says what time the node of a cluster decided by last that led before this one. If
// that went along with a jump of the clocks, since an operator accepted it there, this one does.
func (c *Clock) TakeOver(last int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	wall := c.target + int64(c.offset)
	if time.Duration(wall-last).Abs() < time.Duration(c.target-last).Abs() {
		c.follow(wall, 0)
	}
	c.notBefore(last)
}
