package front

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/session"
	"muster/internal/accept"
	"muster/internal/datagram"
	"muster/protocol"
)

// udpLoop is one socket of the datagram front and what belongs to it: one
// datagram is one record, under a ticket that was obtained over TCP. Unlike a
// connection a datagram costs nothing to make up, so one that is malformed or does not open gets no
// answer, and no answer is longer than its request.
//
// One goroutine reads the waiting datagrams, submits them to the decider, and sends the answers: so
// many datagrams cost one wake-up, which on one CPU is the larger part of the
// price. Reading while a batch is decided is no faster.
type udpLoop struct {
	port   *Port
	socket *datagram.Socket

	answered chan struct{}
	unsent   atomic.Int32 // batches that are decided and whose answers have not left: 0 or 1
	quit     chan struct{}
	done     sync.WaitGroup

	// Of its goroutine alone, but for the batch while the decider has it.
	batch    datagramBatch
	priority *priorityBatch // nil while the batch has none
	pause    readPause
	sessions session.Cache
	derived  protocol.Session // of the last ticket that was not in the cache
	forgedAt int64            // the last second of uptime with an invented ticket
	backoff  session.Backoff
	sources  session.Limiter // of tickets that are not in the cache
	peers    session.Peers
	now      []byte // answers that wait for nothing
	out      []byte
	replies  []datagram.Packet
	nonces   protocol.Nonces
}

// datagramBatch is what a socket submits.
type datagramBatch struct {
	session.Batch
	loop    *udpLoop
	records []datagramRecord // of consecutive decisions
}

// Answer implements [decider.Work]: the decider calls it when all is decided and durable.
func (b *datagramBatch) Answer() {
	b.loop.unsent.Add(1)
	b.loop.answered <- struct{}{} // has room: there is one batch
}

// datagramRecord is a record of consecutive decisions and where its answer goes.
type datagramRecord struct {
	peer    datagram.Peer
	session protocol.Session
	n       int // decisions
	bytes   int // of the request, less what was answered at once: the answer is no longer
}

// UDPStats are counters of the datagram front; any goroutine may read them.
type UDPStats struct {
	Received       atomic.Uint64 // datagrams
	Sent           atomic.Uint64
	Malformed      atomic.Uint64 // no record, or messages that can't be read
	UnknownTickets atomic.Uint64 // under a ticket that this server did not make, or that expired
	Unsealed       atomic.Uint64 // that do not open under their ticket
	Limited        atomic.Uint64 // dropped: a source brings too many new tickets, or a ticket comes from too many addresses
	TooLarge       atomic.Uint64 // answers that were longer than their request
	Failed         atomic.Uint64 // reads that the system refused
}

func newUDPLoop(p *Port, socket *datagram.Socket) *udpLoop {
	l := &udpLoop{
		port: p, socket: socket, answered: make(chan struct{}, 1), quit: make(chan struct{}),
		replies: make([]datagram.Packet, 0, datagram.Max),
		out:     make([]byte, 0, datagram.Max*protocol.MaxDatagram),
	}
	n := share(batchMemory, p.config.UDPLoops)
	l.batch = datagramBatch{Batch: session.NewBatch(&l.backoff, n), loop: l, records: session.Touched[datagramRecord](n)}
	l.sources.Init(60*newTicketsRate, newTicketsBurst)
	l.peers.Init()
	return l
}

// run serves the socket until it is closed.
func (l *udpLoop) run() {
	defer l.releasePriority()
	b := &l.batch
	for pauses := (accept.Pauses{}); ; {
		err := l.fill()
		switch {
		case errors.Is(err, net.ErrClosed):
			l.port.failed(fmt.Errorf("datagrams: %w", err))
			return
		case err != nil: // recvmsg(2) lists a lack of memory, which passes
			l.port.UDP.Failed.Add(1)
			l.port.service.Notices.Tell(slog.LevelError, "datagrams", 1, "datagrams could not be read; devices send them again, and the server reads on", "error", err)
		default:
			pauses = accept.Pauses{}
		}
		if len(b.Decisions) == 0 {
			if err != nil && !l.sleep(pauses.Next()) {
				return
			}
			continue
		}
		l.backoff.Serve(l.port.service.Uptime(), len(b.Decisions))
		b.Arrival.Last = l.pause.begin()
		if !l.port.service.Submit(b) {
			return
		}
		select {
		case <-l.answered:
			l.reply()
			l.releasePriority()
			b.Reset()
			b.records = b.records[:0]
			l.unsent.Add(-1)
			l.port.service.WaitForNextBatch()
			l.pause.end()
		case <-l.quit:
			return
		}
	}
}

// sleep waits for a time. False means that the port closes.
func (l *udpLoop) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.quit:
		return false
	}
}

// fill waits until something has come and takes it, until there is no more or the
// batch is large.
func (l *udpLoop) fill() error {
	read := l.socket.Read
	for n := 0; n < udpBatch && len(l.batch.Decisions) < udpBatch; read = l.socket.ReadNow {
		packets, err := read()
		if err != nil {
			return err
		}
		if n == 0 {
			l.batch.Arrival.First = l.pause.earliestArrival()
		}
		l.take(packets)
		l.claimPriority()
		if n += len(packets); len(packets) < datagram.Max {
			break
		}
	}
	return nil
}

// take puts datagrams into the batch being filled.
func (l *udpLoop) take(packets []datagram.Packet) {
	l.port.UDP.Received.Add(uint64(len(packets)))
	l.nonces.Freshen(l.port.service.Seconds())
	for i := range packets {
		l.record(&packets[i])
	}
	l.flush()
}

// record opens one datagram. A panic costs the datagram only.
func (l *udpLoop) record(d *datagram.Packet) {
	p, b := l.port, &l.batch
	start := b.End()
	defer func() {
		if r := recover(); r != nil {
			b.Cut(start)
			p.service.TellPanic("a datagram caused a panic; it is dropped", r)
		}
	}()
	kind, size, err := protocol.Header(d.Data)
	if err != nil || kind != protocol.TypeRequest || size != len(d.Data) || size > protocol.MaxDatagram {
		p.UDP.Malformed.Add(1)
		return
	}
	session := l.session(d)
	if session == nil {
		return
	}
	opened, err := session.OpenRequest(b.Plain, d.Data)
	if err != nil && !p.service.Issued(&session.Ticket) {
		l.forgedAt = p.service.Uptime()
		p.UDP.UnknownTickets.Add(1)
		return
	}
	if err != nil {
		p.UDP.Unsealed.Add(1)
		return
	}
	if session == &l.derived { // copies of this datagram will find it in the cache, and are limited then
		l.sessions.Add(session)
	} else if !l.peers.Allow(&session.Ticket, d.Peer.Addr().Addr(), p.service.Uptime()) {
		p.UDP.Limited.Add(1)
		return
	}
	b.Plain = opened
	taken, now, err := p.service.Gather(&b.Batch, start, &session.Ticket, d.Peer.Addr().Addr(), protocol.MaxMessages, l.now[:0])
	l.now = now
	if err != nil {
		p.UDP.Malformed.Add(1)
		b.Cut(start)
		return
	}
	room := size
	if len(now) > 0 && len(now)+protocol.TagBytes <= room {
		at := len(l.out)
		l.out = session.FinishReply(append(l.out, now...), at, l.nonces.Next())
		room -= len(l.out) - at
		l.post(at, d.Peer)
	}
	if taken > 0 {
		b.records = append(b.records, datagramRecord{peer: d.Peer, session: *session, n: taken, bytes: room})
		if session == &l.derived { // its ticket was not used lately
			b.Occasional++
		}
	}
}

// session finds the keys of a datagram's ticket: kept ones, or derived ones if
// the ticket has not expired and its source does not bring too many of them.
func (l *udpLoop) session(d *datagram.Packet) *protocol.Session {
	p := l.port
	ticket := protocol.RequestTicket(d.Data)
	if kept := l.sessions.Find(ticket); kept != nil && p.service.Live(kept) {
		return kept
	}
	if !l.sources.Allow(d.Peer.Addr().Addr(), p.service.Uptime()) {
		p.UDP.Limited.Add(1)
		return nil
	}
	// Checking the tag costs each device a second derivation, and saves a cipher for each invented ticket.
	if l.forgedAt == p.service.Uptime() && !p.service.Issued(ticket) {
		p.UDP.UnknownTickets.Add(1)
		return nil
	}
	keys, ok := p.service.Keys(ticket)
	if !ok {
		p.UDP.UnknownTickets.Add(1)
		return nil
	}
	l.derived.InitServer(*ticket, keys)
	return &l.derived
}

// reply sends the answers of the batch, a datagram for each of its records.
func (l *udpLoop) reply() {
	first := 0
	for i := range l.batch.records {
		d := &l.batch.records[i]
		l.seal(l.batch.Decisions[first:][:d.n], d)
		first += d.n
	}
	l.flush()
	l.port.service.Stats.UDP.ObserveBatch(&l.batch.Batch)
}

// seal makes the datagram that answers one record.
func (l *udpLoop) seal(decisions []engine.Decision, d *datagramRecord) {
	start := len(l.out)
	l.out = protocol.BeginReply(l.out)
	empty := len(l.out)
	for i := range decisions {
		l.out = l.within(l.out, &decisions[i], start+d.bytes-protocol.TagBytes)
	}
	if len(l.out) == empty {
		l.out = l.out[:start]
		return
	}
	l.out = d.session.FinishReply(l.out, start, l.nonces.Next())
	l.post(start, d.peer)
}

// post queues the datagram at out[start:] for the next send.
func (l *udpLoop) post(start int, to datagram.Peer) {
	l.replies = append(l.replies, datagram.Packet{Data: l.out[start:len(l.out):len(l.out)], Peer: to})
	if len(l.replies) == datagram.Max {
		l.flush()
	}
}

// flush sends what was posted. out has room for as many as post gathers, so the
// datagrams stay where they are until then.
func (l *udpLoop) flush() {
	if len(l.replies) > 0 {
		l.port.UDP.Sent.Add(uint64(len(l.replies)))
		_ = l.socket.Write(l.replies) // an error: the socket is closed
	}
	l.replies, l.out = l.replies[:0], l.out[:0]
}

// within appends an answer if it ends before end. A longer one drops its optional parts, or tells
// the device to use TCP; or it is left out, and the device asks again.
func (l *udpLoop) within(out []byte, d *engine.Decision, end int) []byte {
	before := len(out)
	if out = d.AppendAnswer(out); len(out) <= end {
		return out
	}
	l.port.UDP.TooLarge.Add(1)
	a := d.Answer()
	shorter := protocol.Answer{Kind: protocol.KindTooLarge, ID: a.ID}
	if a.Kind == protocol.KindRefused {
		shorter = a
		shorter.ItemName = nil
	}
	if out = protocol.AppendAnswer(out[:before], &shorter); len(out) <= end {
		return out
	}
	return out[:before]
}

// openUDP opens the datagram sockets beside the TCP port.
func (p *Port) openUDP() error {
	for range p.config.UDPLoops {
		socket, err := datagram.Listen(p.addr.String(), p.config.UDPLoops > 1)
		if err != nil {
			p.forgetUDP()
			return err
		}
		p.udp = append(p.udp, newUDPLoop(p, socket))
	}
	return nil
}

// runUDP serves the sockets.
func (p *Port) runUDP() {
	for _, l := range p.udp {
		l.done.Go(l.run)
	}
}

// forgetUDP closes the sockets of a port that could not be opened.
func (p *Port) forgetUDP() {
	for _, l := range p.udp {
		_ = l.socket.Close()
	}
	p.udp = nil
}

func (p *Port) closeUDP() {
	for _, l := range p.udp {
		close(l.quit)
		_ = l.socket.Close()
		l.done.Wait()
	}
}

// flushUDP waits until every loop has sent the answers it was given.
func (p *Port) flushUDP(ctx context.Context) {
	for _, l := range p.udp {
		for l.unsent.Load() > 0 && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
	}
}
