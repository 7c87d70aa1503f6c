package client_test

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// relay passes connections on to a server until it forgets them, as a firewall does, or the
// network that a device has left: nothing comes back, and nothing ends.
type relay struct {
	net.Listener
	forgets atomic.Bool // what is open
	taken   atomic.Int32
}

func newRelay(t *testing.T, to string) *relay {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &relay{Listener: l}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			device, err := l.Accept()
			if err != nil {
				return
			}
			r.taken.Add(1)
			server, err := net.Dial("tcp", to)
			if err != nil {
				device.Close()
				continue
			}
			forgotten := new(atomic.Bool)
			pass := func(from, to net.Conn) {
				b := make([]byte, 64<<10)
				for {
					n, err := from.Read(b)
					if r.forgets.CompareAndSwap(true, false) {
						forgotten.Store(true)
					}
					if err != nil {
						break
					}
					if !forgotten.Load() {
						_, _ = to.Write(b[:n])
					}
				}
				_, _ = io.Copy(io.Discard, from)
				from.Close()
				to.Close()
			}
			go pass(device, server)
			go pass(server, device)
		}
	}()
	return r
}

func (r *relay) address(a license.Address) license.Address {
	a.HostPort = r.Addr().String()
	return a
}

// A device that was in another network meanwhile reaches its server within the same call.
func TestForgottenConnection(t *testing.T) {
	proof.Slow(t)
	s := startServer()
	defer s.Close()
	r := newRelay(t, s.Main.Addr().String())
	c := clientWith(t, s, client.Options{Timeout: 10 * time.Second}, r.address(s.key.Addresses[0]))
	neverWaits(t, c)
	mustWork(t, c)
	r.forgets.Store(true)
	mustReport(t, c)
	if n := r.taken.Load(); n < 2 { // more, where the machine is busy
		t.Errorf("%d connection", n)
	}
}

// A program that begins asks where the one before was answered, and does not wait for
// addresses that lead nowhere.
func TestBeginsWhereItWasAnswered(t *testing.T) {
	proof.Slow(t)
	s := startServer()
	defer s.Close()
	silent, err := net.Listen("tcp", "127.0.0.1:0") // takes connections, and says nothing
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	var asked atomic.Int32
	go func() {
		for {
			c, err := silent.Accept()
			if err != nil {
				return
			}
			asked.Add(1)
			defer c.Close()
		}
	}()
	nowhere := s.key.Addresses[0]
	nowhere.HostPort = silent.Addr().String()
	o := client.Options{Timeout: 10 * time.Second}
	first := clientWith(t, s, o, nowhere, s.key.Addresses[0])
	mustWork(t, first)
	before := asked.Load()
	o.State = first.State()
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	mustWork(t, clientWith(t, s, o, nowhere, s.key.Addresses[0]))
	if before == 0 || asked.Load() != before {
		t.Errorf("the silent address was asked %d times, and %d times more by the next program", before, asked.Load()-before)
	}
}
