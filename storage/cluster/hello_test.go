package cluster

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

// A node whose data directory was put back to an older state takes no part until it has noted that, also when the other
// node connects first. [HA-1]
func TestOutdatedNodeNotesThatFirst(t *testing.T) {
	t.Parallel()
	var full atomic.Bool // the disk of the outdated node
	full.Store(true)
	seeds, got, asked := [2][]byte{NewSeed(), NewSeed()}, make(chan string, 1000), make(chan int64, 1000)
	listen := func(c ConnectionsConfig) *Connections {
		t.Helper()
		c.Listen, c.Log, c.Meet = "127.0.0.1:0", slog.New(slog.DiscardHandler), func(map[Key]int64) {}
		c.Receive, c.Lost, c.Ended = func(m []byte) { got <- string(m) }, func(uint64) {}, func(uint64) {}
		l, err := Listen(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Close)
		return l
	}
	other := listen(ConnectionsConfig{Seed: seeds[0], Starts: Starts{3}, Met: map[Key]int64{KeyOf(seeds[1]): 5}})
	node := listen(ConnectionsConfig{Seed: seeds[1], Starts: Starts{1, 9}, Outdated: func(lacks int64, _ string) error {
		asked <- lacks
		if full.Load() {
			return errors.New("the disk is full")
		}
		return nil
	}})
	node.Know([]Peer{{ID: 1, Address: "127.0.0.1:1", Key: KeyOf(seeds[0])}}) // not yet
	other.Know([]Peer{{ID: 2, Address: node.Addr().String(), Key: KeyOf(seeds[1])}})
	time.Sleep(time.Second)
	node.Know([]Peer{{ID: 1, Address: other.Addr().String(), Key: KeyOf(seeds[0])}})
	for range 4 { // each time that it connects, until it has noted that
		if lacks := <-asked; lacks != 5 {
			t.Fatalf("it lacks start %d", lacks)
		}
		node.Send(1, false, []byte("vote"))
		other.Send(2, false, []byte("vote"))
	}
	if len(got) > 0 {
		t.Error("an outdated node takes part before it has noted that")
	}
	full.Store(false)
	for sent := time.NewTicker(10 * time.Millisecond); len(got) == 0; <-sent.C {
		node.Send(1, false, []byte("acknowledged"))
	}
	if starts := node.hello().Starts; !slices.Equal(starts, Starts{1, 5, 9}) {
		t.Errorf("it has the starts %v", starts)
	}
}

// A node that is reached at another address than its listed one is misplaced, until that address leads to it. [HA-9]
func TestDetourEnds(t *testing.T) {
	proof.Slow(t)
	t.Parallel()
	seeds := [2][]byte{NewSeed(), NewSeed()}
	node, other := echoing(t, seeds[0], 1), echoing(t, seeds[1], 2)
	listed := freeport.Must(t)
	other.Know([]Peer{{ID: 1, Address: node.Addr().String(), Key: KeyOf(seeds[0])}})
	other.Know([]Peer{{ID: 1, Address: listed, Key: KeyOf(seeds[0])}})
	node.Know([]Peer{{ID: 2, Address: freeport.Must(t), Key: KeyOf(seeds[1])}})
	proof.Until(t, "the node is misplaced", node.Misplaced)
	port, err := net.Listen("tcp", listed)
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	go func() {
		for {
			c, err := port.Accept()
			if err != nil {
				return
			}
			go node.greet(c, serverConfig(node.cert))
		}
	}()
	proof.Until(t, "the node is reached at its address", func() bool {
		return len(node.connected()) > 0 && !node.Misplaced()
	})
}
