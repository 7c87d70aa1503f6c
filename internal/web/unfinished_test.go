package web

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// portBed is a port whose requests never end.
type portBed struct {
	Connections
	t      *testing.T
	server http.Server
	ended  atomic.Int32 // answers
}

func newPortBed(t *testing.T, connections int) *portBed {
	b := &portBed{Connections: Connections{Max: connections}, t: t}
	b.Listen(&b.server, nil)
	return b
}

// unread is a client that reads no answer.
type unread struct {
	http.ResponseWriter
	end <-chan struct{}
}

func (u unread) Write([]byte) (int, error) {
	<-u.end
	return 0, nil
}

// connect opens a connection with so many requests of a caller, each with an answer of a size. Without an answer, the
// handler ends, and the request waits for its body.
func (b *portBed) connect(caller string, requests, answerBytes int) *fakeConn {
	client, answer := &fakeConn{from: "10.0.0.1"}, make([]byte, answerBytes)
	c := b.admit(client)
	if c == nil {
		b.t.Fatalf("a connection of %q found no room", caller)
	}
	handler := b.weighing(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		KnowCaller(r.Context())
		NameCaller(r.Context(), "", caller)
		if answerBytes > 0 {
			_, _ = w.Write(answer)
			b.ended.Add(1)
		}
	}))
	ctx := b.server.ConnContext(b.t.Context(), c)
	for range requests {
		b.server.ConnState(c, http.StateActive)
		go handler.ServeHTTP(unread{end: ctx.Done()}, httptest.NewRequestWithContext(ctx, "GET", "/", nil))
		synctest.Wait()
	}
	return client
}

// On a full port, the heaviest caller loses connections, and a new connection has time for its request. [OPS-6]
func TestOneCallerClosesNoPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newPortBed(t, 32)
		backup, first := b.connect("admin", 1, 1), b.connect("token", 1, 0)
		for range b.Max {
			b.connect("token", 1, 0)
		}
		probe := b.connect("", 0, 0)
		for range 2 * b.Max {
			b.connect("token", 1, 0)
		}
		if !first.closed || backup.closed || probe.closed {
			t.Errorf("closed: the token's oldest %v, the admin's %v, the probe %v; want only the first",
				first.closed, backup.closed, probe.closed)
		}
	})
}

func TestUnfinishedRequestsAreBounded(t *testing.T) { // [OPS-6]
	for name, each := range map[string]struct{ requests, answerBytes int }{"streams": {250, 1}, "answers": {1, 10 << 20}} {
		synctest.Test(t, func(t *testing.T) {
			b := newPortBed(t, 100)
			download, first := b.connect("admin", 1, 2*unfinishedMax), b.connect("viewer", each.requests, each.answerBytes)
			for range 12 {
				b.connect("viewer", each.requests, each.answerBytes)
			}
			if b.ended.Load() == 0 {
				t.Errorf("%s: the requests of the closed connections go on", name)
			}
			if !first.closed || download.closed || b.weight > unfinishedMax {
				t.Errorf("%s: %d bytes; closed: the viewer's oldest %v, the admin's %v; want only the first",
					name, b.weight, first.closed, download.closed)
			}
		})
	}
}
