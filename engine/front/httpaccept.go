package front

import (
	"net"
	"time"

	"muster/engine/session"
)

// pacesAccepts says whether a new connection waits for the decider's beat in place of its first request. With TLS, that
// request comes too much later; a proxy keeps its connections.
func (h *HTTP) pacesAccepts() bool {
	return canPaceAccepts && h.config.TLS == nil && len(h.config.Guards.ProxiedFrom) == 0
}

// pauseAccepts waits for the next beat.
func (h *HTTP) pauseAccepts() {
	began := session.Monotonic()
	h.service.WaitForNextBatch()
	h.paused.Store(int64(session.Monotonic() - began))
}

// arrival is when a request arrived that has just been read. Its connection may have waited for the beat before.
func (h *HTTP) arrival(waited bool) session.Arrival {
	at := session.Monotonic()
	if waited {
		at -= time.Duration(h.paused.Load())
	}
	return session.Arrival{First: at, Last: at}
}

// paced accepts the connections that arrive between two beats together, so they share the wake-ups of threads.
type paced struct {
	*net.TCPListener
	wait    func() // for the next beat
	backlog bool   // another connection was waiting after the last one
}

// Accept implements [net.Listener].
func (l *paced) Accept() (net.Conn, error) {
	c, err := l.TCPListener.Accept()
	if err != nil {
		return nil, err
	}
	if !l.backlog {
		l.wait()
	}
	socket, err := l.SyscallConn()
	l.backlog = err == nil && hasWaiting(socket)
	return c, nil
}

// rated turns away sources that make too many connections, on all fronts together. Proxies
// speak for many.
type rated struct {
	net.Listener
	http *HTTP
}

// Accept implements [net.Listener].
func (l *rated) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		peer, _ := c.RemoteAddr().(*net.TCPAddr)
		source := peer.AddrPort().Addr().Unmap()
		if l.http.config.Guards.isProxy(source) || l.http.service.AllowConnection(source) {
			return c, nil
		}
		_ = c.Close()
	}
}
