package admin

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"muster/engine"
	"muster/protocol"
)

// run is a program that needs seats. If it gets them late, it ends later by as much. Times are seconds of the day.
type run struct {
	device, instances int
	start, length     int
	patience          int  // for how long it keeps asking
	retries           bool // once a minute, instead of waiting in the queue
}

// workloads draw the runs of a day, given about how many seats the site has.
var workloads = []struct {
	name    string
	orderly bool // everybody waits, and nothing piles up
	draw    func(r *rand.Rand, seats int) []run
}{
	{"a class that gives up", false, func(r *rand.Rand, seats int) []run {
		return arrivals(r, 2*seats+r.IntN(seats), r.IntN(900), 1200, 3000, 0)
	}},
	{"a class that waits", true, func(r *rand.Rand, seats int) []run {
		return arrivals(r, seats+1+r.IntN(2*seats), r.IntN(600), 1200, 3000, 86400)
	}},
	{"two classes on the same computers", true, func(r *rand.Rand, seats int) []run {
		return twice(arrivals(r, seats+1+r.IntN(seats), r.IntN(300), 1200, 2000, 86400), r.IntN(3))
	}},
	{"a farm", false, func(r *rand.Rand, seats int) []run {
		return arrivals(r, 5*seats, 3000+r.IntN(6000), 1000, 2000, 86400)
	}},
	{"a farm with two batches", false, func(r *rand.Rand, seats int) []run {
		return twice(arrivals(r, 4*seats, 2000, 600, 900, 86400), r.IntN(3*seats))
	}},
	{"a farm that retries", false, func(r *rand.Rand, seats int) []run {
		runs := arrivals(r, 4*seats, 3000+r.IntN(3000), 1000, 2000, 86400)
		for n := range runs {
			runs[n].retries = true
		}
		return runs
	}},
	{"short jobs behind long ones", false, func(r *rand.Rand, seats int) []run {
		return behind(arrivals(r, seats, 0, 4000, 5000, 86400), arrivals(r, 25, 3600, 20, 400, r.IntN(2)*80000+1500))
	}},
	{"users with little patience", false, func(r *rand.Rand, seats int) []run {
		return arrivals(r, 6*seats, 5000, 300, 3000, 10+r.IntN(900))
	}},
	{"compilers that give up", false, func(r *rand.Rand, seats int) []run {
		runs := arrivals(r, 40*seats, 1200, 10, 20+r.IntN(100), 0)
		for n := range runs {
			runs[n].device = n % (10 * seats)
			runs[n].start = 8*3600 + n/(10*seats)*600 + runs[n].start%450
		}
		return runs
	}},
	{"agents that also run long jobs", false, func(r *rand.Rand, seats int) []run {
		runs := behind(arrivals(r, seats, 0, 2000, 2500, 86400), arrivals(r, seats, 1800, 60, 120, 86400))
		for _, x := range runs[seats:] {
			runs = append(runs, run{device: x.device, start: 9*3600 + r.IntN(7200), length: 3600, patience: 86400})
		}
		return runs
	}},
	{"an office", false, func(r *rand.Rand, seats int) []run {
		return arrivals(r, 5*seats, 12000, 200, 4000, 86400)
	}},
}

// arrivals are runs on devices of their own that start within some seconds after 8:00.
func arrivals(r *rand.Rand, devices, within, shortest, longest, patience int) (runs []run) {
	for n := range devices {
		runs = append(runs, run{
			device: n, start: 8*3600 + r.IntN(within+1), length: shortest + r.IntN(longest-shortest), patience: patience,
		})
	}
	return runs
}

// twice repeats all but some runs in the afternoon.
func twice(runs []run, fewer int) []run {
	for _, again := range runs[fewer:] {
		again.start += 8 * 3600
		runs = append(runs, again)
	}
	return runs
}

// behind adds runs on further devices, which start after the first ones.
func behind(first, later []run) []run {
	devices := len(first)
	for _, x := range later {
		x.device, x.start = x.device+devices, x.start+1
		first = append(first, x)
	}
	return first
}

// workday is the day after the start of a bed.
var workday = time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)

// player plays runs against a server.
type player struct {
	run
	app      *application
	at, ends int // its next step, and the end of its work once it has seats
	late     bool
}

// play plays the runs of the workday, and counts those that got no seat at their start.
func (b *bed) play(project string, runs []run) (late int) {
	apps, players := map[int]*application{}, []*player{}
	for _, x := range runs {
		apps[x.device] = cmp.Or(apps[x.device], b.application(project, x.device, "CAD"))
		apps[x.device].asks.Instances, apps[x.device].asks.Deployment = uint32(x.instances), []byte("server")
		players = append(players, &player{run: x, app: apps[x.device], at: x.start})
	}
	for len(players) > 0 {
		p := slices.MinFunc(players, func(a, b *player) int { return a.order() - b.order() })
		b.Time = workday.Add(time.Duration(p.at) * time.Second)
		if p.step() {
			continue
		}
		players = slices.DeleteFunc(players, func(other *player) bool { return other == p })
		if p.late {
			late++
		}
	}
	return late
}

// order puts the ends of a second before its starts.
func (p *player) order() int {
	if p.at == p.ends {
		return 2 * p.at
	}
	return 2*p.at + 1
}

func (p *player) step() (goesOn bool) {
	switch {
	case p.at == p.ends:
		p.app.send(protocol.KindRelease, nil)
		return false
	case p.ends != 0:
		p.app.checkIn(0)
	case p.ask():
		p.ends = p.at + p.length
	default:
		p.late, p.at = true, p.at+14
		if p.retries {
			p.at += 46
		}
		return p.at < p.start+p.patience
	}
	p.at = min(p.at+protocol.SlotSeconds, p.ends)
	return true
}

func (p *player) ask() (granted bool) {
	if p.retries {
		return p.app.checkIn(0)
	}
	return (!p.late || !p.app.staysQueued()) && p.app.checkIn(p.start+p.patience-p.at)
}

func newWideBed(t *testing.T) *bed { return newBed(t, func(c *engine.Config) { c.DevicesMax = 1000 }) }
