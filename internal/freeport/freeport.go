// Package freeport finds ports for servers of tests and rehearsals that are started again, or by another
// process. A port that the system chose may belong to somebody's outgoing connection by then.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"muster/internal/errno"
)

// Ports from first on that systems do not give to outgoing connections: Linux begins at
// 32768 (net.ipv4.ip_local_port_range), others later. Browsers block some ports up to 10080
// (the "bad ports" of the Fetch standard).
const (
	first  = 10_100
	blocks = 220
	block  = 100
)

// A process has blocks of ports for itself: it listens on the first port of each until it ends. So no other process
// chooses a port whose server is down for a moment.
var own struct {
	sync.Mutex
	guards []net.Listener
	next   int // port to try
}

// Address is one of this machine's loopback interface whose port is free for TCP and UDP. No other call returns it.
func Address() (string, error) {
	own.Lock()
	defer own.Unlock()
	var last error
	for range 2 * block {
		if own.next%block == 0 {
			if err := begin(); err != nil {
				return "", errors.Join(err, last)
			}
		}
		address := fmt.Sprintf("127.0.0.1:%d", own.next)
		own.next++
		if last = try(address); last == nil {
			return address, nil
		}
	}
	return "", fmt.Errorf("no port of this machine is free for TCP and UDP: %w", last)
}

// begin takes another block.
func begin() (err error) {
	for range blocks {
		port := first + block*rand.IntN(blocks)
		guard, failed := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err = failed; err == nil {
			own.guards, own.next = append(own.guards, guard), port+1
			return nil
		}
	}
	return err
}

func try(address string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	p, err := net.ListenPacket("udp", address)
	if err != nil {
		return errors.Join(err, l.Close())
	}
	return errors.Join(l.Close(), p.Close())
}

// releaseTimeout is how long Retry waits for a port.
const releaseTimeout = 10 * time.Second

// Retry starts a server, and tries again while its port is in use. A child process keeps all sockets of its parent open
// between fork and exec, so a port that was just closed stays taken while another goroutine starts a program.
func Retry[Config, Server any](start func(Config) (Server, error), config Config) (Server, error) {
	deadline := time.Now().Add(releaseTimeout)
	for {
		server, err := start(config)
		if !errors.Is(err, errno.InUse) || time.Now().After(deadline) {
			return server, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// Listen opens a TCP port as [Retry] does.
func Listen(address string) (net.Listener, error) {
	return Retry(func(address string) (net.Listener, error) { return net.Listen("tcp", address) }, address)
}

// Must is Address for tests.
func Must(t interface {
	Helper()
	Fatal(...any)
}) string {
	t.Helper()
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
