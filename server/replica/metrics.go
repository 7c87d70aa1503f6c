package replica

import "muster/admin/metrics"

// clusterHelp says what the metrics of a cluster's nodes are.
var clusterHelp = map[string]string{
	"muster_cluster_nodes":                  "Nodes of the cluster; 0 for a single server.",
	"muster_cluster_voters":                 "Nodes that vote. A majority of them has to be there.",
	"muster_cluster_leads":                  "1 while this node leads the cluster.",
	"muster_cluster_sees_leader":            "1 while this node leads, or hears of one that does.",
	"muster_cluster_alone":                  "1 while this node is a main that has gone on without its standby.",
	"muster_cluster_over":                   "1 when a part of the cluster goes on without this node, in a later epoch: it no longer serves devices.",
	"muster_cluster_epoch":                  "How often a part of the cluster went on without the rest, and 1.",
	"muster_cluster_term":                   "Number of the last election that this node knows of.",
	"muster_cluster_nodes_away":             "Nodes that the leader does not hear of; 0 on the others.",
	"muster_cluster_voters_away":            "Nodes that vote, and that the leader does not hear of; 0 on the others.",
	"muster_cluster_behind_entries":         "Entries that the slowest node which answers has not got yet, as the leader sees it.",
	"muster_cluster_standby_behind_entries": "Entries that the standby has not got yet, as the main knows, also while the standby is away; 0 without one.",
	"muster_cluster_clocks_apart_seconds":   "By how much the clocks of nodes differ at most from the leader's; 0 on the others.",
	"muster_cluster_answer_seconds":         "How long the slowest node took to answer the leader last, over a new connection; 0 on the others.",
	"muster_cluster_failed_total":           "Connections of other nodes that the system could not open for this one, such as for want of files or memory.",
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
