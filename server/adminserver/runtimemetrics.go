package adminserver

import (
	"sync/atomic"

	"muster/admin/metrics"
	"muster/engine"
	"muster/engine/decider"
	"muster/engine/front"
	"muster/engine/session"
	"muster/internal/build"
	"muster/server/replica"
)

func (a *Server) newRegistry() *metrics.Registry {
	r := metrics.NewRegistry(build.Version())
	if a.config.MetricsItems != nil {
		r.Selection = &metrics.Selection{Items: *a.config.MetricsItems, Now: a.server.Clock.Now}
	}
	return r
}

// limits is a [metrics.LimitsCollector].
func (a *Server) limits() ([]engine.Limit, engine.History, int64) {
	if !a.serving.Load() {
		return nil, engine.History{}, 0
	}
	f := a.server.Decider.Fullness()
	return f.Limits, f.History, f.Unix
}

var requestKinds = [...]string{
	session.CheckIns: "check-in", session.Reports: "report", session.OtherRequests: "other",
	session.Handshakes: "handshake",
}

func answerHistograms(s *session.Stats) (list []metrics.RuntimeHistogram) {
	const help = "Time from the arrival of a request to its answer, by transport (tcp, udp, http) and kind (check-in, " +
		"report, handshake, other). The wait in the socket is estimated. Pings and the answer 'busy' are left out."
	for transport, times := range map[string]*session.AnswerTimes{"tcp": &s.TCP, "udp": &s.UDP, "http": &s.HTTP} {
		for kind, name := range requestKinds {
			if transport == "udp" && kind == session.Handshakes { // a handshake needs a connection
				continue
			}
			list = append(list, metrics.RuntimeHistogram{
				Name: "muster_answer_seconds", Help: help, Snapshot: times[kind].Snapshot,
				Labels: map[string]string{"transport": transport, "kind": name},
			})
		}
	}
	return list
}

// runtimeSource is what the process shows in metrics beside licensing.
func (a *Server) runtimeSource() metrics.RuntimeSource {
	n, cluster := a.server, a.config.Replica.Metrics()
	var none decider.Stats
	stats := func() *decider.Stats {
		if a.serving.Load() {
			return n.Decider.Stats
		}
		return &none
	}
	histogram := func(name, help string, of func(*decider.Stats) *decider.Histogram) metrics.RuntimeHistogram {
		return metrics.RuntimeHistogram{Name: name, Help: help, Snapshot: func() (int, []uint64, float64) {
			if !a.serving.Load() {
				return 0, nil, 0
			}
			return of(stats()).Snapshot()
		}}
	}
	value := func(name, help string, of func() float64) metrics.RuntimeValue {
		return metrics.RuntimeValue{Name: name, Help: help, Value: of}
	}
	count := func(name, help string, n *atomic.Uint64) metrics.RuntimeValue {
		return value(name, help, func() float64 { return float64(n.Load()) })
	}
	decided := func(name, help string, of func(*decider.Stats) *atomic.Uint64) metrics.RuntimeValue {
		return value(name, help, func() float64 { return float64(of(stats()).Load()) })
	}
	ofHTTP := func(name, help string, of func(*front.HTTPStats) *atomic.Uint64) metrics.RuntimeValue {
		return value(name, help, func() float64 {
			if n.HTTP == nil {
				return 0
			}
			return float64(of(&n.HTTP.Stats).Load())
		})
	}
	f, u, s := &n.Port.Stats, &n.Port.UDP, &n.Service.Stats
	return metrics.RuntimeSource{
		Histograms: append(answerHistograms(s),
			histogram("muster_batch_requests", "Requests that one event loop handed to the engine at once.", func(s *decider.Stats) *decider.Histogram { return &s.BatchSize }),
			histogram("muster_journal_commit_seconds", "Time to write and sync one journal entry.", func(s *decider.Stats) *decider.Histogram { return &s.CommitSeconds }),
			histogram("muster_checkpoint_pause_seconds", "Pause of the engine at the start of a checkpoint, and for each of its steps.", func(s *decider.Stats) *decider.Histogram { return &s.CopySeconds }),
			histogram("muster_edit_seconds", "Time that the engine spent on one edit or query of an operator. Devices wait meanwhile.", func(s *decider.Stats) *decider.Histogram { return &s.EditSeconds }),
		),
		Counters: append(cluster.Counters,
			decided("muster_journal_entries_total", "Journal entries written.", func(s *decider.Stats) *atomic.Uint64 { return &s.Entries }),
			decided("muster_journal_written_bytes_total", "Bytes of effects written to the journal.", func(s *decider.Stats) *atomic.Uint64 { return &s.EntryBytes }),
			decided("muster_checkpoints_begun_total", "Checkpoint passes started. A pass is running while this exceeds the complete passes.", func(s *decider.Stats) *atomic.Uint64 { return &s.Begun }),
			decided("muster_checkpoints_total", "Complete checkpoint passes.", func(s *decider.Stats) *atomic.Uint64 { return &s.Passes }),
			count("muster_connections_accepted_total", "Device connections accepted.", &f.Accepted),
			count("muster_connections_failed_total", "Device connections that could not be accepted, such as for lack of files or memory.", &f.AcceptErrors),
			count("muster_connections_refused_total", "Device connections closed for the limit of connections, or of bytes of incomplete records.", &f.Refused),
			count("muster_connections_replaced_total", "Idle device connections closed to make room for new ones. Their devices connect again.", &f.Replaced),
			count("muster_connections_limited_total", "Device connections and handshakes refused by the rate limit per source address.", &s.Limited),
			count("muster_connections_overdue_total", "Device connections closed after a read timeout or an idle timeout.", &f.Overdue),
			count("muster_connections_slow_total", "Device connections closed because their answers were not read.", &f.SlowReaders),
			count("muster_handshakes_total", "Successful handshakes.", &s.Handshakes),
			count("muster_records_malformed_total", "Records or messages that could not be read.", &s.Malformed),
			count("muster_records_unsealed_total", "Records that could not be decrypted with their ticket.", &s.Unsealed),
			count("muster_tickets_unknown_total", "Records with an unknown or expired ticket.", &s.UnknownTickets),
			count("muster_busy_total", "Requests and handshakes that were answered with 'busy'.", &s.Busy),
			count("muster_datagrams_received_total", "Datagrams from devices.", &u.Received),
			count("muster_datagrams_sent_total", "Datagrams to devices.", &u.Sent),
			count("muster_datagrams_failed_total", "Failed attempts to receive datagrams, such as for lack of memory.", &u.Failed),
			count("muster_datagrams_malformed_total", "Datagrams without a readable record.", &u.Malformed),
			count("muster_datagrams_stranger_total", "Datagrams with an unknown or expired ticket.", &u.UnknownTickets),
			count("muster_datagrams_unsealed_total", "Datagrams that could not be decrypted with their ticket.", &u.Unsealed),
			count("muster_datagrams_limited_total", "Datagrams dropped because their source brings too many new tickets, or their ticket comes from too many addresses.", &u.Limited),
			count("muster_datagrams_too_large_total", "Answers that would have been longer than the datagram they answer.", &u.TooLarge),
			ofHTTP("muster_http_connections_failed_total", "Connections to the HTTP address for devices that could not be accepted.", func(h *front.HTTPStats) *atomic.Uint64 { return &h.AcceptErrors }),
			ofHTTP("muster_http_requests_total", "Requests by HTTP with records of devices.", func(h *front.HTTPStats) *atomic.Uint64 { return &h.Requests }),
			ofHTTP("muster_http_refused_total", "Requests by HTTP that were answered with an error.", func(h *front.HTTPStats) *atomic.Uint64 { return &h.Refused }),
			count("muster_panics_total", "Records that caused a panic.", &s.Panics),
		),
		Infos: cluster.Infos,
		Gauges: append(cluster.Gauges,
			value("muster_connections", "Open device connections.", func() float64 { return float64(f.Connections.Load()) }),
			value("muster_connections_unread_bytes", "Bytes of answers that wait for devices to read them.", func() float64 { return float64(f.Outbound.Load()) }),
			value("muster_connections_incomplete_bytes", "Bytes of incomplete records that connections hold.", func() float64 { return float64(f.Inbound.Load()) }),
			value("muster_clock_offset_seconds", "How far the machine's clock is ahead of the server's time after an ignored jump; else 0.", func() float64 { return n.Clock.Offset().Seconds() }),
			value("muster_disk_free_bytes", replica.DiskFreeHelp, func() float64 { return float64(n.Disk.Free.Load()) }),
			value("muster_disk_low", "1 while the disk is nearly full and devices are not served.", func() float64 {
				if n.Disk.Low.Load() {
					return 1
				}
				return 0
			}),
			value("muster_ready", "1 while devices are served.", func() float64 {
				if n.Service.Ready() {
					return 1
				}
				return 0
			}),
			decided("muster_streams", "Rows of the device table: one for each application on a device.", func(s *decider.Stats) *atomic.Uint64 { return &s.Devices }),
			decided("muster_journal_index", "Index of the last durable journal entry.", func(s *decider.Stats) *atomic.Uint64 { return &s.Index }),
			decided("muster_checkpoint_failures", "Consecutive checkpoints that could not be written.", func(s *decider.Stats) *atomic.Uint64 { return &s.FailedPasses }),
			decided("muster_checkpoint_index", "Journal index at which the last complete checkpoint began.", func(s *decider.Stats) *atomic.Uint64 { return &s.PassIndex }),
			value("muster_journal_bytes", "Size of the journal's segments.", func() float64 {
				if a.serving.Load() {
					return float64(n.Store.Journal.Bytes())
				}
				return 0
			}),
		),
	}
}
