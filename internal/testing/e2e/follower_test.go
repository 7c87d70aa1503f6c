package e2e

import (
	"net/http"
	"testing"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
)

// Who makes a change on a node that does not lead sees it there at once. [HA-7]
func TestChangeShowsOnFollower(t *testing.T) {
	proof.Long(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	for i := range 60 {
		node := apiOf(t, cluster.Servers[i%3])
		set, shown := admin.Zone{Zone: []string{"Europe/Berlin", "Asia/Tokyo"}[i%2]}, admin.Zone{}
		if err := node.led(t.Context(), http.MethodPut, "server/zone", set, nil); err != nil {
			t.Fatal(err)
		}
		if err := node.call(t.Context(), http.MethodGet, "server/zone", nil, &shown); err != nil || shown != set {
			t.Fatalf("node %d after change %d shows %v, %v", i%3, i, shown, err)
		}
	}
}
