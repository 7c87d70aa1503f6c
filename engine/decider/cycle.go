package decider

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/protocol"
)

// Work is what a cycle decides: the requests of a front, or an operator's edit.
type Work interface {
	// Decide runs in a batch that is under way. A front passes its requests to
	// [Cycle.DecideRequests]; an edit changes [Cycle.Core].
	Decide(*Cycle)
	// Answer is called when the decisions are durable, and never if writing them failed.
	Answer()
	// Refuse turns what was decided into answers that nothing was; Answer is called behind
	// it. It is for a server that goes on after a commit whose outcome it does not know.
	Refuse()
}

// Func is work that has no caller to answer.
type Func func(*engine.Core)

// Decide implements [Work].
func (f Func) Decide(y *Cycle) { f(y.core) }

// Answer implements [Work].
func (Func) Answer() {}

// Refuse implements [Work].
func (Func) Refuse() {}

// Cycle is the order that nothing acknowledged is lost by: decide, append and
// sync, answer; and between batches the steps of a checkpoint. It waits for
// nothing but the disk. [Decider] runs it with the work of the fronts; the
// simulation runs the same code in one goroutine. One goroutine calls its
// methods; any may read Stats.
type Cycle struct {
	*Stats

	core       *engine.Core
	journal    engine.Journal
	checkpoint engine.Checkpointer
	untimed    bool // see [CycleConfig]
	sign       func(statement []byte) []byte
	now        func() int64 // wall clock, unix nanoseconds

	follows bool // entries are decided elsewhere
	confirm bool // answers without effects wait for an entry too
	decided int  // requests that were decided since the batch under way began

	occasional int // of the decided requests, see [Cycle.CountOccasional]

	signing chan func()
	signed  chan struct{}

	renewing      bool // the next pass copies everything, and begins at once unless the last one failed
	hastened      bool // see Hasten
	checkpointing bool
	finished      chan error // outcome of a pass
	lastBytes     int64      // journal bytes when the last pass began
	lastPass      int64      // time of its begin
	written       int64      // journal bytes since the start
	passErr       error      // of the last pass; nothing is lost by it
	err           error      // of the journal: final
}

// Stats are counters for metrics; any goroutine may read them.
type Stats struct {
	BatchSize     Histogram    // requests a journal entry
	CommitSeconds Histogram    // journal append and sync
	LastCommit    atomic.Int64 // nanoseconds that the last one took
	CopySeconds   Histogram    // pause of a checkpoint's begin, and of each step
	EditSeconds   Histogram    // time of an operator's edit or question
	Entries       atomic.Uint64
	EntryBytes    atomic.Uint64
	Index         atomic.Uint64 // last durable journal index
	Begun         atomic.Uint64 // checkpoint passes begun
	Passes        atomic.Uint64 // complete ones
	FailedPasses  atomic.Uint64 // failed ones since the last complete one
	PassIndex     atomic.Uint64 // journal index of the last complete one
	Erasure       atomic.Uint64 // journal index of the last durable erasure
	Devices       atomic.Uint64 // rows of the device table
	Uncounted     atomic.Uint64 // refused handshakes beyond what could be counted one by one

	// Released is the journal index of the checkpoint before the last, 0 if that was before the start. The journal need
	// not keep the entries up to it.
	Released        atomic.Uint64
	GenerationBytes atomic.Int64 // what a checkpoint of everything takes on the disk
	Held            atomic.Bool  // a checkpoint is due, and the disk has no room for it

	room    atomic.Int64 // see LimitCheckpoints
	diskLow atomic.Bool
}

// LimitCheckpoints says how many bytes a checkpoint may take: Badger does not survive a full disk. While the disk is
// low, no devices are served, so a checkpoint need not be spread. Any goroutine may call it.
func (s *Stats) LimitCheckpoints(room int64, diskLow bool) {
	s.room.Store(room)
	s.diskLow.Store(diskLow)
}

func newStats() *Stats {
	s := &Stats{}
	s.room.Store(math.MaxInt64)
	s.BatchSize.shift = lowestRequests - lowestSeconds
	return s
}

// CycleConfig is what a cycle is made of.
type CycleConfig struct {
	Core       *engine.Core
	Journal    engine.Journal
	Checkpoint engine.Checkpointer
	Sign       func(statement []byte) []byte // signs the grants of a batch
	Now        func() int64                  // wall clock, unix nanoseconds
	// CheckpointIndex is where the last complete checkpoint began.
	CheckpointIndex uint64
	// Untimed begins checkpoints only by the size of the journal, for a clock that leaps.
	Untimed bool
	// Replicated says that the journal is a cluster's: the core follows it until Lead is
	// called, and no answer leaves that others have not agreed to.
	Replicated bool
}

// NewCycle makes a cycle of what a store has recovered. Close ends it.
func NewCycle(c CycleConfig) *Cycle {
	y := &Cycle{
		Stats: newStats(), follows: c.Replicated, confirm: c.Replicated,
		core: c.Core, journal: c.Journal, checkpoint: c.Checkpoint, sign: c.Sign, now: c.Now, untimed: c.Untimed,
		signing: make(chan func()), signed: make(chan struct{}),
		finished: make(chan error, 1), lastPass: c.Now(),
	}
	y.Stats.PassIndex.Store(c.CheckpointIndex)
	y.publish()
	go y.signer()
	return y
}

// Close ends what signs. It writes nothing.
func (y *Cycle) Close() { close(y.signing) }

// signer signs batches beside the journal's sync.
func (y *Cycle) signer() {
	for f := range y.signing {
		f()
		y.signed <- struct{}{}
	}
}

// Core is the core that a [Work] decides in.
func (y *Cycle) Core() *engine.Core { return y.core }

// Run decides work, commits it and answers, and moves a checkpoint on. Without
// work it lets time pass: seats end, metrics move. An error is final: nothing of
// this work is known to be durable, and none of it was answered.
func (y *Cycle) Run(work []Work) error {
	y.takeOutcome()
	if y.err != nil {
		return y.err
	}
	if y.follows {
		return y.runReadOnly(work)
	}
	y.begin()
	for _, w := range work {
		w.Decide(y)
		y.endEntryIfFull()
	}
	y.commit()
	if y.err != nil {
		return y.err
	}
	for _, w := range work {
		w.Answer()
	}
	y.stepCheckpoint()
	return nil
}

func (y *Cycle) begin() {
	y.decided, y.occasional = 0, 0
	y.core.Begin(y.now(), y.journal.Buffer())
}

// endEntryIfFull commits the entry under way when it is long enough, and begins
// the next. Between two pieces of a Work that may be large it keeps an entry
// within what the journal takes. After a commit that failed it does nothing.
func (y *Cycle) endEntryIfFull() {
	if y.err == nil && y.core.Full() {
		y.commit()
		y.begin()
	}
}

// DecideRequests decides requests, in several entries when one would be too long.
func (y *Cycle) DecideRequests(requests []engine.Decision) {
	if y.follows {
		Refuse(requests)
		return
	}
	y.decided += len(requests)
	const chunk = 1024
	for rest := requests; len(rest) > 0 && y.err == nil; {
		n := min(chunk, len(rest))
		y.core.Decide(rest[:n])
		rest = rest[n:]
		y.endEntryIfFull()
	}
	y.Stats.BatchSize.Observe(float64(len(requests)))
}

// CountOccasional notes that n requests of this batch come from devices that send one only now and then.
func (y *Cycle) CountOccasional(n int) { y.occasional += n }

// commit makes the batch durable and signs its grants meanwhile. An error is
// final: the journal is in doubt, and so is everything decided since.
func (y *Cycle) commit() {
	body := y.core.Close()
	if body == nil && y.decided > 0 && y.confirm && y.err == nil {
		y.confirmed()
	}
	if y.err != nil { // later decisions are not published: they may be on no disk
		return
	}
	if body == nil {
		y.core.Publish()
		return
	}
	grants := y.core.Grants() > 0
	if grants {
		y.signing <- func() { y.core.SignGrants(y.sign) }
	}
	start := time.Now()
	index, err := y.journal.Append(engine.EntryKind, 0, y.core.UnixNano(), body)
	took := time.Since(start)
	y.Stats.LastCommit.Store(int64(took))
	y.Stats.CommitSeconds.Observe(took.Seconds())
	if grants {
		<-y.signed
	}
	switch {
	case err != nil:
		y.err = err
		return
	case index != y.core.Index():
		y.err = fmt.Errorf("journal: entry %d was written as %d", y.core.Index(), index)
		return
	}
	y.written += int64(len(body))
	y.Stats.Entries.Add(1)
	y.Stats.EntryBytes.Add(uint64(len(body)))
	y.publish()
}

func (y *Cycle) publish() {
	y.core.Publish()
	y.Stats.Index.Store(y.core.Index())
	y.Stats.Erasure.Store(y.core.LastErasure())
	y.Stats.Devices.Store(uint64(y.core.Streams()))
	y.Stats.GenerationBytes.Store(y.core.CheckpointBytes(true))
}

// stepCheckpoint starts a pass when one is due, or moves the one under way on.
func (y *Cycle) stepCheckpoint() {
	if !y.checkpointing {
		if y.checkpointDue() && y.fits() {
			y.beginCheckpoint()
		}
		return
	}
	if !y.ahead() {
		y.copyPages()
	}
}

// fits reports whether the disk has room for a checkpoint that begins now.
func (y *Cycle) fits() bool {
	room := y.room.Load()
	fits := y.core.CheckpointBytes(true) <= room || !y.whole() && y.core.CheckpointBytes(false) <= room
	y.Held.Store(!fits)
	return fits
}

// whole reports whether the next checkpoint writes a new generation.
func (y *Cycle) whole() bool {
	erased := y.core.LastErasure() > y.Stats.PassIndex.Load() // older versions of pages have the erased names
	return y.checkpoint.Whole() || y.renewing || erased
}

// Renew begins a checkpoint of everything, unless one is under way: files of the last one are gone.
func (y *Cycle) Renew() { y.renewing = !y.checkpointing }

// Hasten begins a checkpoint if that lets the journal release more, or speeds up the one under way. A large state keeps
// its pace.
func (y *Cycle) Hasten() { y.hastened = y.Stats.Index.Load() > y.Stats.Released.Load() }

func (y *Cycle) checkpointDue() bool {
	since := time.Duration(y.now() - y.lastPass)
	if since < 0 { // the clock was set back: it does not say how long ago the last one was
		since = checkpointInterval
	}
	if y.passErr != nil {
		return since >= min(passRetry*time.Duration(y.Stats.FailedPasses.Load()), checkpointInterval)
	}
	if y.renewing || y.hastened {
		return true
	}
	changed := y.written - y.lastBytes
	return changed >= y.checkpointJournal() || changed > 0 && since >= checkpointInterval && !y.untimed
}

// checkpointJournal is how much journal goes before the next checkpoint.
func (y *Cycle) checkpointJournal() int64 {
	return min(max(y.core.StateBytes(), checkpointJournalMin), checkpointJournalMax)
}

// ahead says that the pass under way has more behind it than it needs to have.
func (y *Cycle) ahead() bool {
	spent := y.now() - y.lastPass
	if spent < 0 { // the clock went back: it says nothing
		return false
	}
	if y.hastened && y.core.StateBytes() < spreadBytes || y.diskLow.Load() {
		return false
	}
	passed, of := y.core.Tables().Progress()
	journal := float64(y.written-y.lastBytes) / float64(y.checkpointJournal()/2)
	return float64(passed) > max(journal, float64(spent)/float64(spreadOf(y.core.StateBytes())))*float64(of)
}

// spreadBytes is how much state a pass writes in checkpointSpread. That takes about a twentieth of a slow CPU.
const spreadBytes = 160 << 20

// spreadOf is how long a pass over so many bytes takes. It ends in time for the next one.
func spreadOf(stateBytes int64) time.Duration {
	spread := time.Duration(float64(checkpointSpread) * float64(stateBytes) / spreadBytes)
	return max(min(spread, checkpointInterval/2), checkpointSpread)
}

func (y *Cycle) beginCheckpoint() {
	y.checkpointing, y.lastBytes, y.lastPass = true, y.written, y.now()
	y.Stats.Begun.Add(1)
	start := time.Now()
	y.checkpoint.Begin(y.core.BeginCheckpoint(y.whole()))
	y.renewing = false
	y.Stats.CopySeconds.Observe(time.Since(start).Seconds())
}

// copyPages makes one step; it does nothing while the disk is behind, and when
// all is copied.
func (y *Cycle) copyPages() {
	if y.core.Tables().Done() {
		return
	}
	pages, ids, ok := y.checkpoint.Buffer()
	if !ok {
		return
	}
	start := time.Now()
	n, complete := y.core.Tables().Step(pages, ids)
	y.Stats.CopySeconds.Observe(time.Since(start).Seconds())
	y.checkpoint.Write(n)
	if complete {
		y.checkpoint.Finish(func(err error) { y.finished <- err })
	}
}

// takeOutcome takes note of a pass that has ended. One that failed is written again,
// with everything in it: pages were taken as clean that are not on disk. Until then the
// journal keeps what the last complete one does not have.
func (y *Cycle) takeOutcome() {
	select {
	case err := <-y.finished:
		y.passDone(err)
	default:
	}
}

func (y *Cycle) passDone(err error) {
	y.checkpointing, y.hastened, y.passErr = false, false, err
	if err != nil {
		y.Stats.FailedPasses.Add(1)
		return
	}
	y.Stats.FailedPasses.Store(0)
	y.Stats.Passes.Add(1)
	y.Stats.Released.Store(y.Stats.PassIndex.Swap(y.core.Tables().PassIndex()))
}

// Finish ends the pass under way and writes a last checkpoint. It calls behind
// while it can only wait for the checkpoint's writer.
func (y *Cycle) Finish(behind func()) error {
	y.finishPass(behind)
	for try := 0; try < passTries && y.lastNeeded(); try++ {
		y.beginCheckpoint()
		y.finishPass(behind)
	}
	return cmp.Or(y.err, y.passErr)
}

// lastNeeded reports whether the journal has something that no checkpoint has.
func (y *Cycle) lastNeeded() bool {
	return y.err == nil && (y.written > y.lastBytes || y.passErr != nil || y.renewing) && y.fits()
}

func (y *Cycle) finishPass(behind func()) {
	for y.err == nil && y.checkpointing {
		y.copyPages()
		if y.takeOutcome(); y.checkpointing {
			behind()
		}
	}
}

// Final is an entry that a cluster has agreed on.
type Final struct {
	Index   uint64
	Time    int64 // nanoseconds since 1970 UTC
	Effects []byte
}

// Follow applies entries that were decided elsewhere, in order, and moves a checkpoint on.
// An error is final, as that of Run.
func (y *Cycle) Follow(entries []Final) error {
	y.takeOutcome()
	for _, e := range entries {
		if y.err != nil {
			return y.err
		}
		y.err = y.core.Replay(e.Index, e.Time, e.Effects)
		y.written += int64(len(e.Effects))
		y.Stats.Entries.Add(1)
		y.Stats.EntryBytes.Add(uint64(len(e.Effects)))
	}
	if y.err == nil {
		y.publish()
		y.stepCheckpoint()
	}
	return y.err
}

// Lead says that entries are decided here from now on.
func (y *Cycle) Lead() {
	y.follows = false
	y.core.Lead()
}

// StopLeading says that entries are decided elsewhere from now on. All that was decided here is
// final.
func (y *Cycle) StopLeading() {
	y.follows = true
	y.core.StopLeading()
}

// errWritten means that the state is not that of the others any more.
var errWritten = errors.New("something was changed on a node that does not lead; please report this line as a bug")

// runReadOnly answers work that only reads.
func (y *Cycle) runReadOnly(work []Work) error {
	y.core.Look(y.now())
	for _, w := range work {
		w.Decide(y)
	}
	if y.core.Changed() {
		y.err = errWritten
		return y.err
	}
	for _, w := range work {
		w.Answer()
	}
	y.stepCheckpoint()
	return nil
}

// confirmed makes sure that this node still leads, where a batch has answers and no
// effects: they might be known better elsewhere. [HA-1]
func (y *Cycle) confirmed() {
	index, err := y.journal.Append(engine.EntryKind, 0, y.core.UnixNano(), nil)
	if err == nil {
		err = y.core.Replay(index, 0, nil)
	}
	y.err = err
}

// Refuse answers requests that nothing was decided.
func Refuse(requests []engine.Decision) {
	for i := range requests {
		requests[i].Reply = engine.Reply{Detail: &protocol.Answer{Kind: protocol.KindRefused, ID: requests[i].Request.ID, Code: protocol.NotServing}}
	}
}
