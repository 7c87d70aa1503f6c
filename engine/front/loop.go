package front

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/session"
	"muster/protocol"
)

// loop is what belongs to one event loop: the batch being filled, the one
// with the decider, and scratch memory. Only its event loop touches it, but for
// a batch while the decider has it.
type loop struct {
	port     *Port
	events   executor
	filling  *batch // nil only while settle runs
	spare    *batch // nil while the decider has it
	inFlight bool
	posted   bool                // an end-of-cycle task is on its way
	decided  chan *batch         // one that comes back from the decider
	waits    atomic.Bool         // for it, so it needs no task
	backlog  bool                // more connections are accepted before the cycle ends
	accepts  int                 // since the last batch
	sleep    func(time.Duration) // until the beat
	pause    readPause
	ended    chan struct{}
	out      []byte
	nonces   protocol.Nonces

	hellos    int // handshakes that have no answer yet
	greetings greetings
	beat      *time.Timer // ends the wait for them

	connections connections
	backoff     session.Backoff
}

// batch is what a loop submits.
type batch struct {
	session.Batch
	loop   *loop
	owners []owner // of each decision
}

// owner says where an answer goes.
type owner struct {
	conn    *conn
	session *protocol.Session
}

// Answer implements [decider.Work].
func (b *batch) Answer() { b.loop.answer(b) }

func (b *batch) reset() {
	b.Reset()
	b.owners = b.owners[:0]
}

func newLoop(p *Port, events executor) *loop {
	lp := &loop{port: p, events: events, decided: make(chan *batch, 1), ended: make(chan struct{}), beat: time.NewTimer(0)}
	lp.greetings.arrived = make(chan struct{}, 1)
	lp.sleep = time.Sleep
	if runtime.GOMAXPROCS(0) >= 2*p.config.Loops { // the loops leave half of the processors to the rest
		lp.sleep = sleepInKernel
	}
	lp.filling, lp.spare = lp.newBatch(), lp.newBatch()
	return lp
}

func (l *loop) newBatch() *batch {
	n := share(batchMemory, l.port.config.Loops)
	return &batch{Batch: session.NewBatch(&l.backoff, n), loop: l, owners: session.Touched[owner](n)}
}

// share is what each of so many loops has memory for from the start: together
// they are not held up by more requests than one is.
func share(requests, loops int) int { return max(requests/loops, 256) }

// accepted follows a connection that the loop has accepted itself. gnet accepts one per poll, so the cycle goes on while
// more wait: otherwise a batch would have one new connection, and the next would wait for the beat.
func (l *loop) accepted(more bool) {
	l.accepts++
	l.pause.extend()
	l.backlog = more && l.accepts < acceptsMax
	if answered := l.port.yieldsTo(); answered != nil {
		l.handOver()
		<-answered
	}
	l.cycleEnd()
}

// cycleEnd makes sure that the batch goes to the decider once the events of
// this poll cycle are through: tasks run after them. While a batch is in
// flight its answer does that.
func (l *loop) cycleEnd() {
	if l.inFlight || l.posted || l.backlog {
		return
	}
	l.posted = true
	if err := l.events.Execute((*endOfCycle)(l)); err != nil {
		l.posted = false // shutting down
	}
}

type endOfCycle loop

// Run implements task.
func (t *endOfCycle) Run(context.Context) error {
	l := (*loop)(t)
	l.posted = false
	if l.backlog {
		return nil
	}
	n := len(l.filling.Decisions)
	if n == 0 { // as before the server serves: there is no decider yet
		return nil
	}
	l.waits.Store(n < waitRequests && l.port.service.CommitsQuickly())
	l.handOver()
	for l.waits.Load() && l.inFlight && l.await() {
	}
	if l.waits.Swap(false) {
		l.awaitBeat()
		l.pause.end()
	}
	return nil
}

// awaitBeat returns when the loop may read on. Meanwhile it answers handshakes, so that their check-ins are in the next
// batch.
func (l *loop) awaitBeat() {
	left := l.port.service.UntilNextBatch
	for l.hellos > 0 && left() > 0 {
		l.beat.Reset(left())
		select {
		case <-l.greetings.arrived:
			l.greet()
		case <-l.beat.C:
			return
		}
	}
	l.beat.Stop()
	if d := left(); d > 0 {
		l.sleep(d)
	}
}

// A loop waits for a small batch if commits are quick: what comes meanwhile
// makes one poll instead of many, and no thread has to be woken for the answer.
// With a large batch, or a slow disk, it goes on to read.
const waitRequests = 1024

// handOver gives the filled batch to the decider, if there is one and the
// decider has none of this loop.
func (l *loop) handOver() {
	if l.inFlight || len(l.filling.Decisions) == 0 {
		return
	}
	b := l.filling
	b.Arrival.Last = l.pause.begin()
	l.backoff.Serve(l.port.service.Uptime(), len(b.Decisions))
	l.filling, l.spare = l.spare, nil
	l.inFlight, l.accepts = true, 0
	l.port.service.Submit(b) // false: the decider has ended, which await notices
}

// answer is called by the decider when a batch is decided and durable.
func (l *loop) answer(b *batch) {
	waits := l.waits.Load()
	l.decided <- b // has room: one batch is in flight
	if !waits {
		// An error means that the port closes: connections are gone.
		_ = l.events.Execute((*answered)(l))
	}
}

type answered loop

// Run implements task: it runs on the event loop.
func (t *answered) Run(context.Context) error {
	l := (*loop)(t)
	select {
	case b := <-l.decided:
		l.settle(b)
	default: // await was first
	}
	return nil
}

// makeRoom waits for the batch in flight when no more requests may be filled in:
// the server is at its limit, and further requests have to wait, not to be
// told so, which costs about as much as an answer.
func (l *loop) makeRoom() {
	for len(l.filling.Decisions) > session.BatchRequests-protocol.MaxMessages {
		if !l.inFlight {
			l.handOver()
		} else if !l.await() {
			return
		}
	}
}

// await settles the batch in flight once it is decided; false means that the
// decider has ended.
func (l *loop) await() bool {
	select {
	case b := <-l.decided:
		l.settle(b)
		return true
	case <-l.port.service.DeciderEnded():
		return false
	}
}

// settle answers a batch. The next one goes out first, so that the decider works
// while this one is sealed and written.
func (l *loop) settle(b *batch) {
	l.inFlight = false
	l.handOver()
	l.write(b)
	l.port.service.Stats.TCP.ObserveBatch(&b.Batch)
	b.reset()
	if l.filling == nil {
		l.filling = b
	} else {
		l.spare = b
	}
}

// write seals the answers of a batch: consecutive answers to one connection and
// session share records and one write.
func (l *loop) write(b *batch) {
	for i := 0; i < len(b.owners); {
		o := b.owners[i]
		j := i + 1
		for j < len(b.owners) && b.owners[j].conn == o.conn {
			j++
		}
		if o.conn.open {
			l.out = l.seal(l.out[:0], b, i, j)
			o.conn.write(l.out)
		}
		o.conn.unanswered -= j - i
		i = j
	}
}

// seal appends the records that answer b.Decisions[i:j].
func (l *loop) seal(out []byte, b *batch, i, j int) []byte {
	for i < j {
		session, from := b.owners[i].session, i
		for i < j && b.owners[i].session == session {
			i++
		}
		out = appendReplies(out, session, b.Decisions[from:i], &l.nonces)
	}
	return out
}

// appendReplies seals the answers to decisions of one session, in as few records as they
// fit.
func appendReplies(out []byte, session *protocol.Session, decisions []engine.Decision, nonces *protocol.Nonces) []byte {
	const room = protocol.MaxRecord - protocol.TagBytes
	for i := 0; i < len(decisions); {
		start := len(out)
		out = protocol.BeginReply(out)
		for ; i < len(decisions); i++ {
			before := len(out)
			out = decisions[i].AppendAnswer(out)
			if len(out)-start > room { // this one opens the next record
				out = out[:before]
				break
			}
		}
		out = session.FinishReply(out, start, nonces.Next())
	}
	return out
}
