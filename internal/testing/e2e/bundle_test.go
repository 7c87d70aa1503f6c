package e2e

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/input"
	"muster/internal/testing/bundle"
	"muster/internal/testing/proof"
)

// largestBundle writes a file of certificates that is at the limit. The server's is the last one.
func largestBundle(t *testing.T, server *httptest.Server) string {
	own := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	path := filepath.Join(t.TempDir(), "bundle.pem")
	err := os.WriteFile(path, []byte(bundle.Of(t, input.PEMMax-len(own))+string(own)), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// untilAccepted repeats a command on a node, whose cluster may be without a leader for a moment.
func untilAccepted(t *testing.T, node *bench.Server, args ...string) {
	t.Helper()
	var r apiRun
	accepted := proof.Eventually(t.Context(), func() bool {
		r = runMuster(t, append(args, "--data", node.DataDir())...)
		return r.code == 0
	})
	if !accepted {
		t.Fatalf("%s: %s", strings.Join(args, " "), r.stderr)
	}
}

// The mail server and the webhook are stored in one object. With the largest bundle in both, it reaches another node,
// and survives that node's restart and restore.
func TestLargestBundlesAreKept(t *testing.T) {
	proof.Long(t)
	hook := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer hook.Close()
	_, port, _ := strings.Cut(hook.Listener.Addr().String(), ":")
	c, _ := startCrashCluster(t.Context(), t, crashServer(t, t.TempDir()), make([]bench.Place, 3))
	node, dir := c.Servers[1], t.TempDir()
	secret, backup := filepath.Join(dir, "secret"), filepath.Join(dir, "backup.tar.zst")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.WriteFile(secret, []byte("a secret of the operator"), 0o600))
	untilAccepted(t, node, "alerts", "mail", "set", "--host", "127.0.0.1", "--port", port,
		"--from", "a@example.com", "--to", "b@example.com", "--trust-ca", largestBundle(t, hook))
	untilAccepted(t, node, "alerts", "webhook", "set", hook.URL,
		"--secret-file", secret, "--trust-ca", largestBundle(t, hook))
	proof.Until(t, "the node has the webhook", func() bool {
		return strings.Contains(runMuster(t, "alerts", "show", "--data", node.DataDir()).stdout, hook.URL)
	})

	check(node.Stop(time.Minute))
	check(c.Restart(1))
	node = c.Servers[1]
	untilAccepted(t, node, "backup", backup)

	data, address := node.DataDir(), linesOf(t, node)
	c.Kill()
	mustMuster(t, "restore", backup, "--data", data, "--replace", "--yes", "--reason", "a test", "--vendor-key", node.VendorKey())
	mustMuster(t, "cluster", "recover", "--yes", "--data", data, "--name", "b", "--address", address, "--listen", address)
	check(c.Restart(1))
	untilAccepted(t, c.Servers[1], "alerts", "mail", "remove", "--yes")
	untilAccepted(t, c.Servers[1], "alerts", "test")
}
