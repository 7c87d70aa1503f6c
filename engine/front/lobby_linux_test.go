//go:build !packagenet

package front

import (
	"bytes"
	"context"
	"io"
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

func connect(t *testing.T, p *Port) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", p.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	return c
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
	l, done := p.tcp.(*gnetSockets).entrance.lobbies[0], make(chan struct{})
	err := l.events.Execute(taskFunc(func() {
		defer close(done)
		f(l.loop.connections.list[0])
	}))
	if err != nil {
		t.Fatal(err)
	}
	<-done
}

func inLobby(t *testing.T, p *Port) (in bool) {
	t.Helper()
	onLoop(t, p, func(c *conn) { _, in = c.wire.(*guest) })
	return in
}

// A connection that keeps sending moves to gnet, but not in the middle of a record.
func TestBusyConnectionLeavesLobby(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	c := connect(t, p)
	record, answer := stranger()
	head, tail := record[:7], record[7:]
	mustSend(t, c, head)
	for range 2 * guestReads {
		mustSend(t, c, slices.Concat(tail, head))
		mustReceive(t, c, answer)
	}
	if !inLobby(t, p) {
		t.Error("the connection has moved with half a record")
	}
	mustSend(t, c, tail)
	mustReceive(t, c, answer)
	proof.Until(t, "the connection has moved", func() bool { return !inLobby(t, p) })
	mustSend(t, c, record)
	mustReceive(t, c, answer)
	_ = c.Close()
	proof.Until(t, "the connection is closed", func() bool { return p.Stats.Connections.Load() == 0 })
}

// Answers that the socket does not take at once arrive whole, in the lobby and over a move.
func TestUnsentAnswersArrive(t *testing.T) {
	for name, move := range map[string]bool{"in the lobby": false, "over a move": true} {
		t.Run(name, func(t *testing.T) {
			p := startPort(t, "127.0.0.1:0")
			c := connect(t, p)
			answers := make([]byte, outboundMax/2)
			for i := range answers {
				answers[i] = byte(i % 251)
			}
			onLoop(t, p, func(c *conn) {
				if err := unix.SetsockoptInt(c.fd, unix.SOL_SOCKET, unix.SO_SNDBUF, 32<<10); err != nil {
					t.Error(err)
				}
				c.write(answers[:len(answers)-100])
				if c.unread == 0 {
					t.Error("the socket took everything")
				}
				if move {
					c.wire.(*guest).move()
				}
				c.write(answers[len(answers)-100:])
			})
			mustReceive(t, c, answers)
			if inLobby(t, p) == move {
				t.Errorf("in the lobby: %v", move)
			}
		})
	}
}

// An answer does not wait for the acknowledgment of the one before.
func TestGuestsSendAtOnce(t *testing.T) {
	p := startPort(t, "127.0.0.1:0")
	connect(t, p)
	onLoop(t, p, func(c *conn) {
		if on, err := unix.GetsockoptInt(c.fd, unix.IPPROTO_TCP, unix.TCP_NODELAY); on == 0 || err != nil {
			t.Errorf("TCP_NODELAY is %d: %v", on, err)
		}
	})
}

// Each loop gets its share of the connections, and a stop leaves no file open.
func TestLobbiesShareAndClose(t *testing.T) {
	files := func() int {
		list, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(list)
	}
	const loops, each = 3, 4
	service, log := newService(t)
	_ = startPort(t, "127.0.0.1:0").Stop(t.Context()) // the runtime has opened its own files now
	before := files()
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
	for i, l := range p.tcp.(*gnetSockets).entrance.lobbies {
		if n := l.connections(); n != each {
			t.Errorf("loop %d has %d connections, want %d", i, n, each)
		}
	}
	if err := p.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left := files() - before - loops*each; left > 0 || p.Stats.Connections.Load() != 0 {
		t.Errorf("%d files and %d connections are left", left, p.Stats.Connections.Load())
	}
}
