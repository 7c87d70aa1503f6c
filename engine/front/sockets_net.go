//go:build !linux || packagenet

package front

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/internal/accept"
)

// netSockets are those of package net. A goroutine reads each connection and passes the
// data to its loop; another one sends the queued answers.
//
// The tag "packagenet" puts them in gnet's place on Linux, for tests.
type netSockets struct {
	loops []*netLoop
	conns sync.WaitGroup
}

func newSockets() sockets { return &netSockets{} }

func (s *netSockets) serve(ctx context.Context, p *Port, address string) error {
	listener, err := listenTCP(address, nil)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	var running sync.WaitGroup
	s.loops = make([]*netLoop, p.config.Loops)
	for i := range s.loops {
		l := newNetLoop(p)
		s.loops[i] = l
		running.Go(l.run)
	}
	p.listens()
	s.acceptAll(p, accept.Patiently(listener, p.notOpened))
	for _, l := range s.loops {
		l.end()
	}
	running.Wait()
	s.conns.Wait()
	return nil
}

// acceptAll accepts connections until the listener is closed.
func (s *netSockets) acceptAll(p *Port, listener net.Listener) {
	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}
		s.take(c)
		if answered := p.yieldsTo(); answered != nil {
			<-answered
		}
	}
}

// take gives a connection to the loop that has the fewest.
func (s *netSockets) take(c net.Conn) {
	l := s.loops[0]
	for _, other := range s.loops[1:] {
		if other.connections.Load() < l.connections.Load() {
			l = other
		}
	}
	n := &netConn{Conn: c, loop: l, taken: make(chan struct{}, 1)}
	if l.post(n, nil) != nil { // here, so that the loop sees them in their order
		_ = c.Close()
		return
	}
	l.connections.Add(1)
	s.conns.Go(n.read)
}

// netLoop is the goroutine that all events of its connections and all tasks run on.
type netLoop struct {
	port        *Port
	connections atomic.Int64

	mu     sync.Mutex
	some   sync.Cond  // there is an event or a task, or the loop ends
	events []*netConn // that were opened, have been read from, or are at their end
	tasks  []task
	ended  bool
}

func newNetLoop(p *Port) *netLoop {
	l := &netLoop{port: p}
	l.some.L = &l.mu
	return l
}

// run handles what is at hand, and then the tasks, as an event loop does after one poll:
// so requests that came together make one batch.
func (l *netLoop) run() {
	var events []*netConn
	var tasks []task
	for {
		l.mu.Lock()
		for len(l.events)+len(l.tasks) == 0 && !l.ended {
			l.some.Wait()
		}
		if len(l.events)+len(l.tasks) == 0 {
			l.mu.Unlock()
			break
		}
		events, l.events = l.events, events[:0]
		l.mu.Unlock()
		for _, c := range events {
			c.event()
			c.taken <- struct{}{} // has room: its reader waits for this one
		}
		l.mu.Lock()
		tasks, l.tasks = l.tasks, tasks[:0]
		l.mu.Unlock()
		for _, t := range tasks {
			_ = t.Run(context.Background())
		}
		clear(events)
		clear(tasks)
	}
	for open := &l.port.loopOf(l).connections; len(open.list) > 0; {
		open.list[0].close()
	}
}

// end makes run close its connections and return once nothing is left to do.
func (l *netLoop) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	l.some.Signal()
}

// Execute implements executor.
func (l *netLoop) Execute(t task) error { return l.post(nil, t) }

// post passes an event or a task to the loop.
func (l *netLoop) post(event *netConn, t task) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return net.ErrClosed
	}
	if event != nil {
		l.events = append(l.events, event)
	} else {
		l.tasks = append(l.tasks, t)
	}
	l.some.Signal()
	return nil
}

// netConn is one connection.
type netConn struct {
	net.Conn
	loop  *netLoop
	taken chan struct{} // the loop is through with an event

	// Of the loop during an event, else of the reader.
	conn    *conn // nil until the loop has taken it in
	in      []byte
	readErr error

	mu      sync.Mutex
	out     []byte // that waits to be sent
	sending int    // bytes that are being sent
	busy    bool   // there is a goroutine that sends
	closed  bool   // it closes when all is sent
}

const (
	// readBytes is the size of one read. It grows up to readBytesMax while more data waits.
	readBytes    = 4 << 10
	readBytesMax = 64 << 10
	// lastWords is how long a connection that is closed may take to read what was sent.
	lastWords = time.Second
)

// read reads until the connection ends, and no faster than the loop takes it.
func (c *netConn) read() {
	defer c.loop.connections.Add(-1)
	room := readBytes
	for {
		<-c.taken
		if c.readErr != nil || c.isClosed() {
			return
		}
		if len(c.in) == 0 && cap(c.in) > room {
			c.in = nil // a burst is over
		}
		c.in = slices.Grow(c.in, room)
		n, err := c.Read(c.in[len(c.in):cap(c.in)])
		c.in, c.readErr = c.in[:len(c.in)+n], err
		if room = readBytes; len(c.in) == cap(c.in) {
			room = min(2*len(c.in), readBytesMax)
		}
		if c.loop.post(c, nil) != nil {
			_ = c.Conn.Close()
			return
		}
	}
}

// event handles what has happened to the connection, on the loop.
func (c *netConn) event() {
	if c.conn == nil {
		c.conn = c.loop.port.loopOf(c.loop).opened(c, c.RemoteAddr())
		c.conn.admitOrRefuse()
		return
	}
	if len(c.in) > 0 {
		used, closing := c.conn.traffic(c.in)
		c.in = c.in[:copy(c.in, c.in[used:])]
		if closing {
			c.conn.close()
		}
	}
	if c.readErr != nil {
		c.conn.leave()
		_ = c.Close()
	}
}

// Write implements wire.
func (c *netConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return 0, net.ErrClosed
	}
	c.out = append(c.out, p...)
	if !c.busy {
		c.busy = true
		go c.send()
	}
	return len(p), nil
}

// send sends all queued answers.
func (c *netConn) send() {
	var buffer []byte
	for {
		c.mu.Lock()
		if len(c.out) == 0 {
			c.sending, c.busy = 0, false
			if cap(buffer) <= readBytes {
				c.out = buffer[:0] // for the next answers
			}
			closed := c.closed
			c.mu.Unlock()
			if closed {
				_ = c.Conn.Close()
			}
			return
		}
		buffer, c.out = c.out, buffer[:0]
		c.sending = len(buffer)
		c.mu.Unlock()
		if _, err := c.Conn.Write(buffer); err != nil {
			_ = c.Conn.Close() // its reader tells the loop
		}
	}
}

// OutboundBuffered implements wire.
func (c *netConn) OutboundBuffered() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.out) + c.sending
}

// isClosed says whether Close was called. The socket may still be open for the last answers.
func (c *netConn) isClosed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}

// Close implements wire.
func (c *netConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}
	c.closed = true
	if c.busy {
		return c.SetWriteDeadline(time.Now().Add(lastWords))
	}
	return c.Conn.Close()
}

// loopCopies is how many event loops run for each one of [Config.Loops].
func loopCopies() int { return 1 }
