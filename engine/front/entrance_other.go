//go:build !linux && !windows && !packagenet

package front

import (
	"net"

	"github.com/panjf2000/gnet/v2"
)

// entrance accepts connections, and gives each to the event loop that has the fewest.
type entrance struct{ sockets *gnetSockets }

// open begins to accept.
func (e *entrance) open(s *gnetSockets) error {
	e.sockets = s
	go s.port.accept(s.listener, e.take)
	return nil
}

func (e *entrance) take(c net.Conn) {
	s := e.sockets
	if !s.takeTurn() {
		_ = c.Close()
		return
	}
	opened := func(g gnet.Conn) ([]byte, gnet.Action) {
		c, refusal := s.port.opened(gnetWire{g, s.port}, s.loopOf(g), addrOf(g.RemoteAddr()))
		g.SetContext(c)
		if refusal != nil {
			return refusal, gnet.Close
		}
		return nil, gnet.None
	}
	go func() {
		err := s.give(c, nil, opened)
		<-s.turns
		if err != nil {
			s.port.notOpened(err)
		}
	}()
}

// shut makes the entrance accept no more connections.
func (e *entrance) shut() { _ = e.sockets.listener.Close() }

// close has nothing to do: gnet closes all connections.
func (e *entrance) close() {}
