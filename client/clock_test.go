package client

import (
	"errors"
	"testing"
	"time"
)

// TestTimeHasLowerBounds: whatever is done to the wall clock, and however often the
// application or the device starts, the time that was reached is not gone back
// behind. [CLI-11]
func TestTimeHasLowerBounds(t *testing.T) {
	noon := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	for _, row := range []struct {
		name       string
		known      Clock
		wall       time.Time
		boot, runs time.Duration // the device is up so long at the start; the process runs so long
		want       time.Time
	}{
		{"a new device goes by its clock", Times{}, noon, time.Hour, time.Minute, noon},
		{"the wall clock stands, the device runs on", clockAt(noon, time.Hour, noon), noon, 5 * time.Hour, 0, noon.Add(4 * time.Hour)},
		{"set back a year", clockAt(noon, time.Hour, noon), noon.AddDate(-1, 0, 0), 2 * time.Hour, time.Hour, noon.Add(2 * time.Hour)},
		{"started anew and set back", clockAt(noon, time.Hour, noon.Add(9*time.Hour)), noon, time.Minute, time.Minute, noon.Add(9*time.Hour + time.Minute)},
		{"started anew, and up longer than before", clockAt(noon, time.Hour, noon), noon, 3 * time.Hour, 0, noon.Add(2 * time.Hour)},
		{"restarted once, unused since, and set back", Times{
			Heard: uint64(noon.UnixMilli()), Boot: 3600_000, Start: "before", Seen: uint64(noon.UnixMilli()), SeenBoot: 3600_000, SeenStart: "before",
		}, noon, 201 * time.Hour, 0, noon.Add(200 * time.Hour)},
		{"the clock is right", clockAt(noon, time.Hour, noon), noon.Add(50 * time.Hour), time.Minute, 0, noon.Add(50 * time.Hour)},
		{"kept by an earlier version, without a boot clock", Times{Heard: uint64(noon.UnixMilli())}, noon.AddDate(-1, 0, 0), 50 * time.Hour, 0, noon},
	} {
		up := row.boot
		d := newDeviceClock(row.known, func() time.Time { return row.wall }, func() time.Duration { return up }, "one")
		up += row.runs
		if got := d.now(); !got.Equal(row.want) {
			t.Errorf("%s: %v, want %v", row.name, got.UTC(), row.want)
		}
	}
}

// TestShortRunsOfADayCount: the clock is set back at every start, and the application runs for
// a minute in the morning and in the evening. The hours between count, and so a grant ends.
// [CLI-11]
func TestShortRunsOfADayCount(t *testing.T) {
	granted, day := time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC), 10*time.Hour
	for _, system := range []string{"tells its starts", "does not"} {
		up := 5 * time.Minute
		boot := func() time.Duration { return up }
		start := func(n int) string {
			if system == "does not" {
				return ""
			}
			return time.Duration(n).String()
		}
		d := newDeviceClock(Times{}, time.Now, boot, start(0))
		if err := d.tell(uint64(granted.UnixMilli())); err != nil {
			t.Fatal(err)
		}
		kept := d.state()
		for n := range 6 { // days
			for _, up = range []time.Duration{5 * time.Minute, day} {
				d = newDeviceClock(kept, func() time.Time { return granted }, boot, start(n))
				up += time.Minute
				kept = d.state()
			}
		}
		if past := d.now().Sub(granted); past < 6*day-time.Hour || past > 6*day+time.Hour {
			t.Errorf("a system that %s: %v have passed for the device, %v for sure", system, past, 6*day)
		}
	}
}

func clockAt(heard time.Time, boot time.Duration, seen time.Time) Times {
	return Times{Heard: uint64(heard.UnixMilli()), Boot: uint64(boot.Milliseconds()), Seen: uint64(seen.UnixMilli())}
}

// TestServerClockSetBack: the server's time counts, but not one that lies long before
// what it said. Many small steps come to no more than one.
func TestServerClockSetBack(t *testing.T) {
	noon, up := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC), time.Hour
	d := newDeviceClock(Times{}, time.Now, func() time.Duration { return up }, "one")
	say := func(at time.Time) error { return d.tell(uint64(at.UnixMilli())) }
	if err := say(noon); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := say(noon.Add(-20 * time.Hour)); err != nil || !d.now().Equal(noon.Add(-20*time.Hour)) {
			t.Fatalf("corrected by 20 h: %v, %v", d.now(), err)
		}
	}
	if err := say(noon.Add(-40 * time.Hour)); !errors.Is(err, ErrServerClock) {
		t.Errorf("another 20 h back: %v", err)
	}
	d = newDeviceClock(d.state(), time.Now, func() time.Duration { return up }, "one")
	up += 10 * time.Hour
	if err := say(noon.Add(-20 * time.Hour)); !errors.Is(err, ErrServerClock) {
		t.Errorf("10 h later it shows the same, in another process: %v", err)
	}
}

// TestMovedToAnotherMachine: the directory moved to a machine that runs for longer. The server
// says what time it is.
func TestMovedToAnotherMachine(t *testing.T) {
	noon := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	for _, starts := range [][2]string{{"one", "another"}, {"", ""}} { // some systems don't tell
		up := time.Hour
		boot := func() time.Duration { return up }
		d := newDeviceClock(Times{}, time.Now, boot, starts[0])
		if err := d.tell(uint64(noon.UnixMilli())); err != nil {
			t.Fatal(err)
		}
		up = 30 * 24 * time.Hour
		d = newDeviceClock(d.state(), time.Now, boot, starts[1])
		if err := d.tell(uint64(noon.Add(time.Minute).UnixMilli())); err != nil || !d.now().Equal(noon.Add(time.Minute)) {
			t.Errorf("starts %q: it is %v, %v", starts, d.now(), err)
		}
	}
}

func TestAnswerThatWaitedThroughSuspend(t *testing.T) {
	const server = 1_800_000_000_000
	boot := time.Minute
	d := newDeviceClock(Times{}, time.Now, func() time.Duration { return boot }, "start")
	_ = d.tell(server)
	defer d.expect(10 * time.Second)()
	boot += time.Hour
	if err := d.tell(server + 1); err != nil || d.now().UnixMilli() != server+3_600_000 {
		t.Errorf("the clock shows %d, want an hour after %d; %v", d.now().UnixMilli(), server, err)
	}
}

// A server whose clock was ahead of the device's may come back to it. [CLI-11]
func TestServerThatWasAhead(t *testing.T) {
	const day = 24 * time.Hour
	begin := time.UnixMilli(1_800_000_000_000)
	type reading struct{ server, wall time.Duration }
	for name, c := range map[string]struct {
		readings []reading
		taken    bool // the last one
	}{
		"ten years ahead, and back":    {[]reading{{0, 0}, {3650 * day, day}, {2 * day, 2 * day}}, true},
		"ahead at the first contact":   {[]reading{{3650 * day, 0}, {day, day}}, true},
		"three days ahead, and back":   {[]reading{{3 * day, 0}, {0, 0}}, true},
		"back, but not to the device":  {[]reading{{3650 * day, 0}, {30 * day, 0}}, false},
		"both set back":                {[]reading{{0, 0}, {100 * day, 100 * day}, {0, 0}}, false},
		"ahead, then both set back":    {[]reading{{100 * day, 100 * day}, {3650 * day, 100 * day}, {0, 0}}, false},
		"both run on, then go back":    {[]reading{{3650 * day, 0}, {3750 * day, 100 * day}, {0, 0}}, false},
		"a device without a clock":     {[]reading{{0, -9000 * day}, {-3 * day, -9000 * day}}, false},
		"small steps with both clocks": {[]reading{{0, 0}, {-day / 2, -day / 2}, {-day, -day}, {-2 * day, -2 * day}}, false},
	} {
		var known Times
		var err error
		for _, r := range c.readings {
			wall := func() time.Time { return begin.Add(r.wall) }
			d := newDeviceClock(known, wall, func() time.Duration { return time.Minute }, "start")
			err = d.tell(uint64(begin.Add(r.server).UnixMilli()))
			known = d.state()
		}
		if last := begin.Add(c.readings[len(c.readings)-1].server); (err == nil) != c.taken || c.taken && known.Heard != uint64(last.UnixMilli()) {
			t.Errorf("%s: %v, and %v is kept", name, err, time.UnixMilli(int64(known.Heard)))
		}
	}
}
