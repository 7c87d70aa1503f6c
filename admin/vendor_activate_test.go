package admin

import (
	"context"
	"slices"
	"strings"
	"testing"

	"muster/admin/vendorapi"
	"muster/license"
)

// nodes is a cluster as far as its status goes.
type nodes struct {
	noCluster
	list []NodeStatus
}

func (n *nodes) Status(context.Context) ClusterStatus { return ClusterStatus{Nodes: n.list} }

// With hardware binding, a license has to name each node that may serve. [LINK-1]
func TestActivationNamesAllNodes(t *testing.T) {
	own, other, foreign := license.UUID{1}, license.UUID{2}, license.UUID{3}
	cluster := &nodes{list: []NodeStatus{{Server: other.String()}, {Server: own.String()}, {Role: NodeWitness}}}
	a := &activations{shared: &shared{Config: Config{ID: own, Mode: license.BindHardware, Cluster: cluster}}}
	for name, c := range map[string]struct{ before, want []license.UUID }{
		"new":            {nil, []license.UUID{own, other}},
		"a further node": {[]license.UUID{own}, []license.UUID{own, other}},
		"moved":          {[]license.UUID{foreign}, []license.UUID{own, other}},
		"named already":  {[]license.UUID{foreign, other, own}, []license.UUID{foreign, other, own}},
	} {
		got, err := a.serversFor(t.Context(), &vendorapi.License{Servers: c.before})
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	cluster.list = append(cluster.list, NodeStatus{Name: "c"})
	if _, err := a.serversFor(t.Context(), &vendorapi.License{}); err == nil || !strings.Contains(err.Error(), "node c does not answer") {
		t.Errorf("a node that is away would lose the license: %v", err)
	}
}
