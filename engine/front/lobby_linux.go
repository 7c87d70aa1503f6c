//go:build !packagenet

package front

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync/atomic"

	"github.com/panjf2000/gnet/v2"
	"golang.org/x/sys/unix"

	"muster/internal/accept"
	"muster/internal/socket"
)

// lobby serves the new connections of one event loop, on that loop. Most of them end after one
// exchange, and handing a connection over to gnet costs more than that exchange. A connection that
// keeps sending goes to gnet, which reads it without the detour over the bell.
type lobby struct {
	sockets *gnetSockets
	events  gnetLoop
	loop    *loop
	set     *socket.Set // of the guests

	// gnet watches no foreign descriptors. So the loop is called by a byte on the bell, a socket whose other
	// end gnet has. A task would do that too, but gnet runs up to 256 tasks before it looks at its own sockets.
	bell     int
	rung     atomic.Bool
	visited  chan struct{}
	arrivals chan arrival

	// Only the event loop touches these.
	guests map[int]*guest // by descriptor
	ready  [1024]socket.Event
	buffer [64 << 10]byte
}

// arrival is a connection that has a turn, and that its loop has not seen yet.
type arrival struct {
	fd   int
	peer netip.Addr
}

// newLobby makes a lobby on an event loop that has none: gnet gives the bell to the loop with the fewest connections.
func newLobby(s *gnetSockets) (*lobby, error) {
	l := &lobby{
		sockets: s, visited: make(chan struct{}, 1), arrivals: make(chan arrival, takingMax), guests: map[int]*guest{},
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	defer socket.Close(pair[1])
	l.bell = pair[0]
	inside, err := socket.Conn(pair[1])
	if err == nil {
		err = s.give(inside, nil, l.opened)
	}
	if err == nil {
		l.set, err = socket.NewSet()
	}
	if err != nil {
		socket.Close(l.bell)
		return nil, err
	}
	return l, nil
}

func (l *lobby) opened(bell gnet.Conn) ([]byte, gnet.Action) {
	l.events = l.sockets.loopOf(bell)
	l.loop = l.sockets.port.loopOf(l.events)
	bell.SetContext(l)
	return nil, gnet.None
}

// connections is how many the loop has or is about to get. Any goroutine may ask.
func (l *lobby) connections() int { return int(l.loop.connections.count.Load()) + len(l.arrivals) }

// watch rings when a guest is ready, at most once for each beat of the decider, until the port closes.
func (l *lobby) watch() {
	for pauses := (accept.Pauses{}); ; {
		switch err := l.set.Wait(); {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // a lack of memory; a visit finds what is ready all the same
			l.sockets.pause(pauses.Next())
		default:
			pauses = accept.Pauses{}
		}
		l.ring()
		select {
		case <-l.visited:
		case <-l.sockets.closing.Done():
			return
		}
		l.sockets.port.service.WaitForNextBatch()
	}
}

// ring makes the event loop visit the lobby.
func (l *lobby) ring() {
	if l.rung.Swap(true) {
		return
	}
	for pauses := (accept.Pauses{}); send(l.bell, []byte{0}) == 0 && l.sockets.pause(pauses.Next()); {
	}
}

// traffic implements reader, for the bell: it takes the arrivals in, and serves the guests that are ready.
func (l *lobby) traffic(rings []byte) (used int, closing bool) {
	l.rung.Store(false)
	for range len(l.arrivals) {
		l.admit(<-l.arrivals)
		<-l.sockets.turns
	}
	for _, event := range l.set.Ready(l.ready[:]) {
		if g := l.guests[int(event.Fd)]; g != nil { // nil: closed while another one was served
			g.serve()
		}
	}
	select {
	case l.visited <- struct{}{}:
	default:
	}
	return len(rings), false
}

// leave implements reader. Without its bell, the loop would never see a new connection again.
func (l *lobby) leave() {
	l.sockets.port.failed(errors.New("an event loop of the device port has lost its bell"))
}

func (l *lobby) admit(a arrival) {
	p := l.sockets.port
	if err := l.set.Add(a.fd); err != nil {
		socket.Close(a.fd)
		p.notOpened(err)
		return
	}
	g := &guest{lobby: l, fd: a.fd}
	l.guests[a.fd] = g
	var refusal []byte
	if g.conn, refusal = p.opened(g, l.events, a.peer); refusal != nil {
		g.conn.write(refusal)
		g.conn.close()
	}
}

// close closes all sockets, after the event loop and watch have ended.
func (l *lobby) close() {
	for _, g := range l.guests {
		g.conn.close()
	}
	for range len(l.arrivals) {
		socket.Close((<-l.arrivals).fd)
	}
	socket.Close(l.bell)
	l.set.Close()
}

// guest is the socket of a connection in a lobby.
type guest struct {
	lobby   *lobby
	conn    *conn
	fd      int
	reads   int
	partial []byte // an incomplete record
	unsent  []byte
	moving  bool // to gnet; it has left the set
}

// guestReads is how often a connection is read in the lobby. It covers a first contact and the first reports.
const guestReads = 16

// serve sends what the socket takes, and reads what has come.
func (g *guest) serve() {
	c := g.conn
	if len(g.unsent) > 0 {
		g.sendOn()
	}
	if !c.open {
		return
	}
	data, open := socket.Receive(g.fd, g.lobby.buffer[:])
	if !open {
		c.close()
	}
	if len(data) == 0 {
		return
	}
	if len(g.partial) > 0 {
		g.partial = append(g.partial, data...)
		data = g.partial
	}
	used, closing := c.traffic(data)
	if closing || !c.open {
		c.close()
		return
	}
	if used > 0 || len(g.partial) == 0 {
		g.partial = append([]byte(nil), data[used:]...) // an idle connection keeps no buffer
	}
	g.reads++
	if g.reads >= guestReads && len(g.partial) == 0 {
		g.move()
	}
}

// sendOn sends as much of the unsent answers as the socket takes.
func (g *guest) sendOn() {
	g.unsent = g.unsent[send(g.fd, g.unsent):]
	if len(g.unsent) == 0 {
		g.unsent = nil
		g.watchWrites(false)
	}
}

func (g *guest) watchWrites(watch bool) {
	if !g.moving && g.lobby.set.WatchWrites(g.fd, watch) != nil {
		g.conn.close()
	}
}

// Write implements wire.
func (g *guest) Write(p []byte) (int, error) {
	first := len(g.unsent) == 0
	g.unsent = append(g.unsent, p...)
	if first {
		g.watchWrites(true)
	}
	return len(p), nil
}

// OutboundBuffered implements wire.
func (g *guest) OutboundBuffered() int { return len(g.unsent) }

// Fd implements wire.
func (g *guest) Fd() int { return g.fd }

// Close implements wire.
func (g *guest) Close() error {
	delete(g.lobby.guests, g.fd)
	socket.Close(g.fd)
	return nil
}

// move hands the connection over to gnet, on the same loop. If that can't begin now, the guest stays.
func (g *guest) move() {
	l, s := g.lobby, g.lobby.sockets
	select {
	case s.turns <- struct{}{}:
	default:
		return
	}
	copied, err := socket.Conn(g.fd)
	if err != nil {
		<-s.turns
		return
	}
	if l.set.Remove(g.fd) != nil {
		_ = copied.Close()
		<-s.turns
		return
	}
	g.moving = true
	s.entrance.running.Go(func() {
		err := s.give(copied, l.events.EventLoop, g.moved)
		<-s.turns
		if err != nil {
			s.port.notOpened(err)
			_ = l.events.Execute((*stranded)(g)) // an error: the port closes, and the guest with it
		}
	})
}

// moved puts gnet's socket in the place of the guest.
func (g *guest) moved(to gnet.Conn) ([]byte, gnet.Action) {
	c := g.conn
	if !c.open {
		return nil, gnet.Close
	}
	_ = g.Close()
	c.wire, c.fd = gnetWire{to, g.lobby.sockets.port}, to.Fd()
	to.SetContext(c)
	return g.unsent, gnet.None
}

// stranded is a guest that has left the set, and that gnet has not taken.
type stranded guest

// Run implements task.
func (g *stranded) Run(context.Context) error {
	g.conn.close()
	return nil
}
