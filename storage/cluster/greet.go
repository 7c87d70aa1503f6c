package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"time"

	"muster/internal/accept"
	"muster/internal/errno"
)

func (l *Connections) accept() {
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{l.cert}, ClientAuth: tls.RequireAnyClientCert,
		NextProtos: []string{ForRaft, forRaft2, forRaft1, ForState, ForAdmin, ForJoin},
	}
	listener := accept.Patiently(l.listener, func(err error) {
		l.Failed.Add(1)
		l.notices.Tell(slog.LevelError, "accept", 1, "another node could not connect; it tries again, and so does this one", "error", err)
	})
	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}
		l.running.Go(func() { l.greet(c, config) })
	}
}

// greet finds out who has connected, and for what.
func (l *Connections) greet(raw net.Conn, config *tls.Config) {
	limitSilence(raw)
	e := l.enter(raw)
	defer l.leave(e)
	c, err := l.agree(raw, config)
	if err != nil {
		l.refuse(raw, err)
		return
	}
	purpose := c.ConnectionState().NegotiatedProtocol
	key, err := peerKey(c.ConnectionState())
	from, known := l.who(e, key)
	switch {
	case purpose == ForJoin && err == nil:
		l.config.Join(Peer{Key: key}, c)
	case !known || err != nil:
		l.refuse(c, errors.New("it has no key of a member"))
		if err == nil && l.config.Refused != nil {
			l.config.Refused(key)
		}
	case purpose == ForRaft || purpose == forRaft2 || purpose == forRaft1:
		if purpose == ForRaft {
			if err := l.welcome(c, e, from); err == errAnswered {
				_ = c.Close()
				return
			} else if err != nil {
				l.refuse(c, err)
				return
			}
		}
		host, _, _ := net.SplitHostPort(raw.RemoteAddr().String()) // "": by its name alone
		l.isBack(from.ID, host)
		l.read(c, e, from.ID)
		l.leave(e) // the node may start again while its old address is looked at
		l.lookFor(from)
	case purpose == ForState:
		l.config.State(from, c)
	case purpose == ForAdmin:
		l.config.Admin(from, c)
	default:
		l.refuse(c, errors.New("it asks for nothing that this node has"))
	}
}

// agree checks the preamble of a connection, and makes the TLS handshake.
func (l *Connections) agree(raw net.Conn, config *tls.Config) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(l.quit, dialTime)
	defer cancel()
	if err := errors.Join(raw.SetReadDeadline(time.Now().Add(dialTime)), readPreamble(raw, l.key), raw.SetReadDeadline(time.Time{})); err != nil {
		return nil, err
	}
	c := tls.Server(raw, config)
	return c, c.HandshakeContext(ctx)
}

func (l *Connections) refuse(c net.Conn, err error) {
	l.Refused.Add(1)
	l.config.Log.Debug("a connection to the port for other nodes was refused", "from", c.RemoteAddr(), "error", err)
	_ = c.Close()
}

// newMax bounds the connections that have not shown a key yet: they take open files, which the
// journal needs. A node of the cluster shows its key at once.
const newMax = 128

// enter notes a new connection, and closes the oldest one when there are too many.
func (l *Connections) enter(c net.Conn) *end {
	e := newEnd(c, Key{})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[e] = true
	if l.new = append(l.new, e); len(l.new) > newMax {
		_ = l.new[0].Close()
		l.new = l.new[1:]
	}
	return e
}

// who finds the node that has connected by its key.
func (l *Connections) who(e *end, key Key) (Peer, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noLongerNew(e)
	for _, p := range l.peers {
		if p.Key == key {
			e.key = key
			return p.Peer, true
		}
	}
	return Peer{}, false
}

// isBack has this node look after its own connection to a node that has just connected.
func (l *Connections) isBack(id uint64, host string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.peers[id]; p != nil {
		l.hosts[id] = host
		for _, by := range []*way{p.others, p.entries} {
			select {
			case by.back <- struct{}{}:
			default: // it looks already
			}
		}
	}
}

// leave forgets a connection that has ended.
func (l *Connections) leave(e *end) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noLongerNew(e)
	delete(l.open, e)
}

// noLongerNew says that a connection is not new any more. The caller holds mu.
func (l *Connections) noLongerNew(e *end) {
	l.new = slices.DeleteFunc(l.new, func(other *end) bool { return other == e })
}

// lookFor finds out whether a node's process has ended: then its machine refuses. One that
// is ending may take a connection yet, and closes it at once; one that runs waits for who
// has connected to speak.
func (l *Connections) lookFor(peer Peer) {
	ctx, cancel := context.WithTimeout(l.quit, dialTime)
	defer cancel()
	for {
		c, err := (&net.Dialer{}).DialContext(ctx, "tcp", peer.Address)
		if errors.Is(err, errno.Refused) {
			l.config.Ended(peer.ID)
		}
		if err != nil {
			return
		}
		_ = c.SetReadDeadline(time.Now().Add(lookTime))
		_, err = c.Read(make([]byte, 1))
		_ = c.Close()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
	}
}
