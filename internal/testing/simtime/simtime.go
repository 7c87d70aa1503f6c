// Package simtime lets applications in simulated time talk to a real server.
package simtime

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"muster/client"
	"muster/internal/machine"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// Test is [synctest.Test] with a simulated boot clock. It must not run in parallel.
func Test(t *testing.T, test func(*testing.T)) {
	defer func(real func() time.Duration) { machine.BootClock = real }(machine.BootClock)
	synctest.Test(t, func(t *testing.T) {
		began, boot := time.Now(), machine.BootClock()
		machine.BootClock = func() time.Duration { return boot + time.Since(began) }
		test(t)
	})
}

// Link leads from simulated time to a server, whose clock it moves along.
type Link struct {
	Server *testserver.Server
	Key    license.LicenseKey

	// The server's goroutines live outside the simulation, so all calls to it run there.
	calls chan func()
	done  chan struct{}
}

// NewLink starts a server with one license item. Call it outside of [Test].
func NewLink(t *testing.T, item []license.Field) *Link {
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	l := &Link{Server: s, calls: make(chan func()), done: make(chan struct{})}
	t.Cleanup(func() {
		close(l.calls)
		s.Close()
	})
	if l.Key, err = s.License(item); err != nil {
		t.Fatal(err)
	}
	go func() {
		for call := range l.calls {
			call()
			l.done <- struct{}{}
		}
	}()
	return l
}

// Exchange is for [client.Options].
func (l *Link) Exchange(_ context.Context, r *protocol.Request) (answer *protocol.Answer, err error) {
	now := time.Now()
	l.calls <- func() { answer, err = l.ask(now, r) }
	<-l.done
	return answer, err
}

func (l *Link) ask(now time.Time, r *protocol.Request) (answer *protocol.Answer, err error) {
	if err := l.Server.Step(max(0, now.Sub(l.Server.Now()))); err != nil {
		return nil, err
	}
	conn, err := client.Dial(context.Background(), l.Key, r.UUID, client.Ticket{})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.Write(r); err != nil {
		return nil, err
	}
	err = conn.Read(func(a *protocol.Answer) { answer = new(*a) })
	return answer, err
}
