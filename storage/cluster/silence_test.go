package cluster

import (
	"context"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// gateway is a way to another node that can swallow what travels on the connections which it has, as
// a switch does that was off, or the address of a machine that has moved.
type gateway struct {
	net.Listener
	to    string
	lost  atomic.Int64 // connections with lower numbers are dead
	taken atomic.Int64
}

func newGateway(t *testing.T, to string) *gateway {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	g := &gateway{Listener: l, to: to}
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			to, err := net.Dial("tcp", g.to)
			if err != nil {
				_ = from.Close()
				continue
			}
			t.Cleanup(func() { _ = from.Close(); _ = to.Close() })
			n := g.taken.Add(1)
			go g.pass(n, to, from)
			go g.pass(n, from, to)
		}
	}()
	return g
}

func (g *gateway) pass(n int64, to, from net.Conn) {
	for b := make([]byte, 32<<10); ; {
		got, err := from.Read(b)
		if n <= g.lost.Load() {
			_, _ = io.Copy(io.Discard, from) // it says no goodbye either
			return
		}
		if _, fault := to.Write(b[:got]); err != nil || fault != nil {
			_ = to.Close()
			return
		}
	}
}

// faults keeps the errors that are logged.
type faults struct {
	slog.Handler
	seen chan error
}

func (f faults) Enabled(context.Context, slog.Level) bool { return true }

func (f faults) Handle(_ context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if err, ok := a.Value.Any().(error); ok {
			select {
			case f.seen <- err:
			default:
			}
		}
		return true
	})
	return nil
}

// Messages reach a node again soon after its connection has died without a word. When the node connects by itself,
// that is noticed at once, also if it was away for a moment only. [HA-9]
func TestSilentConnectionIsReplaced(t *testing.T) {
	proof.Slow(t)
	t.Parallel()
	f := faults{slog.DiscardHandler, make(chan error, 1000)}
	seeds, got := [2][]byte{NewSeed(), NewSeed()}, make(chan string, 1000)
	var nodes [2]*Connections
	for i := range nodes {
		l, err := Listen(ConnectionsConfig{
			Listen: "127.0.0.1:0", Seed: seeds[i], Log: slog.New([]slog.Handler{f, slog.DiscardHandler}[i]),
			Receive: func(m []byte) { got <- string(m) }, Lost: func(uint64) {}, Ended: func(uint64) {}, Meet: func(map[Key]int64) {},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Close)
		nodes[i] = l
	}
	way := newGateway(t, nodes[1].Addr().String())
	nodes[1].Know([]Peer{{ID: 1, Address: "127.0.0.1:1", Key: KeyOf(seeds[0])}})
	nodes[0].Know([]Peer{{ID: 2, Address: way.Addr().String(), Key: KeyOf(seeds[1])}})
	arrives := func(text string, within time.Duration) {
		t.Helper()
		for began := time.Now(); time.Since(began) < within; {
			nodes[0].Send(2, false, []byte(text))
			select {
			case heard := <-got:
				if heard == text {
					return
				}
			case <-time.After(50 * time.Millisecond):
			}
		}
		t.Fatalf("%q did not arrive within %v", text, within)
	}
	arrives("before", 10*time.Second)
	way.lost.Store(way.taken.Load())
	arrives("after", 3*silenceMax)
	for len(f.seen) > 0 {
		<-f.seen
	}
	way.lost.Store(way.taken.Load())
	nodes[0].isBack(2, "127.0.0.1")
	arrives("back", 3*silenceMax)
	if err := <-f.seen; err != errSilent {
		t.Errorf("the old connection is closed because of: %v", err)
	}
}
