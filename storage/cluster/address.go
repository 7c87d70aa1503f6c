package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A node is misplaced if it takes part while no other node reaches it at its listed address. Its port may be closed in
// one direction, its name may lead to an old address, or it is a copy on another machine. The others can't tell which,
// so it votes. But devices may not find it, so it leads only if no other node can. And it gives its place up to a
// process with the same key that does answer at the address.

// Misplaced says whether this node is misplaced.
func (l *Connections) Misplaced() (misplaced bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for e := range l.open {
		if e.direct.Load() {
			return false
		}
		misplaced = misplaced || e.run != 0
	}
	return misplaced
}

// holdsBack says whether a misplaced node keeps a request for votes to itself. It leaves out its first attempt, so that
// every other node has tried before it.
func (r *Raft) holdsBack(m *pb.Message) bool {
	return m.GetType() == pb.MsgPreVote && !r.outdated.is && r.silent < electionTicks && r.misplaced()
}

func (r *Raft) misplaced() bool { return r.config.Misplaced != nil && r.config.Misplaced() }

// identifyTime bounds the question which process answers at an address. A hello waits for it, within helloTime.
const identifyTime = 2 * time.Second

// runAtAddress is the start of the process that answers at a node's listed address, 0 if none does.
func (l *Connections) runAtAddress(ctx context.Context, node Peer) int64 {
	ctx, cancel := context.WithTimeout(ctx, identifyTime)
	defer cancel()
	c, _, err := dial(ctx, node, nil, l.cert, ForRaft)
	if err != nil {
		return 0
	}
	context.AfterFunc(ctx, func() { _ = c.Close() })
	answer, _ := introduce(c, hello{Run: l.config.Starts.Latest(), Asks: true, Identify: true})
	return answer.Run
}

// Claim repeats [Introduce] for a process that was refused, and listens meanwhile. It says whether the others accept
// the process now, because they have found it at the node's address.
func Claim(ctx context.Context, listen string, seed []byte, starts Starts, others []Peer) bool {
	cert, key, err := certificate(seed)
	if err != nil {
		return false
	}
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		return false
	}
	defer listener.Close()
	go func() {
		for {
			raw, err := listener.Accept()
			if err != nil {
				return
			}
			go identify(ctx, raw, key, serverConfig(cert), starts.Latest())
		}
	}()
	_, err = Introduce(ctx, seed, starts, others)
	return err == nil
}

// identify answers the question which process this is, and nothing else.
func identify(ctx context.Context, raw net.Conn, own Key, config *tls.Config, run int64) {
	defer raw.Close()
	c, err := agree(ctx, raw, own, config)
	if err != nil {
		return
	}
	_ = c.SetDeadline(time.Now().Add(identifyTime)) // it fails only on a closed connection
	h, err := hearHello(c)
	if err == nil && h.Identify {
		_ = sayHello(c, hello{Run: run}) // without the answer, this process is refused
	}
}

// endDetour closes a connection to another address than the listed one, once the same process answers there too. The
// next connection shows the node that it is no longer misplaced.
func (l *Connections) endDetour(ctx context.Context, c *tls.Conn, node Peer, run int64) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(lookAgain):
		}
		if l.runAtAddress(ctx, node) == run {
			_ = c.Close()
			return
		}
	}
}

// errCopyNeeded refuses the process at a node's address for now. It runs on, and connects again.
var errCopyNeeded = errors.New("a copy of the node takes part, and there is no majority without it")

// choose decides between two live processes with the key of a node: the present one, and the next one, which has
// said hello. If the next one wins, the present one loses its connections, and is refused when it connects again.
func (l *Connections) choose(node Peer, present, next *end, h hello) error {
	listed := l.runAtAddress(l.quit, node)
	refused := Copy{Node: node.ID, From: next.host(), Runs: present.host()}
	switch {
	case listed == 0 || listed != h.Run:
		l.config.Copy(refused)
		return RunsError{refused.Runs}
	case h.Asks: // it may start, and comes back
		return nil
	case l.config.Needs(node.ID, l.connected()): // the next one is outdated, and could not vote
		refused.Waits = true
		l.config.Copy(refused)
		return errCopyNeeded
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for e := range l.open {
		if e.key == node.Key && e.run == present.run {
			go e.Close() // TLS may wait to say goodbye
		}
	}
	return nil
}

// Copy is a process with the key of a node that was refused, since another one takes part.
type Copy struct {
	Node uint64 `json:"node"`
	From string `json:"from"` // its host
	Runs string `json:"runs"` // the host of the other one
	// Waits says that it answers at the node's address, and gets the place once there is a majority without the node.
	Waits bool `json:"waits,omitempty"`
}

// connected lists the nodes that this one has a connection for Raft with.
func (l *Connections) connected() (ids []uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, p := range l.peers {
		if p.others.up.Load() || l.back[id] != nil {
			ids = append(ids, id)
		}
	}
	return ids
}
