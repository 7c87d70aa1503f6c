package replica

import (
	"context"
	"crypto/tls"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/admin"
	"muster/admin/metrics"
	"muster/engine/catalog"
	"muster/internal/build"
	"muster/internal/problems"
	"muster/license"
	"muster/server/parts"
	"muster/storage/cluster"
)

// nodeInfo is what a node says of itself to others.
type nodeInfo struct {
	Version  string        `json:"version"`
	Level    catalog.Level `json:"release,omitempty"` // see levels.go
	Started  time.Time     `json:"started"`
	Time     int64         `json:"time"` // unix nanoseconds
	Leads    bool          `json:"leads"`
	Alone    bool          `json:"alone,omitempty"` // it leads, and has gone on without its standby
	Index    uint64        `json:"index"`           // of the last entry that its state has
	DiskFree uint64        `json:"diskFree"`
	DiskLow  bool          `json:"diskLow"`
	Stopping bool          `json:"stopping,omitempty"`
	// Correction is how much the time of its decisions is behind Time.
	Correction time.Duration `json:"correction,omitempty"`
	// Where it serves devices, see [cluster.Node].
	Devices   string      `json:"devices"`
	Posts     string      `json:"posts,omitempty"`
	Handshake cluster.Key `json:"handshake"`
	// Server is its server UUID, and Foreign are licenses that name other servers alone.
	Server  string   `json:"server,omitempty"`
	Foreign []string `json:"foreign,omitempty"`
	// Unreached are nodes that have connected to it, while it can't connect to them.
	Unreached []uint64      `json:"unreached,omitempty"`
	Copies    []refusedCopy `json:"copies,omitempty"`
	// Misplaced says that no other node reaches it at its listed address.
	Misplaced bool `json:"misplaced,omitempty"`
	// Outdated says that it does not vote, and Stuck that another node has to lead before it gets what it lacks.
	Outdated bool `json:"outdated,omitempty"`
	Stuck    bool `json:"stuck,omitempty"`
	// Diverged says that it has confirmed changes that its cluster lacks, and takes no part.
	Diverged bool `json:"diverged,omitempty"`
	// Purging says that it needs further entries to remove erased data from its files.
	Purging bool `json:"purging,omitempty"`
	// First is the entry after which the log of a witness begins.
	First uint64 `json:"first,omitempty"`
	// LeftRunning are the addresses of nodes that this leader went on without, and that run on without giving way.
	LeftRunning []string `json:"leftRunning,omitempty"`
	// Refusing says why clients can't connect to some of its ports.
	Refusing []string `json:"refusing,omitempty"`
	// Problems are the other health problems of its machine, since only the leader sends alerts.
	Problems []string `json:"problems,omitempty"`
	// Reigns are those that its cluster has had.
	Reigns []cluster.Reign `json:"reigns,omitempty"`
	others                 // and the node itself
}

// takeState notes whether the node takes part.
func (i *nodeInfo) takeState(x *cluster.Raft) {
	i.Outdated, i.Stuck = x.Outdated()
	i.Diverged = x.Diverged()
}

// mayVote says whether the node votes, if it is a voter.
func (i *nodeInfo) mayVote() bool { return !i.Outdated && !i.Diverged }

// info is what this node says of itself, once it has its state.
func (r *Replica) info() (i nodeInfo, ok bool) {
	member := r.member.Load()
	if member == nil {
		return i, false
	}
	n := r.server
	posts := ""
	if n.HTTP != nil {
		transport, _, _ := strings.Cut(n.HTTP.URL(), "://")
		posts = transport + "://" + devicesAt(r.config.HTTP, *r.address.Load(), n.HTTP.Addr())
	}
	known := r.others.Load()
	self := cluster.Peer{ID: r.file.ID, Address: *r.address.Load(), Key: cluster.KeyOf(r.file.Seed)}
	licensed := n.Store.Core.Catalog()
	i = nodeInfo{
		Server: licensed.Server.String(), Foreign: foreignLicenses(licensed), Misplaced: r.connections.Misplaced(),
		Problems: ownProblems(n), Stopping: r.stopping.Load(), Purging: n.Purging.Load(),
		Unreached: r.connections.Unreached(), Copies: r.copies.at(n.Now()), Refusing: refusing(n.Secure),
		others: others{append(slices.Clone(known.Peers), self), known.At}, Posts: posts, Devices: devicesAt(r.config.Listen, *r.address.Load(), n.Port.Addr()), Handshake: n.Identity.Public.HandshakeKey,
		Version: build.Version(), Level: catalog.OwnLevel, Started: n.Started, Time: n.Clock.Corrected(), Leads: r.leads.Load(), Alone: member.Alone(), Index: n.Decider.Stats.Index.Load(),
		DiskFree: n.Disk.Free.Load(), DiskLow: n.Disk.Low.Load(), Correction: n.Clock.Correction(),
	}
	if left := r.leftRunning.Load(); left != nil && i.Leads {
		i.LeftRunning = *left
	}
	member.Ask(func(x *cluster.Raft) {
		i.takeState(x)
		i.Reigns = x.Reigns(r.members.Load().Reigns)
	})
	return i, true
}

// refusing says why ports refuse connections, those that do: their certificates can't be read.
func refusing(ports []*tls.Config) (list []string) {
	for _, port := range ports {
		if _, err := port.GetCertificate(&tls.ClientHelloInfo{}); err != nil {
			list = append(list, err.Error())
		}
	}
	return list
}

// ownProblems leaves out suspended licenses and unreadable certificates, which nodeInfo has in other fields.
func ownProblems(n *parts.Parts) (list []string) {
	refused := refusing(n.Secure)
	for _, p := range n.Problems.List() {
		if p.Kind != problems.ItemsSuspended && !slices.Contains(refused, p.Advice) {
			list = append(list, p.String())
		}
	}
	return list
}

// foreignLicenses are those that name other servers alone, as after a node with a UUID of its own has joined.
func foreignLicenses(c *catalog.Catalog) (ids []string) {
	for l := range catalog.All(c.Licenses) {
		if !l.Archived && license.KindOf(l.File.CheckImport(c.Server, c.Mode)) == license.WrongServer {
			ids = append(ids, l.File.LicenseID)
		}
	}
	return ids
}

// Status implements [admin.Cluster].
func (r *Replica) Status(ctx context.Context) admin.ClusterStatus { return *r.view(ctx).ClusterStatus }

// view asks all nodes how they are.
func (r *Replica) view(ctx context.Context) view {
	members := r.members.Load()
	infos := make([]nodeInfo, len(members.Nodes))
	answer := admin.ClusterStatus{Clustered: true, Epoch: members.Epoch, Nodes: make([]admin.NodeStatus, len(members.Nodes))}
	var asking sync.WaitGroup
	for i, n := range members.Nodes {
		asking.Go(func() {
			s := &answer.Nodes[i]
			*s = admin.NodeStatus{Name: n.Name, Address: n.Address, Devices: n.Devices, Role: admin.NodeFollows}
			switch {
			case n.Kind != cluster.Full:
				s.Role = string(n.Kind)
			case !members.Votes(n.ID):
				s.Role = admin.NodeLearns
			}
			began := r.server.Clock.Corrected()
			if n.ID == r.file.ID {
				infos[i], s.Reachable = r.info()
				infos[i].Problems = nil // this server's status has them
			} else {
				infos[i], s.Reachable = r.ask(ctx, cluster.Peer{ID: n.ID, Address: n.Address, Key: n.Key})
			}
			if !s.Reachable {
				return
			}
			now := r.server.Clock.Corrected()
			s.Server, s.ForeignLicenses = infos[i].Server, infos[i].Foreign
			s.Version, s.Started, s.DiskFree, s.DiskLow = infos[i].Version, infos[i].Started.UTC().Truncate(time.Second), infos[i].DiskFree, infos[i].DiskLow
			s.ClockOffset = math.Round(float64(infos[i].Time-(began+(now-began)/2))/1e7) / 100
			if infos[i].Leads {
				s.Role = admin.NodeLeads
			}
			if infos[i].Diverged {
				s.Role = admin.NodeDiverged
			}
		})
	}
	asking.Wait()
	for i, n := range members.Nodes {
		answer.Nodes[i].Connected = !answer.Nodes[i].Reachable && slices.ContainsFunc(infos, func(i nodeInfo) bool { return slices.Contains(i.Unreached, n.ID) })
	}
	newest := uint64(0)
	for i := range answer.Nodes {
		newest = max(newest, infos[i].Index)
		if answer.Nodes[i].Role == admin.NodeLeads {
			answer.Leader, answer.Alone = answer.Nodes[i].Name, infos[i].Alone
		}
	}
	leader, elected := r.leader()
	// Another node may be too slow to answer, and leads. This one knows whether it does: it is elected a moment
	// before it takes changes, and a main also waits for its standby.
	if elected && leader.ID != r.file.ID && answer.Leader == "" {
		answer.Leader = members.Name(leader.ID)
		for i := range answer.Nodes {
			if answer.Nodes[i].Name == answer.Leader {
				answer.Nodes[i].Role = admin.NodeLeads
			}
		}
	}
	_, isPair := r.other()
	if isPair {
		answer.Wait = members.Patience
	}
	if isPair && answer.Leader == "" || r.replacedBy.Load() == diverged {
		short, cancel := context.WithTimeout(ctx, askTime) // only a real promotion waits until it is sure
		cost, over, _ := r.promotion(short)                // none where it can't be
		answer.Promotion, answer.PromotionLoss = cost, int(over.Seconds())
		cancel()
	}
	for i := range answer.Nodes {
		if answer.Nodes[i].Reachable {
			answer.Nodes[i].Behind = newest - infos[i].Index
		}
	}
	v := view{&answer, members, infos, r.replacedBy.Load()}
	answer.Survives = v.survives() // the others say it in words
	answer.Summary, answer.Problems, answer.Notes = v.summary(), v.problems(), v.notes()
	if len(members.Nodes) == 0 { // it has joined, and was not sent the state yet
		answer.Problems = []string{fmt.Sprintf("this node has not heard from its cluster yet; if that lasts, see whether the other nodes reach it at %s", *r.address.Load())}
	}
	return v
}

// Condition is that of a node which does not serve devices: /readyz, the API, the portal and the commands
// show these words. It says what this node knows: that it sees no leader does not mean that there is none. [HA-11]
func (r *Replica) Condition() admin.Condition {
	not := func(format string, args ...any) admin.Condition {
		return admin.Condition{State: admin.StateNotServing, Text: fmt.Sprintf(format, args...)}
	}
	if over := r.replacedBy.Load(); over != nil {
		return not("%s", r.whyOver(over))
	}
	leader, ok := r.leader()
	members := r.members.Load()
	_, isPair := members.Of(cluster.Standby)
	switch {
	case r.isRemoved.Load():
		return not("this node was removed from its cluster")
	case ok && leader.ID != r.file.ID && r.server.Disk.Low.Load():
		return admin.Condition{State: admin.StateFollowing, Text: fmt.Sprintf("node %s leads and serves devices. The disk of this node is nearly full, so it could not take over", members.Name(leader.ID))}
	case ok && leader.ID != r.file.ID:
		return admin.Condition{State: admin.StateFollowing, Text: fmt.Sprintf("node %s leads and serves devices", members.Name(leader.ID))}
	case r.server.Disk.Low.Load():
		return not("the disks of this node and of all others that could lead are nearly full: devices are not served until there is room again")
	case isPair:
		return not("this node waits for the other one, and does not serve by itself; if that one is lost, \"muster cluster promote\" lets this node continue")
	case ok:
		return not("this node is about to lead, or to hand over")
	}
	return not("this node sees no leader, so it does not serve devices. If a majority of the others reach each other, they serve devices")
}

// clusterHelp says what the metrics of a cluster's nodes are.
var clusterHelp = map[string]string{
	"muster_cluster_nodes":                  "Nodes of the cluster; 0 for a single server.",
	"muster_cluster_voters":                 "Voting nodes. A majority of them must be reachable.",
	"muster_cluster_leads":                  "1 while this node leads the cluster.",
	"muster_cluster_sees_leader":            "1 while this node is the leader, or reaches the leader.",
	"muster_cluster_alone":                  "1 while this node is a main that serves without its standby.",
	"muster_cluster_over":                   "1 when the cluster continues without this node: in a later epoch, or without its changes after a restore.",
	"muster_cluster_epoch":                  "Starts at 1, and rises whenever some nodes continue without the others.",
	"muster_cluster_term":                   "Number of the last election that this node knows of.",
	"muster_cluster_nodes_away":             "Nodes that the leader can't reach; 0 except on the leader.",
	"muster_cluster_voters_away":            "Voting nodes that the leader can't reach; 0 except on the leader.",
	"muster_cluster_behind_entries":         "Journal entries that the slowest reachable node lacks, as the leader sees it.",
	"muster_cluster_standby_behind_entries": "Journal entries that the standby lacks, also while it is unreachable; 0 without a standby.",
	"muster_cluster_clocks_apart_seconds":   "Largest difference between a node's clock and the leader's; 0 except on the leader.",
	"muster_cluster_answer_seconds":         "Latest response time of the slowest node, over a new connection; 0 except on the leader.",
	"muster_cluster_failed_total":           "Connections from other nodes that could not be accepted, such as for lack of files or memory.",
	"muster_cluster_refused_total":          "Connections to the port for other nodes that were refused.",
	"muster_disk_free_bytes":                DiskFreeHelp,
}

// DiskFreeHelp says what the metric muster_disk_free_bytes is.
const DiskFreeHelp = "Free space on the disk of the data directory."

// clusterInfo names the cluster, so that rules can tell several in one Prometheus apart.
func clusterInfo(name func() string) metrics.RuntimeInfo {
	return metrics.RuntimeInfo{
		Name: "muster_cluster_info", Help: "The cluster that this node belongs to, always 1; missing for a single server. After a recovery or a promotion both parts have the same name.", Label: "cluster", Text: name,
	}
}

// Metrics are those of a cluster's node. A single server, whose replica is nil, has them too, with 0.
func (r *Replica) Metrics() metrics.RuntimeSource {
	of := func(name string, read func(*Replica) float64) metrics.RuntimeValue {
		return metrics.RuntimeValue{Name: name, Help: clusterHelp[name], Value: func() float64 {
			if r == nil {
				return 0
			}
			return read(r)
		}}
	}
	is := func(name string, read func(*Replica) bool) metrics.RuntimeValue {
		return of(name, func(r *Replica) float64 {
			if read(r) {
				return 1
			}
			return 0
		})
	}
	family := func() string {
		if r == nil {
			return ""
		}
		return r.members.Load().Family()
	}
	gauges := []metrics.RuntimeValue{
		of("muster_cluster_nodes", func(r *Replica) float64 { return float64(r.health.nodes.Load()) }),
		of("muster_cluster_voters", func(r *Replica) float64 { return float64(r.health.voters.Load()) }),
		is("muster_cluster_leads", func(r *Replica) bool { return r.Serves() }),
		is("muster_cluster_sees_leader", func(r *Replica) bool { return r.health.led.Load() }),
		is("muster_cluster_alone", func(r *Replica) bool { return r.health.alone.Load() }),
		is("muster_cluster_over", func(r *Replica) bool { return r.replacedBy.Load() != nil }),
		of("muster_cluster_epoch", func(r *Replica) float64 { return float64(r.members.Load().Epoch) }),
		of("muster_cluster_term", func(r *Replica) float64 { return float64(r.health.term.Load()) }),
		of("muster_cluster_nodes_away", func(r *Replica) float64 { return float64(r.health.away.Load()) }),
		of("muster_cluster_voters_away", func(r *Replica) float64 { return float64(r.health.votersAway.Load()) }),
		of("muster_cluster_behind_entries", func(r *Replica) float64 { return float64(r.health.behind.Load()) }),
		of("muster_cluster_standby_behind_entries", func(r *Replica) float64 { return float64(r.health.standby.Load()) }),
		of("muster_cluster_clocks_apart_seconds", ofLeader(func(h *health) float64 { return float64(h.apart.Load()) / 1000 })),
		of("muster_cluster_answer_seconds", ofLeader(func(h *health) float64 { return float64(h.answer.Load()) / 1000 })),
	}
	refused := of("muster_cluster_refused_total", func(r *Replica) float64 { return float64(r.connections.Refused.Load()) })
	failed := of("muster_cluster_failed_total", func(r *Replica) float64 { return float64(r.connections.Failed.Load()) })
	return metrics.RuntimeSource{Counters: []metrics.RuntimeValue{refused, failed}, Gauges: gauges, Infos: []metrics.RuntimeInfo{clusterInfo(family)}}
}

// ofLeader is what only the leader finds out. A former one must not go on saying it.
func ofLeader(read func(*health) float64) func(*Replica) float64 {
	return func(r *Replica) float64 {
		if !r.Serves() {
			return 0
		}
		return read(&r.health)
	}
}
