package replica_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"muster/engine/catalog"
	"muster/internal/testing/proof"
	"muster/server"
	"muster/server/replica"
	"muster/storage/cluster"
)

// The answers of released nodes to GET /node, as far as they matter. Package released has tests with the real 1.3.0.
const (
	node12   = `{"version":"1.2.0","release":7}`
	leader12 = `{"version":"1.2.0","release":7,"leads":true}`
	node13   = `{"version":"1.3.0","release":8}`
)

// releasedNode imitates a node up to 1.3, which names no level when it connects.
type releasedNode struct {
	*cluster.Connections
	asked, messages atomic.Int32
}

// replaceBy stops a node, and answers at its address with its key.
func (m *member) replaceBy(info string) *releasedNode {
	m.t.Helper()
	m.end()
	var file struct {
		Seed   []byte
		Starts cluster.Starts
		Peers  []cluster.Peer
	}
	text, err := os.ReadFile(filepath.Join(m.config.Data, replica.File))
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	n, end := &releasedNode{}, func(_ cluster.Peer, c net.Conn) { _ = c.Close() }
	n.Connections, err = cluster.Listen(cluster.ConnectionsConfig{
		Listen: m.cluster.Listen, Seed: file.Seed, Starts: file.Starts, Log: slog.New(slog.DiscardHandler),
		Receive: func([]byte) { n.messages.Add(1) }, Lost: func(uint64) {}, Ended: func(uint64) {},
		Meet: func(map[cluster.Key]int64) {}, State: end, Join: end,
		Admin: func(_ cluster.Peer, c net.Conn) {
			defer c.Close()
			if _, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
				n.asked.Add(1)
				_, _ = fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(info), info)
			}
		},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(n.Close)
	n.Know(file.Peers)
	return n
}

func TestOlderNodeTakesNoPart(t *testing.T) { // [HA-13]
	t.Parallel()
	all := startThree(t)
	last := without(all, leaderOf(t, all))[0]
	others := without(all, last)
	old := last.replaceBy(node12)
	proof.Until(t, "it has been refused many times", func() bool { return old.asked.Load() > 40 })
	leader := tell(t, others, "beside an old node")
	if n := old.messages.Load(); n > 0 {
		t.Errorf("it got %d messages, want none", n)
	}
	status := leader.node().Replica.Status(t.Context())
	remedy := func(p string) bool {
		return strings.Contains(p, "node "+last.name+" runs muster 1.2.0") && strings.Contains(p, "until you upgrade it")
	}
	if status.Survives != 0 || !slices.ContainsFunc(status.Problems, remedy) {
		t.Errorf("%d nodes may fail, and the problems are %q; want none, and the remedy", status.Survives, status.Problems)
	}
	follower := without(others, leader)[0]
	follower.end()
	follower.start() // the old node keeps no other one from starting

	old.Close()
	upgraded := last.replaceBy(node13)
	proof.Until(t, "a node of the last release gets messages", func() bool { return upgraded.messages.Load() > 0 })
}

func TestNoStartBesideAnOlderLeader(t *testing.T) { // [HA-13]
	t.Parallel()
	all := startThree(t)
	all[1].end()
	all[2].end()
	old := all[0].replaceBy(leader12)
	s, err := server.Open(all[1].config)
	if err == nil {
		_ = s.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "runs muster 1.2.0") || !strings.Contains(err.Error(), "or stop all nodes") {
		t.Fatalf("got %v, want a refusal with the remedy", err)
	}
	old.Close()
	for _, m := range all {
		m.start()
	}
	tell(t, all, "after the remedy")
}

func TestOlderNodeCantJoin(t *testing.T) { // [HA-13]
	t.Parallel()
	r := leaderOf(t, startThree(t)).node().Replica
	for _, level := range []catalog.Level{0, catalog.OldestLevel - 1} {
		if err := r.MayJoin(level); err == nil || !strings.Contains(err.Error(), "node d runs an older muster") {
			t.Errorf("level %d: got %v, want a refusal", level, err)
		}
	}
	if err := r.MayJoin(catalog.OwnLevel); err != nil {
		t.Error(err)
	}
}
