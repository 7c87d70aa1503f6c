package front

import (
	"net"
	"sync/atomic"
)

// A device whose datagram gets no answer falls back to a connection, which costs ten times the CPU. If connections then
// take the CPU from datagrams, more devices fall back, and the server never catches up. So large batches of datagrams
// have priority, and new connections wait in the listener's backlog.
const (
	// priorityDevices is how many devices give a batch priority. Forged datagrams and copies don't count.
	priorityDevices = 512
	// priorityAccepts is how many connections are still accepted during such a batch.
	priorityAccepts = 32
)

// priorityBatch is a batch of datagrams that has priority until it is answered.
type priorityBatch struct {
	answered chan struct{}
	accepts  int // of the accepting goroutine alone
}

// claimPriority gives the batch being filled priority, if it is large enough.
func (l *udpLoop) claimPriority() {
	if l.priority == nil && l.batch.Occasional >= priorityDevices {
		l.priority = &priorityBatch{answered: make(chan struct{})}
		l.port.priority.Store(l.priority)
	}
}

func (l *udpLoop) releasePriority() {
	if l.priority != nil {
		close(l.priority.answered)
		l.priority = nil
	}
}

// yieldingListener accepts only priorityAccepts connections until the latest batch with priority is answered.
type yieldingListener struct {
	net.Listener
	latest *atomic.Pointer[priorityBatch]
}

// Accept implements [net.Listener], for one goroutine.
func (l yieldingListener) Accept() (net.Conn, error) {
	if batch := l.latest.Load(); batch != nil {
		batch.admit()
	}
	return l.Listener.Accept()
}

func (b *priorityBatch) admit() {
	if b.accepts < priorityAccepts {
		b.accepts++
		return
	}
	<-b.answered
}
