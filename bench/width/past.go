package width

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/engine"
	"muster/engine/decider"
	"muster/internal/remote"
	"muster/license"
	"muster/server"
)

// All devices work on every third day of the last six weeks.
const (
	historyLength = 42 * day
	historyStep   = 3 * day
)

// checkpointTime is longer than the time over which a checkpoint is spread.
const checkpointTime = 3 * time.Minute

// past is a whole server in this process, on a simulated clock.
type past struct {
	run     *Run
	vendor  *vendor
	server  *server.Server
	devices []device
	now     atomic.Int64 // unix nanoseconds

	// The decider reads the clock when a batch begins. A step is the CPU time of its thread between two readings, or the
	// wall time of the edits in between, if that is longer: the decider waits while a page reads on another thread.
	thread      atomic.Int64
	cpu, edited time.Duration // at the last reading
	longest     time.Duration // these three are the decider's alone
}

// live fills a new data directory, and measures the steps of the decider on the way.
func (p *past) live(ctx context.Context, data string, customers int) (err error) {
	end := time.Now().UTC().Add(-time.Duration(p.run.Rounds) * checkpointTime)
	year, month, _ := end.Add(-historyLength).Date()
	first := time.Date(year, month-time.Month(p.run.Rounds), 1, 0, 0, 0, 0, time.UTC)
	if err := p.open(data, first); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.server.Close()) }()
	api, err := p.api()
	if err != nil {
		return err
	}
	if err := bench.SwitchBackupsOff(ctx, api); err != nil {
		return err
	}
	for customer := range customers {
		project, err := p.vendor.sell(p.server.Store.Core, p.do, customer, offerOf(customer))
		if err != nil {
			return err
		}
		p.devices = append(p.devices, newDevices(project, devicesEach)...)
	}
	for round := range p.run.Rounds {
		if err := p.turns(ctx, first.AddDate(0, round+1, 0)); err != nil {
			return err
		}
	}
	for ago := historyLength; ago >= 0; ago -= historyStep {
		if err := p.workAt(ctx, end.Add(-ago)); err != nil {
			return err
		}
	}
	return p.operate(ctx, customers)
}

func (p *past) open(data string, now time.Time) (err error) {
	if p.vendor, err = newVendor(now); err != nil {
		return err
	}
	p.now.Store(now.UnixNano())
	config := server.Default()
	config.Data, config.Trusted, config.Binding = data, &p.vendor.ring, license.BindKey
	config.Listen, config.Admin = "127.0.0.1:0", "127.0.0.1:0"
	config.UDPLoops, config.DiskFloor, config.BulkLoad = 0, 0, true
	config.Now, config.Boot = p.clock, func() time.Duration { return time.Duration(p.now.Load()) }
	if p.server, err = server.Open(config); err != nil {
		return err
	}
	p.vendor.server = p.server.Identity.Public.UUID()
	return nil
}

func (p *past) clock() int64 {
	if thread := p.thread.Load(); thread != 0 && thread == threadID() {
		p.longest = max(p.longest, p.step())
	}
	return p.now.Load()
}

// step is the length of what the decider did since the last call.
func (p *past) step() time.Duration {
	_, _, seconds := p.server.Decider.Stats.EditSeconds.Snapshot()
	cpu, edited := p.cpu, p.edited
	p.cpu, p.edited = threadCPU(), time.Duration(seconds*float64(time.Second))
	return max(p.cpu-cpu, p.edited-edited)
}

func (p *past) do(f func(*engine.Core) error) error {
	return p.server.Decider.Do(context.Background(), f)
}

// watch notes the longest step of the decider while f runs.
func (p *past) watch(name string, f func() error) error {
	err := p.do(func(*engine.Core) error {
		runtime.LockOSThread()
		p.thread.Store(threadID())
		p.step()
		p.longest = 0
		return nil
	})
	if err != nil {
		return err
	}
	if err := f(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return p.do(func(*engine.Core) error {
		p.run.add(step, "step: "+name, millis(p.longest))
		p.thread.Store(0)
		runtime.UnlockOSThread()
		return nil
	})
}

// workAt sets the clock, and lets all devices work.
func (p *past) workAt(ctx context.Context, now time.Time) error {
	p.now.Store(now.UnixNano())
	return errors.Join(work(p.do, p.devices, linesAt(now, len(modules))), ctx.Err())
}

// turns measures the turn of a minute, an hour, a day and a month. All devices work just before each.
func (p *past) turns(ctx context.Context, month time.Time) error {
	for _, turn := range []struct {
		name   string
		before time.Duration
	}{{"a minute", day + 2*time.Hour - time.Minute}, {"an hour", day + time.Hour}, {"a day", day}, {"a month", 0}} {
		at := month.Add(-turn.before)
		if err := p.workAt(ctx, at.Add(-time.Second)); err != nil {
			return err
		}
		if err := p.watch("the turn of "+turn.name, func() error { return p.idleAt(at) }); err != nil {
			return err
		}
	}
	return nil
}

// idleAt sets the clock, and runs enough batches for work that is spread over them.
func (p *past) idleAt(now time.Time) (err error) {
	p.now.Store(now.UnixNano())
	for i := 0; i <= len(p.devices)/32 && err == nil; i++ {
		err = p.do(func(*engine.Core) error { return nil })
	}
	return err
}

// operate measures the steps that an operator causes, and those of a checkpoint.
func (p *past) operate(ctx context.Context, customers int) error {
	o, err := p.logIn(ctx)
	if err != nil {
		return err
	}
	if p.run.wants(step, newCustomer) { // a key costs most when all others were shown
		err = forEach(customers, func(customer int) error {
			_, err := bench.LicenseKey(ctx, new(*o.api), p.devices[customer*devicesEach].project.ID)
			return err
		})
	}
	watch := func(name string, f func() error) {
		if err == nil && p.run.wants(step, name) {
			err = p.watch(name, f)
		}
	}
	for round := range p.run.Rounds {
		for _, q := range questions() {
			watch(q.path, func() error { return o.ask(ctx, q) })
		}
		watch(newCustomer, func() error {
			_, err := p.vendor.deliver(ctx, o.api, customers+round)
			return err
		})
		watch("an edit of a project", func() error {
			change := admin.ProjectChange{Name: new(fmt.Sprint("Name ", round))}
			return o.api.Call(ctx, http.MethodPatch, remote.Path("projects", p.devices[0].project.ID), change, nil)
		})
		watch("a checkpoint of everything", func() error { return p.checkpoint(ctx) })
	}
	return err
}

const newCustomer = "an import, and its license key"

func (p *past) api() (*remote.Client, error) {
	return remote.Local("muster", p.server.Plane.URL, p.server.Path(admin.TokenFile))
}

func (p *past) logIn(ctx context.Context) (*operator, error) {
	api, err := p.api()
	if err != nil {
		return nil, err
	}
	return logIn(ctx, api, &p.devices[0])
}

// checkpoint writes all pages and objects. A pass is spread over time, so the clock runs fast until its end.
func (p *past) checkpoint(ctx context.Context) error {
	stats := p.server.Decider.Stats
	before := stats.Passes.Load()
	end := p.now.Load() + int64(checkpointTime)
	p.server.Decider.Between(func(y *decider.Cycle) error {
		y.Renew()
		return nil
	})
	for stats.Passes.Load() == before {
		if stats.FailedPasses.Load() > 0 {
			return errors.New("it could not be written: check the free space of the folder")
		}
		p.now.Store(min(end, p.now.Load()+int64(time.Second)))
		if err := p.server.Decider.Do(ctx, func(*engine.Core) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}
