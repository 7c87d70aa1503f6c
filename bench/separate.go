package bench

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/internal/datagram"
	"muster/protocol"
)

// separate is the link of devices that share nothing: each request leaves under the ticket and from
// the address of its device. The link repeats a request until it has an answer, see [exchange].
type separate struct {
	gateway      *gateway
	told         *Told
	first        int  // number of the gateway's first device in the fleet
	echo         bool // the server is a bare echo: any reply counts as an acceptance
	ownAddresses bool // no two devices of the link have the same address
	setup        client.Ticket
	greeting     greeting
	socket       *datagram.Socket
	ctx          context.Context // ends with Close
	cancel       context.CancelFunc
	answers      chan []byte  // opened replies
	overdue      atomic.Int64 // unix nanoseconds, of SetDeadline; 0: none
	answer       protocol.Answer

	appended []uint32 // ids of requests for the next Flush; of the gateway's writing half

	calls     sync.Mutex // see [call.lock]
	mu        sync.Mutex
	server    netip.AddrPort
	tickets   []Ticket          // by device; zero before its first contact
	exchanges map[int]*exchange // by device
	timers    timers
	connects  pool    // of requests that begin with a connection
	fallbacks pool    // of requests that begin with a datagram
	sent      sentLog // only without ownAddresses
	nonces    protocol.Nonces
	out       []byte
	packets   []datagram.Packet // that leave with the next send
}

const (
	// connectsMax is how many connections of a gateway wait for their first answer at a time, besides fallbacks.
	connectsMax = 64
	// FallbacksDefault is the default of [Load.FallbacksMax]. So many connections fill Linux's accept queue.
	FallbacksDefault = 4096
	// timerTick is the resolution of the timers of exchanges.
	timerTick = 10 * time.Millisecond
)

// newSeparate takes the place of the gateway's shared connection.
func newSeparate(g *gateway, first int, server netip.AddrPort) (*separate, error) {
	load := &g.fleet.load
	s := &separate{
		gateway: g, told: &g.fleet.Told, first: first, server: server, echo: load.Echo.IsValid(), setup: g.conn.Ticket(),
		tickets: make([]Ticket, len(g.devices)), answers: make(chan []byte, openFlights),
		exchanges: map[int]*exchange{},
	}
	s.ownAddresses = !load.OneAddress && addressOf(0, server.Addr()).IsValid() && len(g.devices) <= loopbackAddresses
	s.connects.free = connectsMax
	s.fallbacks.free = max(1, cmp.Or(load.FallbacksMax, FallbacksDefault)/load.Conns)
	var err error
	if s.greeting, err = newGreeting(&g.fleet.key); err != nil {
		return nil, err
	}
	if s.socket, err = datagram.Listen(":0", false); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for i := range s.tickets {
		if load.NewTicket != nil && g.devices[i].stream != 0 {
			s.tickets[i] = load.NewTicket(s.setup)
		}
	}
	go s.readDatagrams()
	go s.runTimers()
	return s, nil
}

// runTimers repeats requests without an answer, until the link is closed.
func (s *separate) runTimers() {
	for s.ctx.Err() == nil {
		time.Sleep(timerTick)
		s.mu.Lock()
		s.expire(time.Now())
		_ = s.send() // an error: the link is closed
		s.mu.Unlock()
	}
}

func (s *separate) addressOf(device int) netip.Addr {
	if s.gateway.fleet.load.OneAddress {
		return addressOf(0, s.server.Addr())
	}
	return addressOf(s.first+device, s.server.Addr())
}

// Append implements link.
func (s *separate) Append(requests ...*protocol.Request) error {
	for _, r := range requests {
		if r.Kind == protocol.KindPing { // it is to wake the reader
			s.deliver(protocol.AppendAnswer(nil, &protocol.Answer{Kind: protocol.KindPong}))
			continue
		}
		s.appended = append(s.appended, r.ID)
	}
	if len(s.appended) >= datagram.Max {
		return s.Flush()
	}
	return s.ctx.Err()
}

// start begins the exchange of a request. The caller holds s.mu.
func (s *separate) start(f *flight, now time.Time) {
	device, r := f.device, &f.request
	if r.Stream == 0 && r.CheckIn.Challenge == 0 {
		s.forget(device)
	}
	e := &exchange{device: device, request: *r, until: f.until, byDatagram: s.goesByDatagram(f), timerIndex: noTimer}
	s.exchanges[device] = e
	s.beginRound(e, now)
}

// goesByDatagram says whether a request begins with a datagram. The caller holds s.mu.
func (s *separate) goesByDatagram(f *flight) bool {
	load := &s.gateway.fleet.load
	if load.Way != Datagram || s.tickets[f.device] == (Ticket{}) {
		return false
	}
	renewal := f.request.Kind == protocol.KindCheckIn && f.seated
	return f.request.Kind == protocol.KindReport || renewal && load.Floating == Datagram
}

// forget drops the ticket of a device, because a new one takes its place.
func (s *separate) forget(device int) { s.tickets[device] = Ticket{} }

// appendDatagram seals a request for the next send. The caller holds s.mu.
func (s *separate) appendDatagram(device int, r protocol.Request, now time.Time) {
	if r.Kind == protocol.KindCheckIn {
		pad(&r)
	}
	start, session := len(s.out), s.tickets[device].session()
	s.nonces.Freshen(now.Unix())
	s.out = session.FinishRequest(protocol.AppendRequest(protocol.BeginRequest(s.out), &r), start, s.nonces.Next())
	peer := datagram.NewPeer(s.server, s.addressOf(device))
	s.packets = append(s.packets, datagram.Packet{Data: s.out[start:], Peer: peer})
	if !s.ownAddresses {
		s.sent.add(device)
	}
}

// Flush implements link.
func (s *separate) Flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for _, id := range s.appended {
		s.start(&s.gateway.flights[s.gateway.flightNumber(id)], now)
	}
	s.appended = s.appended[:0]
	return s.send()
}

// send sends the sealed datagrams. The caller holds s.mu.
func (s *separate) send() error {
	err := s.socket.Write(s.packets)
	s.packets, s.out = s.packets[:0], s.out[:0]
	return err
}

// Write implements link.
func (s *separate) Write(requests ...*protocol.Request) error {
	if err := s.Append(requests...); err != nil {
		return err
	}
	return s.Flush()
}

func (s *separate) deliver(plain []byte) {
	select {
	case s.answers <- plain:
	case <-s.ctx.Done():
	}
}

// Read implements link.
func (s *separate) Read(visit func(*protocol.Answer)) error {
	if overdue := s.overdue.Load(); overdue != 0 && time.Now().UnixNano() > overdue {
		return os.ErrDeadlineExceeded
	}
	select {
	case plain := <-s.answers:
		return protocol.VisitAnswers(plain, &s.answer, visit)
	case <-time.After(LossTime):
		return errLost
	case <-s.ctx.Done():
		return net.ErrClosed
	}
}

// SetDeadline implements link.
func (s *separate) SetDeadline(t time.Time) error {
	s.overdue.Store(0)
	if !t.IsZero() {
		s.overdue.Store(t.UnixNano())
	}
	return nil
}

// Ticket implements link.
func (s *separate) Ticket() client.Ticket { return s.setup }

// Close implements link.
func (s *separate) Close() error {
	s.cancel()
	return s.socket.Close()
}
