package session

import (
	"log/slog"
	"net/netip"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/internal/notices"
	"muster/internal/problems"
	"muster/protocol"
)

// Config is what a service is made of.
type Config struct {
	Key     *protocol.HandshakeKey
	Tickets *TicketKeys
	Rates   Rates
	Now     func() int64 // wall clock, unix nanoseconds
	Log     *slog.Logger
}

// Service is what every front shares: tickets and handshakes, limits by source,
// and the decider that requests go to. Any goroutine may call its methods.
type Service struct {
	Stats    Stats
	Notices  *notices.Log
	Problems problems.Board

	key     *protocol.HandshakeKey
	tickets *TicketKeys
	now     func() int64
	log     *slog.Logger

	core    *engine.Core // set by Serve, like decider
	decider *decider.Decider
	ready   atomic.Bool
	served  atomic.Pointer[string] // where devices are served instead, host:port

	hellos  chan *Hello
	guesses guesses
	sources sources
	seconds atomic.Int64 // coarse clock, unix seconds
	uptime  atomic.Int64 // coarse monotonic clock, seconds, for limits; it cannot be set
	started time.Time

	quit chan struct{}
	ends sync.WaitGroup
}

// Stats are counters for metrics, of all fronts; any goroutine may read them.
type Stats struct {
	Limited        atomic.Uint64 // connections and handshakes over the limits of their source
	Handshakes     atomic.Uint64
	Malformed      atomic.Uint64
	Unsealed       atomic.Uint64
	UnknownTickets atomic.Uint64
	Busy           atomic.Uint64
	Panics         atomic.Uint64

	TCP, UDP, HTTP AnswerTimes
}

// New makes a service, and starts what goes on beside its callers; Close
// ends that.
func New(c Config) *Service {
	s := &Service{
		Notices: notices.New(c.Log), key: c.Key, tickets: c.Tickets, now: c.Now, log: c.Log,
		hellos: make(chan *Hello, handshakeQueue), started: time.Now(), quit: make(chan struct{}),
	}
	s.guesses.init(c.Rates.withDefaults())
	s.sources.init(c.Rates.withDefaults())
	s.readClocks()
	s.ends.Go(s.keepTime)
	for range max(1, runtime.NumCPU()/2) {
		s.ends.Go(s.worker)
	}
	return s
}

// Close ends what New started. No front may use the service any more.
func (s *Service) Close() {
	close(s.quit)
	s.ends.Wait()
}

// Attach brings the state that devices are served with. Call it once, before the first Resume.
// Until Resume, and after Suspend, devices are answered 100.
func (s *Service) Attach(core *engine.Core, decider *decider.Decider) {
	s.core, s.decider = core, decider
}

// Ready says whether devices are served.
func (s *Service) Ready() bool { return s.ready.Load() }

// ServedAt says at which host:port another node of the cluster serves devices, "": not
// known. Devices get it with the answer 100. [HA-4]
func (s *Service) ServedAt(address string) { s.served.Store(&address) }

// Suspend ends serving until Resume: decided requests are answered, new requests
// get 100.
func (s *Service) Suspend() { s.ready.Store(false) }

// Resume begins to serve devices, or does it again after Suspend.
func (s *Service) Resume() { s.ready.Store(true) }

// Submit gives a front's work to the decider; false means that it has ended. Only
// requests that were accepted while the service was ready become work.
func (s *Service) Submit(w decider.Work) bool { return s.decider.Submit(w) }

// WaitForNextBatch is for a front that has answered and is about to read on.
func (s *Service) WaitForNextBatch() { time.Sleep(s.UntilNextBatch()) }

// UntilNextBatch is [decider.Decider.UntilNextBatch].
func (s *Service) UntilNextBatch() time.Duration {
	if !s.ready.Load() { // there may be no decider yet
		return 0
	}
	return s.decider.UntilNextBatch()
}

// DeciderEnded is closed when the decider has ended. Like Submit it is for work
// that was taken.
func (s *Service) DeciderEnded() <-chan struct{} { return s.decider.Done() }

// CommitsQuickly is [decider.Decider.CommitsQuickly].
func (s *Service) CommitsQuickly() bool { return s.decider.CommitsQuickly() }

// Seconds is the coarse wall clock, in unix seconds.
func (s *Service) Seconds() int64 { return s.seconds.Load() }

// Uptime is the coarse clock that limits go by, in seconds.
func (s *Service) Uptime() int64 { return s.uptime.Load() }

// AllowConnection says whether a source network may open one more connection now.
func (s *Service) AllowConnection(source netip.Addr) bool {
	return s.allowed(s.sources.allow(&s.sources.connections, source, s.uptime.Load()))
}

// ReturnConnection takes a new connection off the count of its source, after a record has opened on it under a
// ticket. So the limit holds up no site with many devices behind one address [FLEET-4]. A ticket can do that
// once a minute, because anybody can send a recorded record again.
func (s *Service) ReturnConnection(source netip.Addr, ticket *protocol.Ticket) {
	s.sources.returnConnection(source, ticket, s.uptime.Load())
}

// allowHello says whether a source network may make one more handshake now.
func (s *Service) allowHello(source netip.Addr) bool {
	return s.allowed(s.sources.allow(&s.sources.hellos, source, s.uptime.Load()))
}

func (s *Service) allowed(ok bool) bool {
	if !ok {
		s.Stats.Limited.Add(1)
	}
	return ok
}

var rotationFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "ticket-keys", Text: "the key of device sessions can't be renewed",
	Advice: "let the server write into its data directory",
}

// keepTime keeps the coarse clocks, and the ticket keys young, until Close.
func (s *Service) keepTime() {
	tick := time.NewTicker(ClockTick)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-s.quit:
			return
		}
		err := s.tickets.RotateIfDue(time.Unix(0, s.readClocks()))
		s.Problems.Note(rotationFails, err)
		if err != nil {
			s.Notices.Tell(slog.LevelError, "ticket keys", 1, "ticket keys could not be rotated; the old one stays in use: see that the data directory can be written", "error", err)
		}
	}
}

// readClocks brings the coarse clocks up to date and returns the wall clock.
func (s *Service) readClocks() (now int64) {
	now = s.now()
	s.seconds.Store(now / 1e9)
	s.uptime.Store(1 + int64(time.Since(s.started)/time.Second))
	return now
}

// TellPanic counts a panic, and asks for a bug report.
func (s *Service) TellPanic(what string, r any) {
	s.Stats.Panics.Add(1)
	s.Notices.Tell(slog.LevelError, what, 1, what+"; please report this line as a bug", "panic", r, "stack", string(debug.Stack()))
}

// Session finds the keys of a ticket that this server made and that still holds;
// nil if it is none. It costs a derivation.
func (s *Service) Session(ticket *protocol.Ticket) *protocol.Session {
	keys, ok := s.tickets.open(s.seconds.Load(), ticket)
	if !ok || !s.admitted(ticket) {
		return nil
	}
	return protocol.NewServerSession(*ticket, keys)
}

// Keys derives the keys of a ticket that would still hold, and saves the check of its tag. A record that opens
// under them proves the ticket too: they depend on all its bytes, and only a handshake gives them out.
func (s *Service) Keys(ticket *protocol.Ticket) (keys protocol.Keys, ok bool) {
	key := s.tickets.keyOf(s.seconds.Load(), ticket)
	if key == nil || !s.admitted(ticket) {
		return keys, false
	}
	return key.DeriveKeys(ticket), true
}

// Issued says whether this server made a ticket that has not expired.
func (s *Service) Issued(ticket *protocol.Ticket) bool {
	key := s.tickets.keyOf(s.seconds.Load(), ticket)
	return key != nil && key.Genuine(ticket)
}

// Live says that a session that was kept still holds.
func (s *Service) Live(kept *protocol.Session) bool {
	return s.tickets.live(s.seconds.Load(), &kept.Ticket) && s.admitted(&kept.Ticket)
}

// admitted says that the password which a ticket was made under still holds
// [CLI-12]. While nothing is served this is unknown, and nothing is decided.
func (s *Service) admitted(ticket *protocol.Ticket) bool {
	if !s.ready.Load() {
		return true
	}
	p, generation := s.core.Catalog().ProjectAt(ticket.Project()), ticket.PasswordGeneration()
	return p != nil && (generation == p.Generation || p.GenerationValid(generation, s.now()/1e9))
}

// Batch is the requests that a front gathered while its last batch was decided.
// Only the front touches it, but for while the decider has it: what a front
// submits embeds one and brings the Answer of a [decider.Work].
type Batch struct {
	Decisions []engine.Decision
	Plain     []byte // opened records; requests borrow from it
	// Occasional is how many requests come from devices that send one only now and then.
	Occasional int
	Arrival    Arrival

	backoff *Backoff // of the front
	decoder protocol.Decoder
	answers engine.Answers // replies borrow from it
}

// NewBatch makes a batch with memory for so many requests of the usual size, all
// of it touched: a batch is large after the machine stood still for a moment, and
// that is no time to wait for memory.
func NewBatch(wait *Backoff, requests int) Batch {
	b := Batch{
		backoff:   wait,
		Decisions: Touched[engine.Decision](requests),
		Plain:     Touched[byte](requests * usualRequest),
	}
	b.decoder.Grow(requests)
	return b
}

// usualRequest is the length of a report with one line, in bytes, rounded up.
const usualRequest = 64

// Touched is empty, with room for n elements in pages that have been written to.
func Touched[T any](n int) []T {
	s := make([]T, n)
	clear(s)
	return s[:0]
}

// Decide implements [decider.Work].
func (b *Batch) Decide(y *decider.Cycle) {
	y.DecideRequests(b.Decisions)
	y.CountOccasional(b.Occasional)
}

// Refuse implements [decider.Work].
func (b *Batch) Refuse() { decider.Refuse(b.Decisions) }

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	b.Decisions, b.Plain, b.Occasional = b.Decisions[:0], b.Plain[:0], 0
	b.decoder.Reset()
	b.answers.Reset()
}

// Batches are several batches that a front submits together. It embeds them as it would a single one.
type Batches []*Batch

// Decide implements [decider.Work].
func (list Batches) Decide(y *decider.Cycle) {
	for _, b := range list {
		b.Decide(y)
	}
}

// Refuse implements [decider.Work].
func (list Batches) Refuse() {
	for _, b := range list {
		b.Refuse()
	}
}

// BatchEnd is where a batch ends. Each record passes one on, so it has at most four words: the compiler keeps those in
// registers.
type BatchEnd struct {
	decisions, plain int
	decoded          protocol.Decoded
}

// End is where the batch ends now.
func (b *Batch) End() BatchEnd {
	return BatchEnd{len(b.Decisions), len(b.Plain), b.decoder.Decoded()}
}

// Greeted marks the last n decisions: their ticket was given out on their own connection.
func (b *Batch) Greeted(n int) {
	last := b.Decisions[len(b.Decisions)-n:]
	for i := range last {
		last[i].Greeted = true
	}
}

// Cut takes what came after an end out of the batch.
func (b *Batch) Cut(at BatchEnd) {
	b.Decisions, b.Plain = b.Decisions[:at.decisions], b.Plain[:at.plain]
	b.decoder.Rewind(at.decoded)
}

// Gather decodes the messages of a record into the batch, which ended at start
// before the record was opened into it, at most room of them. What rests on
// nothing, or has no room, is answered at once: now is appended to, an unfinished
// Reply record if it was empty. Of a record that leaves nothing to decide nothing
// stays: a batch without decisions goes nowhere, and could grow.
func (s *Service) Gather(b *Batch, start BatchEnd, ticket *protocol.Ticket, client netip.Addr, room int, now []byte) (taken int, answered []byte, err error) {
	plain, serving := b.Plain[start.plain:], s.ready.Load()
	clock := pongClock{now: s.now}
	for n := 0; len(plain) > 0 || n == 0; n++ {
		b.Decisions = append(b.Decisions, engine.Decision{})
		d := &b.Decisions[len(b.Decisions)-1]
		d.Project, d.Generation, d.Memory = ticket.Project(), ticket.PasswordGeneration(), &b.answers
		plain, err = b.decoder.Request(plain, &d.Request)
		if err == nil && n == protocol.MaxMessages {
			err = protocol.ErrLength
		}
		if err != nil {
			b.Decisions = b.Decisions[:len(b.Decisions)-1]
			break
		}
		if d.Request.Kind == protocol.KindPing || taken >= room || len(b.Decisions) > BatchRequests || !serving {
			now = s.immediate(now, b, &d.Request, serving, &clock)
			b.Decisions = b.Decisions[:len(b.Decisions)-1]
			continue
		}
		d.Client = client
		taken++
	}
	if taken == 0 {
		b.Cut(start)
	}
	return taken, now, err
}

// pongClock reads the server's clock once for the pings of a record: there may be hundreds, and it takes a system call.
type pongClock struct {
	now    func() int64
	millis uint64
}

func (c *pongClock) read() uint64 {
	if c.millis == 0 {
		c.millis = uint64(c.now() / 1e6)
	}
	return c.millis
}

// immediate appends an answer that rests on nothing: a pong, busy, or not serving.
func (s *Service) immediate(out []byte, b *Batch, r *protocol.Request, serving bool, clock *pongClock) []byte {
	if len(out) == 0 {
		out = protocol.BeginReply(out)
	}
	a := protocol.Answer{ID: r.ID}
	switch {
	case r.Kind == protocol.KindPing:
		a.Kind, a.Time = protocol.KindPong, clock.read()
	case !serving:
		a.Kind, a.Code = protocol.KindRefused, protocol.NotServing
		if at := s.served.Load(); at != nil {
			a.ItemName = []byte(*at)
		}
	default:
		a.Kind, a.RetryAfter = protocol.KindBusy, b.backoff.retryAfter(s.uptime.Load())
		s.Stats.Busy.Add(1)
	}
	return protocol.AppendAnswer(out, &a)
}
