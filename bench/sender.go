package bench

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"muster/bench/pace"
	"muster/client"
	"muster/protocol"
)

// sender is the writing half of an open loop, of many connections: after each tick
// it is one goroutine that has to get its turn, before those that read.
type sender struct {
	pace  *pace.Pace
	turns turns // of the connections that are left
	due   []*turn
	fault error // of the first one that is not
}

// turn is a gateway of a sender.
type turn struct {
	*gateway
	arrivals *arrivals
	next     time.Time // when there is something to send
}

// turns is a heap: the first one has something to send soonest.
type turns []*turn

func (h turns) Len() int           { return len(h) }
func (h turns) Less(i, j int) bool { return h[i].next.Before(h[j].next) }
func (h turns) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *turns) Push(t any)        { *h = append(*h, t.(*turn)) }

func (h *turns) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

func newSender(p *pace.Pace, gateways []*gateway) *sender {
	s := &sender{pace: p}
	for _, g := range gateways {
		s.turns = append(s.turns, &turn{gateway: g, arrivals: g.arrivals(p)})
	}
	return s
}

// run sends requests when the pace says, until that or ctx ends or no connection is
// left, and then what was answered busy. When the server falls behind and no device
// is free, requests wait for a while, and their latency counts from when they were due.
func (s *sender) run(ctx context.Context) error {
	end, ends := s.pace.End()
	alarm, err := pace.NewAlarm(ctx)
	if err != nil {
		s.each(func(*turn) error { return err })
		return err
	}
	defer alarm.Close()
	for over := false; !over; {
		now := time.Now()
		over = ctx.Err() != nil || ends && now.After(end)
		s.sendDue(now)
		if over = over || len(s.turns) == 0; !over {
			s.pace.Wait(alarm, s.turns[0].next)
		}
	}
	s.drain(s.timeToSettle(ctx))
	return s.fault
}

// sendDue gives each connection one turn that has something to send by now.
func (s *sender) sendDue(now time.Time) {
	for s.due = s.due[:0]; len(s.turns) > 0 && !s.turns[0].next.After(now); {
		s.due = append(s.due, heap.Pop(&s.turns).(*turn))
	}
	for _, t := range s.due {
		if !s.failed(t, t.take()) {
			heap.Push(&s.turns, t)
		}
	}
}

// each does something with every connection, and is done with those where it fails.
func (s *sender) each(do func(*turn) error) {
	s.turns = slices.DeleteFunc(s.turns, func(t *turn) bool { return s.failed(t, do(t)) })
}

// failed closes a connection after an error, and says whether there was one.
func (s *sender) failed(t *turn, err error) bool {
	if err != nil {
		s.fault = cmp.Or(s.fault, err)
		_ = t.conn.Close() // ends the reading half
	}
	return err != nil
}

// take sends what is due now.
func (t *turn) take() (err error) {
	now := time.Now()
	t.next, err = t.send(t.arrivals, now)
	t.miss(t.arrivals, now.Add(-patience))
	return err
}

// timeToSettle is how long the last answers may take.
func (s *sender) timeToSettle(ctx context.Context) time.Duration {
	if ctx.Err() == nil && len(s.turns) > 0 && s.turns[0].fleet.Told.Overdue.Load() > 0 {
		return settleOverdue
	}
	return settleTime
}

// drain repeats messages that were answered busy, until all are answered or the time is over.
func (s *sender) drain(wait time.Duration) {
	end := time.Now().Add(wait)
	for _, t := range s.turns {
		t.miss(t.arrivals, time.Now())
		t.arrivals = &arrivals{}
		_ = t.conn.SetDeadline(end)
	}
	for open := true; open && time.Now().Before(end); time.Sleep(pace.Tick) {
		open = false
		s.each(func(t *turn) error {
			_, err := t.send(t.arrivals, time.Now())
			t.mu.Lock()
			open = open || len(t.free) < len(t.flights)
			t.mu.Unlock()
			return err
		})
	}
	s.each(func(t *turn) error {
		t.mu.Lock()
		t.ended = true
		t.mu.Unlock()
		return t.conn.Write(&protocol.Request{Kind: protocol.KindPing}) // wakes the reader
	})
}

// arrivals are a gateway's share of a pace: every so manieth record of it. Its
// requests are due together, at the moment of the first of them.
type arrivals struct {
	*pace.Pace
	n, stride  float64
	each, left int // requests: in a record, of the present one
	at         time.Time
	more       bool
	byGrants   bool // the appointments of the devices take their place
}

func (g *gateway) arrivals(p *pace.Pace) *arrivals {
	if g.fleet.load.ByGrants {
		return &arrivals{byGrants: true}
	}
	per := g.fleet.load.PerRecord
	a := &arrivals{Pace: p, n: float64(g.number * per), stride: float64(per * len(g.fleet.conns)), each: per, left: per}
	a.at, a.more = p.Due(a.n)
	return a
}

func (a *arrivals) take() {
	if a.left--; a.left == 0 {
		a.left = a.each
		a.n += a.stride
		a.at, a.more = a.Due(a.n)
	}
}

// patience is how long a request waits for a device that is free. Then it is
// missed: each of them waits for an answer, and does not ask twice.
const patience = time.Second

// miss passes over what was due before a moment and not sent.
func (g *gateway) miss(a *arrivals, before time.Time) {
	for a.more && a.at.Before(before) {
		g.fleet.Told.Missed.Add(1)
		a.take()
	}
}

// send sends what is due. next is when there is something to send again.
func (g *gateway) send(a *arrivals, now time.Time) (next time.Time, err error) {
	per := g.fleet.load.PerRecord
	for more := true; more; {
		g.batch = g.batch[:0]
		g.mu.Lock()
		g.findLost(now)
		for len(g.batch) < per {
			r := g.retry(now)
			if r == nil && a.byGrants {
				r = g.dueRequest(now)
			}
			if r == nil && a.more && !a.at.After(now) {
				if r = g.request(a.at, now, g.fleet.load.Mix.draw); r != nil {
					a.take()
				}
			}
			if r == nil {
				more = false
				break
			}
			g.batch = append(g.batch, r)
		}
		next = now.Add(time.Second)
		if a.byGrants { // each answer can bring an appointment
			next = now
		}
		if a.more && a.at.Before(next) {
			next = a.at
		}
		if len(g.again) > 0 && g.again[0].at.Before(next) {
			next = g.again[0].at
		}
		g.mu.Unlock()
		if len(g.batch) == 0 {
			break
		}
		if err := g.conn.Append(g.batch...); err != nil {
			return next, err
		}
	}
	return next, g.conn.Flush()
}

// link is what a gateway sends records over.
type link interface {
	Append(requests ...*protocol.Request) error
	Flush() error
	Write(requests ...*protocol.Request) error
	Read(visit func(*protocol.Answer)) error
	SetDeadline(t time.Time) error
	Ticket() client.Ticket
	Close() error
}

// datagrams is a link by UDP: every record is a datagram.
type datagrams struct {
	socket  *net.UDPConn
	server  netip.AddrPort
	ticket  client.Ticket
	nonces  protocol.Nonces
	in, out []byte
	plain   []byte
	answer  protocol.Answer // the one that Read visits
	overdue atomic.Int64    // unix nanoseconds, of SetDeadline; 0: none
}

// errLost says that nothing came for a while: unanswered messages have to be sent again.
var errLost = errors.New("no answer by datagram")

// LossTime is how long a gateway waits before it takes datagrams for lost.
const LossTime = time.Second

// DatagramSocket opens a socket for a load on a server. On Linux, and for a server on this
// machine, it has the nth of many loopback addresses.
func DatagramSocket(n int, server netip.AddrPort) (*net.UDPConn, error) {
	var local netip.Addr
	if server.Addr().IsLoopback() {
		local = server.Addr()
		if local.Is4() && runtime.GOOS == "linux" {
			local = netip.AddrFrom4([4]byte{127, 1, byte(n >> 8), byte(n)})
		}
	}
	return net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(local, 0)))
}

// overUDP opens a socket with the nth address for datagrams under the ticket of a TCP connection, and
// closes that.
func overUDP(n int, tcp link) (link, error) {
	conn, ok := tcp.(*client.Conn)
	if !ok {
		return tcp, nil // it is done
	}
	to, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return tcp, err
	}
	d := &datagrams{server: to, ticket: conn.Ticket(), in: make([]byte, protocol.MaxDatagram)}
	if d.socket, err = DatagramSocket(n, to); err != nil {
		return tcp, err
	}
	return d, conn.Close()
}

// Append implements link: the datagram leaves at once. One that the system refuses is lost.
func (d *datagrams) Append(requests ...*protocol.Request) error {
	d.out = protocol.BeginRequest(d.out[:0])
	for _, r := range requests {
		d.out = protocol.AppendRequest(d.out, r)
	}
	d.nonces.Freshen(time.Now().Unix())
	d.out = d.ticket.Session().FinishRequest(d.out, 0, d.nonces.Next())
	if _, err := d.socket.WriteToUDPAddrPort(d.out, d.server); errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// Flush implements link.
func (d *datagrams) Flush() error { return nil }

// Write implements link.
func (d *datagrams) Write(requests ...*protocol.Request) error { return d.Append(requests...) }

// Read implements link.
func (d *datagrams) Read(visit func(*protocol.Answer)) error {
	if err := d.socket.SetReadDeadline(d.readUntil()); err != nil {
		return err
	}
	n, err := d.socket.Read(d.in)
	if overdue := d.overdue.Load(); errors.Is(err, os.ErrDeadlineExceeded) && (overdue == 0 || time.Now().UnixNano() < overdue) {
		return errLost
	}
	if err != nil {
		return err
	}
	if d.plain, err = d.ticket.Session().OpenReply(d.plain[:0], d.in[:n]); err != nil {
		return err
	}
	return protocol.VisitAnswers(d.plain, &d.answer, visit)
}

// readUntil is when a Read that waits now gives up: datagrams count as lost, or the deadline has come.
func (d *datagrams) readUntil() time.Time {
	end := time.Now().Add(LossTime)
	if overdue := d.overdue.Load(); overdue != 0 {
		return time.Unix(0, min(end.UnixNano(), overdue))
	}
	return end
}

// SetDeadline implements link.
func (d *datagrams) SetDeadline(t time.Time) error {
	overdue := int64(0)
	if !t.IsZero() {
		overdue = t.UnixNano()
	}
	d.overdue.Store(overdue)
	return d.socket.SetReadDeadline(d.readUntil())
}

// Ticket implements link.
func (d *datagrams) Ticket() client.Ticket { return d.ticket }

// Close implements link.
func (d *datagrams) Close() error { return d.socket.Close() }
