package bench

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"time"

	"muster/client"
	"muster/internal/datagram"
	"muster/license"
	"muster/protocol"
)

// call is the connection of one device, by TCP or by HTTP.
type call struct {
	link   *separate
	device int
	ticket Ticket
	conn   net.Conn
	in     *bufio.Reader
}

// callTime bounds the first exchange on a connection, as the SDKs do.
const callTime = 10 * time.Second

// call sends a request on the connection that its device has kept, or on a new one. The caller holds s.mu.
func (s *separate) call(device int, r *protocol.Request) {
	message := protocol.AppendRequest(nil, r)
	c := &call{link: s, device: device, ticket: s.tickets[device]}
	switch kept, open := s.conns[device]; {
	case !open:
		s.conns[device] = nil
		go c.run(message, r.ID)
	case kept != nil && c.ticket == Ticket{}: // a new device has taken the place of the one that kept it
		_ = kept.Close()
	case kept != nil:
		_, _ = kept.Write(c.seal(message)) // an error: the server has closed it, and the request is sent again
	}
}

// run makes the first exchange of a new connection. It then closes the connection, unless the way is [Released].
func (c *call) run(message []byte, id uint32) {
	s := c.link
	s.turns <- struct{}{}
	plain, err := c.first(message, id)
	<-s.turns
	switch told := &s.gateway.fleet.Told; {
	case errors.Is(err, client.ErrServerBusy):
		told.Busy.Add(1)
	case err != nil:
		told.Failed.Add(1)
	case s.gateway.fleet.load.Way == Released:
		c.keep(plain)
		plain = nil
	case s.gateway.fleet.load.Way == Datagram:
		c.ping()
	}
	if c.conn != nil {
		_ = c.conn.Close()
	}
	s.mu.Lock()
	delete(s.conns, c.device)
	s.mu.Unlock()
	s.deliver(plain)
}

// first connects, makes a handshake if the device has no ticket, and returns the answer to a message.
func (c *call) first(message []byte, id uint32) (plain []byte, err error) {
	s := c.link
	dialer := net.Dialer{Timeout: callTime, KeepAlive: -1}
	if from := s.addressOf(c.device); from.IsValid() {
		dialer.LocalAddr, dialer.Control = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), choosePortLate
	}
	if c.conn, err = dialer.DialContext(s.ctx, "tcp", s.server.String()); err != nil {
		return nil, err
	}
	c.in = bufio.NewReaderSize(c.conn, 512)
	if err := c.conn.SetDeadline(time.Now().Add(callTime)); err != nil {
		return nil, err
	}
	if c.ticket == (Ticket{}) {
		if err := c.handshake(); err != nil {
			return nil, err
		}
	}
	reply, err := c.exchange(c.seal(message))
	if err != nil {
		return nil, err
	}
	return s.open(nil, reply, &c.ticket, id)
}

// greeting is a Hello that all devices of a link send. The server's work is the same as for a new one each
// time, and making a new one would cost the load more than the whole first contact costs the server.
type greeting struct {
	record  []byte
	pending *protocol.PendingHello
}

func newGreeting(key *license.LicenseKey) (g greeting, err error) {
	var uuid protocol.UUID // the server reads it only when it refuses
	g.record, g.pending, err = protocol.AppendHello(nil, key.Addresses[0].HandshakeKey,
		&protocol.Hello{Project: key.ProjectID, Organization: key.OrganizationID, Password: key.Password, UUID: uuid[:]})
	return g, err
}

func (c *call) handshake() error {
	hello, pending := c.link.greeting.record, c.link.greeting.pending
	record, err := c.exchange(hello)
	if cookie, ok := protocol.CookieOf(record); ok {
		record, err = c.exchange(protocol.HelloAgain(hello, cookie))
	}
	if err != nil {
		return err
	}
	reply, err := pending.OpenReply(record)
	if err != nil {
		return err
	}
	if reply.Code != protocol.OK {
		return &client.Error{Code: reply.Code}
	}
	c.ticket = Ticket{protocol.Ticket(reply.Ticket), protocol.Keys{Up: [16]byte(reply.Up), Down: [16]byte(reply.Down)}}
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.link.tickets[c.device] = c.ticket
	return nil
}

// keep delivers the first answer, and all further ones until the server closes the connection.
func (c *call) keep(plain []byte) {
	s := c.link
	defer context.AfterFunc(s.ctx, func() { _ = c.conn.Close() })()
	s.mu.Lock()
	s.conns[c.device] = c.conn
	s.mu.Unlock()
	for err := c.conn.SetDeadline(time.Time{}); err == nil; {
		s.deliver(plain)
		var record []byte
		if record, err = readRecord(c.in); err == nil {
			plain, err = s.open(nil, record, &c.ticket, 0)
		}
	}
}

// ping sends the datagram with which an SDK finds out whether datagrams get through.
func (c *call) ping() {
	s := c.link
	record := c.seal(protocol.AppendRequest(nil, &protocol.Request{Kind: protocol.KindPing, ID: landed}))
	s.mu.Lock()
	s.sent = append(s.sent, sentDatagram{c.device, landed, time.Now()})
	s.mu.Unlock()
	peer := datagram.NewPeer(s.server, s.addressOf(c.device))
	_ = s.socket.Write([]datagram.Packet{{Data: record, Peer: peer}}) // an error: the load is over
}

func (c *call) seal(message []byte) []byte {
	session := c.ticket.session()
	return session.FinishRequest(append(protocol.BeginRequest(nil), message...), 0, randomNonce())
}

// exchange sends a record and returns the one that answers it. A Reject comes with an error.
func (c *call) exchange(record []byte) ([]byte, error) {
	if c.link.gateway.fleet.load.Way == HTTP {
		return c.post(record)
	}
	if _, err := c.conn.Write(record); err != nil {
		return nil, err
	}
	if c.link.echo {
		_, err := c.in.Peek(1)
		return nil, err
	}
	return readRecord(c.in)
}

func (c *call) post(record []byte) ([]byte, error) {
	url := c.link.gateway.fleet.key.Addresses[0].String() + "/"
	request, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(record))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/octet-stream")
	if err := request.Write(c.conn); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(c.in, request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return readRecord(response.Body)
}

// readRecord reads a record. A Reject comes with an error.
func readRecord(in io.Reader) ([]byte, error) {
	record := make([]byte, protocol.HeaderBytes)
	if _, err := io.ReadFull(in, record); err != nil {
		return nil, err
	}
	kind, size, err := protocol.Header(record)
	if err != nil {
		return nil, err
	}
	record = append(record, make([]byte, size-len(record))...)
	switch _, err := io.ReadFull(in, record[protocol.HeaderBytes:]); {
	case err != nil:
		return nil, err
	case kind != protocol.TypeReject:
		return record, nil
	case record[protocol.HeaderBytes] == protocol.RejectBusy:
		return record, client.ErrServerBusy
	}
	return record, fmt.Errorf("rejected with reason %d", record[protocol.HeaderBytes])
}

func randomNonce() *[protocol.NonceBytes]byte {
	var nonce [protocol.NonceBytes]byte
	rand.Read(nonce[:])
	return &nonce
}
