package spool_test

import (
	"context"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/engine"
	"muster/internal/machine"
	"muster/protocol"
)

const month = engine.LateSeconds * time.Second

// undated counts the report lines that the server could not date.
func (s *testServer) undated() (n uint64) {
	check(s.Do(func(c *engine.Core) error {
		n = c.Totals(engine.Scope{Item: 1}).Undated
		return nil
	}))
	return n
}

// TestLateUsage: usage of any age counts once. The server dates what is at most 30 days old. [CLI-3] [SLOT-1]
func TestLateUsage(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	sp := granted(t, s, dir)
	now := time.Now()
	sp.SetNow(func() time.Time { return now })
	mustAdd(t, sp, 5)
	now = now.Add(24 * time.Hour)
	mustAdd(t, sp, 7)
	check(sp.Close())
	s.ahead.Store(int64(month + 2*protocol.SlotSeconds*time.Second))

	sp = open(t, s, dir)
	mustSend(t, sp)
	if s.uses(1) != 12 || s.undated() != 1 {
		t.Errorf("%d scans counted, %d lines undated; want 12 and 1", s.uses(1), s.undated())
	}
	check(sp.Close())
	s.ahead.Store(int64(3 * month))
	sp = granted(t, s, dir)
	sp.SetNow(func() time.Time { return now })
	mustAdd(t, sp, 9) // a whole sheet
	check(sp.Close())
	sp = open(t, s, dir)
	mustSend(t, sp)
	mustSend(t, sp)
	if s.uses(1) != 21 || sp.Unsent() != 0 {
		t.Errorf("%d scans counted, %d unsent; want 21 and 0", s.uses(1), sp.Unsent())
	}
}

// TestClockWithoutBattery: a device that was off for two months, and whose clock stood still,
// loses nothing that it counts before it hears the time. [CLI-3] [CLI-11]
func TestClockWithoutBattery(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	check(granted(t, s, dir).Close())
	s.ahead.Store(int64(2 * month))
	sp := open(t, s, dir)
	mustAdd(t, sp, 4)
	if _, err := sp.CheckIn(t.Context()); err != nil { // now it knows the time
		t.Fatal(err)
	}
	mustSend(t, sp)
	if s.uses(1) != 4 {
		t.Errorf("%d scans counted, want 4", s.uses(1))
	}
}

// TestLateReportUnderWay: a report that was sent once is sent until it is answered, however
// old, because only the answer says whether it counted. [CLI-3]
func TestLateReportUnderWay(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	inDoubt(t, s, dir)
	s.ahead.Store(int64(2 * month))
	sp := open(t, s, dir)
	mustSend(t, sp)
	if s.uses(1) != 7 {
		t.Errorf("%d scans counted, want 7", s.uses(1))
	}
}

// TestWrongClock: a device's clock that was ahead, or steps back, drops nothing and
// counts nothing twice: the server's clock decides. [SLOT-1]
func TestWrongClock(t *testing.T) {
	for name, steps := range map[string][]time.Duration{
		"ahead, then set right":  {2 * month, 0},
		"behind, then set right": {-month / 2, 0},
		"steps back":             {0, -time.Hour},
		"goes back and forth":    {0, time.Hour, -time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer()
			defer s.Close()
			sp := granted(t, s, t.TempDir())
			for _, step := range steps {
				sp.SetNow(func() time.Time { return time.Now().Add(step) })
				mustAdd(t, sp, 3)
			}
			if _, err := sp.CheckIn(context.Background()); err != nil {
				t.Fatal(err)
			}
			mustSend(t, sp)
			if want := uint64(3 * len(steps)); s.uses(1) != want {
				t.Errorf("%d scans counted, want %d", s.uses(1), want)
			}
		})
	}
}

// TestTimeIsKept: the next run does not begin before the time that this one reached,
// also after kill -9, and also where only the usage tells. [CLI-11]
func TestTimeIsKept(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	sp := granted(t, s, dir)
	sp.Die()
	spool.EditState(t, dir, func(s *client.State) { s.Seen -= 3600_000 }) // as if it had been kept an hour ago
	sp = open(t, s, dir)
	reached := sp.Now()
	if !sp.Valid() {
		t.Fatal("the grant is of no use")
	}
	sp.Die()
	spool.EditState(t, dir, func(s *client.State) {
		if seen := time.UnixMilli(int64(s.Seen)); seen.Before(reached.Truncate(time.Millisecond)) {
			t.Errorf("%v is kept, %v was reached", seen, reached)
		}
	})
	sp = open(t, s, dir)
	later := time.Now().Add(48 * time.Hour)
	sp.SetNow(func() time.Time { return later })
	mustAdd(t, sp, 1)
	sp.Die()
	if now := open(t, s, dir).Now(); now.Before(later.Add(-protocol.SlotSeconds * time.Second)) {
		t.Errorf("the clock shows %v, something was used at %v", now, later)
	}
}

// The time since a start counts once, however often the application is opened in it: a grant lasts as long offline
// as it says. [CLI-11]
func TestTimeCountsOnce(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	check(granted(t, s, dir).Close())
	passed := min(machine.BootClock()/2, time.Hour)
	spool.EditState(t, dir, func(s *client.State) { // as if it had been kept that long ago
		milliseconds := uint64(passed.Milliseconds())
		s.Clock, s.Boot, s.Seen, s.SeenBoot = s.Clock-milliseconds, s.Boot-milliseconds, s.Seen-milliseconds, s.SeenBoot-milliseconds
	})
	for range 3 {
		sp := open(t, s, dir)
		if !sp.Valid() || time.Until(sp.Now()) > passed/2 {
			t.Errorf("the device's clock is %v ahead", time.Until(sp.Now()))
		}
		check(sp.Close())
	}
}
