package decider

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

// machineClocks are a machine's two clocks, and the clock over them.
type machineClocks struct {
	wall  time.Time
	boot  time.Duration
	log   strings.Builder
	clock *Clock
}

func newMachineClocks() *machineClocks {
	m := &machineClocks{wall: time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC), boot: 5 * time.Hour}
	m.restart()
	return m
}

func (m *machineClocks) restart() {
	m.clock = NewClock(func() int64 { return m.wall.UnixNano() }, func() time.Duration { return m.boot }, slog.New(slog.NewTextHandler(&m.log, nil)))
}

// pass lets time pass, with the wall clock jumping meanwhile.
func (m *machineClocks) pass(d, jump time.Duration) {
	m.boot += d
	m.wall = m.wall.Add(d + jump)
}

func (m *machineClocks) want(t *testing.T, when string, now time.Time, offset time.Duration) {
	t.Helper()
	if got := time.Unix(0, m.clock.Now()).UTC(); !got.Equal(now) {
		t.Errorf("%s: the time is %v, want %v", when, got, now)
	}
	if got := m.clock.Offset(); got != offset {
		t.Errorf("%s: offset %v, want %v", when, got, offset)
	}
}

func TestClock(t *testing.T) {
	const day = 24 * time.Hour
	for _, jump := range []time.Duration{-time.Hour - time.Second, -day, -365 * day, time.Hour + time.Second, day, 365 * day} {
		m := newMachineClocks()
		began := m.wall
		m.pass(time.Minute, 0)
		m.want(t, "undisturbed", began.Add(time.Minute), 0)
		m.pass(time.Minute, time.Second)
		m.want(t, "set right by a second", began.Add(2*time.Minute+time.Second), 0)
		m.pass(time.Minute, -time.Second)
		m.want(t, "and back", began.Add(3*time.Minute), 0)

		m.pass(time.Minute, jump)
		m.want(t, "jumped", began.Add(4*time.Minute), jump)
		m.pass(day, 0)
		m.want(t, "a day later", began.Add(4*time.Minute+day), jump)
		m.pass(time.Minute, -jump)
		m.want(t, "jumped back", began.Add(5*time.Minute+day), 0)

		m.pass(time.Minute, jump)
		m.want(t, "jumped again", began.Add(6*time.Minute+day), jump)
		if got := time.Unix(0, m.clock.Accept()).UTC(); !got.Equal(m.wall) {
			t.Errorf("accepted %v, want %v", got, m.wall)
		}
		m.pass(time.Minute, 0)
		m.want(t, "accepted", m.wall, 0)
		if n := strings.Count(m.log.String(), "not followed"); n != 2 {
			t.Errorf("%d complaints in the log for two jumps:\n%s", n, m.log.String())
		}
	}
}

// A server that starts with a clock further back than what it decided by last
// goes on from there; one that was off for a year believes the clock.
func TestClockAtStart(t *testing.T) {
	m := newMachineClocks()
	last := m.wall
	m.pass(365*24*time.Hour, 0)
	m.restart()
	m.clock.Start(last.UnixNano(), 0)
	m.want(t, "a year later", m.wall, 0)

	last = m.wall
	m.pass(time.Minute, -24*time.Hour)
	m.restart()
	m.clock.Start(last.UnixNano(), 0)
	m.want(t, "a day back", last, -24*time.Hour+time.Minute)
	m.pass(time.Minute, 0)
	m.want(t, "a minute later", last.Add(time.Minute), -24*time.Hour+time.Minute)

	m.restart()
	m.clock.Start(m.wall.Add(30*time.Minute).UnixNano(), 0)
	m.pass(100*time.Second, 0)
	m.want(t, "half an hour back", m.wall.Add(30*time.Minute-time.Second), 0)
}

// A node that takes over goes by the time of the one before it: with the wall clock after a jump
// that an operator accepted there, and without it after any other.
func TestClockOfTheNextLeader(t *testing.T) {
	for _, accepted := range []bool{true, false} {
		m := newMachineClocks()
		m.pass(time.Minute, 0)
		m.clock.Now()
		used := m.wall.Add(time.Minute)
		m.pass(time.Minute, 3*time.Hour)
		if accepted {
			m.clock.TakeOver(m.wall.Add(-time.Second).UnixNano())
			m.want(t, "accepted by the leader", m.wall, 0)
		} else {
			m.clock.TakeOver(used.Add(-time.Second).UnixNano())
			m.want(t, "not accepted", used, 3*time.Hour)
		}
	}
}

func TestCorrectionIsGradual(t *testing.T) { // [SEAT-7]
	for _, step := range []time.Duration{-time.Hour, -40 * time.Minute, 10 * time.Second, time.Hour} {
		m := newMachineClocks()
		m.pass(time.Minute, step)
		m.want(t, "corrected", m.wall.Add(-step), 0)
		m.pass(50*step.Abs(), 0)
		m.want(t, "halfway", m.wall.Add(-step/2), 0)
		if got := m.clock.Corrected(); got != m.wall.UnixNano() {
			t.Errorf("the corrected time is %v, want %v", time.Unix(0, got), m.wall)
		}
		m.pass(60*step.Abs(), 0)
		m.want(t, "afterwards", m.wall, 0)
	}
}

func TestManyCorrectionsHoldNoTimeBack(t *testing.T) {
	m := newMachineClocks()
	began := m.wall
	for range 101 {
		m.pass(time.Hour, -time.Hour)
		m.clock.Now()
	}
	m.want(t, "set back every hour", began.Add(100*time.Hour), 0)

	m = newMachineClocks()
	for range 100 {
		m.pass(time.Minute, 50*time.Minute)
		m.clock.Now()
	}
	m.want(t, "paused every minute", m.wall.Add(-time.Hour), 0)
}

func TestFirstSynchronization(t *testing.T) {
	const days = 48 * time.Hour
	for _, c := range []struct {
		name                 string
		uptime, behind, jump time.Duration
		offset               time.Duration
	}{
		{"soon after the boot", time.Minute, 0, days, 0},
		{"long after the boot", time.Hour, 0, days, days},
		{"backwards", time.Minute, 0, -days, -days},
		{"from before the last decision", time.Hour, days, 2 * days, 0},
	} {
		m := newMachineClocks()
		m.boot = c.uptime
		m.restart()
		m.clock.Start(m.wall.Add(c.behind).UnixNano(), 0)
		m.pass(time.Minute, c.jump)
		m.want(t, c.name, m.wall.Add(-c.offset), c.offset)
		m.pass(time.Hour, 3*days)
		m.want(t, c.name+", and a later jump", m.wall.Add(-c.offset-3*days), c.offset+3*days)
	}
}

func TestFailoverMakesNoStep(t *testing.T) {
	for _, apart := range []time.Duration{-10 * time.Minute, 10 * time.Minute} {
		m := newMachineClocks()
		leader := m.wall.Add(apart)
		m.clock.Align(leader.UnixNano())
		m.clock.TakeOver(leader.Add(-time.Hour).UnixNano())
		m.want(t, "aligned", leader, 0)
		m.clock.TakeOver(leader.Add(time.Minute).UnixNano())
		m.want(t, "behind the last decision", leader.Add(time.Minute), 0)
	}
}
