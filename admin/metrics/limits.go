package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"muster/engine"
)

var (
	descLimitUsed = prometheus.NewDesc("muster_limit_used",
		"Entries of a table that are in use, without those that can be reused.", []string{"limit"}, nil)
	descLimitMax = prometheus.NewDesc("muster_limit_max",
		"Maximum entries of a table; \"muster help limits\" says what happens at the limit.", []string{"limit"}, nil)
	descHistory = prometheus.NewDesc("muster_history_complete_seconds",
		"How far back statistics (slots, hours, days) and records (reports, authorizations, denials) have no gap.",
		[]string{"history"}, nil)
)

var (
	grainNames  = map[engine.Grain]string{engine.Slot: "slots", engine.Hour: "hours", engine.Day: "days"}
	recordNames = map[engine.RecordKind]string{
		engine.ReportRecords: "reports", engine.AuthorizationRecords: "authorizations", engine.DenialRecords: "denials",
	}
)

// LimitsCollector shows how full the tables are at a unix second [SOLD-5]. It returns no limits while the state is
// not recovered.
type LimitsCollector func() (limits []engine.Limit, history engine.History, now int64)

// Describe tells all that Collect may send.
func (LimitsCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- descLimitUsed
	ch <- descLimitMax
	ch <- descHistory
}

// Collect implements [prometheus.Collector].
func (read LimitsCollector) Collect(ch chan<- prometheus.Metric) {
	limits, history, now := read()
	if limits == nil {
		return
	}
	for _, l := range limits {
		ch <- prometheus.MustNewConstMetric(descLimitUsed, prometheus.GaugeValue, float64(l.Used), l.Name)
		ch <- prometheus.MustNewConstMetric(descLimitMax, prometheus.GaugeValue, float64(l.Max), l.Name)
	}
	complete := func(name string, g engine.Grain, first uint32) {
		seconds := max(0, now-int64(first)*g.Seconds())
		ch <- prometheus.MustNewConstMetric(descHistory, prometheus.GaugeValue, float64(seconds), name)
	}
	for g, name := range grainNames {
		first := uint32(0)
		for _, gap := range history.Gaps(engine.Uses, g, 0, g.At(now)) {
			first = gap.Last + 1
		}
		complete(name, g, first)
	}
	for kind, name := range recordNames {
		complete(name, engine.Day, history.RecordsFrom(kind))
	}
}
