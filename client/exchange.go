package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/internal/patience"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// How long to wait between rounds over all addresses: at first, and at most
// after doubling (docs/internals/PROTOCOL.md section 11).
const (
	waitFirst = time.Second
	waitMax   = 5 * time.Minute
	// waitMoving is the first wait where there are several addresses and one of them
	// answers 100: a cluster that chooses another leader needs a moment only [HA-4].
	waitMoving = 50 * time.Millisecond
)

// exchange sends one request, with the same number and tag however often, until
// it is answered: to every address in turn, round after round. A wait that would
// end after Options.Timeout or after ctx is not begun: the call fails at once.
func (c *Client) exchange(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
	if c.alone != nil {
		return nil, fmt.Errorf("client: %w", ErrNoServer)
	}
	ctx, cancel := context.WithTimeout(ctx, c.exchangeTime())
	defer cancel()
	c.nextID++
	r.ID = c.nextID
	if c.options.Exchange != nil {
		c.noteWriting(r)
		a, err := c.options.Exchange(ctx, r)
		if err == nil {
			err = c.time.tell(a.Time)
		}
		if err != nil {
			return nil, err
		}
		return a, nil
	}
	defer c.time.expect(c.options.Timeout)()
	patience.Expect(ctx, c.state.AnswerTime)
	c.cancelHangUp()
	answer, err := c.rounds(ctx, r)
	c.hangUpLater(answer)
	return answer, err
}

// lastTries is the time that a grant has left, at least, after an outage of two minutes.
const lastTries = timing.RenewalMargin - 2*time.Minute

// exchangeTime keeps a long Options.Timeout from spending the rest of a grant on one lost request [SEAT-4].
func (c *Client) exchangeTime() time.Duration {
	if c.options.Timeout <= timing.CallTimeout || !c.Valid() {
		return c.options.Timeout
	}
	left := time.Unix(c.grant.ActiveUntil, 0).Sub(c.Now())
	return min(c.options.Timeout, max(timing.CallTimeout, left-lastTries))
}

// rounds repeats the round over all addresses, with growing waits in between.
func (c *Client) rounds(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
	var before error
	for next := time.Duration(0); ; {
		a, err := c.round(ctx, r)
		if next == 0 {
			next = waitFirst
			if refusal := (*Error)(nil); errors.As(err, &refusal) && len(c.addresses) > 1 {
				next = waitMoving
			}
		}
		wait := next
		switch {
		case err == nil && a.Kind == protocol.KindBusy:
			wait = time.Duration(a.RetryAfter) * time.Millisecond
			err = fmt.Errorf("%s: %w", hostOf(c.at), ErrServerBusy)
		case err == nil || final(err):
			return a, err
		case errors.Is(err, errUnreadable): // the same bytes again would change nothing
			return nil, serverError(err)
		case c.hurry.Load() && !errors.As(err, new(*Error)):
			return nil, serverError(err)
		default:
			next = min(2*next, waitMax)
		}
		if before != nil && ctx.Err() != nil { // the time ended in the middle of a round: the one before tells more
			err = before
		}
		if before = err; keepsPlace(r) || !c.pause(ctx, jittered(wait)) {
			return nil, serverError(err)
		}
	}
}

// jittered adds a random part, up to half, so that devices which lost the same
// server do not all come back at once. A server that says 0 is not asked in a
// tight loop either.
func jittered(wait time.Duration) time.Duration {
	return wait + rand.N(wait/2+20*time.Millisecond)
}

// pause waits; false if there is not the time for it.
func (c *Client) pause(ctx context.Context, wait time.Duration) bool {
	if end, ok := ctx.Deadline(); ok && time.Until(end) <= wait {
		return false
	}
	return c.sleep(ctx, wait) == nil
}

func sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// round asks one address after the other until one answers.
func (c *Client) round(ctx context.Context, r *protocol.Request) (answer *protocol.Answer, err error) {
	c.returnToTCP()
	list := c.plan()
	c.lookForTCP(list)
	c.renewTicket(ctx, list)
	var leader license.Address
	err = walk(ctx, list, c.roundTrip, func(ctx context.Context, a license.Address) (err error) {
		answer, err = c.askAt(ctx, a, r)
		if errors.Is(err, ErrTicket) { // another server's, or too old, or spent: a new handshake, once
			c.forgetTicket(a)
			answer, err = c.askAt(ctx, a, r)
		}
		leader = cmp.Or(leaderOf(a, err), leader)
		return err
	})
	if err != nil && !final(err) && c.mayAsk(leader, list) {
		if answer, fault := c.askLeader(ctx, leader, r); fault == nil {
			return answer, nil
		}
	}
	return answer, err
}

// forgetTicket drops the ticket that the server at an address has rejected. Datagrams under it would get no answer.
func (c *Client) forgetTicket(a license.Address) {
	c.ticket = Ticket{}
	if c.path.leadsTo(a) {
		c.closePath()
	}
}

// plan is the order of a round: the side where the client is, main or standby, and there the
// server that answered last, whether or not its connection is still open. After a failure there,
// the main comes first. A program that begins asks first where the one before had its last answer.
// After a while on a standby the main comes first again [CLI-7].
func (c *Client) plan() []license.Address {
	all := withHandshake(c.addresses)
	connected := c.home != license.Address{}
	if connected && !slices.Contains(all, c.home) { // see askLeader
		all = append(all, c.home)
	}
	side := c.home.Standby && c.clock().Sub(c.mainTried) < mainRetry
	if !side {
		c.mainTried = c.clock()
	}
	begins := !connected && c.at == (license.Address{})
	rank := func(a license.Address) int {
		switch {
		case begins && !a.Standby && addressName(a) == c.state.Reached:
			return 0
		case a.Standby != side:
			return 3
		case a == c.home:
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b license.Address) int { return rank(a) - rank(b) })
}

// askAt asks the server at one address, by datagram if it can.
func (c *Client) askAt(ctx context.Context, a license.Address, r *protocol.Request) (*protocol.Answer, error) {
	answer, err := c.askByDatagram(ctx, a, r)
	if errors.Is(err, errByTCP) {
		answer, err = c.askByConn(ctx, a, r)
	}
	switch {
	case err == nil:
		c.home = a
	case a == c.home:
		c.home, c.roundTrip = license.Address{}, 0
	}
	return answer, err
}

// askByConn asks on the open connection if it leads to the address, else on a new one. A
// connection on which a request failed is closed, one that works is kept in place of the former one.
func (c *Client) askByConn(ctx context.Context, a license.Address, r *protocol.Request) (*protocol.Answer, error) {
	if c.conn != nil && c.conn.address == a {
		answer, err := c.askKept(ctx, r)
		if refusal := (*Error)(nil); err == nil || errors.As(err, &refusal) || ctx.Err() != nil {
			return answer, err
		}
	}
	conn, err := c.contact(c.ticket).dial(ctx, a)
	if err != nil {
		return nil, err
	}
	if err := c.greet(conn); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c.askOn(ctx, conn, r)
}

// keptPatience is the part of a request's time that the kept connection gets. That connection may
// be dead without any sign, because the device was asleep or in another network.
const keptPatience = 4

// askKept asks on the kept connection.
func (c *Client) askKept(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, max(patience.Left(ctx)/keptPatience, 2*c.roundTrip))
	defer cancel()
	return c.askOn(ctx, c.conn, r)
}

// askOn asks on a connection, and keeps it if it works.
func (c *Client) askOn(ctx context.Context, conn *Conn, r *protocol.Request) (*protocol.Answer, error) {
	c.noteWriting(r)
	began := time.Now()
	answer, err := conn.ask(ctx, c.show(r, &conn.shown))
	if err == nil {
		c.roundTrip = min(time.Since(began), timing.FirstAddress) // a longer one was a stall, and not the line
		err = c.time.tell(answer.Time)
	}
	if err != nil {
		_ = conn.Close()
		if conn == c.conn {
			c.conn = nil
		}
		return nil, err
	}
	c.keep(conn)
	return answer, nil
}

// show adds the newest position of the server's ledger to the first report on a connection, as check-ins do. A
// server that was put back to an older copy, or that its cluster goes on without, learns of that here.
func (c *Client) show(r *protocol.Request, shown *bool) *protocol.Request {
	if r.Kind == protocol.KindWait { // its Position is the place in the queue
		return r
	}
	if r.Position = nil; !*shown && len(r.Lines) > 0 {
		r.Position = c.state.Position
	}
	*shown = *shown || len(r.Lines) > 0 || r.CheckIn != nil
	return r
}

// greet takes over what a handshake brought, unless the server's clock is wrong.
func (c *Client) greet(conn *Conn) error {
	if err := c.time.tell(conn.ServerTime); err != nil {
		return err
	}
	if conn.ticket != c.ticket {
		c.ticket = conn.ticket
		c.ticketRenewal = ticketRenewal(c.clock(), c.ticket.expires())
	}
	return nil
}

// contact is what a connection of this client is made with; resume may be no ticket.
func (c *Client) contact(resume Ticket) *contact {
	return &contact{http: c.options.HTTP, key: c.key, uuid: protocol.UUID(c.state.UUID), resume: resume, held: c.ticket}
}

// keep makes a connection the open one.
func (c *Client) keep(conn *Conn) {
	if conn != c.conn {
		_ = c.drop()
		c.conn = conn
	}
	c.at, c.home = conn.address, conn.address
	c.reviewPath()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.AnswerTime = c.roundTrip // it is stored with the next change
	if reached := addressName(conn.address); reached != c.state.Reached {
		c.state.Reached, c.unkept = reached, true
	}
}

// linger is how long a connection stays open after its last exchange [FLEET-3]. It covers the requests that
// follow each other at once, such as a check-in and the reports that waited for it.
const linger = 3 * time.Second

// hangUpLater starts the timer that closes the open connection. If the last answer names a time to ask again, as
// in the queue for a seat, the connection stays open for that request.
func (c *Client) hangUpLater(last *protocol.Answer) {
	if c.conn == nil {
		return
	}
	wait := c.linger
	if last != nil {
		wait += min(time.Duration(last.RetryAfter)*time.Millisecond, timing.QueuePauseMax)
	}
	var timer *time.Timer
	timer = time.AfterFunc(wait, func() {
		c.turn.Lock()
		defer c.turn.Unlock()
		if c.idle == timer { // else a call took the turn first
			c.hangUp()
		}
	})
	c.idle = timer
}

func (c *Client) cancelHangUp() {
	if c.idle != nil {
		c.idle.Stop()
		c.idle = nil
	}
}

// hangUp closes the open connection, and tests whether datagrams reach its server.
func (c *Client) hangUp() {
	c.cancelHangUp()
	c.openPath(context.Background())
	_ = c.drop()
}

func addressName(a license.Address) string { return a.Transport + " " + a.HostPort }

// ask sends a request and waits for its answer. 100 is an error here, like
// everything that sends a client to the next address.
func (c *Conn) ask(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
	defer c.bound(ctx)()
	if err := c.Write(r); err != nil {
		return nil, err
	}
	var answer *protocol.Answer
	for answer == nil {
		err := c.Read(func(a *protocol.Answer) {
			if a.ID == r.ID {
				answer = keptAnswer(a)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return served(answer)
}

// served is an answer of a node that serves. Another one may name that node.
func served(a *protocol.Answer) (*protocol.Answer, error) {
	if a.Kind == protocol.KindRefused && a.Code == protocol.NotServing {
		return nil, &Error{Code: protocol.NotServing, servedAt: string(a.ItemName)}
	}
	return a, nil
}
