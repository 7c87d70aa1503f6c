package e2e

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
)

// deleteData lets some nodes purge their files, which releases their journals.
func (s *clusterStory) deleteData(c *bench.Cluster, running ...*bench.Server) {
	s.Helper()
	var state admin.ErasureState
	proof.Until(s.T, "the leader erases", func() bool {
		return apiOf(s.T, running[0]).call(s.ctx, "POST", "projects/Demo/erase", admin.NewErasure{Name: "Demo"}, &state) == nil
	})
	for _, node := range running {
		proof.Until(s.T, "a node has purged its files", func() bool {
			var own admin.ErasureList
			return apiOf(s.T, node).call(s.ctx, "GET", "erasures", nil, &own) == nil && own.PurgedThrough >= state.Last
		})
	}
}

// Both sides delete data, and the leader changes 70 times. The import is exact all the same. One that may lack uses
// needs consent. [HA-12] [OPS-10]
func TestOnlyCopyOfUsesAtTheLimits(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
	c, _ := s.fork(func(c *bench.Cluster, running ...*bench.Server) {
		for n := 0; n < 70 && running[0] != c.Servers[0]; n++ {
			next := 1 + n%2
			proof.Until(t, "the other node leads", func() bool {
				_, err := command(t, c.Servers[next], "cluster", "transfer", bench.NodeName(next))
				return err == nil || c.Leader(ctx) == next
			})
		}
		s.deleteData(c, running...)
	})
	keeper, leader := c.Servers[0], c.Servers[c.Leader(ctx)]
	s.untilSays(keeper, "node a has confirmed changes that its cluster lacks")

	file := filepath.Join(t.TempDir(), "partial.json")
	s.cluster(keeper, "export", file)
	s.do(os.WriteFile(file, bytes.Replace([]byte(readFile(t, file)), []byte("{"), []byte(`{"partial":true,`), 1), 0o600))
	out, err := command(t, leader, "cluster", "import", file)
	if uses := scanned(ctx, t, leader); err == nil || !strings.Contains(out, "add --yes") || uses != 101 {
		t.Errorf("an incomplete file: %v, %q, and %d uses; want a refusal, and 101", err, out, uses)
	}
	keyboard, terminal := proof.Terminal(t)
	_, _ = keyboard.WriteString("n\n")
	typed := exec.CommandContext(ctx, built(t), "cluster", "import", file, "--data", leader.DataDir())
	typed.Stdin, typed.SysProcAttr = terminal, &syscall.SysProcAttr{Setsid: true, Setctty: true}
	screen, _ := typed.CombinedOutput()
	if uses := scanned(ctx, t, leader); !bytes.Contains(screen, []byte("[y/N]")) || uses != 101 {
		t.Errorf("at a prompt, with the answer no: %q, and %d uses; want a question, and 101", screen, uses)
	}
	out, err = command(t, leader, "cluster", "import", file, "--yes")
	if err != nil || !strings.Contains(out, "may lack uses of node a") || !strings.Contains(out, "20 uses of node a") {
		t.Errorf("with consent: %v, %q; want 20 uses, and the reason", err, out)
	}
	s.carryOver(leader, keeper)
	if uses := scanned(ctx, t, leader); uses != 121 {
		t.Errorf("%d uses are counted, 121 were acknowledged", uses)
	}
}
