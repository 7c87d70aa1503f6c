package replica

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"

	"muster/admin/metrics"
	"muster/internal/accept"
	"muster/internal/build"
	"muster/internal/web"
	"muster/server/parts"
	"muster/storage/cluster"
)

// A witness ends when its cluster has removed it, or goes on without it: otherwise it would give an old
// node a majority. [HA-10]

// endedWitness says why a witness does not vote any more.
func (f clusterFile) endedWitness() error {
	return EndedError{errors.New("this witness votes no more: a part of its cluster goes on without it; remove its data directory and join it again")}
}

// end writes down why the witness ends. It is for the goroutine of Run.
func (w *Witness) end(change func(*clusterFile)) error {
	change(&w.file)
	if err := w.file.write(w.config.Data); err != nil {
		return err
	}
	if w.file.Over != nil {
		return w.file.endedWitness()
	}
	_, err := readClusterFile(w.config.Data)
	return err
}

// findStanding asks the others whether the witness has a place among them, since none answers it.
func (w *Witness) findStanding(ctx context.Context) error {
	for _, peer := range w.file.Peers {
		short, cancel := context.WithTimeout(ctx, askTime)
		a, err := askStanding(short, w.file.Seed, peer)
		cancel()
		switch {
		case err != nil:
		case a.Standing == standsRemoved && w.mayGiveUp(0, a.reigns) == nil:
			return w.end(func(f *clusterFile) { f.Removed = true })
		case a.Standing == standsLeft:
			return w.end(func(f *clusterFile) { f.Over = a.Over })
		}
	}
	return nil
}

// serveOver hears that a part of the cluster goes on without this witness.
func (w *Witness) serveOver(rw http.ResponseWriter, q *http.Request) {
	var by replacement
	if err := json.NewDecoder(io.LimitReader(q.Body, joinBytesMax)).Decode(&by); err != nil {
		http.Error(rw, err.Error(), http.StatusBadRequest)
		return
	}
	if members, _ := w.known(); !by.follows(members) {
		http.Error(rw, "this witness votes in a later epoch", http.StatusConflict)
		return
	}
	ended, answered := make(chan error, 1), make(chan struct{})
	defer close(answered)
	select {
	case w.asks <- func() error {
		err := w.end(func(f *clusterFile) { f.Over = &by })
		ended <- err
		<-answered
		return err
	}:
	case <-q.Context().Done():
		return
	}
	if errors.As(<-ended, new(EndedError)) {
		rw.WriteHeader(http.StatusNoContent)
		_ = http.NewResponseController(rw).Flush() // a peer that misses it asks again
	}
}

// hearOutdated implements [cluster.ConnectionsConfig].Outdated.
func (w *Witness) hearOutdated(lacks int64, runs string) error {
	noted := make(chan error, 1)
	note := func() error {
		w.file.Outdated = true
		if runs != "" {
			noted <- cluster.RunsError{At: runs}
			return errors.Join(w.file.runsAt(runs, w.config.Data), w.file.write(w.config.Data))
		}
		w.with(func(m *cluster.Member) { w.file.Outdated = m.Outdate() })
		w.file.Starts = w.file.Starts.With(lacks)
		noted <- w.file.write(w.config.Data) // after an error, the other node says it again
		return nil
	}
	select {
	case w.asks <- note:
		return <-noted
	case <-w.quit:
		return net.ErrClosed
	}
}

// noteState notes whether the witness is outdated, or has diverged.
func (w *Witness) noteState() {
	note := func() error {
		w.with(func(m *cluster.Member) {
			m.Ask(func(x *cluster.Raft) { // it may have changed since
				w.file.Outdated, _ = x.Outdated()
				w.file.Diverged = x.Diverged()
			})
		})
		if err := w.file.write(w.config.Data); err != nil {
			w.log.Warn("whether this witness may vote could not be noted", "error", err)
		}
		return nil
	}
	go func() { // the member waits, and Run may wait for it
		select {
		case w.asks <- note:
		case <-w.quit:
		}
	}()
}

// openMetrics opens the port for health and metrics of a witness, if it is to have one. It needs no
// token, as there are no accounts; what it shows says nothing of licenses and devices.
func (w *Witness) openMetrics() error {
	if w.config.Metrics == "" {
		return nil
	}
	l, err := net.Listen("tcp", w.config.Metrics)
	if err != nil {
		return accept.ListenError("--metrics-listen", w.config.Metrics, err)
	}
	w.MetricsURL = "http://" + web.Reachable(l.Addr().String())
	registry := metrics.NewRegistry(build.Version())
	registry.MustRegister(metrics.NewRuntimeCollector(metrics.RuntimeSource{
		Gauges: w.gauges(),
		Infos: []metrics.RuntimeInfo{clusterInfo(func() string {
			members, _ := w.known()
			return members.Family()
		})},
	}))
	mux := http.NewServeMux()
	if w.config.MetricsOpen {
		mux.Handle("GET /metrics", registry.Handler(w.log))
	} else {
		mux.HandleFunc("GET /metrics", func(rw http.ResponseWriter, _ *http.Request) {
			http.Error(rw, "a witness can't check tokens; start it with --metrics-open to show its metrics to all who reach this port",
				http.StatusForbidden)
		})
	}
	mux.HandleFunc("GET /healthz", func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "ok\n") })
	mux.HandleFunc("GET /readyz", func(rw http.ResponseWriter, _ *http.Request) {
		if !w.seesLeader() {
			http.Error(rw, "this witness sees no leader", http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(rw, "ready\n")
	})
	port := web.Port{Name: "the port of metrics", Connections: &web.Connections{Max: parts.MetricsConnectionsMax}, Notices: w.notices, Failed: func(err error) {
		w.log.Error("the port of metrics ended; the witness votes on", "address", l.Addr(), "error", err)
	}}
	port.PlainHTTP.Allowed = true // it takes no secrets
	w.http = port.Serve(l, mux)
	return nil
}

func (w *Witness) closeMetrics() error {
	if w.http == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), parts.CloseTimeout)
	defer cancel()
	return w.http.Shutdown(ctx)
}

func (w *Witness) seesLeader() (sees bool) {
	w.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { sees = x.Leader() != 0 }) })
	return sees
}

// gauges have the names and meanings of those of other nodes.
func (w *Witness) gauges() []metrics.RuntimeValue {
	of := func(name string, read func() float64) metrics.RuntimeValue {
		return metrics.RuntimeValue{Name: name, Help: clusterHelp[name], Value: read}
	}
	members := func(read func(*cluster.Members) float64) func() float64 {
		return func() float64 {
			m, _ := w.known()
			return read(m)
		}
	}
	return []metrics.RuntimeValue{
		of("muster_cluster_nodes", members(func(m *cluster.Members) float64 { return float64(len(m.Nodes)) })),
		of("muster_cluster_voters", members(func(m *cluster.Members) float64 { return float64(len(m.Group.Voters)) })),
		of("muster_cluster_epoch", members(func(m *cluster.Members) float64 { return float64(m.Epoch) })),
		of("muster_cluster_leads", func() float64 { return 0 }),
		of("muster_cluster_sees_leader", func() float64 {
			if w.seesLeader() {
				return 1
			}
			return 0
		}),
		of("muster_cluster_term", func() (term float64) {
			w.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { term = float64(x.Term()) }) })
			return term
		}),
		of("muster_disk_free_bytes", func() float64 {
			free, _ := w.free()
			return float64(free)
		}),
	}
}
