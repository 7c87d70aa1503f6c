package e2e

import (
	"context"
	"net/http"
	"testing"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
)

// The node that leads is removed by way of another one: it hands over, passes the answer on, and ends. [HA-7]
func TestRemoveLeaderByAnother(t *testing.T) {
	proof.Long(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	s := &clusterStory{T: t, ctx: ctx, options: crashServer(t, t.TempDir())}
	c, err := bench.StartCluster(ctx, s.options, 3)
	s.do(err)
	t.Cleanup(c.Kill)
	leader, _ := untilServed(ctx, t, c.Servers)
	other := c.Servers[(leader+1)%3]
	s.do(apiOf(t, other).call(ctx, http.MethodDelete, "cluster/nodes/"+bench.NodeName(leader), nil, nil))
	s.until("two nodes are left, and one leads", other, func(v *admin.ClusterStatus) bool { return v.Leader != "" && len(v.Nodes) == 2 })
}
