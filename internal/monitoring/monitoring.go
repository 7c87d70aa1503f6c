// Package monitoring has the health route and the metrics that the license server and the activation server share. So
// the same alerting rules watch the problems and backups of both.
package monitoring

import (
	"log/slog"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"muster/internal/backups"
	"muster/internal/problems"
	"muster/internal/web"
)

// Paths are the routes that watch a process.
var Paths = []string{"/healthz", "/readyz", "/metrics"}

// Alive answers /healthz.
func Alive(w http.ResponseWriter, _ *http.Request) error {
	return web.WriteText(w, http.StatusOK, []byte("ok\n"))
}

// NewRegistry is a registry with what every process shows: the Go runtime, the process, and the version that runs.
func NewRegistry(version string) *prometheus.Registry {
	r := prometheus.NewRegistry()
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "muster_build_info", Help: "Always 1: the running version.",
		ConstLabels: prometheus.Labels{"version": version},
	})
	info.Set(1)
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), info)
	return r
}

// Handler serves a registry's metrics.
func Handler(r prometheus.Gatherer, log *slog.Logger) http.Handler {
	return promhttp.HandlerFor(withoutClash{r}, promhttp.HandlerOpts{
		EnableOpenMetrics: true,                     // for scrapers that ask for it
		ErrorHandling:     promhttp.ContinueOnError, // what can be read is shown, the rest is logged
		ErrorLog:          errorLog{slog.NewLogLogger(log.Handler(), slog.LevelError)},
	})
}

// withoutClash leaves out the gauge go_memstats_alloc_bytes. In OpenMetrics it has the same family name as the counter
// go_memstats_alloc_bytes_total, so strict parsers refuse the whole answer. go_memstats_heap_alloc_bytes has its value.
type withoutClash struct{ prometheus.Gatherer }

func (g withoutClash) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.Gatherer.Gather()
	clashes := func(f *dto.MetricFamily) bool { return f.GetName() == "go_memstats_alloc_bytes" }
	return slices.DeleteFunc(families, clashes), err
}

// errorLog leaves out that a scraper has gone. That is a line for each metric, with which it could fill the log.
type errorLog struct{ promhttp.Logger }

func (l errorLog) Println(words ...any) {
	if words[0] != "error encoding and sending metric family:" {
		l.Logger.Println(words...)
	}
}

var (
	descProblems = prometheus.NewDesc("muster_problems",
		`Health problems of the server, by kind. The command "status" says what to do.`, []string{"kind"}, nil)
	descBackupLast = prometheus.NewDesc("muster_backup_last_timestamp_seconds",
		"When the last complete backup was made, by schedule, manually or as a download; 0: none is known.", nil, nil)
	descBackupInterval = prometheus.NewDesc("muster_backup_interval_seconds",
		"The time between scheduled backups; 0: the schedule is off.", nil, nil)
	descBackupFailed = prometheus.NewDesc("muster_backup_failed",
		"1 while the scheduled backup has failed or is overdue, else 0.", nil, nil)
)

// Upkeep is a collector for a server's lasting problems and backups.
type Upkeep struct {
	Backups  func() *backups.Health // returns nil while they are not known
	Problems func() []problems.Lasting
}

// Describe tells all that Collect may send.
func (Upkeep) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descProblems, descBackupLast, descBackupInterval, descBackupFailed} {
		ch <- d
	}
}

// Collect sends a series for each kind of problem, so that a rule sees one begin.
func (u Upkeep) Collect(ch chan<- prometheus.Metric) {
	counts := map[problems.Kind]float64{}
	for _, p := range u.Problems() {
		counts[p.Kind]++
	}
	for _, kind := range problems.Kinds {
		ch <- prometheus.MustNewConstMetric(descProblems, prometheus.GaugeValue, counts[kind], string(kind))
	}
	if b := u.Backups(); b != nil {
		ch <- prometheus.MustNewConstMetric(descBackupLast, prometheus.GaugeValue, float64(b.Last))
		ch <- prometheus.MustNewConstMetric(descBackupInterval, prometheus.GaugeValue, b.Interval.Seconds())
		ch <- prometheus.MustNewConstMetric(descBackupFailed, prometheus.GaugeValue, OneIf(b.Failed))
	}
}

// OneIf is a truth as the value of a gauge.
func OneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
