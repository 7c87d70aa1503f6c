//go:build !windows && !packagenet

package front

import (
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/panjf2000/gnet/v2"
)

// Package net accepts connections, and gnet reads, writes and closes them. gnet's own listener accepts without a
// bound while a loop is busy, and ends the engine at nearly every error of accept (v2.10.0, acceptor_unix.go).
//
// A connection has these states:
//
//	state        owner                open files  bound
//	waiting      the kernel           0           the listener's backlog
//	registering  a goroutine of gnet  1 or 2      Port.groupSize
//	open         an event loop        1           Config.ConnectionsMax
//
// gnet duplicates the descriptor, and closes the original whether or not it succeeds. The peer's address comes from
// accept, so a connection that was reset passes through the same states, and ends at its first read.

// registration is a connection on its way to a loop. It is the connection's context in gnet until OnOpen.
type registration struct {
	conn   net.Conn
	result <-chan gnet.RegisteredResult
	opened bool // by the loop, before the result is sent
}

// acceptAll accepts connections until the listener is closed. Those that arrive between two beats of the decider are
// registered as a group, so they share the wake-ups of threads. After a full group, the next one follows at once.
func (s *gnetSockets) acceptAll(socket syscall.RawConn) {
	defer close(s.accepted)
	listener := s.port.accepting(s.listener)
	var group []*registration
	for full := false; ; {
		c, err := listener.Accept()
		if err != nil {
			s.awaitAll(group)
			return
		}
		if len(group) == 0 && !full {
			s.port.service.WaitForNextBatch()
		}
		group = s.register(group, c)
		full = len(group) == s.port.groupSize()
		if full || !hasWaiting(socket) {
			s.awaitAll(group)
			group = group[:0]
		}
	}
}

// register begins to give a connection to the loop that has the fewest, and appends it to a group.
func (s *gnetSockets) register(group []*registration, c net.Conn) []*registration {
	// gnet would reuse the bytes of an IPv6 zone as a buffer (v2.10.0, conn.release), and they belong to package net.
	if peer, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		peer.Zone = ""
	}
	r := &registration{conn: c}
	result, err := s.engine.Register(gnet.NewNetConnContext(gnet.NewContext(context.Background(), r), c))
	if err != nil { // the engine stops, or is out of goroutines
		_ = c.Close()
		s.port.notOpened(err)
		return group
	}
	r.result = result
	return append(group, r)
}

func (s *gnetSockets) awaitAll(group []*registration) {
	for _, r := range group {
		if err := s.await(r); err != nil {
			s.port.notOpened(err)
			s.port.noteAsleep(err)
		}
	}
}

// errNotWatched is why gnet gives a connection up without an error of its own (v2.10.0, eventloop.register0).
var errNotWatched = errors.New("the system could not watch the connection (epoll_ctl, kevent)")

// await waits until a loop has the connection, and its original descriptor is closed.
func (s *gnetSockets) await(r *registration) error {
	select {
	case result := <-r.result:
		<-r.result // gnet closes the channel after the descriptor
		if result.Err == nil && !r.opened {
			return errNotWatched
		}
		return result.Err
	case <-s.ending.Done():
		_ = r.conn.Close()
		return net.ErrClosed
	}
}
