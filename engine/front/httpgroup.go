package front

import (
	"runtime"
	"sync"
	"time"

	"muster/engine/session"
)

// httpGroup is the requests by HTTP that arrive between two beats of the decider. They are one piece of work, so they
// share a commit and two timers. The goroutine of the first request submits the group, and the others wait for it.
type httpGroup struct {
	session.Batches
	answered chan struct{} // closed by the decider
	over     chan struct{} // closed by the first request, after it has set ok
	ok       bool
}

// Answer implements [decider.Work].
func (g *httpGroup) Answer() { close(g.answered) }

// httpGroupMax bounds the requests of a group. A further one begins the next group.
const httpGroupMax = 64

// httpGroups has the group that requests can join.
type httpGroups struct {
	mu   sync.Mutex
	open *httpGroup
}

func (s *httpGroups) join(b *session.Batch) (g *httpGroup, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first = s.open == nil || len(s.open.Batches) == httpGroupMax
	if first {
		s.open = &httpGroup{answered: make(chan struct{}), over: make(chan struct{})}
	}
	s.open.Batches = append(s.open.Batches, b)
	return s.open, first
}

// gather yields to other goroutines as long as that brings requests into a group.
func (s *httpGroups) gather(g *httpGroup) {
	for size := 0; size < s.size(g); runtime.Gosched() {
		size = s.size(g)
	}
}

func (s *httpGroups) size(g *httpGroup) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(g.Batches)
}

// close lets no further request join a group.
func (s *httpGroups) close(g *httpGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == g {
		s.open = nil
	}
}

// answerTime bounds how long a request waits for the decider: longer than a slow disk takes.
const answerTime = 30 * time.Second

// decide waits until a batch is decided and durable. After false, the decider may still have it. If its connection has
// waited for a beat, it only lets the others of that beat catch up.
func (h *HTTP) decide(b *session.Batch, waited bool) bool {
	groups := &h.waiting
	if waited {
		groups = &h.waited
	}
	g, first := groups.join(b)
	if first {
		if waited {
			groups.gather(g)
		} else {
			h.service.WaitForNextBatch()
		}
		groups.close(g)
		g.ok = h.service.Submit(g) && h.await(g)
		close(g.over)
	}
	<-g.over
	return g.ok
}

func (h *HTTP) await(g *httpGroup) bool {
	select {
	case <-g.answered:
		return true
	case <-time.After(answerTime):
	case <-h.service.DeciderEnded():
	}
	return false
}
