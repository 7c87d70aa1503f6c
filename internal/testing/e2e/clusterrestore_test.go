package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license/ledger"
)

// A node of a cluster is restored from the same backup twice, and goes on alone each time. The audit and the next
// statement have all of it, though no device bears witness. [LEDG-3] [HA-10]
func TestRestoredNodeInStatements(t *testing.T) {
	proof.Slow(t)
	server := crashServer(t, t.TempDir())
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c, _ := startCrashCluster(ctx, t, server, make([]bench.Place, 1))
	node, dir := c.Servers[0], t.TempDir()
	data, address := node.DataDir(), linesOf(t, node)
	backup, file := filepath.Join(dir, "backup.tar.zst"), filepath.Join(dir, "statement.txt")
	mustMuster(t, "backup", backup, "--data", data)
	for _, reason := range []string{"the first disk", "the second disk"} {
		if err := os.RemoveAll(data + ".before-restore"); err != nil {
			t.Fatal(err)
		}
		if err := node.Stop(30 * time.Second); err != nil {
			t.Fatal(err)
		}
		said := mustMuster(t, "restore", backup, "--data", data, "--replace", "--reason", reason, "--vendor-key", node.VendorKey())
		if !strings.Contains(said, "muster cluster recover") {
			t.Errorf("got %q, want the next step, muster cluster recover", said)
		}
		mustMuster(t, "cluster", "recover", "--yes", "--data", data, "--name", "a", "--address", address, "--listen", address)
		if err := c.Restart(0); err != nil {
			t.Fatal(err)
		}
	}
	restores := func() (said string) {
		_ = os.Remove(file)
		if r := runMuster(t, "statement", "export", file, "--data", data); r.code != 0 { // it does not lead yet
			return r.stderr
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s, err := ledger.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range s.View(nil).Findings {
			said += f.Text + "\n"
		}
		return said
	}
	want := []string{`"the first disk"`, `"the second disk"`, "put back to this state 2 times"}
	said := ""
	// The node notes them some seconds after it leads.
	if !proof.Eventually(ctx, func() bool { said = restores(); return says(said, want) }) {
		t.Errorf("the statement says %q", said)
	}
	if audit := mustMuster(t, "audit", "list", "--data", data); strings.Count(audit, "server.restore") != 2 {
		t.Errorf("the audit log has %s", audit)
	}
}
