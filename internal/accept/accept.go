// Package accept keeps a server open whatever accept(2) says. Its manual page lists what has
// happened to one connection, and a lack of files or memory that another program may have
// caused: all of that passes. Package net/http goes on after some of these errors alone.
// [ListenError] explains why a port can't be opened at all.
package accept

import (
	"errors"
	"net"
	"time"
)

// Pauses after a connection could not be accepted.
const (
	pauseMin = 5 * time.Millisecond
	pauseMax = time.Second
)

// Patiently is a listener whose Accept returns an error only when it was closed. Other
// errors go to failed.
func Patiently(l net.Listener, failed func(error)) net.Listener { return &patient{l, failed} }

type patient struct {
	net.Listener
	failed func(error)
}

// Pauses are those after errors in a row. They grow from the zero value on.
type Pauses struct{ last time.Duration }

// Next is how long to wait now.
func (p *Pauses) Next() time.Duration {
	p.last = min(max(2*p.last, pauseMin), pauseMax)
	return p.last
}

// Accept implements [net.Listener].
func (l *patient) Accept() (net.Conn, error) {
	for pauses := (Pauses{}); ; time.Sleep(pauses.Next()) {
		c, err := l.Listener.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return c, err
		}
		l.failed(err)
	}
}
