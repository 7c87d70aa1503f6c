package e2e

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
)

// fork starts a cluster whose first node has diverged: another one was off, and the third was restored from a snapshot.
// All have 1 use, the first 20 more, and the others 100 more. report reports further uses. meanwhile is called before the
// last uses of each side, with the nodes that run.
func (s *clusterStory) fork(meanwhile func(*bench.Cluster, ...*bench.Server)) (c *bench.Cluster, report func(uint32)) {
	s.Helper()
	o := s.options
	o.Dir = s.TempDir()
	c, err := bench.StartCluster(s.ctx, o, 3)
	s.do(err)
	s.Cleanup(c.Kill)
	keeper, restored, away := c.Servers[0], c.Servers[1], c.Servers[2]
	s.withAccount(keeper)
	device := scanner(s.T, keeper)
	_, err = device.CheckIn(s.ctx, scans)
	s.do(err)
	report = func(n uint32) {
		s.Helper()
		s.do(device.Report(s.ctx, client.Count{Count: n}))
	}
	report(1)
	proof.Until(s.T, "all have the use", func() bool {
		return scanned(s.ctx, s.T, restored) == 1 && scanned(s.ctx, s.T, away) == 1
	})
	away.Kill() // it does not meet the other one again, and can't tell that its state is old
	restored.Kill()
	snapshot := filepath.Join(s.TempDir(), "snapshot")
	s.do(errors.Join(os.CopyFS(snapshot, os.DirFS(restored.DataDir())), c.Restart(1)))
	report(10)
	meanwhile(c, keeper, restored)
	report(10)
	keeper.Kill()
	restored.Kill()
	s.do(errors.Join(os.RemoveAll(restored.DataDir()), os.Rename(snapshot, restored.DataDir()), c.Restart(1), c.Restart(2)))
	report(60)
	leader := c.Leader(s.ctx)
	s.do(errors.Join(c.Servers[leader].Stop(30*time.Second), c.Restart(leader))) // one more election
	meanwhile(c, restored, away)
	report(40)
	time.Sleep(2 * time.Second) // until their queues drop the election's messages, with which the keeper would end the term
	s.do(c.Restart(0))
	return c, report
}

// cluster runs "muster cluster" on a node.
func (s *clusterStory) cluster(node *bench.Server, args ...string) string {
	s.Helper()
	return mustMuster(s.T, append([]string{"cluster", "--data", node.DataDir()}, args...)...)
}

// carryOver brings the uses of some nodes to another one. Each file is imported twice.
func (s *clusterStory) carryOver(to *bench.Server, from ...*bench.Server) {
	s.Helper()
	for _, node := range from {
		file := filepath.Join(s.TempDir(), "uncounted.json")
		s.cluster(node, "export", file)
		s.cluster(to, "import", file)
		if said := s.cluster(to, "import", file); !strings.Contains(said, "no use of node") {
			s.Errorf("the second import says %q, want that nothing was missing", said)
		}
	}
}

// A node has the only copy of some uses. Each way of the manual ends with all uses, counted once. [HA-10] [HA-12]
func TestOnlyCopyOfUses(t *testing.T) {
	proof.Long(t)
	for way, goOn := range map[string]func(*clusterStory, *bench.Cluster){
		"promote": func(s *clusterStory, c *bench.Cluster) {
			s.cluster(c.Servers[0], "promote", "--yes")
			if said := s.cluster(c.Servers[0], "status"); !strings.Contains(said, "node a serves devices") {
				s.Errorf("right after the promotion, its status is %q, want that it serves", said)
			}
		},
		"recover while the others are off": func(s *clusterStory, c *bench.Cluster) {
			c.Kill()
			recoverNode(s.T, c, 0)
			s.do(errors.Join(c.Restart(1), c.Restart(2)))
		},
		"import": nil,
	} {
		t.Run(way, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
			c, report := s.fork(func(*bench.Cluster, ...*bench.Server) {})
			keeper, others := c.Servers[0], c.Servers[1:]
			for _, node := range c.Servers {
				s.untilSays(node, "node a has confirmed changes that its cluster lacks")
			}
			said := runMuster(t, "cluster", "invite", "--data", keeper.DataDir()).stderr
			if !strings.Contains(said, "has diverged") {
				t.Errorf("a change on the diverged node: %q, want its reason", said)
			}
			winner, losers := c.Servers[c.Leader(ctx)], []*bench.Server{keeper}
			if goOn != nil {
				goOn(s, c)
				winner, losers = keeper, others
				for _, other := range others {
					s.untilSays(other, "node a at", "goes on without this one")
				}
			}
			report(1000)
			s.carryOver(winner, losers...)
			if uses := scanned(ctx, t, winner); uses != 1121 {
				t.Errorf("%d uses are counted, 1121 were acknowledged", uses)
			}
		})
	}
}
