//go:build !packagenet

package front

import (
	"errors"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"muster/internal/accept"
	"muster/internal/socket"
)

// entrance accepts connections, and puts each into the lobby that has the fewest.
type entrance struct {
	sockets *gnetSockets
	set     *socket.Set // of the listener alone
	lobbies []*lobby
	running sync.WaitGroup
}

// open takes the listener over, gives each event loop a lobby, and begins to accept.
func (e *entrance) open(s *gnetSockets) (err error) {
	e.sockets = s
	for range s.port.config.Loops {
		l, err := newLobby(s)
		if err != nil {
			return err
		}
		e.lobbies = append(e.lobbies, l)
		e.running.Go(l.watch)
	}
	if e.set, err = socket.NewSet(); err != nil {
		return err
	}
	listener, err := socket.Detach(s.listener.(*net.TCPListener))
	if err != nil {
		return err
	}
	if err := e.set.Add(listener); err != nil {
		socket.Close(listener)
		return err
	}
	e.running.Go(func() {
		defer socket.Close(listener)
		e.accept(listener)
	})
	return nil
}

// accept takes the connections that have come, once for each beat of the decider, until the port closes.
func (e *entrance) accept(listener int) {
	p := e.sockets.port
	for pauses := (accept.Pauses{}); ; {
		err := e.set.Wait()
		for err == nil {
			err = e.acceptOne(listener)
			if err == nil {
				pauses = accept.Pauses{}
			}
		}
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err == unix.EAGAIN:
			p.service.WaitForNextBatch()
		case err != unix.ECONNABORTED && err != unix.EINTR:
			p.notOpened(err)
			e.sockets.pause(pauses.Next())
		}
	}
}

func (e *entrance) acceptOne(listener int) error {
	if !e.sockets.takeTurn() {
		return net.ErrClosed
	}
	fd, peer, err := socket.Accept(listener)
	if err != nil {
		<-e.sockets.turns
		return err
	}
	fewest := e.lobbies[0]
	for _, l := range e.lobbies[1:] {
		if l.connections() < fewest.connections() {
			fewest = l
		}
	}
	fewest.arrivals <- arrival{fd, peer} // has room for all turns
	fewest.ring()
	return nil
}

// shut makes the entrance accept no more connections.
func (e *entrance) shut() {
	if e.set != nil {
		e.set.Interrupt()
	}
}

// close closes the connections of the lobbies, after the event loops have ended.
func (e *entrance) close() {
	e.shut()
	for _, l := range e.lobbies {
		l.set.Interrupt()
	}
	e.running.Wait()
	for _, l := range e.lobbies {
		l.close()
	}
	if e.set != nil {
		e.set.Close()
	}
}

// pause waits for a time. False means that the port closes.
func (s *gnetSockets) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-s.closing.Done():
		return false
	}
}
