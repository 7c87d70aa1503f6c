package metrics

import (
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"muster/engine/catalog"
	"muster/protocol"
)

// decisionsName is the only counter whose series appear with their first event; see [newSeries].
const decisionsName = "muster_decisions_total"

var (
	descDecisions = prometheus.NewDesc(decisionsName,
		"Check-ins and reports decided since the process started, by project (empty: none) and code (0: granted or "+
			"accepted). Prometheus gets a new series as 0 first, so that increase() sees its first event.",
		[]string{"project", "code"}, nil)
	descRefusals = prometheus.NewDesc("muster_refusals_total",
		"Refusals of all projects since the process started, by code and its name. Each code has a series from the start.",
		[]string{"code", "reason"}, nil)
)

// decisionLabels identify a series of decisions.
type decisionLabels struct {
	project string
	code    protocol.Code
}

// collectDecisions sums up the projects without series under the empty label. It leaves out deleted projects, since
// moving their counts there would look like new refusals.
func (c *collector) collectDecisions(projects []*catalog.Project, ch chan<- prometheus.Metric) {
	counts, byCode := c.zeroDecisions(projects), map[protocol.Code]uint64{}
	c.Tallies(func(project uint32, code protocol.Code, n uint64) {
		byCode[code] += n
		switch {
		case project == 0 || project >= uint32(len(projects)):
			counts[decisionLabels{"", code}] += n
		case projects[project] != nil:
			counts[decisionLabels{projects[project].ID, code}] += n
		}
	})
	for l, n := range counts {
		ch <- counter(descDecisions, n, l.project, strconv.Itoa(int(l.code)))
	}
	for code, name := range protocol.RefusalNames() {
		ch <- counter(descRefusals, byCode[code], strconv.Itoa(int(code)), strings.ReplaceAll(name, " ", "-"))
	}
}

// zeroDecisions are the series that exist before their first event.
func (c *collector) zeroDecisions(projects []*catalog.Project) map[decisionLabels]uint64 {
	counts := map[decisionLabels]uint64{}
	if c.Selection != nil {
		counts[decisionLabels{"", protocol.LimitExceeded}] = 0
	}
	for p := range catalog.All(projects) {
		counts[decisionLabels{p.ID, protocol.LimitExceeded}] = 0
	}
	return counts
}

func counter(d *prometheus.Desc, n uint64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
}
