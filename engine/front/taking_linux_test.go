//go:build !packagenet

package front

import (
	"context"
	"net"
	"os"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// held keeps a loop busy until it is closed.
type held chan struct{}

func (h held) Run(context.Context) error {
	<-h
	return nil
}

// A rush of connections leaves the journal the files that are reserved for it, also while the loops have other work.
func TestRushLeavesFiles(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	connect := func() {
		t.Helper()
		c, err := net.Dial("tcp", p.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
	}
	opened := func(n int64) {
		t.Helper()
		if !proof.Eventually(t.Context(), func() bool { return p.Stats.Connections.Load() == n }) {
			t.Fatalf("%d connections are open, want %d", p.Stats.Connections.Load(), n)
		}
	}
	files := func() int {
		t.Helper()
		list, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(list)
	}
	connect()
	opened(1)
	busy := make(held)
	p.mu.Lock()
	for events := range p.loops {
		if err := events.Execute(busy); err != nil {
			t.Error(err)
		}
	}
	p.mu.Unlock()
	const rush = 10 * takingMax
	before := files()
	for range rush {
		connect()
	}
	time.Sleep(100 * time.Millisecond) // the port takes no more
	if taken := files() - before - rush; taken > 2*takingMax+1 {
		t.Errorf("%d files are open for connections that no loop has, want at most %d", taken, 2*takingMax+1)
	}
	close(busy)
	opened(1 + rush)
}
