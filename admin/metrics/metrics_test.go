package metrics

import (
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"muster/admin/alerts"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/backups"
	"muster/internal/monitoring"
	"muster/internal/problems"
	"muster/license"
)

func runtimeSource() RuntimeSource {
	return RuntimeSource{
		Histograms: []RuntimeHistogram{{
			Name: "muster_commit_seconds", Help: "Time to write and sync a batch.",
			Snapshot: func() (int, []uint64, float64) { return -1, []uint64{2, 1, 0, 4}, 9.5 },
		}},
		Counters: []RuntimeValue{{"muster_journal_entries_total", "Journal entries written.", func() float64 { return 42 }}},
		Gauges:   []RuntimeValue{{"muster_connections", "Open connections of devices.", func() float64 { return 7 }}},
	}
}

// One histogram is classic and native: the same counts in both forms.
func TestNativeHistogram(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(NewRuntimeCollector(runtimeSource()))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		h := f.GetMetric()[0].GetHistogram()
		if h == nil {
			continue
		}
		if h.GetSchema() != 0 || h.GetZeroThreshold() != 0.5 || h.GetZeroCount() != 2 || h.GetPositiveSpan()[0].GetOffset() != 0 {
			t.Errorf("%v", h)
		}
		if got := h.GetPositiveDelta(); !slices.Equal(got, []int64{1, -1, 4}) { // (0.5, 1], (1, 2], above
			t.Errorf("deltas %v", got)
		}
		return
	}
	t.Error("no histogram")
}

func TestRuntimeCollector(t *testing.T) {
	want := `# HELP muster_commit_seconds Time to write and sync a batch.
# TYPE muster_commit_seconds histogram
muster_commit_seconds_bucket{le="0.5"} 2
muster_commit_seconds_bucket{le="1"} 3
muster_commit_seconds_bucket{le="2"} 3
muster_commit_seconds_bucket{le="+Inf"} 7
muster_commit_seconds_sum 9.5
muster_commit_seconds_count 7
# HELP muster_connections Open connections of devices.
# TYPE muster_connections gauge
muster_connections 7
# HELP muster_journal_entries_total Journal entries written.
# TYPE muster_journal_entries_total counter
muster_journal_entries_total 42
`
	if err := testutil.CollectAndCompare(NewRuntimeCollector(runtimeSource()), strings.NewReader(want)); err != nil {
		t.Error(err)
	}
}

// source is a ledger with an item of each form, and a project with them.
func source() Source {
	file := &license.File{LicenseID: "1001"}
	cat := &catalog.Catalog{Items: []*catalog.Item{nil}, Projects: []*catalog.Project{nil, {Ordinal: 1, ID: "2001-1001"}, nil}}
	for _, way := range []license.ChargeWay{license.Scan, license.ConcurrentDevice} {
		item := license.NewItem(way)
		item.ID, item.Product, item.Quota = way.String(), "DBR", 100
		shown := &catalog.Item{Terms: &catalog.Terms{Item: item}, License: &catalog.License{File: file}, Usage: &catalog.Usage{}}
		shown.Usage.Uses.Store(62)
		cat.Items = append(cat.Items, shown)
		cat.Projects[1].Items = append(cat.Projects[1].Items, shown)
	}
	cat.Items = append(cat.Items, &catalog.Item{Terms: &catalog.Terms{Item: license.Item{ID: "gone"}}, License: &catalog.License{File: file}, Usage: &catalog.Usage{}, Removed: true})
	return Source{
		Now:     func() int64 { return 0 },
		Catalog: func() *catalog.Catalog { return cat },
		Tallies: func(visit func(uint32, engine.Code, uint64)) {
			visit(1, 0, 5)
			visit(0, 101, 1)
			visit(2, 106, 4)  // a deleted project
			visit(77, 101, 2) // a project that the catalog does not have
		},
		RunsOut: func(*catalog.Item, catalog.Cover, int64) int64 { return 0 },
		Upkeep: monitoring.Upkeep{
			Problems: func() []problems.Lasting { return nil },
			Backups:  func() *backups.Health { return &backups.Health{Last: 1000, Failed: true} },
		},
		Alerts: func() Alerts {
			return Alerts{
				Evaluated: 1234, Met: []alerts.Met{{Rule: alerts.Uses, Subject: "1001/scan", Threshold: 60}}, Pending: 1,
				Deliveries: []Deliveries{{Channel: "mail", Delivered: 2, Failed: 3}},
			}
		},
	}
}

// Each set of labels has one series, and a removed object has none.
func TestLedgerCollector(t *testing.T) { // [STAT-3]
	want := `# HELP muster_alert_deliveries_pending Pending deliveries of alert messages.
# TYPE muster_alert_deliveries_pending gauge
muster_alert_deliveries_pending 1
# HELP muster_alert_deliveries_total Attempts to deliver alert messages since the process started, by channel and outcome (delivered, failed).
# TYPE muster_alert_deliveries_total counter
muster_alert_deliveries_total{channel="mail",outcome="delivered"} 2
muster_alert_deliveries_total{channel="mail",outcome="failed"} 3
# HELP muster_alert_met Always 1: a threshold of usage alerts that is met, by rule, subject (item or project) and threshold (percent; days for expiry).
# TYPE muster_alert_met gauge
muster_alert_met{rule="uses",subject="1001/scan",threshold="60"} 1
# HELP muster_alerts_evaluated_timestamp_seconds When usage alerts were last evaluated; 0: not since the start.
# TYPE muster_alerts_evaluated_timestamp_seconds gauge
muster_alerts_evaluated_timestamp_seconds 1234
# HELP muster_decisions_total Check-ins and reports decided since the process started, by project (empty: none) and code (0: granted or accepted). Prometheus gets a new series as 0 first, so that increase() sees its first event.
# TYPE muster_decisions_total counter
muster_decisions_total{code="0",project="2001-1001"} 5
muster_decisions_total{code="101",project=""} 3
muster_decisions_total{code="120",project="2001-1001"} 0
# HELP muster_item_uses Scans or pages counted in the item's life; if its quota starts again, in the current period.
# TYPE muster_item_uses gauge
muster_item_uses{item="1001/concurrent-device"} 62
muster_item_uses{item="1001/scan"} 62
# HELP muster_item_overuse_budget_slots The overuse budget; only for items that count by slot.
# TYPE muster_item_overuse_budget_slots gauge
muster_item_overuse_budget_slots{item="1001/concurrent-device"} 100000
`
	err := testutil.CollectAndCompare(NewLedgerCollector(source()), strings.NewReader(want),
		"muster_alert_deliveries_pending", "muster_alert_deliveries_total", "muster_alert_met", "muster_alerts_evaluated_timestamp_seconds",
		"muster_decisions_total", "muster_item_uses", "muster_item_overuse_budget_slots")
	if err != nil {
		t.Error(err)
	}
}

// All that is shown keeps to the conventions of Prometheus.
func TestLint(t *testing.T) {
	r := NewRegistry("test")
	r.MustRegister(NewLedgerCollector(source()), NewRuntimeCollector(runtimeSource()))
	problems, err := testutil.GatherAndLint(r)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "muster_") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}
	for _, name := range []string{"muster_build_info", "muster_item_uses", "muster_commit_seconds", "go_goroutines"} {
		if n, err := testutil.GatherAndCount(r, name); err != nil || n == 0 {
			t.Errorf("%s: %d, %v", name, n, err)
		}
	}
}

// Before recovery there is nothing to show, and no panic.
func TestStarting(t *testing.T) {
	starting := Source{Catalog: func() *catalog.Catalog { return nil }}
	if n := testutil.CollectAndCount(NewLedgerCollector(starting)); n != 0 {
		t.Errorf("%d metrics", n)
	}
}
