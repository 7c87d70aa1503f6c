package portal

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) clusterRoutes() []route {
	return []route{
		{pattern: "GET /cluster", handle: showCluster},
		{pattern: "POST /cluster", handle: beginCluster},
		{pattern: "POST /cluster/invitations", handle: inviteNode},
		{pattern: "POST /cluster/leader", handle: transferCluster},
		{pattern: "POST /cluster/promotion", handle: promoteNode},
		{pattern: "POST /cluster/address", handle: moveNode},
		{pattern: "POST /cluster/nodes/{name}/remove", handle: removeNode},
	}
}

// clusterPage is the nodes and how they are [HA-7].
type clusterPage struct {
	admin.ClusterStatus
	Invited *admin.Invitation // that was just made: it is shown once
}

// gigabytes is a size as people compare disks.
func gigabytes(bytes uint64) string { return fmt.Sprintf("%.1f GB", float64(bytes)/1e9) }

func showCluster(x *pageRequest) error {
	var data clusterPage
	if err := x.api.Get("cluster", &data.ClusterStatus); err != nil {
		return err
	}
	return x.Show("cluster", "Cluster", &data)
}

func beginCluster(x *pageRequest) error {
	return x.submit("begin", showCluster, func() error {
		form := x.R.PostForm
		in := admin.NewNode{Name: strings.TrimSpace(form.Get("name")), Address: strings.TrimSpace(form.Get("address"))}
		if err := x.api.Change(http.MethodPost, "cluster", in, nil); err != nil {
			return err
		}
		return x.Done("cluster", "The server becomes a cluster. It answers again in a few seconds.")
	})
}

func inviteNode(x *pageRequest) error {
	return x.submit("invite", showCluster, func() error {
		var made admin.Invitation
		if err := x.api.Change(http.MethodPost, "cluster/invitations", nil, &made); err != nil {
			return err
		}
		data := clusterPage{Invited: &made}
		if err := x.api.Get("cluster", &data.ClusterStatus); err != nil {
			return err
		}
		return x.ShowStatus(http.StatusCreated, "cluster", "Cluster", &data)
	})
}

func transferCluster(x *pageRequest) error {
	return x.submit("nodes", showCluster, func() error {
		in := admin.NewLeader{Node: x.R.PostForm.Get("node")}
		if err := x.api.Change(http.MethodPut, "cluster/leader", in, nil); err != nil {
			return err
		}
		return x.Done("cluster", "Node "+in.Node+" leads the cluster.")
	})
}

// readingSeconds is for how long a person may look at what a promotion costs.
const readingSeconds = 600

func promoteNode(x *pageRequest) error {
	return x.submit("promotion", showCluster, func() error {
		shown, err := strconv.Atoi(x.R.PostForm.Get("loss")) // what the person was told and has confirmed
		if err != nil {
			shown = int(admin.LossDefault.Seconds())
		}
		if err := x.api.Change(http.MethodPost, "cluster/promotion", admin.AcceptedLoss{Seconds: new(shown + readingSeconds)}, nil); err != nil {
			return err
		}
		return x.Done("cluster", "This node continues alone. It serves devices in a few seconds.")
	})
}

func moveNode(x *pageRequest) error {
	return x.submit("move", showCluster, func() error {
		form := x.R.PostForm
		name, address := form.Get("name"), strings.TrimSpace(form.Get("address"))
		if name == "" {
			return pages.Problem(http.StatusBadRequest, "invalid", "name", "Choose a node.")
		}
		if err := x.api.Change(http.MethodPut, pages.At("cluster", "nodes", name, "address"), admin.NodeAddress{Address: address}, nil); err != nil {
			return err
		}
		return x.Done("cluster", "The other nodes reach node "+name+" at "+address+" from now on. It listens there after its next start.")
	})
}

func removeNode(x *pageRequest) error {
	return x.submit("nodes", showCluster, func() error {
		name := x.R.PathValue("name")
		if err := x.api.Change(http.MethodDelete, pages.At("cluster", "nodes", name), nil, nil); err != nil {
			return err
		}
		return x.Done("cluster", "Node "+name+" is removed. When it has ended, remove its data directory.")
	})
}
