package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// awkwardName has characters that the formats of metrics escape.
const awkwardName = `R&D "Zürich" \n {{x}}`

// The recipes of docs/operate/monitoring.md give their answers in a real Prometheus. [OBS-1]
func TestRecipes(t *testing.T) {
	proof.Long(t)
	prometheusPath(t)
	s, demo := newShowcase(t), startForecastDemo(t)
	s.call(http.MethodPatch, "projects/"+s.projects[0], admin.ProjectChange{Name: new(awkwardName)}, nil)
	p, load := startPrometheus(t, []string{s.config.Data, demo.facts["data"]}), s.metricsLoad()
	proof.Until(t, "the first scrapes", func() bool { return p.series("muster_ready") == 2 })
	page := readFile(t, "../../../docs/operate/monitoring.md")
	recipes := regexp.MustCompile("(?s)```promql\n(.*?)```").FindAllStringSubmatch(page, -1)
	wants := []map[string]string{
		{"transport": "udp", "kind": "report"},
		{"project_name": awkwardName, "code": "106", "reason": "product-mismatch"},
		{"item_name": ".+"},
		{"item": "100002/scanner-app"},
		{"project_name": "Web shop", "item": "100002/shop"},
	}
	if len(recipes) != len(wants) {
		t.Fatalf("the page has %d recipes, want %d", len(recipes), len(wants))
	}
	for i, want := range wants {
		p.has(fmt.Sprint("recipe ", i+1), withLabels(recipes[i][1], want), load)
	}
	p.has("later expiries", "absent("+withLabels(recipes[3][1], map[string]string{"item": "100002/shop"})+")", load)
}

// startForecastDemo starts a demo whose scans run out before they expire. At a higher rate, it buys more.
func startForecastDemo(t *testing.T) *runningDemo {
	return startDemo(t, "--devices", "20", "--rate", "1")
}

// withLabels narrows a query to the series with some labels. The value ".+" stands for any.
func withLabels(query string, labels map[string]string) string {
	for name, value := range labels {
		if value == ".+" {
			query = fmt.Sprintf("(%s) unless on (%s) vector(1)", query, name)
		} else {
			query = fmt.Sprintf(`(%s) and on (%s) label_replace(vector(1), %[2]q, %q, "", "")`, query, name, value)
		}
	}
	return query
}

// Two Prometheus servers both see a project's first refusal, and their alert names the project. [OBS-1]
func TestFirstRefusalIsAnIncrease(t *testing.T) {
	proof.Long(t)
	prometheusPath(t)
	s := &showcase{world: newWorld(t)}
	s.project(awkwardName, s.licenseFile("100001", "200001", 1, terms("seats", "DBR", "device-yearly", "1", 300)))
	pair := []*prometheusServer{startPrometheus(t, []string{s.config.Data}), startPrometheus(t, []string{s.config.Data})}
	for _, p := range pair {
		proof.Until(t, "the first scrape", func() bool { return p.series("muster_ready") > 0 })
	}
	device := s.client(s.key(s.projects[0]), client.State{})
	if _, err := device.CheckIn(t.Context(), client.Use{Product: "unknown", Version: 1}); err == nil {
		t.Fatal("an unknown product was served")
	}
	for _, p := range pair {
		p.has("the refusal by code", `increase(muster_refusals_total{code="106"}[10m]) > 0`, func() {})
		p.has("the refusal by project", `increase(muster_decisions_total{code="106",project!=""}[10m]) > 0`, func() {})
		p.has("its alert", `ALERTS{alertname="MusterDevicesRefused",severity="warning"}`, func() {})
		want := fmt.Sprintf("devices of project %s (%s) are refused with error 106", s.projects[0], awkwardName)
		if got := p.summary("MusterDevicesRefused"); got != want {
			t.Errorf("the alert says %q, want %q", got, want)
		}
	}
}

// summary is the text of an active alert.
func (p *prometheusServer) summary(alert string) string {
	var data struct {
		Alerts []struct{ Labels, Annotations map[string]string }
	}
	p.api("alerts", url.Values{}, &data)
	for _, a := range data.Alerts {
		if a.Labels["alertname"] == alert {
			return a.Annotations["summary"]
		}
	}
	return ""
}

// Each transport and kind has its histogram from the start, and each request counts in its own. [OBS-1]
func TestAnswerTimes(t *testing.T) {
	w := newHTTPWorld(t)
	const count = `muster_answer_seconds_count`
	w.mustExport(map[string]int{count + `.* 0$`: 11})
	key := w.importItems(item("scans", "scan", "1000"))
	for _, key := range []string{w.byHTTP(key), key} {
		c := w.client(key, client.State{})
		_, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Modules: []string{"QR"}})
		must(t, err)
		must(t, c.Report(t.Context(), client.Count{Module: "QR", Count: 1}))
	}
	counted := regexp.MustCompile(count + `\{kind="(handshake|check-in|report)",transport="\w+"\} [1-9]`)
	proof.Until(t, "three kinds are counted for each device", func() bool {
		return len(counted.FindAllString(w.metrics(), -1)) >= 6
	})
	w.mustExport(map[string]int{count + `.*"http"} [1-9]`: 3, count + `{kind="other".* 0$`: 3})
}

func (w *world) metrics() string {
	w.t.Helper()
	return scrapeText(w.t, w.p.Plane.URL, w.config.Data, "text/plain")
}

func scrapeText(t *testing.T, address, data, format string) string {
	t.Helper()
	header := http.Header{"Authorization": {"Bearer " + localToken(t, data)}, "Accept": {format}}
	return ask(t, http.MethodGet, address+"/metrics", header, "").text
}

// printNames parses OpenMetrics strictly, and prints the names of projects.
const printNames = `import sys
from prometheus_client.openmetrics.parser import text_string_to_metric_families as parse
for family in parse(sys.stdin.read()):
    print(*(s.labels.get("project_name", family.name) for s in family.samples))`

// The strict parser of Prometheus's Python client accepts the OpenMetrics of both servers.
func TestStrictOpenMetrics(t *testing.T) {
	proof.Slow(t)
	err := exec.Command("/usr/bin/python3", "-c", "import prometheus_client").Run()
	if err != nil && os.Getenv("MUSTER_PROMETHEUS") != "required" {
		t.Skip("the parser is not installed (Debian: apt-get install python3-prometheus-client)")
	}
	s, v := newShowcase(t), newVendorSite(t)
	s.call(http.MethodPatch, "projects/"+s.projects[0], admin.ProjectChange{Name: new(awkwardName)}, nil)
	const format = "application/openmetrics-text; version=1.0.0"
	for want, text := range map[string]string{
		awkwardName:                  scrapeText(t, s.p.Plane.URL, s.config.Data, format),
		"muster_vendor_signer_ready": scrapeText(t, v.server.StaffURL, v.config.Data, format),
	} {
		parser := exec.Command("/usr/bin/python3", "-X", "utf8", "-c", printNames)
		parser.Stdin = strings.NewReader(text)
		if out, err := parser.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("want %s from the parser; got %v:\n%.2000s", want, err, out)
		}
	}
}

// Promtool runs the rules on the scrapes of an item's life. An alert fires without a break while the harm lasts.
// [OBS-1]
func TestRulesThroughAnItemsLife(t *testing.T) {
	proof.Slow(t)
	_, tool := prometheusPath(t)
	const expired, revoked = "MusterItemExpired", "MusterItemRevoked"
	stages := []struct {
		days  int // until the expiry
		term  []license.Field
		alert string
	}{
		{days: 30},
		{days: -3, alert: expired},  // in its grace
		{days: -20, alert: expired}, // after its grace
		{days: 300},                 // renewed
		{days: -3, term: []license.Field{{Name: "Grace", Value: "0s"}}, alert: expired},
		{days: 300, term: []license.Field{{Name: "Revoked", Value: "true"}}, alert: revoked},
		{days: 300},
	}
	s, minutes, checks := &showcase{world: newWorld(t)}, []string{}, ""
	for i, stage := range stages {
		file := s.licenseFile("100001", "200001", uint32(i+1), terms("a", "DBR", "scan", "9", stage.days, stage.term...))
		s.send(http.MethodPost, "license-files", "text/plain", file, nil)
		minutes = append(minutes, s.metrics())
		want := ""
		if stage.alert != "" {
			want = fmt.Sprintf(`{labels: '{alertname="%s"}', value: 1}`, stage.alert)
		}
		checks += fmt.Sprintf("      - {eval_time: %dm, exp_samples: [%s], expr: '%s'}\n", i, want,
			`count by (alertname) (ALERTS{alertstate="firing",severity="critical"})`)
	}
	checks += "      - {eval_time: 2m, exp_samples: [{value: 0}], expr: 'sum(changes(ALERTS_FOR_STATE[5m])) + " +
		"count(last_over_time(ALERTS_FOR_STATE[5m])) - 1'}\n" // it is one alert, and it has begun once
	promtool(t, tool, "15s", "  - interval: 1m\n    input_series:\n"+itemSeries(minutes)+"    promql_expr_test:\n"+checks)
}

// itemSeries turns the series of items in one scrape per minute into promtool's input.
func itemSeries(minutes []string) (input string) {
	sample, values := regexp.MustCompile(`(?m)^(muster_item_.*) (\S+)$`), map[string][]string{}
	for minute, text := range minutes {
		for _, m := range sample.FindAllStringSubmatch(text, -1) {
			if values[m[1]] == nil {
				values[m[1]] = strings.Fields(strings.Repeat("stale ", len(minutes)))
			}
			values[m[1]][minute] = m[2]
		}
	}
	for series, list := range values {
		input += fmt.Sprintf("      - {series: '%s', values: '%s'}\n", series, strings.Join(list, " "))
	}
	return input
}
