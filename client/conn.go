package client

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"muster/internal/patience"
	"muster/license"
	"muster/protocol"
)

// Conn is one connection under a ticket, by TCP or by HTTP: requests go out as sealed records,
// answers come back in order. It knows records, not streams: [Client] does the
// rest. One goroutine may write while another reads.
type Conn struct {
	net      net.Conn
	address  license.Address
	in       *bufio.Reader
	ticket   Ticket
	out      []byte
	record   []byte
	plain    []byte
	answer   protocol.Answer // the one that Read visits
	nonces   protocol.Nonces
	shown    bool   // the ledger's position, see [Client.show]
	answered func() // see bound; nil outside of a call
	// ServerTime is the server's clock at the handshake, unix milliseconds; 0 on
	// a resumed ticket.
	ServerTime uint64
}

// ErrServerBusy means that the server has no room for another connection now.
var ErrServerBusy = errors.New("the server is busy; try again later")

// errUnreadable is a Reject 2.
var errUnreadable = errors.New("the server could not read what was sent; is it older than this client, or its license key?")

// Dial connects to the first of the license key's TCP and HTTP addresses that answers,
// main before standbys [CLI-7], and makes a handshake, or resumes a valid ticket.
// The time until ctx ends is shared out among the addresses.
func Dial(ctx context.Context, key license.LicenseKey, uuid protocol.UUID, resume Ticket) (conn *Conn, err error) {
	if err := checkFIPSMode(); err != nil {
		return nil, err
	}
	addresses, err := addressesOf(key)
	if err != nil {
		return nil, err
	}
	with := contact{key: key, uuid: uuid, resume: resume, held: resume}
	conn, err = with.dialFirst(ctx, addresses)
	if err != nil {
		return nil, err
	}
	conn.in = bufio.NewReaderSize(conn.in, protocol.MaxRecord) // its caller may have many requests under way
	return conn, nil
}

// contact is what a connection is made with.
type contact struct {
	http   *http.Client // nil: the default
	key    license.LicenseKey
	uuid   protocol.UUID
	resume Ticket // goes on, if it is valid
	held   Ticket // a handshake may show it
}

// dialFirst connects to the first address that answers, datagrams apart.
func (k *contact) dialFirst(ctx context.Context, addresses []license.Address) (conn *Conn, err error) {
	err = walk(ctx, withHandshake(addresses), 0, func(ctx context.Context, a license.Address) (err error) {
		conn, err = k.dial(ctx, a)
		return err
	})
	return conn, err
}

// dial connects to an address.
func (k *contact) dial(ctx context.Context, a license.Address) (*Conn, error) {
	n, err := connect(ctx, k.http, a)
	if err != nil {
		return nil, err
	}
	c := newConn(n, a, k.resume)
	if k.resume.Valid(time.Now()) {
		return c, nil
	}
	defer c.bound(ctx)()
	hello := &protocol.Hello{
		Project: k.key.ProjectID, Organization: k.key.OrganizationID, Password: k.key.Password, UUID: k.uuid[:], Proof: []byte(k.held.proof),
	}
	if err := c.handshake(a.HandshakeKey, hello); err != nil {
		n.Close()
		return nil, err
	}
	return c, nil
}

// readAhead is the read buffer of a connection that has one request under way. Longer records bypass it.
const readAhead = 512

func newConn(n net.Conn, a license.Address, resume Ticket) *Conn {
	return &Conn{net: n, address: a, in: bufio.NewReaderSize(n, readAhead), ticket: resume}
}

func connect(ctx context.Context, poster *http.Client, a license.Address) (net.Conn, error) {
	if a.ByHTTP() {
		p := newHTTPConn(cmp.Or(poster, http.DefaultClient), a)
		p.trace = &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { patience.Connected(ctx) }}
		return p, nil
	}
	limited, cancel := context.WithTimeout(ctx, patience.Left(ctx)) // the IP addresses of a name share that time
	defer cancel()
	n, err := new(net.Dialer).DialContext(limited, "tcp", a.HostPort)
	if err == nil {
		patience.Connected(ctx)
	}
	return n, err
}

// bound makes reads and writes fail when ctx ends, until release is called. Each record counts as an answer.
func (c *Conn) bound(ctx context.Context) (release func() bool) {
	_ = c.net.SetDeadline(time.Time{}) // the one that an ended ctx left; an error: closed, as the next write says
	c.answered = func() { patience.Answered(ctx) }
	stop := context.AfterFunc(ctx, func() { _ = c.net.SetDeadline(time.Unix(1, 0)) })
	return func() bool {
		c.answered = nil
		return stop()
	}
}

func (c *Conn) handshake(server [32]byte, hello *protocol.Hello) error {
	record, pending, err := protocol.AppendHello(nil, server, hello)
	if err != nil {
		return err
	}
	if _, err := c.net.Write(record); err != nil {
		return err
	}
	rec, err := c.read(protocol.TypeHelloReply)
	if cookie, ok := protocol.CookieOf(c.record); ok && errors.Is(err, ErrServerBusy) { // it is under load: once more
		if _, err := c.net.Write(protocol.HelloAgain(record, cookie)); err != nil {
			return err
		}
		rec, err = c.read(protocol.TypeHelloReply)
	}
	if err != nil {
		return err
	}
	reply, err := pending.OpenReply(rec)
	if err != nil {
		return err
	}
	if reply.Code != protocol.OK {
		return &Error{Code: reply.Code}
	}
	c.ticket, c.ServerTime = newTicket(reply), reply.Time
	return nil
}

// RemoteAddr is the server's end of the connection.
func (c *Conn) RemoteAddr() net.Addr { return c.net.RemoteAddr() }

// Ticket is what resumes this session.
func (c *Conn) Ticket() Ticket { return c.ticket }

// Close closes the connection.
func (c *Conn) Close() error { return c.net.Close() }

// SetDeadline bounds reads and writes; the zero time lifts the bound.
func (c *Conn) SetDeadline(t time.Time) error { return c.net.SetDeadline(t) }

// Write sends requests as one sealed record.
func (c *Conn) Write(requests ...*protocol.Request) error {
	if err := c.Append(requests...); err != nil {
		return err
	}
	return c.Flush()
}

// Append seals requests as one record into the write buffer; Flush sends it. An
// error that is [ErrTicket]: no more records may be sealed under this ticket.
func (c *Conn) Append(requests ...*protocol.Request) error {
	start := len(c.out)
	rec := protocol.BeginRequest(c.out)
	for _, r := range requests {
		rec = protocol.AppendRequest(rec, r)
	}
	if size := len(rec) - start + protocol.TagBytes; size > protocol.MaxRecord {
		return fmt.Errorf("%d requests make a record of %d bytes, at most %d are allowed", len(requests), size, protocol.MaxRecord)
	}
	if err := c.ticket.spend(); err != nil {
		return err
	}
	c.nonces.Freshen(time.Now().Unix())
	c.out = c.ticket.session.FinishRequest(rec, start, c.nonces.Next())
	return nil
}

// Flush writes what Append gathered, with one write.
func (c *Conn) Flush() error {
	_, err := c.net.Write(c.out)
	c.out = c.out[:0]
	return err
}

// Read reads one record and calls visit for every answer in it. What visit gets
// is borrowed until it returns.
func (c *Conn) Read(visit func(*protocol.Answer)) error {
	rec, err := c.read(protocol.TypeReply)
	if err != nil {
		return err
	}
	if c.plain, err = c.ticket.session.OpenReply(c.plain[:0], rec); err != nil {
		return err
	}
	return protocol.VisitAnswers(c.plain, &c.answer, visit)
}

// keptAnswer is an answer that outlives the buffer it was read from.
func keptAnswer(a *protocol.Answer) *protocol.Answer {
	kept := *a
	kept.Grant, kept.Certificate = slices.Clone(a.Grant), slices.Clone(a.Certificate)
	kept.ItemName, kept.Receipt, kept.Position = slices.Clone(a.ItemName), slices.Clone(a.Receipt), slices.Clone(a.Position)
	kept.Place = slices.Clone(a.Place)
	return &kept
}

// read returns the next record, which must be of a type.
func (c *Conn) read(want byte) ([]byte, error) {
	head, err := c.in.Peek(protocol.HeaderBytes)
	if err == io.EOF {
		return nil, fmt.Errorf("the connection was closed: %w", err)
	}
	if err != nil {
		return nil, err
	}
	kind, size, err := protocol.Header(head)
	if err != nil {
		return nil, err
	}
	c.record = append(c.record[:0], make([]byte, size)...)
	if _, err := io.ReadFull(c.in, c.record); err != nil {
		return nil, err
	}
	if c.answered != nil {
		c.answered()
	}
	switch {
	case kind == want:
		return c.record, nil
	case kind == protocol.TypeReject && c.record[protocol.HeaderBytes] == protocol.RejectTicket:
		return nil, ErrTicket
	case kind == protocol.TypeReject && c.record[protocol.HeaderBytes] == protocol.RejectBusy:
		return nil, ErrServerBusy
	case kind == protocol.TypeReject:
		return nil, errUnreadable
	}
	return nil, protocol.ErrType
}

const (
	// ticketMargin is how long before its end a ticket is replaced at the latest.
	ticketMargin = 2 * time.Minute
	// ticketRetry is how long to wait after a handshake that was to replace a
	// ticket has failed, plus a random part. The old one serves meanwhile.
	ticketRetry = time.Minute
)

// Ticket resumes a session on a new connection without a handshake.
type Ticket struct {
	session *protocol.Session
	records *atomic.Uint64 // that were sealed under it, over all connections
	proof   string         // that a handshake shows: the ticket and its up key
}

func newTicket(r *protocol.HelloReply) Ticket {
	return Ticket{r.Session(), new(atomic.Uint64), string(r.Ticket) + string(r.Up)}
}

// Session seals and opens records under the ticket, for applications with their own transport. What
// is sealed with it is not counted: see docs/internals/PROTOCOL.md section 5.
func (t Ticket) Session() *protocol.Session { return t.session }

// Valid says whether there is a ticket that has not expired yet and may seal
// another record.
func (t Ticket) Valid(now time.Time) bool {
	return t.session != nil && t.expires().After(now) && t.records.Load() < protocol.MaxTicketRecords
}

func (t Ticket) expires() time.Time { return time.Unix(int64(t.session.Ticket.Expires()), 0) }

// ErrTicket means that the server does not know the ticket (any more), or that it
// has sealed as many records as it may: make a new handshake.
var ErrTicket = errors.New("the server does not accept the ticket; a new handshake is needed")

var errSpent = fmt.Errorf("%d records were sealed under this ticket (%w)", protocol.MaxTicketRecords, ErrTicket)

// spend counts one record; an error if there may be none.
func (t Ticket) spend() error {
	if t.records.Add(1) > protocol.MaxTicketRecords {
		return errSpent
	}
	return nil
}

// ticketRenewal draws when to replace a ticket that was got now: in the last
// eighth of its life, but not in the last minutes. The eighth is long because
// devices which got their tickets together, after the server's keys were rotated,
// are not to come together again.
func ticketRenewal(now, expires time.Time) time.Time {
	life := max(0, expires.Sub(now))
	margin := min(ticketMargin, life/16)
	return expires.Add(-margin - rand.N(life/8-margin+1))
}

// renewTicket makes a new handshake when the ticket's time has come, at the first
// TCP address of a round that is about to begin. If that fails for whatever
// reason, the round goes on with the old ticket.
func (c *Client) renewTicket(ctx context.Context, list []license.Address) {
	now := c.clock()
	if !c.ticket.Valid(now) || now.Before(c.ticketRenewal) {
		return
	}
	err := attempt(ctx, share(ctx, len(list)+1), list[0], func(ctx context.Context, a license.Address) error {
		conn, err := c.contact(Ticket{}).dial(ctx, a)
		if err != nil {
			return err
		}
		if err := c.greet(conn); err != nil {
			return errors.Join(err, conn.Close())
		}
		c.keep(conn)
		return nil
	})
	if err != nil {
		c.ticketRenewal = now.Add(jittered(ticketRetry))
	}
}
