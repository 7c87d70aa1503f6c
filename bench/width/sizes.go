package width

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"time"

	"muster/engine"
	"muster/protocol"
)

const slot = protocol.SlotSeconds * time.Second

// size is one case of [Sizes].
type size struct {
	name    string
	offer   offer
	devices int           // in one project; 0: there are sites
	sites   int           // projects with a device each
	every   time.Duration // between two reports
	hours   int           // of work on each day
	days    []int         // after which the memory is printed
	// uses says which slots since the last report had a use; nil: only the present one.
	uses func() bool
}

// projectDays are the ends of the retention of slots and of hours, and one year more.
var projectDays = []int{35, 400, 765}

var sizes = []size{
	{"a device that counts scans", scans, 100_000, 0, day, 24, []int{2}, nil},
	{"a device with a seat", seats, 100_000, 0, day, 24, []int{2}, nil},
	{"a floating device", floating, 10_000, 0, 8 * time.Hour, 24, []int{40}, nil},
	{"a floating device, in every slot of 8 hours a day", floating, 10_000, 0, time.Hour, 8, []int{40}, chance(1)},
	{"a floating device, in 9 of 10 such slots", floating, 10_000, 0, time.Hour, 8, []int{40}, chance(0.9)},
	{"a floating device, in half of such slots", floating, 10_000, 0, time.Hour, 8, []int{40}, chance(0.5)},
	{"a project with scans of 1 module, 8 hours a day", scans, 0, 50, 5 * slot, 8, projectDays, nil},
	{"a project with scans of 1 module, all day", scans, 0, 50, 5 * slot, 24, projectDays, nil},
	{"a project with floating seats, all day", floating, 0, 50, 5 * slot, 24, projectDays, nil},
	{"a project with device seats, one report a day", seats, 0, 50, day, 24, projectDays, nil},
	{"a server with one device that reports each minute", scans, 1, 0, time.Minute, 24, []int{400, 765}, nil},
}

// chance draws the same sequence in each run.
func chance(p float64) func() bool {
	random := rand.New(rand.NewPCG(1, 1))
	return func() bool { return random.Float64() < p }
}

// lines are those of a report.
func (s size) lines(now time.Time) (lines []protocol.Line) {
	for ago := s.every - slot; s.uses != nil && ago > 0; ago -= slot {
		if s.uses() {
			lines = append(lines, linesAt(now.Add(-ago), 1)...)
		}
	}
	return append(lines, linesAt(now, 1)...)
}

// Sizes prints the memory of a core's tables and indexes for each device or project, after at most so many days.
func Sizes(ctx context.Context, out io.Writer, daysMax int) error {
	for _, s := range sizes {
		fmt.Fprintln(out, s.name)
		if err := s.measure(ctx, out, daysMax); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

func (s size) measure(ctx context.Context, out io.Writer, daysMax int) error {
	start := time.Now().UTC().Truncate(day).AddDate(0, 0, -s.days[len(s.days)-1])
	b, err := newBareCore(start, s.offer)
	if err != nil {
		return err
	}
	// Use by device has a limit and a measurement of its own.
	if err := b.do(func(c *engine.Core) error { return c.CountUseByDevice(false) }); err != nil {
		return err
	}
	devices, err := b.addSites(s.sites)
	if err != nil {
		return err
	}
	devices = append(devices, newDevices(b.first, s.devices)...)
	empty, n := b.memory(), float64(len(devices))
	for _, days := range s.days {
		days = min(days, daysMax)
		if err := s.workUntil(ctx, b, devices, start.AddDate(0, 0, days)); err != nil {
			return err
		}
		fmt.Fprintf(out, "  after %3d days: %9.0f bytes, with %5.0f counter rows and %3.0f pages of records\n",
			days, float64(b.memory()-empty)/n, b.used("counters")/n, b.used("records")/n)
	}
	runtime.KeepAlive(devices) // they are part of empty
	return nil
}

// workUntil lets the devices check in each hour in which they report. A batch runs in all other hours too.
func (s size) workUntil(ctx context.Context, b *bareCore, devices []device, end time.Time) (err error) {
	for ; b.now.Before(end) && err == nil; b.now = b.now.Add(min(s.every, time.Hour)) {
		switch {
		case b.now.Hour() >= s.hours || !b.now.Truncate(s.every).Equal(b.now):
			err = b.do(func(*engine.Core) error { return nil })
		case b.now.Minute() == 0:
			err = errors.Join(work(b.do, devices, s.lines(b.now)), ctx.Err())
		default:
			err = send(b.do, devices, s.lines(b.now))
		}
	}
	return err
}

// memory is the heap, with only those pages of the tables that are in use.
func (b *bareCore) memory() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc) - int64(b.pages) + b.StateBytes()
}

func (b *bareCore) used(limit string) float64 {
	for _, l := range b.Limits() {
		if l.Name == limit {
			return float64(l.Used)
		}
	}
	return 0
}
