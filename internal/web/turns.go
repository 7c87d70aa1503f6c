package web

import (
	"crypto/tls"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// turns bounds the cost of unauthenticated HTTP/2 connections: each waits before it works off what it
// has read, so that all of them get a quarter of the processors' time for that, and about as much
// for their answers. A few bytes make a stream, and a stream costs about 50 us: without turns, a
// flood of streams holds up all else that the process does. It is a generic cell rate algorithm
// whose cells are as long as the work took.
type turns struct {
	mu   sync.Mutex
	next time.Time // when the work so far is paid for
}

const (
	turnsShare = 4                    // one of so many parts of the processors' time
	turnsAhead = 2 * time.Millisecond // a page with what it needs doesn't wait
	turnUsual  = 50 * time.Microsecond
)

// take waits for a turn and counts it as a usual one; the next one may begin meanwhile.
func (t *turns) take() {
	t.mu.Lock()
	now := time.Now()
	if t.next.Before(now) {
		t.next = now
	}
	wait := t.next.Sub(now) - turnsAhead
	t.pay(turnUsual)
	t.mu.Unlock()
	time.Sleep(wait)
}

// took says how long a turn was.
func (t *turns) took(work time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pay(work - turnUsual)
}

func (t *turns) pay(work time.Duration) {
	t.next = t.next.Add(turnsShare * work / time.Duration(runtime.NumCPU()))
}

// http2Clear is what HTTP/2 in clear begins with, and no request of HTTP/1.
const http2Clear = "PRI "

// turn is a connection's part in turns.
type turn struct {
	start  []byte      // the first bytes, as many as http2Clear has
	secure sync.Once   // to ask TLS for the protocol
	http2  atomic.Bool // the connection speaks HTTP/2
	began  time.Time   // zero: it has no turn
}

// beginTurn waits for a turn to work off what was read. HTTP/2 does that before it reads on, so
// a turn lasts from one Read to the next.
func (c *conn) beginTurn(read []byte) {
	t := &c.turn
	if more := len(http2Clear) - len(t.start); more > 0 {
		t.start = append(t.start, read[:min(len(read), more)]...)
		if string(t.start) == http2Clear {
			t.http2.Store(true)
		}
	}
	if len(read) > 0 && t.http2.Load() && !c.isKnown() {
		c.of.turns.take()
		t.began = time.Now()
	}
}

func (c *conn) endTurn() {
	if t := &c.turn; !t.began.IsZero() {
		c.of.turns.took(time.Since(t.began))
		t.began = time.Time{}
	}
}

// askProtocol finds out whether a connection under TLS speaks HTTP/2, once the handshake is done.
func (c *conn) askProtocol(outer net.Conn) {
	if secure, ok := outer.(*tls.Conn); ok {
		c.turn.secure.Do(func() { c.turn.http2.Store(secure.ConnectionState().NegotiatedProtocol == "h2") })
	}
}
