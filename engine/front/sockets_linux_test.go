//go:build !packagenet

package front

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/internal/testing/proof"
	"muster/protocol"
)

// stranger is a record under an unknown ticket. It gets a Reject, and its connection stays open.
func stranger() (record, answer []byte) {
	var nonce [protocol.NonceBytes]byte
	session := protocol.NewClientSession(protocol.Ticket{1}, protocol.Keys{})
	return session.FinishRequest(protocol.BeginRequest(nil), 0, &nonce), protocol.AppendReject(nil, protocol.RejectTicket)
}

func mustSend(t *testing.T, c net.Conn, data []byte) {
	t.Helper()
	if _, err := c.Write(data); err != nil {
		t.Fatal(err)
	}
}

func mustReceive(t *testing.T, c net.Conn, want []byte) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("other answers than the %d bytes expected: %v", len(want), err)
	}
}

type taskFunc func()

func (f taskFunc) Run(context.Context) error {
	f()
	return nil
}

// onLoop runs a function with the only connection of a port, on its event loop.
func onLoop(t *testing.T, p *Port, f func(*conn)) {
	t.Helper()
	proof.Until(t, "the connection is open", func() bool { return p.Stats.Connections.Load() == 1 })
	p.mu.Lock()
	l := slices.Collect(maps.Values(p.loops))[0]
	p.mu.Unlock()
	done := make(chan struct{})
	err := l.events.Execute(taskFunc(func() {
		defer close(done)
		f(l.connections.list[0])
	}))
	if err != nil {
		t.Fatal(err)
	}
	<-done
}

func countLoops(p *Port) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.loops)
}

func descriptorOf(c *conn) int { return c.wire.(gnetWire).Fd() }

func openFiles(t *testing.T) int {
	t.Helper()
	list, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

func TestRecordsMayEndInLaterReads(t *testing.T) {
	c := connect(t, startPort(t, "127.0.0.1:0"))
	record, answer := stranger()
	head, tail := record[:7], record[7:]
	mustSend(t, c, head)
	for range 32 {
		mustSend(t, c, slices.Concat(tail, head))
		mustReceive(t, c, answer)
	}
}

// No file outlives its connection: the peer closes or resets it after each number of requests, without reading the
// last answer.
func TestVanishedPeersLeaveNoFile(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	record, answer := stranger()
	before, connections := openFiles(t), uint64(0)
	for requests := range 21 {
		for _, linger := range []int{-1, 0} {
			c := connect(t, p)
			connections++
			for i := range requests {
				if i > 0 {
					mustReceive(t, c, answer)
				}
				mustSend(t, c, record)
			}
			_ = c.(*net.TCPConn).SetLinger(linger)
			_ = c.Close()
		}
	}
	proof.Until(t, "all files are closed", func() bool {
		return p.Stats.Accepted.Load() == connections && p.Stats.Connections.Load() == 0 && openFiles(t) <= before
	})
}

// A rush of connections leaves the journal its files, also while the loop is busy. The peers reset them before they are
// accepted.
func TestRushLeavesFiles(t *testing.T) {
	const rush = 640
	p := startPort(t, "127.0.0.1:0")
	connect(t, p)
	var before int
	onLoop(t, p, func(*conn) {
		before = openFiles(t)
		for range rush {
			c := connect(t, p)
			_ = c.(*net.TCPConn).SetLinger(0)
			_ = c.Close()
		}
		if taken := openFiles(t) - before; taken > 0 {
			t.Errorf("%d files are open for connections that no loop has", taken)
		}
	})
	proof.Until(t, "all files of the rush are closed", func() bool {
		return p.Stats.Accepted.Load() == 1+rush && p.Stats.Connections.Load() == 1 && openFiles(t) <= before
	})
}

// Answers that the socket does not take at once arrive whole and in order.
func TestUnsentAnswersArrive(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	c := connect(t, p)
	answers := make([]byte, outboundMax/2)
	for i := range answers {
		answers[i] = byte(i % 251)
	}
	onLoop(t, p, func(c *conn) {
		if err := unix.SetsockoptInt(descriptorOf(c), unix.SOL_SOCKET, unix.SO_SNDBUF, 32<<10); err != nil {
			t.Error(err)
		}
		c.write(answers[:len(answers)-100])
		if c.unread == 0 {
			t.Error("the socket took everything")
		}
		c.write(answers[len(answers)-100:])
	})
	mustReceive(t, c, answers)
}

// An answer does not wait for the acknowledgment of the one before, and an idle connection gets no probes.
func TestSocketOptions(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	connect(t, p)
	onLoop(t, p, func(c *conn) {
		if on, err := unix.GetsockoptInt(descriptorOf(c), unix.IPPROTO_TCP, unix.TCP_NODELAY); on == 0 || err != nil {
			t.Errorf("TCP_NODELAY is %d: %v", on, err)
		}
		if on, err := unix.GetsockoptInt(descriptorOf(c), unix.SOL_SOCKET, unix.SO_KEEPALIVE); on != 0 || err != nil {
			t.Errorf("SO_KEEPALIVE is %d: %v", on, err)
		}
	})
}

// Each loop gets connections, and a stop leaves no file open.
func TestLoopsShareAndClose(t *testing.T) {
	const loops, each = 3, 30
	service, log := newService(t)
	_ = startPort(t, "127.0.0.1:0").Stop(t.Context()) // the runtime has opened its own files now
	before := openFiles(t)
	p := New(service, Config{Listen: "127.0.0.1:0", Loops: loops, Log: log})
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	record, answer := stranger()
	for range loops * each {
		c := connect(t, p)
		mustSend(t, c, record)
		mustReceive(t, c, answer)
	}
	if n := countLoops(p); n != loops {
		t.Errorf("%d loops have connections, want %d", n, loops)
	}
	if err := p.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left := openFiles(t) - before - loops*each; left > 0 || p.Stats.Connections.Load() != 0 {
		t.Errorf("%d files and %d connections are left", left, p.Stats.Connections.Load())
	}
}

// A flood that arrives while the loop is busy has no more files open than the limit allows.
func TestFloodKeepsToFiles(t *testing.T) {
	const most, flood = 8, 300
	service, log := newService(t)
	p := New(service, Config{Listen: "127.0.0.1:0", Loops: 1, ConnectionsMax: most, Log: log})
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer p.Stop(t.Context())
	connect(t, p)
	onLoop(t, p, func(*conn) {
		for range flood {
			connect(t, p)
		}
		limitFiles(t, uint64(openFiles(t)+most)) // two in excess: the first connection, and the file that openFiles counts
	})
	proof.Until(t, "the flood is over", func() bool {
		return p.Stats.Accepted.Load() == 1+flood || p.Stats.AcceptErrors.Load() > 0
	})
	if n := p.Stats.AcceptErrors.Load(); n > 0 {
		t.Errorf("%d connections found no file", n)
	}
}

// limitFiles lowers the limit of open files, until restore is called or the test ends.
func limitFiles(t *testing.T, files uint64) (restore func()) {
	t.Helper()
	var before unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &before)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: files, Max: before.Max}); err != nil {
		t.Error(err)
	}
	restore = func() { _ = unix.Setrlimit(unix.RLIMIT_NOFILE, &before) }
	t.Cleanup(restore)
	return restore
}

// A loop whose accept fails starts again as soon as it can, keeps the port meanwhile, and leaves no file behind.
func TestFailedAccept(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	record, answer := stranger()
	other, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(other)
	_ = unix.SetsockoptInt(other, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	port := &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: p.Addr().(*net.TCPAddr).Port}
	before := openFiles(t)
	for range 3 {
		first, failed := connect(t, p), p.Stats.AcceptErrors.Load()
		var second net.Conn
		var restore func()
		onLoop(t, p, func(*conn) { second, restore = connect(t, p), limitFiles(t, 0) })
		proof.Until(t, "accept and a new start have failed", func() bool { return p.Stats.AcceptErrors.Load() >= failed+2 })
		if err := unix.Bind(other, port); !errors.Is(err, unix.EADDRINUSE) {
			t.Errorf("another server that binds the port gets %v, want that it is in use", err)
		}
		restore()
		if _, err := second.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
			t.Errorf("the connection that was not accepted gets %v, want a reset", err)
		}
		third := connect(t, p)
		mustSend(t, third, record)
		mustReceive(t, third, answer)
		_ = errors.Join(first.Close(), second.Close(), third.Close())
		proof.Until(t, "all files are closed", func() bool { return p.Stats.Connections.Load() == 0 && openFiles(t) <= before })
	}
	if len(p.Ended()) > 0 || countLoops(p) != 1 {
		t.Errorf("the port has %d errors and %d loops, want 0 and 1", len(p.Ended()), countLoops(p))
	}
}

// A loop that starts again with a single free file leaves no unserved listener behind.
// TestAllAddressesWithIPv6Only runs this with two addresses.
func TestAllAddressesAfterShortage(t *testing.T) {
	p := startPort(t, ":0")
	record, answer := stranger()
	address := fmt.Sprint("127.0.0.1:", p.Addr().(*net.TCPAddr).Port)
	dial := func() net.Conn {
		c, err := net.Dial("tcp4", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		_ = c.SetDeadline(time.Now().Add(10 * time.Second))
		return c
	}
	dial()
	var restore func()
	onLoop(t, p, func(*conn) {
		dial()
		restore = limitFiles(t, 0)
	})
	proof.Until(t, "accept and a new start have failed", func() bool { return p.Stats.AcceptErrors.Load() >= 2 })
	restore()
	lowestFree, err := unix.Dup(0)
	if err = errors.Join(err, unix.Close(lowestFree)); err != nil {
		t.Fatal(err)
	}
	restore, failed := limitFiles(t, uint64(lowestFree+1)), p.Stats.AcceptErrors.Load()
	proof.Until(t, "further starts have failed", func() bool { return p.Stats.AcceptErrors.Load() >= failed+2 })
	restore()
	proof.Until(t, "the loop serves again", func() bool {
		if c, err := net.Dial("tcp4", address); err == nil { // the duplicate of the old listener resets some
			t.Cleanup(func() { c.Close() })
		}
		return p.Stats.Connections.Load() > 0
	})
	for range 20 {
		c := dial()
		mustSend(t, c, record)
		mustReceive(t, c, answer)
	}
}

// Connections that wait together are accepted for one batch, up to a limit.
func TestBatchTakesBacklog(t *testing.T) {
	for waiting, want := range map[int]int{100: 100, 2 * acceptsMax: acceptsMax} {
		p := startPort(t, "127.0.0.1:0")
		d := attachDecider(t, p.service, p.log) // it does not run, so the loop stands still with its batch
		connect(t, p)
		var l *loop
		onLoop(t, p, func(c *conn) {
			for range waiting {
				connect(t, p)
			}
			l = c.loop
			addReport(c)
		})
		proof.Until(t, "the loop waits for its batch", l.waits.Load)
		if got := int(p.Stats.Accepted.Load()) - 1; got != want {
			t.Errorf("%d of %d connections were accepted for the batch, want %d", got, waiting, want)
		}
		go d.Run()
		proof.Until(t, "all are accepted", func() bool { return int(p.Stats.Accepted.Load()) == 1+waiting })
		_ = d.Stop()
	}
}

// With more loops than connections, each new one comes to a loop that has nothing to close.
func TestEmptyLoopAdmits(t *testing.T) { // [FLEET-2]
	const most = 4
	service, log := newService(t)
	p := New(service, Config{Listen: "127.0.0.1:0", Loops: 15, ConnectionsMax: most, Log: log})
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer p.Stop(t.Context())
	record, answer := stranger()
	for n := range int64(10 * most) {
		c := connect(t, p)
		mustSend(t, c, record)
		mustReceive(t, c, answer)
		proof.Until(t, "the limit holds", func() bool { return p.Stats.Connections.Load() == min(n+1, most) })
	}
}

// Connections that arrive before any loop has made room must not all count on the same place.
func TestLimitHoldsAfterSlowEvictions(t *testing.T) { // [FLEET-2]
	const most = 7
	service, log := newService(t)
	p := New(service, Config{Listen: "127.0.0.1:0", Loops: 15, ConnectionsMax: most, Log: log})
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer p.Stop(t.Context())
	record, answer := stranger()
	for range most {
		c := connect(t, p)
		mustSend(t, c, record)
		mustReceive(t, c, answer)
	}
	for round := range uint64(10) {
		held, release := context.WithCancel(t.Context())
		defer release()
		p.mu.Lock()
		for events, l := range p.loops {
			if l.connections.count.Load() > 0 {
				_ = events.Execute(taskFunc(func() { <-held.Done() }))
			}
		}
		p.mu.Unlock()
		for range most {
			connect(t, p)
		}
		time.Sleep(10 * time.Millisecond) // in which the other loops accept theirs
		release()
		proof.Until(t, "the limit holds", func() bool {
			return p.Stats.Accepted.Load() == (round+2)*most && p.Stats.Connections.Load() == most
		})
	}
}
