package decider

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/protocol"
)

// Decider runs the core: the one goroutine through which every change goes. It
// gathers work for its [Cycle].
type Decider struct {
	Stats *Stats

	cycle          *Cycle
	log            *slog.Logger
	betweenBatches betweenBatches
	fullness       atomic.Pointer[Fullness]

	waiting chan Work
	edits   edits
	denials chan denial
	many    chan struct{} // many denials wait
	quit    chan struct{}
	done    chan struct{}
	work    []Work // of a cycle
	begun   time.Time
	pace    pace
	err     error // why it ended, nil after Stop
}

// workMax is how many pieces of work one cycle takes.
const workMax = 64

// denial is a refused handshake that is to be counted.
type denial struct {
	project uint32
	code    protocol.Code
	client  protocol.UUID
	source  netip.Addr
}

// ErrStopping is returned for an edit that was not made, because the decider ended.
var ErrStopping = errors.New("the server is stopping")

// Config is what a decider is made of.
type Config struct {
	Cycle  CycleConfig
	Log    *slog.Logger // required
	Fronts int          // pieces of work that may wait at once before Submit blocks; 0: one
}

// New makes a decider; Run starts it.
func New(c Config) *Decider {
	cycle := NewCycle(c.Cycle)
	beat := Beat
	if c.Cycle.Replicated {
		beat = ClusterBeat
	}
	d := &Decider{
		Stats: cycle.Stats, cycle: cycle, pace: pace{beat: beat}, log: c.Log,
		betweenBatches: betweenBatches{queued: make(chan struct{}, 1)},
		waiting:        make(chan Work, max(c.Fronts, 1)),
		edits:          edits{waiting: make(chan *edit, editsMax), time: editsTime},
		denials:        make(chan denial, denialsMax), many: make(chan struct{}, 1),
		quit: make(chan struct{}), done: make(chan struct{}), begun: time.Now(),
	}
	d.measure()
	return d
}

// Fullness is how full the core's tables were at a moment.
type Fullness struct {
	Limits  []engine.Limit
	History engine.History
	Unix    int64 // the core's time

	taken time.Time
}

// Fullness is about a second old at most. Any goroutine may call it.
func (d *Decider) Fullness() *Fullness { return d.fullness.Load() }

func (d *Decider) measure() {
	if last, core := d.fullness.Load(), d.cycle.core; last == nil || time.Since(last.taken) > idleTick/2 {
		d.fullness.Store(&Fullness{core.Limits(), core.History(), core.Unix(), time.Now()})
	}
}

// Submit gives work to the decider. False means that the decider has ended, and
// that it will get no answer.
func (d *Decider) Submit(w Work) bool {
	select {
	case d.waiting <- w:
		return true
	case <-d.done:
		return false
	}
}

// UntilNextBatch is how long a front waits before it reads on: until the next beat while commits are small, so that
// they have more requests each. It may be negative.
func (d *Decider) UntilNextBatch() time.Duration { return d.pace.left(time.Since(d.begun)) }

// CommitsQuickly says whether the last commit took less time than lies between two beats.
func (d *Decider) CommitsQuickly() bool {
	return time.Duration(d.Stats.LastCommit.Load()) < d.pace.beat
}

// Do runs f in the decider, as part of a batch, and returns when what it changed
// is durable. Other errors than those of f: [ErrStopping] and that of ctx mean
// that f was not run, [engine.ErrInDoubt] that what it changed may be lost.
func (d *Decider) Do(ctx context.Context, f func(*engine.Core) error) error {
	e := &edit{run: f, done: make(chan struct{})}
	select {
	case d.edits.waiting <- e:
	case <-d.done:
		return ErrStopping
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-e.done:
		return e.err
	case <-d.done:
		return e.afterEnd()
	case <-ctx.Done():
	}
	if e.withdraw() {
		return ctx.Err()
	}
	select { // it is being decided
	case <-e.done:
		return e.err
	case <-d.done:
		return e.afterEnd()
	}
}

// Deny counts a refused handshake [STAT-4], with the client UUID if there is one.
// It goes into the next batch, or the next idle tick: a refusal changes nothing
// that anyone builds on, so its answer does not wait for the disk, and a flood of
// them makes few batches of its own. It never waits: of more than the disk bears some
// are only counted in Stats.Uncounted.
func (d *Decider) Deny(project uint32, code protocol.Code, client []byte, source netip.Addr) {
	x := denial{project: project, code: code, source: source}
	copy(x.client[:], client)
	select {
	case d.denials <- x:
	default:
		d.Stats.Uncounted.Add(1)
	}
	if len(d.denials) > denialsMax/2 {
		select {
		case d.many <- struct{}{}:
		default: // it knows already
		}
	}
}

// Stop ends the decider after the work it has, with a last checkpoint. It
// returns why the decider ended if that was before.
func (d *Decider) Stop() error {
	close(d.quit)
	<-d.done
	return d.err
}

// Done is closed when the decider has ended.
func (d *Decider) Done() <-chan struct{} { return d.done }

// Err says why the decider ended; read it after Done.
func (d *Decider) Err() error { return d.err }

// Run decides until Stop or until the journal fails.
func (d *Decider) Run() {
	defer close(d.done)
	defer d.cycle.Close()
	tick := time.NewTicker(idleTick)
	defer tick.Stop()
	for hurries := false; d.err == nil; {
		select {
		case w := <-d.waiting:
			d.pace.begin(time.Since(d.begun), d.cycle.decided, d.cycle.occasional)
			d.runCycle(w)
		case e := <-d.edits.waiting:
			d.edits.first = e
			d.runCycle(nil)
		case <-tick.C:
			d.runCycle(nil)
			d.measure()
		case <-d.many:
			d.runCycle(nil)
		case <-d.betweenBatches.queued:
			d.runBetweenBatches()
		case <-d.quit:
			for d.runCycle(nil); d.err == nil && d.edits.any(); {
				d.runCycle(nil)
			}
			if d.err == nil {
				d.err = d.cycle.Finish(func() { time.Sleep(time.Millisecond) })
			}
			return
		}
		chores := d.cycle.checkpointing || d.cycle.core.HasChores()
		switch {
		case hurries && !chores:
			tick.Reset(idleTick)
		case !hurries && chores:
			tick.Reset(passTick)
		}
		hurries = chores
	}
}

// runBetweenBatches runs the functions that Between has queued.
func (d *Decider) runBetweenBatches() {
	for _, f := range d.betweenBatches.take() {
		if d.err == nil {
			d.err = f(d.cycle)
		}
	}
}

// runCycle runs a cycle with all the work that is there. Queued functions come first: another node may lead since
// the last batch.
func (d *Decider) runCycle(first Work) {
	d.runBetweenBatches()
	d.work = d.work[:0]
	if len(d.denials) > 0 { // first, so that later requests see them
		d.work = append(d.work, denials{d})
	}
	if first != nil {
		d.work = append(d.work, first)
	}
	d.gather()
	if d.edits.any() {
		d.work = append(d.work, &d.edits)
	}
	if d.err == nil {
		d.err = d.cycle.Run(d.work)
	}
	if d.err != nil && d.cycle.confirm {
		for _, w := range d.work { // others may answer them
			w.Refuse()
			w.Answer()
		}
	}
	clear(d.work)
}

// gather takes the work that waits.
func (d *Decider) gather() {
	for range workMax {
		select {
		case w := <-d.waiting:
			d.work = append(d.work, w)
		default:
			return
		}
	}
}

// denials is the work of counting what Deny was told.
type denials struct{ *Decider }

// Decide implements [Work].
func (d denials) Decide(y *Cycle) {
	if y.follows {
		return // they are counted when this node leads again
	}
	for range denialsMax {
		select {
		case x := <-d.denials:
			y.core.Deny(x.project, x.code, x.source, x.client)
		default:
			return
		}
	}
}

// Answer implements [Work]; there is no caller to answer.
func (denials) Answer() {}

// Refuse implements [Work].
func (denials) Refuse() {}

// betweenBatches are functions that the decider runs between two batches. Their callers bound
// how many there are.
type betweenBatches struct {
	queued chan struct{} // there are some
	mu     sync.Mutex
	list   []func(*Cycle) error
}

func (o *betweenBatches) take() []func(*Cycle) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	list := o.list
	o.list = nil
	return list
}

// Between runs f in the decider's goroutine between two batches, in order with others,
// and does not wait for it. An error of f ends the decider.
func (d *Decider) Between(f func(*Cycle) error) {
	d.betweenBatches.mu.Lock()
	d.betweenBatches.list = append(d.betweenBatches.list, f)
	d.betweenBatches.mu.Unlock()
	select {
	case d.betweenBatches.queued <- struct{}{}:
	default: // it knows already
	}
}

// Limits of the decider.
const (
	// denialsMax bounds the refused handshakes that wait to be counted.
	denialsMax = 1024
	// A checkpoint pass begins after as much journal as the pages take, so that it
	// at most doubles what is written, but not before checkpointJournalMin, and not
	// after checkpointJournalMax: a start has all of that to read.
	checkpointJournalMin = 256 << 20
	checkpointJournalMax = 1 << 30
	// passRetry is how long a checkpoint that failed waits until it is written again,
	// for each failure in a row; passTries is how often the last one is tried.
	passRetry = 10 * time.Second
	passTries = 3
	// idleTick and passTick are how often the decider runs without traffic, and
	// while a checkpoint pass or other chores are under way.
	idleTick = time.Second
	passTick = 2 * time.Millisecond
)
