package reference

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"muster/internal/testing/proof"
)

func metricsPage(t *testing.T, s *servers) *page {
	p := newPage("All metrics", "[Metrics](../operate/monitoring.md) explains how to collect and query them. "+
		"The usual `go_` and `process_` metrics are left out here.")
	p.block("## Metrics of the license server")
	all := declaredMetrics(t, s.license.Plane.API.Metrics)
	maps.Copy(all, scrapedMetrics(s.admin.get(t, "/metrics")))
	p.metrics(all)
	p.block("## Metrics of the activation server")
	p.metrics(scrapedMetrics(s.staff.metrics(t)))
	return p
}

// metrics waits for those of the backups, which a new server has after its first look at them.
func (p port) metrics(t *testing.T) (text string) {
	proof.Eventually(t.Context(), func() bool {
		text = p.get(t, "/metrics")
		return strings.Contains(text, "# TYPE muster_backup_failed ")
	})
	return text
}

type metric struct {
	kind, help string
	labels     []string
}

func (p *page) metrics(all map[string]metric) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		m := all[name]
		slices.Sort(m.labels)
		labels := cmp.Or(code(strings.Join(m.labels, "`, `")), "none")
		rows = append(rows, []string{code(name), m.kind, labels, escape(m.help)})
	}
	p.table(rows, "metric", "type", "labels", "meaning")
}

var (
	familyPattern = regexp.MustCompile(`# HELP (muster_\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)`)
	labelPattern  = regexp.MustCompile(`(\w+)="`)
	descPattern   = regexp.MustCompile(`fqName: "(muster_\w+)", help: ("(?:[^"\\]|\\.)*").*variableLabels: \{(.*?)\}`)
)

func scrapedMetrics(text string) map[string]metric {
	all := map[string]metric{}
	for _, family := range familyPattern.FindAllStringSubmatch(text, -1) {
		m := metric{help: family[2], kind: family[3]}
		for _, label := range labelPattern.FindAllStringSubmatch(family[4], -1) {
			m.labels = append(m.labels, label[1])
		}
		all[family[1]] = m
	}
	return all
}

// declaredMetrics include those without a series on a new server. The library shows a declaration only as text, and
// without its type.
func declaredMetrics(t *testing.T, c prometheus.Collector) map[string]metric {
	all, descs := map[string]metric{}, make(chan *prometheus.Desc)
	go func() {
		c.Describe(descs)
		close(descs)
	}()
	for desc := range descs {
		if found := descPattern.FindStringSubmatch(desc.String()); found != nil {
			help, err := strconv.Unquote(found[2])
			must(t, err)
			all[found[1]] = metric{kindByName(found[1]), help, strings.Split(found[3], ",")}
		}
	}
	return all
}

func kindByName(name string) string {
	if strings.HasSuffix(name, "_total") {
		return "counter"
	}
	return "gauge"
}
