package bench

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/client"
	"muster/internal/datagram"
	"muster/protocol"
)

// separate is the link of devices that share nothing: each request leaves under the ticket and from
// the address of its device. A request without an answer is sent again by the gateway.
type separate struct {
	gateway  *gateway
	first    int // number of the gateway's first device in the fleet
	server   netip.AddrPort
	echo     bool // the server is a bare echo: any reply counts as an acceptance
	setup    client.Ticket
	greeting greeting
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	answers  chan []byte   // opened replies
	turns    chan struct{} // has an element for each connection that waits for its first answer
	overdue  atomic.Int64  // unix nanoseconds, of SetDeadline; 0: none
	answer   protocol.Answer

	// Of the gateway's writing half.
	socket  *datagram.Socket
	nonces  protocol.Nonces
	out     []byte
	packets []datagram.Packet

	mu      sync.Mutex
	tickets []Ticket         // by device; zero before its first contact
	conns   map[int]net.Conn // by device: nil while it waits for an answer, else one that it keeps
	sent    []sentDatagram   // without an answer, the oldest first
	next    int              // in sent: where the next reply probably belongs
}

// sentDatagram is a request whose reply may come.
type sentDatagram struct {
	device int
	id     uint32
	at     time.Time
}

// connectsMax is how many connections of a gateway wait for their first answer at a time.
const connectsMax = 64

// newSeparate takes the place of the gateway's shared connection.
func newSeparate(g *gateway, first int, server netip.AddrPort) (*separate, error) {
	s := &separate{
		gateway: g, first: first, server: server, echo: g.fleet.load.Echo.IsValid(), setup: g.conn.Ticket(),
		tickets: make([]Ticket, len(g.devices)),
		answers: make(chan []byte, openFlights), turns: make(chan struct{}, connectsMax), conns: map[int]net.Conn{},
	}
	var err error
	if s.greeting, err = newGreeting(&g.fleet.key); err != nil {
		return nil, err
	}
	if s.socket, err = datagram.Listen(":0", false); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for i := range s.tickets {
		if newTicket := g.fleet.load.NewTicket; newTicket != nil && g.devices[i].stream != 0 {
			s.tickets[i] = newTicket(s.setup)
		}
	}
	go s.readDatagrams()
	return s, nil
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
		device := s.gateway.flights[r.ID%openFlights].device
		s.mu.Lock()
		if r.Stream == 0 && r.CheckIn.Challenge == 0 { // a new device
			s.tickets[device] = Ticket{}
		}
		if s.gateway.fleet.load.Way == Datagram && r.Kind == protocol.KindReport && s.tickets[device] != (Ticket{}) {
			s.appendDatagram(device, r)
		} else {
			s.call(device, r)
		}
		s.mu.Unlock()
	}
	return s.ctx.Err()
}

func (s *separate) appendDatagram(device int, r *protocol.Request) {
	now, start, session := time.Now(), len(s.out), s.tickets[device].session()
	s.nonces.Freshen(now.Unix())
	s.out = session.FinishRequest(protocol.AppendRequest(protocol.BeginRequest(s.out), r), start, s.nonces.Next())
	peer := datagram.NewPeer(s.server, s.addressOf(device))
	s.packets = append(s.packets, datagram.Packet{Data: s.out[start:], Peer: peer})
	s.sent = append(s.sent, sentDatagram{device, r.ID, now})
}

// Flush implements link.
func (s *separate) Flush() error {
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

func (s *separate) readDatagrams() {
	for {
		packets, err := s.socket.Read()
		if err != nil { // closed
			return
		}
		var plain []byte
		s.mu.Lock()
		for i := range packets {
			plain = s.openDatagram(plain, packets[i].Data)
		}
		s.forgetLost()
		s.mu.Unlock()
		s.deliver(plain)
	}
}

// openDatagram appends the answers of a reply. A reply names no ticket, and all devices may have the same
// address. So it is tried with each request that is open; replies come in their order, and the first try fits.
func (s *separate) openDatagram(plain, record []byte) []byte {
	if len(record) < protocol.ReplyOverhead {
		return plain
	}
	for tried := range s.sent {
		i := (s.next + tried) % len(s.sent)
		if s.sent[i].at.IsZero() {
			continue
		}
		if opened, err := s.open(plain, record, &s.tickets[s.sent[i].device], s.sent[i].id); err == nil {
			s.sent[i].at, s.next = time.Time{}, i+1
			return opened
		}
	}
	return plain
}

// open appends the answers of a reply under a ticket.
func (s *separate) open(plain, record []byte, t *Ticket, id uint32) ([]byte, error) {
	if s.echo {
		return protocol.AppendAnswer(plain, &protocol.Answer{Kind: protocol.KindAccepted, ID: id}), nil
	}
	session := t.session()
	return session.OpenReply(plain, record)
}

// forgetLost drops the oldest requests that were answered, or that the gateway has sent again long ago.
func (s *separate) forgetLost() {
	old := time.Now().Add(-2 * LossTime)
	n := slices.IndexFunc(s.sent, func(d sentDatagram) bool { return d.at.After(old) })
	if n < 0 {
		n = len(s.sent)
	}
	s.sent, s.next = s.sent[n:], max(0, s.next-n)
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
