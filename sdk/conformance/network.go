package main

import (
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"muster/license"
)

// network stands between devices and the server. It loses requests and answers, doubles and
// delays them, and cuts connections.
type network struct {
	mu       sync.Mutex
	random   *rand.Rand
	bad      float64 // the share of messages that something happens to, 0 to 1
	down     bool    // no message gets through
	deaf     bool    // no answer gets through
	connects map[net.Conn]bool
	sent     int // messages of devices

	breaksIn int           // pieces of requests and answers until the one that is lost; 0: none is
	broken   chan struct{} // closed when it was

	nextLag, laterLag time.Duration // of answers

	listeners []net.Listener
	addresses []license.Address
}

// fate is what happens to a message from a device.
type fate int

const (
	arrives fate = iota
	late
	lost     // with its connection
	doubled  // all of the connection is repeated on another one
	unheard  // the answer is lost, with the connection
	fateLast = unheard
)

// portsEach is how many ways lead to each address of the server: a device whose connection
// was cut takes the next one without a wait.
const portsEach = 4

// openNetwork makes ways to each of a server's addresses.
func openNetwork(to []license.Address, seed uint64) (*network, error) {
	n := &network{random: rand.New(rand.NewPCG(seed, 1)), connects: map[net.Conn]bool{}}
	for _, a := range to {
		for range portsEach {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				n.close()
				return nil, err
			}
			n.listeners = append(n.listeners, l)
			go n.serve(l, a.HostPort)
			a := a
			a.HostPort = l.Addr().String()
			n.addresses = append(n.addresses, a)
		}
	}
	return n, nil
}

// set changes how bad the network is. Nobody gets through a network that is down.
func (n *network) set(bad float64, down bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.bad, n.down = bad, down
	if down {
		for c := range n.connects {
			c.Close()
		}
	}
}

// loseAnswers lets all further messages arrive, and loses their answers.
func (n *network) loseAnswers() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deaf = true
}

// breakAt loses the nth piece from now on, of a request or an answer, and takes the network down. With 0, none is lost.
func (n *network) breakAt(nth int) (broken <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.breaksIn, n.broken = nth, make(chan struct{})
	return n.broken
}

// breaks counts a piece, and says whether it is the one to lose.
func (n *network) breaks() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.breaksIn == 0 {
		return false
	}
	n.breaksIn--
	if n.breaksIn > 0 {
		return false
	}
	n.down = true
	close(n.broken)
	return true
}

// setLag delays the next answer, and all later ones.
func (n *network) setLag(next, later time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nextLag, n.laterLag = next, later
}

// messages counts those that devices have sent.
func (n *network) messages() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent
}

func (n *network) takeLag() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	lag := n.nextLag
	n.nextLag = n.laterLag
	return lag
}

func (n *network) serve(l net.Listener, to string) {
	for {
		device, err := l.Accept()
		if err != nil {
			return
		}
		go n.carry(device, to)
	}
}

// carry carries one connection.
func (n *network) carry(device net.Conn, to string) {
	defer device.Close()
	if !n.enter(device) {
		return
	}
	defer n.leave(device)
	server, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer server.Close()
	deaf := make(chan struct{}) // once it is closed, no answer gets through
	go n.answers(device, server, deaf)

	var all []byte
	for buffer := make([]byte, 64<<10); ; {
		count, err := device.Read(buffer)
		if err != nil || n.breaks() {
			return
		}
		all = append(all, buffer[:count]...)
		what, wait := n.draw()
		switch what {
		case lost:
			return
		case late:
			time.Sleep(wait)
		case doubled:
			go repeat(all, to)
		case unheard:
			close(deaf)
		}
		if _, err := server.Write(buffer[:count]); err != nil {
			return
		}
		if what == unheard {
			time.Sleep(wait) // the server decides
			return
		}
	}
}

func (n *network) enter(c net.Conn) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.connects[c] = true
	return !n.down
}

func (n *network) leave(c net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.connects, c)
}

func (n *network) draw() (fate, time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent++
	if n.deaf {
		return unheard, 10 * time.Millisecond
	}
	if n.random.Float64() >= n.bad {
		return arrives, 0
	}
	return 1 + fate(n.random.IntN(int(fateLast))), time.Duration(1+n.random.IntN(10)) * time.Millisecond
}

// answers carries what the server says.
func (n *network) answers(device, server net.Conn, deaf chan struct{}) {
	defer device.Close()
	for buffer := make([]byte, 64<<10); ; {
		count, err := server.Read(buffer)
		select {
		case <-deaf:
			return
		default:
		}
		if err != nil || n.breaks() {
			return
		}
		time.Sleep(n.takeLag())
		if _, err := device.Write(buffer[:count]); err != nil {
			return
		}
	}
}

// repeat says again what a device has said.
func repeat(all []byte, to string) {
	server, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer server.Close()
	_ = server.SetDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := server.Write(all); err == nil {
		_, _ = io.Copy(io.Discard, server)
	}
}

func (n *network) close() {
	for _, l := range n.listeners {
		l.Close()
	}
	n.set(0, true)
}
