package e2e

import (
	"context"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
)

// oldEpoch is what nodes log when a device reports a later epoch.
const oldEpoch = "go on without this one, in epoch 2: this node no longer serves devices"

// scanner is a device that counts scans.
func scanner(t *testing.T, s *bench.Server) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{LicenseKey: s.Key, Vendor: s.Ring(), Timeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

var scans = bench.SeatAndScanUses("desktop")[1]

// scanned is how many scans a server counts.
func scanned(ctx context.Context, t *testing.T, s *bench.Server) (uses uint64) {
	t.Helper()
	items, err := s.Counts(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range items {
		uses += i.Usage.Uses
	}
	return uses
}

// body is what a server answers under a path, whatever the status.
func body(t *testing.T, s *bench.Server, path string) string {
	t.Helper()
	answer, err := getWithToken(t, s.URL+path, localToken(t, s.DataDir()))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Two of three nodes are lost, and the third one is recovered and serves a device. Then that one is down, and the
// others get power again: they have a majority, and only the device knows of the later epoch. Its next report ends their
// service, and counts once when the recovered node is back. [HA-10]
func TestReportEndsOldEpoch(t *testing.T) {
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
	c, err := bench.StartCluster(ctx, s.options, 3)
	s.do(err)
	t.Cleanup(c.Kill)
	s.do(apiOf(t, c.Servers[0]).led(ctx, http.MethodPut, "accounts/ops", map[string]string{"role": "admin", "password": storyPassword}, nil))
	device := scanner(t, c.Servers[0])
	_, err = device.CheckIn(ctx, scans)
	s.do(err)
	s.do(device.Report(ctx, client.Count{Count: 1}))
	recovered, old := c.Servers[0], c.Servers[1:]
	s.until("all nodes have the report", recovered, func(v *admin.ClusterStatus) bool {
		return len(v.Nodes) == 3 && v.Nodes[0].Behind+v.Nodes[1].Behind+v.Nodes[2].Behind == 0
	})
	old[0].Kill()
	old[1].Kill()
	recoverNode(t, c, 0)
	untilServed(ctx, t, []*bench.Server{recovered})
	_, err = device.CheckIn(ctx, scans)
	s.do(err)
	s.do(device.Report(ctx, client.Count{Count: 1}))

	recovered.Kill()
	s.do(c.Restart(1))
	s.do(c.Restart(2))
	untilServed(ctx, t, old)
	if err := device.Report(ctx, client.Count{Count: 1}); err == nil {
		t.Error("a node of the old epoch takes a report of a device that was served in the next one")
	}
	for _, node := range old {
		s.until("the old nodes know", node, func(v *admin.ClusterStatus) bool { return says(strings.Join(v.Problems, "\n"), []string{oldEpoch}) })
		if text := body(t, node, "/readyz"); !strings.Contains(text, oldEpoch) {
			t.Errorf("/readyz says %q", text)
		}
		if text := body(t, node, "/metrics"); !strings.Contains(text, "\nmuster_cluster_over 1\n") { // MusterClusterOver
			t.Error("no alert fires")
		}
		s.untilPortalSays("old epoch", node, []string{oldEpoch})
		if uses := scanned(ctx, t, node); uses != 1 {
			t.Errorf("an old node counts %d scans, and had 1", uses)
		}
	}
	if _, err := scanner(t, old[0]).CheckIn(ctx, scans); err == nil {
		t.Error("an old node serves a device that knows nothing of the new epoch")
	}

	s.do(c.Restart(0))
	untilServed(ctx, t, []*bench.Server{recovered})
	s.do(device.Report(ctx, client.Count{Count: 1})) // behind the one that waits
	if uses := scanned(ctx, t, recovered); uses != 4 {
		t.Errorf("the recovered node counts %d scans, 4 were made", uses)
	}
	s.until("the old node hears who goes on", old[0], func(v *admin.ClusterStatus) bool {
		return says(strings.Join(v.Problems, "\n"), []string{"node a at", "goes on without this one"})
	})
	file := filepath.Join(t.TempDir(), "uncounted.json")
	if out, err := command(t, old[0], "cluster", "export", file); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if out, err := command(t, recovered, "cluster", "import", file); err != nil || !strings.HasPrefix(out, "no use of node b") {
		t.Errorf("an old node has counted nothing alone, and the import says %q, %v", out, err)
	}
}

// untilServed waits until one of the nodes serves devices, and says which and after how long.
func untilServed(ctx context.Context, t *testing.T, nodes []*bench.Server) (node int, took time.Duration) {
	t.Helper()
	began := time.Now()
	serves := func() bool {
		node = slices.IndexFunc(nodes, func(s *bench.Server) bool { return isReady(ctx, s) })
		return node >= 0
	}
	if !proof.Eventually(ctx, serves) {
		t.Fatal("no node serves devices")
	}
	return node, time.Since(began)
}

func isReady(ctx context.Context, s *bench.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL+"/readyz", nil)
	if err != nil {
		return false
	}
	answer, err := noRedirects.Do(q)
	if err != nil {
		return false
	}
	_ = answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}
