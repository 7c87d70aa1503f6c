//go:build linux

package front

import (
	"net"
	"testing"
)

// A wait for each connection would limit the port to one connection a beat.
func TestBacklogWaitsOnce(t *testing.T) {
	tcp, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	keep := func(c net.Conn, err error) {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
	}
	waits := 0
	l := &paced{TCPListener: tcp, wait: func() { waits++ }}
	for round, together := range []int{5, 1, 3} {
		for range together {
			keep(net.Dial("tcp", l.Addr().String()))
		}
		for range together {
			keep(l.Accept())
		}
		if waits != round+1 {
			t.Fatalf("%d groups of connections have waited %d times", round+1, waits)
		}
	}
}
