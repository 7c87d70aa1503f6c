package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"muster/internal/patience"
	"muster/license"
	"muster/protocol"
)

const (
	// pongGlance is the time to read a Pong that has arrived. With a deadline of 0, Go would not read at all.
	pongGlance = 5 * time.Millisecond
	// lookupTime bounds the lookup of a UDP address of the license key, during which other calls wait.
	lookupTime = time.Second

	// udpPatience is how long a request is tried by datagram, and udpHurried how long after [Client.Hurry].
	udpPatience = 2 * time.Second
	udpHurried  = 200 * time.Millisecond
	// renewalMargin is how long a grant must still last for a renewal by datagram: udpPatience, and a connection.
	renewalMargin = 5 * time.Second

	// showEvery is how often reports by datagram show the ledger's position while nothing fails. Without a
	// connection that breaks, a device can miss that the server was restored [LEDG-3].
	showEvery = time.Hour
	// refusalDoubt is how long datagrams are answered 100 before a connection is tried too. The server's name
	// may lead to another machine by now.
	refusalDoubt = time.Minute
)

// path is the way of datagrams to the server of the last connection [FLEET-3]. It begins with a Ping when that
// connection is hung up, and carries requests once the Pong has come. So no request waits for a network that
// drops datagrams. The rules are in docs/internals/PROTOCOL.md section 11.
type path struct {
	packets
	server  license.Address // of the connection
	address license.Address // of the datagrams

	ping      uint32    // request id of the Ping
	pending   bool      // the Ping has no answer yet
	works     bool      // the Pong came, and datagrams were not given up since
	failed    *losses   // of the last request's kind, if that was not served by datagram
	refusedAt time.Time // since when the answer is 100
	shownAt   time.Time // the ledger's position, for the last time
}

// leadsTo says whether there is a path, and it belongs to the server at an address.
func (p *path) leadsTo(server license.Address) bool { return p != nil && p.server == server }

// openPath replaces the path by one to the server of the open connection, and sends its Ping. If that fails there
// is no path, and requests use connections.
func (c *Client) openPath(ctx context.Context) {
	c.readPong(ctx, pongGlance)
	c.closePath()
	address, named := udpAddressOf(c.conn.address, c.addresses)
	if !named && c.conn.address.ByHTTP() || c.datagramsRest() {
		return
	}
	p := &path{packets: packets{ticket: c.conn.ticket}, server: c.conn.address, address: address, pending: true}
	target := address.HostPort
	if !named {
		target = c.conn.RemoteAddr().String() // the name may have other IP addresses too
	}
	c.lostPings.add(c.clock()) // unanswered until its Pong is read
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	socket, err := new(net.Dialer).DialContext(ctx, "udp", target)
	if err != nil {
		return
	}
	c.nextID++
	p.net, p.ping, c.path = socket, c.nextID, p
	if err := p.send(&protocol.Request{Kind: protocol.KindPing, ID: p.ping}); err != nil {
		c.closePath()
	}
}

// udpAddressOf is where the datagrams for a server go, and whether the license key names that address. A UDP
// address of the key belongs to the server if it has the server's handshake key. The nodes of a cluster share that
// key, so the address must not be closer to another node.
func udpAddressOf(server license.Address, all []license.Address) (udp license.Address, named bool) {
	udp = server
	udp.Transport = "udp"
	for _, a := range all {
		if a.Transport != "udp" || a.HandshakeKey != server.HandshakeKey || a.Standby != server.Standby {
			continue
		}
		closer := func(other license.Address) bool {
			return other.Transport == server.Transport && closeness(a, other) > closeness(a, server)
		}
		if !slices.ContainsFunc(all, closer) && (!named || closeness(a, server) > closeness(udp, server)) {
			udp, named = a, true
		}
	}
	return udp, named
}

// closeness is 2 for the same host and port, 1 for the same host, and otherwise 0.
func closeness(a, b license.Address) int {
	hostA, _, _ := net.SplitHostPort(a.HostPort) // license keys have checked the form
	hostB, _, _ := net.SplitHostPort(b.HostPort)
	switch {
	case a.HostPort == b.HostPort:
		return 2
	case hostA == hostB:
		return 1
	}
	return 0
}

// datagramsRest says that no path is opened now, because the last Pings or the last reports have failed.
func (c *Client) datagramsRest() bool {
	return c.lostPings.resting(c.clock()) || c.lostReports.resting(c.clock())
}

// readPong looks for the answer to the path's Ping, at most for the time given.
func (c *Client) readPong(ctx context.Context, wait time.Duration) {
	p := c.path
	if p == nil || !p.pending {
		return
	}
	answer, err := p.await(ctx, p.ping, time.Now().Add(wait))
	if err == nil {
		p.pending, p.works = false, answer.Kind == protocol.KindPong
		c.lostPings.clear()
	}
}

// reviewPath follows a success on the open connection. Only this counts a loss: while the server is away, both
// transports fail, and its devices are to come back by datagram.
func (c *Client) reviewPath() {
	switch p := c.path; {
	case !p.leadsTo(c.conn.address) || p.ticket != c.conn.ticket:
		c.closePath()
	case p.failed != nil:
		p.failed.add(c.clock())
		p.failed, p.works = nil, false
	}
}

func (c *Client) closePath() {
	if c.path != nil {
		_ = c.path.net.Close()
		c.path = nil
	}
}

// goesByDatagram says whether a request to a server takes the path.
func (c *Client) goesByDatagram(ctx context.Context, server license.Address, r *protocol.Request) bool {
	p, connected := c.path, c.conn != nil && c.conn.address == server
	if connected || !c.suitsDatagram(r) || !p.leadsTo(server) || !p.ticket.Valid(c.clock()) {
		return false
	}
	c.readPong(ctx, pongGlance)
	return p.works
}

// suitsDatagram says whether a request can afford to wait for a lost datagram. People wait for the other requests.
func (c *Client) suitsDatagram(r *protocol.Request) bool {
	return r.Kind == protocol.KindReport || r.Kind == protocol.KindPing ||
		r.Kind == protocol.KindCheckIn && c.mayRenewByDatagram()
}

// mayRenewByDatagram says whether the check-in under way renews a grant in the background, with time to spare.
func (c *Client) mayRenewByDatagram() bool {
	return c.extras.Background && !c.lostRenewals.resting(c.clock()) &&
		c.Valid() && c.Now().Add(renewalMargin).Unix() < c.grant.ActiveUntil
}

// lossesOf is the count for a request's kind. Renewals are padded, and some networks drop only large datagrams.
func (c *Client) lossesOf(r *protocol.Request) *losses {
	if r.Kind == protocol.KindCheckIn {
		return &c.lostRenewals
	}
	return &c.lostReports
}

// patience is how long to wait for datagrams. Half of the time that is left stays for a connection.
func (c *Client) patience(ctx context.Context) time.Duration {
	wait := udpPatience
	if c.hurry.Load() {
		wait = udpHurried
	}
	return min(wait, patience.Left(ctx)/2)
}

// askByDatagram asks a server on the path. The error [errByTCP] means that it has to be asked on a connection.
func (c *Client) askByDatagram(ctx context.Context, a license.Address, r *protocol.Request) (*protocol.Answer, error) {
	if !c.goesByDatagram(ctx, a, r) {
		return nil, errByTCP
	}
	p := c.path
	ctx, cancel := context.WithTimeout(ctx, c.patience(ctx))
	defer cancel()
	shown := c.clock().Sub(p.shownAt) < showEvery
	wasShown := shown
	c.noteWriting(r)
	answer, err := p.ask(ctx, c.show(r, &shown))
	switch {
	case err != nil || p.resent || answer.Kind == protocol.KindOutOfStep || answer.Kind == protocol.KindNoStream:
		p.shownAt = time.Time{} // the server may have been restarted or restored
	case shown && !wasShown && answer.Kind != protocol.KindBusy:
		p.shownAt = c.clock()
	}
	if err != nil {
		return nil, c.pathFault(r, err)
	}
	patience.Answered(ctx)
	c.lossesOf(r).clear()
	p.failed, p.refusedAt, c.at = nil, time.Time{}, p.address
	_ = c.drop()
	if err := c.time.tell(answer.Time); err != nil {
		return nil, err
	}
	return answer, nil
}

// pathFault notes that a request was not served by datagram. It returns [errByTCP] if a connection to the same
// server may do better, and otherwise the server's 100.
func (c *Client) pathFault(r *protocol.Request, err error) error {
	if errors.Is(err, errByTCP) && r.Kind != protocol.KindCheckIn { // the next report may be shorter
		return err
	}
	p, refusal := c.path, (*Error)(nil)
	p.failed = c.lossesOf(r)
	switch {
	case !errors.As(err, &refusal):
		return errByTCP
	case refusal.servedAt != "": // another node leads; behind a load balancer, only a new connection finds it
		p.works = false
	case p.refusedAt.IsZero():
		p.refusedAt = c.clock()
	case c.clock().Sub(p.refusedAt) >= refusalDoubt:
		p.refusedAt = c.clock()
		return errByTCP
	}
	return err
}
