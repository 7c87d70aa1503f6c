package front

import (
	"container/list"
	"net/netip"
	"time"

	"muster/engine/session"
	"muster/protocol"
)

// conn is one TCP connection. Only its event loop touches it.
type conn struct {
	wire       wire
	addr       netip.Addr // of the peer
	loop       *loop
	session    *protocol.Session // of the ticket last seen
	unanswered int
	open       bool // not checked below: a write after close may hit a reused descriptor
	hello      bool // a handshake is under way
	known      bool // a record opened, or a handshake succeeded
	asked      bool // a record opened
	fresh      bool // session belongs to the ticket that was given out on this connection
	proxied    bool // a PROXY header is awaited

	// Of the guards; times in seconds of the server's uptime.
	index   int   // among the loop's connections
	waiting int   // bytes of an incomplete record
	unread  int   // bytes of answers that the peer has left unread, when last looked at
	opened  int64 // when the connection was
	heard   int64 // when the last bytes came
	partial int64 // since when a record is incomplete, 0: none is

	place   *list.Element   // in the closing order
	greeted protocol.Ticket // given out on this connection
	helloAt time.Duration   // when the handshake under way was read
}

// consume takes the whole records at the front of data and returns how many
// bytes they are. close says that the connection is beyond repair.
func (c *conn) consume(data []byte) (used int, close bool) {
	now := c.loop.port.service.Uptime()
	c.heard = now
	if c.proxied {
		ok := false
		if used, ok = c.unproxy(data); !ok {
			return used, true
		}
	}
	for !c.proxied && len(data) > used {
		kind, size, err := protocol.Header(data[used:])
		if err != nil {
			c.malformed()
			return used, true
		}
		if size == 0 || len(data)-used < size {
			break
		}
		if !c.record(kind, data[used:used+size]) {
			return used, true
		}
		used += size
		if !c.open { // a write failed: the socket is closed, and data belongs to another
			return used, true
		}
	}
	return used, !c.buffered(len(data)-used, now)
}

// record handles one whole record, borrowed; false closes the connection.
func (c *conn) record(kind byte, rec []byte) bool {
	switch kind {
	case protocol.TypeRequest:
		return c.request(rec)
	case protocol.TypeHello, protocol.TypeHelloAgain:
		return c.handshake(rec)
	}
	c.malformed()
	return false
}

// malformed rejects what can't be read.
func (c *conn) malformed() {
	c.loop.port.service.Stats.Malformed.Add(1)
	c.reject(protocol.RejectMalformed)
}

// request opens a sealed record and puts its messages into the loop's batch.
func (c *conn) request(rec []byte) bool {
	s := c.loop.port.service
	ticket := protocol.RequestTicket(rec)
	if c.session == nil || c.session.Ticket != *ticket || !s.Live(c.session) {
		session := s.Session(ticket)
		if session == nil {
			s.Stats.UnknownTickets.Add(1)
			c.reject(protocol.RejectTicket)
			return true
		}
		c.session, c.fresh = session, session.Ticket == c.greeted
	}
	if c.loop.makeRoom(); !c.open { // it has answered this connection, and that failed: rec is gone
		return false
	}
	b := c.loop.filling
	if len(b.Decisions) == 0 {
		b.Arrival.First = c.loop.pause.earliestArrival()
	}
	end := b.End()
	plain, err := c.session.OpenRequest(b.Plain, rec)
	if err != nil {
		s.Stats.Unsealed.Add(1)
		c.reject(protocol.RejectTicket)
		return false
	}
	b.Plain = plain
	if !c.known {
		s.ReturnConnection(c.addr, ticket)
	}
	if !c.asked {
		c.asked = true
		b.Occasional = min(b.Occasional+1, occasionalMax)
	}
	c.loop.connections.order.authenticate(c)
	if err := c.messages(end); err != nil {
		c.loop.port.log.Debug("malformed message", "error", err)
		c.malformed()
		return false
	}
	return true
}

// messages decodes the messages of a record that was opened into the batch, which
// ended at start before. What does not fit the limits is answered busy at once.
func (c *conn) messages(start session.BatchEnd) error {
	l := c.loop
	taken, now, err := l.port.service.Gather(&l.filling.Batch, start, &c.session.Ticket, c.addr, connUnanswered-c.unanswered, l.out[:0])
	for range taken {
		l.filling.owners = append(l.filling.owners, owner{c, c.session})
	}
	if c.fresh { // its keys are new, so no request under them was recorded before
		l.filling.Greeted(taken)
	}
	c.unanswered += taken
	l.cycleEnd()
	if err != nil {
		return err
	}
	if len(now) > 0 {
		l.out = now
		c.write(c.session.FinishReply(now, 0, l.nonces.Next()))
	}
	return nil
}

func (c *conn) reject(reason byte) {
	c.write(protocol.AppendReject(nil, reason))
}

// write sends b, or closes a connection that does not read its answers.
func (c *conn) write(b []byte) {
	if !c.open {
		return
	}
	_, _ = c.wire.Write(b) // an error closes the connection
	if c.open && !c.outbound() {
		c.loop.port.Stats.SlowReaders.Add(1)
		c.close()
	}
}

// close ends the connection. Its socket closes after the present event, so the
// connection is out of use here from now on.
func (c *conn) close() {
	if c.open {
		c.leave()
		_ = c.wire.Close()
	}
}

// leave takes the connection out of what is counted and written to, once.
func (c *conn) leave() {
	c.loop.pause.extend()
	if !c.open {
		return
	}
	c.open = false
	c.loop.connections.remove(c)
	c.loop.port.Stats.Connections.Add(-1)
	c.loop.port.Stats.Inbound.Add(int64(-c.waiting))
	c.loop.port.Stats.Outbound.Add(int64(-c.unread))
	c.waiting, c.unread = 0, 0
}

// traffic takes what has come on a connection, as [conn.consume] does. A panic would end
// the process: it is caught, counted, and costs the connection only.
func (c *conn) traffic(data []byte) (used int, closing bool) {
	p := c.loop.port
	defer func() {
		if r := recover(); r != nil {
			p.service.TellPanic("a record caused a panic; its connection is closed", r)
			closing = true
			if b := c.loop.filling; b != nil { // its unfinished work has no owner
				b.Decisions = b.Decisions[:len(b.owners)]
			}
		}
	}()
	if !c.open {
		return 0, true
	}
	c.loop.nonces.Freshen(p.service.Seconds())
	return c.consume(data)
}
