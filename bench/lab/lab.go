// Package lab measures servers. Each measurement is a method of [Lab], and starts a server of its own;
// a [Run] drives a server with a [Plan] of the caller.
//
//   - A plan is one load, and its rates over time.
//   - A report keeps the figures with the machine, the commit and the settings.
//   - A peer is a bare server that does nothing, see package peer: the ceiling that the
//     machine sets.
package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"muster/bench"
	"muster/bench/pace"
	"muster/client"
	"muster/internal/input"
	"muster/protocol"
)

// Lab measures several things in turn, round after round, so that a machine's
// moods fall on all of them alike: servers on one CPU, the load on another.
type Lab struct {
	Site    Site
	Self    string // this program: it runs the echo as "SELF echo REQUEST REPLY"
	Devices int
	Rounds  int
	Time    time.Duration // of one measurement
	Only    string        // measure only what has this in its name
	Profile string        // directory for the server's profiles; empty: none
	Out     io.Writer
}

// step is one of the measurements of a round.
type step struct {
	name    string
	measure func(context.Context) (Figures, error)
}

// run measures steps in rounds.
func (l *Lab) run(ctx context.Context, r *Report, steps []step) error {
	for round := range l.Rounds {
		if err := l.round(ctx, r, round, steps); err != nil {
			return err
		}
	}
	return nil
}

// round measures each step once.
func (l *Lab) round(ctx context.Context, r *Report, round int, steps []step) error {
	for _, s := range steps {
		if !l.wants(s.name) {
			continue
		}
		f, err := s.measure(ctx)
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		l.tell(r, round, s.name, f)
	}
	return nil
}

// wants says whether to measure the case with this name.
func (l *Lab) wants(name string) bool { return strings.Contains(name, l.Only) }

// tell adds a round's figures to a report and shows them.
func (l *Lab) tell(r *Report, round int, name string, f Figures) {
	r.add(name, f)
	fmt.Fprintf(l.Out, "round %d/%d  %-54s %9.0f/s  %7.3f µs  p50 %-9s p99 %s\n", round+1, l.Rounds, name,
		f.Rate(), f.PerRequest(), showMicros(f.Latency.P50), showMicros(f.Latency.P99))
}

// report begins a report of the lab.
func (l *Lab) report(command string) *Report {
	return NewReport(command, map[string]any{"devices": l.Devices, "rounds": l.Rounds, "seconds": l.Time.Seconds(), "only": l.Only})
}

// server starts a server with room for fleets of all rounds and steps.
func (l *Lab) server(ctx context.Context, args ...string) (*bench.Server, error) {
	return l.Site.start(ctx, l.Out, append([]string{"--devices-max", fmt.Sprint(10 * l.Devices * (l.Rounds + 1))}, args...)...)
}

// load is a step that lets a new fleet of the lab's size work on a server.
func (l *Lab) load(name string, server *bench.Server, load bench.Load) step {
	load.Devices, load.Uses, load.Module = l.Devices, []client.Use{benchUse}, benchModule
	return step{name, func(ctx context.Context) (Figures, error) { return l.onFleet(ctx, server, load, l.closed) }}
}

// onFleet runs work on a new fleet, and audits that the server counted what it
// acknowledged.
func (l *Lab) onFleet(ctx context.Context, server *bench.Server, load bench.Load, work func(context.Context, *course) (Figures, error)) (f Figures, err error) {
	before, err := counts(ctx, server)
	if err != nil {
		return f, err
	}
	key, err := server.KeyFor(load)
	if err != nil {
		return f, err
	}
	fleet, err := bench.NewFleet(ctx, key, load)
	if err != nil {
		return f, err
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		return f, err
	}
	if f, err = work(ctx, newCourse(fleet, server.Child, nil)); err != nil {
		return f, err
	}
	a, err := audit(ctx, fleet, server, before)
	if err == nil && !a.Equal() {
		err = errors.New(a.String())
	}
	return f, err
}

// closed goes as fast as the load's depth allows.
func (l *Lab) closed(ctx context.Context, c *course) (Figures, error) {
	return only(c.run(ctx, func(ctx context.Context) error {
		hold, cancel := context.WithTimeout(ctx, l.Time)
		defer cancel()
		return c.fleet.Run(hold)
	}, whole(l.Time)))
}

// atRate goes on schedule.
func (l *Lab) atRate(ctx context.Context, c *course, rate float64) (Figures, error) {
	stage := []pace.Stage{{Rate: rate, Ramp: time.Second, Hold: l.Time}}
	return only(c.run(ctx, func(ctx context.Context) error { return c.fleet.RunStages(ctx, stage...) }, stages(stage)))
}

// only is the figures of a course that makes one set of them.
func only(figures []Figures, err error) (Figures, error) {
	if err != nil || len(figures) == 0 {
		return Figures{}, err
	}
	return figures[0], nil
}

// clock runs loads on a child beside each other for the time of one measurement.
// The first error ends it.
func (l *Lab) clock(ctx context.Context, child *bench.Child, loads int, load func(run context.Context, i int, h *bench.Histogram) (uint64, error)) (Figures, error) {
	run, cancel := context.WithTimeout(ctx, l.Time)
	defer cancel()
	cpu, began := child.CPU(), time.Now()
	h := bench.NewHistogram()
	var n atomic.Uint64
	var wg sync.WaitGroup
	faults := make([]error, loads)
	for i := range loads {
		wg.Go(func() {
			done, err := load(run, i, h)
			if n.Add(done); err != nil {
				faults[i] = err
				cancel()
			}
		})
	}
	wg.Wait()
	return Figures{
		Requests: n.Load(), Seconds: time.Since(began).Seconds(),
		CPUSeconds: (child.CPU() - cpu).Seconds(), Memory: child.RSS(), Latency: latencyOf(h),
	}, cmp.Or(faults...)
}

// Machine is where something was measured.
type Machine struct {
	System string `json:"system"` // operating system and architecture, with its release
	CPU    string `json:"cpu"`    // the model
	CPUs   int    `json:"cpus"`
	Memory int64  `json:"memory"` // bytes; 0: not known
}

// String describes the machine in a line.
func (m Machine) String() string {
	return fmt.Sprintf("%s, %d × %s, %.0f GiB", m.System, m.CPUs, m.CPU, float64(m.Memory)/(1<<30))
}

func thisMachine() Machine {
	m := Machine{System: runtime.GOOS + "/" + runtime.GOARCH, CPU: "unknown CPU", CPUs: runtime.NumCPU()}
	m.ask()
	return m
}

// Plan is a workload: a fleet, and how fast it goes.
type Plan struct {
	bench.Load `yaml:",inline"`
	// Hold is how long a load of a given depth lasts.
	Hold time.Duration `yaml:"hold" json:"hold,omitempty"`
	// Stages are the course of a load on schedule.
	Stages []pace.Stage `yaml:"stages" json:"stages,omitempty"`
	// Find looks for the highest rate instead.
	Find *Find `yaml:"find" json:"find,omitempty"`
	// Stall is how long the server stands still during the only stage. It must be the run's own server.
	Stall time.Duration `yaml:"stall" json:"stall,omitempty"`
}

// Find looks for the highest rate at which the latency stays under a bound.
type Find struct {
	P99  time.Duration `yaml:"p99" json:"p99"`   // the bound
	From float64       `yaml:"from" json:"from"` // the first rate tried
	Hold time.Duration `yaml:"hold" json:"hold"` // of each rate
}

// DefaultPlan is a realistic fleet: a device is on a working day of eight hours,
// reports in each of its 160 slots, checks in twice, is offline on one day of two
// for an hour, and gives its seat back every other evening; one in a hundred is new.
func DefaultPlan() Plan {
	return Plan{
		Load: bench.Load{
			Devices: 100_000, Conns: 200, PerRecord: 1, LateSlots: 20, FallbacksMax: bench.FallbacksDefault,
			Mix: bench.Mix{Report: 160, CheckIn: 2, Late: 0.5, Release: 0.5, New: 0.01},
		},
	}
}

// planMax bounds a workload file.
const planMax = 64 << 10

// ReadPlan reads a workload file over the defaults.
func ReadPlan(name string) (Plan, error) {
	text, err := input.TextFile(name, planMax)
	if err != nil {
		return Plan{}, err
	}
	p := DefaultPlan()
	d := yaml.NewDecoder(strings.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&p); err != nil {
		return Plan{}, fmt.Errorf("workload %s: %w", name, err)
	}
	return p, nil
}

// Check lists every fault of the plan, and fills in what is not given.
func (p *Plan) Check() error {
	var faults []error
	fault := func(bad bool, format string, a ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, a...))
		}
	}
	ways := 0
	for _, given := range []bool{p.Depth > 0, len(p.Stages) > 0, p.Find != nil} {
		if given {
			ways++
		}
	}
	fault(ways > 1, "a depth, rates and a rate to find exclude each other: give one of them")
	if ways == 0 { // as the devices would by themselves
		p.ByGrants = p.Floating == bench.Datagram
		p.Stages = []pace.Stage{{Rate: p.natural(), Hold: cmp.Or(p.Hold, 30*time.Second)}}
	}
	if len(p.Stages) == 0 {
		p.Hold = cmp.Or(p.Hold, 30*time.Second)
	}
	for i := range p.Stages {
		s := &p.Stages[i]
		fault(s.Rate < 0 || s.Ramp < 0 || s.Hold < 0 || s.Length() == 0, "stage %d: expected a rate, and a time of ramp or hold above 0", i+1)
		fault(s.Rate == 0 && i == 0, "stage 1: expected a rate above 0")
	}
	if f := p.Find; f != nil {
		f.P99, f.From, f.Hold = cmp.Or(f.P99, 10*time.Millisecond), cmp.Or(f.From, 1000), cmp.Or(f.Hold, 5*time.Second)
		fault(f.P99 < 0 || f.From < 0 || f.Hold < time.Second, "find: expected a p99 and a rate above 0, and a second or more at each rate")
	}
	fault(p.Stall < 0 || p.Stall > 0 && (len(p.Stages) != 1 || p.Stages[0].Hold < 2*p.Stall),
		"stall of %v: expected a time above 0, and one rate that is held at least twice as long", p.Stall)
	faults = append(faults, p.Load.Check())
	return errors.Join(faults...)
}

// natural is the rate of devices that make their requests once a slot.
func (p *Plan) natural() float64 {
	return p.RequestsPerSlot() * float64(p.Devices) / protocol.SlotSeconds
}
