package bench

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// call is the connection of one device, by TCP or by HTTP.
type call struct {
	link    *separate
	device  int
	ticket  Ticket
	from    netip.Addr // not valid: the system chooses
	server  netip.AddrPort
	timeout time.Duration // until the first answer
	conn    net.Conn
	in      *bufio.Reader
}

// run asks on a new connection, and closes it.
func (c *call) run(e *exchange, message []byte) {
	plain, err := c.first(message, e.request.ID)
	if err != nil {
		c.fail(e, err)
		return
	}
	_ = c.conn.Close()
	c.succeed(e)
	c.link.deliver(plain)
}

// lock takes the link's lock. Calls queue for it one at a time, so that datagrams don't wait behind thousands of them.
func (c *call) lock() {
	c.link.calls.Lock()
	c.link.mu.Lock()
}

func (c *call) unlock() {
	c.link.mu.Unlock()
	c.link.calls.Unlock()
}

// fail ends a connection that brought no answer.
func (c *call) fail(e *exchange, err error) {
	s := c.link
	if c.conn != nil {
		_ = c.conn.Close()
	}
	if errors.Is(err, client.ErrServerBusy) {
		s.told.Busy.Add(1)
	} else {
		s.told.Failed.Add(1)
	}
	c.lock()
	defer c.unlock()
	s.release(s.poolOf(e))
	s.pause(e, time.Now())
}

// succeed ends the exchange of a connection.
func (c *call) succeed(e *exchange) {
	s := c.link
	c.lock()
	defer c.unlock()
	s.release(s.poolOf(e))
	s.finish(e)
	if s.gateway.fleet.load.Way == Datagram { // so an SDK finds out whether datagrams get through
		s.appendDatagram(c.device, protocol.Request{Kind: protocol.KindPing, ID: landed}, time.Now())
		_ = s.send() // an error: the load is over
	}
}

// first connects, makes a handshake if the device has no ticket, and returns the answer to a message.
func (c *call) first(message []byte, id uint32) (plain []byte, err error) {
	dialer := net.Dialer{Deadline: time.Now().Add(c.timeout), KeepAlive: -1}
	if c.from.IsValid() {
		dialer.LocalAddr, dialer.Control = net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.from, 0)), choosePortLate
	}
	if c.conn, err = dialer.DialContext(c.link.ctx, "tcp", c.server.String()); err != nil {
		return nil, err
	}
	c.in = bufio.NewReaderSize(c.conn, 512)
	if err := c.conn.SetDeadline(dialer.Deadline); err != nil {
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
	return c.link.open(nil, reply, &c.ticket, id)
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
	c.lock()
	defer c.unlock()
	c.link.tickets[c.device] = c.ticket
	return nil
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
