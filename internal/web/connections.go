package web

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// Connections bounds how many connections an HTTP server has. When all are taken, a new one takes the place of
// another, which is closed: first one without a login, from the network that has most of them, rather idle than
// active, rather old than new; then an idle one with a login. So idle connections can't keep others out.
//
// Requests with a login are spared while they take up to three quarters of the connections. Beyond that, the caller
// with the most of them loses one [OPS-6]. Brief requests are always spared.
type Connections struct {
	Max   int
	Known []netip.Prefix // networks of proxies, whose connections count as logged in: they speak for many
	Brief bool           // requests take milliseconds: their contexts don't end when the client goes
	// Grace is how long a new connection may take to log in. Until then idle connections with a login go before it,
	// unless those without one are the majority. It is for ports that are full in normal operation.
	Grace time.Duration

	turns turns

	mu              sync.Mutex // of what follows
	open            map[*conn]struct{}
	unauthenticated map[netip.Prefix]int // connections from each network
	known           int                  // connections with a login
	count           uint64
	weight          int // of all unfinished requests, in bytes
}

// conn is an open connection.
type conn struct {
	net.Conn
	of     *Connections
	source netip.Prefix
	number uint64 // counts up with each new connection, and each request with a login
	known  bool   // it showed a valid token or session
	active bool   // a request is under way
	served bool   // a request was answered
	since  time.Time
	faults int // requests that were refused, see Fault
	turn   turn

	caller string // of the request under way, see NameCaller
	began  uint64 // counts up with each request
	weight int    // of its unfinished requests, in bytes
	// cancel ends its requests. Before the end of a body, net/http does not notice that a connection is closed.
	cancel context.CancelFunc
}

// Listen wraps l so that the server's connections stay within the bound. Call it before the
// server serves.
func (cs *Connections) Listen(server *http.Server, l net.Listener) net.Listener {
	cs.open, cs.unauthenticated = map[*conn]struct{}{}, map[netip.Prefix]int{}
	server.ConnState = func(outer net.Conn, state http.ConnState) {
		c := connOf(outer)
		if state == http.StateActive {
			c.askProtocol(outer)
		}
		cs.mu.Lock()
		defer cs.mu.Unlock()
		c.active = state == http.StateActive
		c.served = c.served || state == http.StateIdle // a shutdown still drops a request that has just become active
	}
	server.ConnContext = func(ctx context.Context, outer net.Conn) context.Context {
		c := connOf(outer)
		if !cs.Brief {
			ctx, c.cancel = context.WithCancel(ctx)
		}
		return context.WithValue(ctx, connKey{}, c)
	}
	server.RegisterOnShutdown(cs.closeIdle)
	return &bounded{l, cs}
}

type connKey struct{}

// connOf is the connection below TLS.
func connOf(c net.Conn) *conn {
	if secure, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = secure.NetConn()
	}
	return c.(*conn)
}

// KnowCaller says that the caller whose request has this context has shown a valid
// token or session: the connection counts as authenticated from now on. It returns whether that is new.
func KnowCaller(ctx context.Context) (first bool) {
	c, ok := ctx.Value(connKey{}).(*conn)
	if !ok {
		return false
	}
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	first = !c.known
	c.of.markKnown(c)
	c.of.count++
	c.number = c.of.count
	return first
}

// faultsMax is how many refused requests an unauthenticated connection gets: HTTP/2 makes them
// cheap for the sender, above all those that it resets at once.
const faultsMax = 100

// Fault says that the request with this context was refused. After faultsMax refusals, an
// unauthenticated client has to connect again, and connections are counted by source.
func Fault(ctx context.Context) {
	c, ok := ctx.Value(connKey{}).(*conn)
	if !ok {
		return
	}
	c.of.mu.Lock()
	c.faults++
	enough := c.faults >= faultsMax && !c.known
	c.of.mu.Unlock()
	if enough {
		_ = c.Close()
	}
}

type bounded struct {
	net.Listener
	of *Connections
}

// Accept implements [net.Listener].
func (l *bounded) Accept() (net.Conn, error) {
	for {
		accepted, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if c := l.of.admit(accepted); c != nil {
			return c, nil
		}
		_ = accepted.Close()
	}
}

// admit makes room for a connection, nil if there is none.
func (cs *Connections) admit(accepted net.Conn) net.Conn {
	peer := accepted.RemoteAddr().String()
	source := sourceOf(peer)
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if len(cs.open) >= cs.Max {
		leaves := cs.first()
		if leaves == nil {
			return nil
		}
		cs.drop(leaves)
	}
	cs.count++
	c := &conn{Conn: accepted, of: cs, source: source, number: cs.count, since: time.Now()}
	cs.open[c] = struct{}{}
	cs.unauthenticated[source]++
	if within(HostOf(peer), cs.Known) {
		cs.markKnown(c)
	}
	return c
}

// looks is the number of connections from which one is chosen to go: a flood of new ones must not cost a
// look at all the others each time. A map is ranged over from a place by chance.
const looks = 64

// first is the connection that has to go first of those that are looked at, nil if none may.
func (cs *Connections) first() (first *conn) {
	seen := 0
	spared := time.Now() // connections without a login that were opened after this
	if 2*cs.known >= len(cs.open) {
		spared = spared.Add(-cs.Grace)
	}
	var busy []*conn
	for c := range cs.open {
		switch {
		case !c.known || !c.active:
			if first == nil || cs.before(c, first, spared) < 0 {
				first = c
			}
		case !cs.Brief:
			busy = append(busy, c)
		}
		seen++
		if seen >= looks && (first != nil || !cs.Brief) {
			break
		}
	}
	if 4*len(busy) > 3*seen {
		return heaviest(busy)
	}
	return first
}

func (cs *Connections) before(a, b *conn, spared time.Time) int {
	return cmp.Or(
		falseFirst(!a.known && a.since.After(spared), !b.known && b.since.After(spared)),
		falseFirst(a.known, b.known), cmp.Compare(cs.unauthenticated[b.source], cs.unauthenticated[a.source]),
		falseFirst(a.active, b.active), cmp.Compare(a.number, b.number),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

func (cs *Connections) drop(c *conn) {
	cs.remove(c)
	_ = c.Conn.Close()
	if c.cancel != nil {
		c.cancel()
	}
}

func (cs *Connections) remove(c *conn) {
	if _, ok := cs.open[c]; ok {
		cs.markKnown(c) // takes it out of the count
		cs.known--
		cs.weight -= c.weight
		delete(cs.open, c)
	}
}

func (cs *Connections) markKnown(c *conn) {
	if c.known {
		return
	}
	c.known = true
	cs.known++
	if cs.unauthenticated[c.source]--; cs.unauthenticated[c.source] == 0 {
		delete(cs.unauthenticated, c.source)
	}
}

// RemoteAddr implements [net.Conn]. It is the first call of the goroutine that net/http starts for a connection.
func (c *conn) RemoteAddr() net.Addr {
	if c.of.Brief {
		growStack(0)
	}
	return c.Conn.RemoteAddr()
}

// growStack gives a new goroutine the stack for a request in one step, while it has few frames to move. Growing on
// demand takes a twentieth of the CPU of a report by HTTP.
//
//go:noinline
func growStack(i int) byte {
	var frame [8 << 10]byte
	return frame[i]
}

// Read implements [net.Conn].
func (c *conn) Read(p []byte) (int, error) {
	if c.of.Brief && c.isBackgroundRead(p) {
		return 0, nil // its goroutine and three deadlines would cost a tenth of a report
	}
	c.endTurn()
	n, err := c.Conn.Read(p)
	c.beginTurn(p[:n])
	return n, err
}

// isBackgroundRead recognizes the read with which net/http waits during a request of HTTP/1, to notice that the
// client has gone. It is the only read of a single byte then. net/http does not promise that:
// TestOnlyBackgroundReadsAreSingleBytes checks it for the version of Go in use.
func (c *conn) isBackgroundRead(p []byte) bool {
	return len(p) == 1 && !c.turn.http2.Load() && c.isActive()
}

func (c *conn) isActive() bool {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	return c.active
}

func (c *conn) isKnown() bool {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	return c.known
}

// Close implements [net.Conn].
func (c *conn) Close() error {
	c.of.mu.Lock()
	c.of.remove(c)
	c.of.mu.Unlock()
	return c.Conn.Close()
}

// requestTime is how long a new connection has for its first request before a shutdown.
const requestTime = 500 * time.Millisecond

// AwaitRequests waits for the first requests on connections that were just opened: package net/http closes these
// connections without an answer when its server shuts down. No new ones may come.
func (cs *Connections) AwaitRequests() {
	for cs.isAwaited() {
		time.Sleep(requestTime / 100)
	}
}

func (cs *Connections) isAwaited() bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for c := range cs.open {
		if !c.served && time.Since(c.since) < requestTime {
			return true
		}
	}
	return false
}

// closeIdle closes connections without a request: browsers keep some ready, and a
// shutdown would wait for them.
func (cs *Connections) closeIdle() {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for c := range cs.open {
		if !c.active {
			_ = c.Conn.Close()
		}
	}
}
