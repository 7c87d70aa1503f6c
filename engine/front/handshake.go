package front

import (
	"context"
	"sync"

	"muster/engine/session"
	"muster/protocol"
)

// handshake passes a Hello to a worker: it costs a scalar multiplication.
func (c *conn) handshake(rec []byte) bool {
	if c.hello || len(rec) > protocol.HeaderBytes+protocol.CookieBytes+protocol.MaxHello {
		c.malformed()
		return false
	}
	now, again := c.loop.port.service.Begin(rec, c.addr, c, c.loop)
	if now != nil {
		c.write(now)
		return again
	}
	c.hello, c.helloAt = true, session.Monotonic()
	c.loop.hellos++
	return true
}

// greetings are the answers to handshakes that wait for their loop.
type greetings struct {
	arrived chan struct{}
	mu      sync.Mutex
	list    []session.Greeting
}

// Greet implements [session.Greeter].
func (l *loop) Greet(list []session.Greeting) {
	g := &l.greetings
	g.mu.Lock()
	g.list = append(g.list, list...)
	g.mu.Unlock()
	select {
	case g.arrived <- struct{}{}:
	default: // it knows
	}
	_ = l.events.Execute((*greeted)(l)) // an error: shutting down
}

type greeted loop

// Run implements task.
func (t *greeted) Run(context.Context) error {
	(*loop)(t).greet()
	return nil
}

// greet writes the answers to handshakes.
func (l *loop) greet() {
	l.greetings.mu.Lock()
	list := l.greetings.list
	l.greetings.list = nil
	l.greetings.mu.Unlock()
	for i := range list {
		list[i].Conn.(*conn).greet(&list[i])
	}
}

func (c *conn) greet(g *session.Greeting) {
	c.hello = false
	c.loop.hellos--
	c.greeted, c.session = g.Ticket, nil
	if g.Granted && c.open {
		c.loop.connections.order.authenticate(c)
	}
	if g.Reply == nil {
		c.reject(protocol.RejectMalformed)
		c.close()
		return
	}
	c.write(g.Reply)
	c.loop.port.service.Stats.TCP.ObserveHandshake(c.helloAt)
}
