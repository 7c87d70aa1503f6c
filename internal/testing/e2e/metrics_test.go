package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"muster/admin"
	"muster/license"
)

// getWithToken makes a request as Prometheus does. token may be "".
func getWithToken(t *testing.T, url, token string) (*http.Response, error) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return noRedirects.Do(r)
}

// localToken is the token of the machine in a data directory.
func localToken(t *testing.T, data string) string {
	t.Helper()
	return strings.TrimSpace(readFile(t, filepath.Join(data, admin.TokenFile)))
}

// getMetrics requests /metrics with the machine's token.
func (w *world) getMetrics() (*http.Response, error) {
	return getWithToken(w.t, w.p.Plane.URL+"/metrics", localToken(w.t, w.config.Data))
}

// The metrics need a token on the server's own machine too, and the refusal has the command that makes one. [OPS-11]
func TestMetricsNeedToken(t *testing.T) {
	c := newCLI(t)
	url := c.p.Plane.URL + "/metrics"
	refused := ask(t, http.MethodGet, url, nil, "")
	advice := regexp.MustCompile(`"muster (token create [a-z -]+)`).FindStringSubmatch(refused.text)
	if refused.status != http.StatusUnauthorized || advice == nil {
		t.Fatalf("without a token: %d %.300s, want 401 with a command", refused.status, refused.text)
	}
	made := strings.TrimSpace(c.ok(words(advice[1])).stdout)
	for token, want := range map[string]int{"wrong": http.StatusUnauthorized, made: http.StatusOK} {
		if got := ask(t, http.MethodGet, url, http.Header{"Authorization": {"Bearer " + token}}, ""); got.status != want {
			t.Errorf("with the token %.12q: %d, want %d", token, got.status, want)
		}
	}
}

// --metrics-open opens the port of metrics alone, and nothing but health and metrics on it.
func TestOpenMetricsPort(t *testing.T) {
	c := newCLI(t)
	c.stop()
	c.config.Metrics, c.config.MetricsOpen, c.config.AdminTLS = "127.0.0.1:0", true, true
	c.start()
	for path, want := range map[string]int{"/metrics": http.StatusOK, "/readyz": http.StatusOK, "/api/v1/server": http.StatusNotFound} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.p.Plane.MetricsURL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = "muster.dashboards"
		answer, err := noRedirects.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != want {
			t.Errorf("%s: %d, want %d", path, answer.StatusCode, want)
		}
	}
}

var described = regexp.MustCompile(`fqName: "(muster_[a-z_]+)", help: "([^"]*)"`)

// metricHelps are the help texts of all metrics of a server, by name.
func metricHelps(t *testing.T) map[string]string {
	descs := make(chan *prometheus.Desc, 1000)
	newWorld(t).p.Plane.API.Metrics.Describe(descs)
	close(descs)
	helps := map[string]string{}
	for d := range descs {
		if m := described.FindStringSubmatch(d.String()); m != nil {
			helps[m[1]] = m[2]
		}
	}
	return helps
}

// Every metric describes itself, and those that docs/operate/monitoring.md names exist.
func TestMetricsAreDocumented(t *testing.T) {
	helps := metricHelps(t)
	for name, help := range helps {
		if help == "" {
			t.Errorf("%s has no help", name)
		}
	}
	named := regexp.MustCompile(`muster_[a-z_]+`).FindAllString(readFile(t, "../../../docs/operate/monitoring.md"), -1)
	for _, name := range named {
		if helps[strings.TrimSuffix(name, "_bucket")] == "" {
			t.Errorf("%s is documented, and is no metric", name)
		}
	}
	if len(named) < 10 {
		t.Errorf("the page names %d metrics", len(named))
	}
}

// The table "How many series" in docs/operate/monitoring.md agrees with what a server exports.
func TestSeriesAreDocumented(t *testing.T) {
	w := newWorld(t)
	credit := terms("credit", "Other", "scan", "1000", 30, license.Field{Name: "Credit", Value: "10"})
	w.importItems(item("scans", "scan", "1000"), credit,
		item("slots", "concurrent-device", "10"), item("seats", "device-yearly", "10"))
	answer, err := w.getMetrics()
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	exported, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/operate/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	count := func(pattern string) int { return len(regexp.MustCompile("(?m)^"+pattern).FindAll(exported, -1)) }
	ofServer := count(`muster_`) - count(`muster_.*[{,](item|project|subject)="`)
	for _, row := range []string{
		fmt.Sprintf("| item that counts scans or pages | %d |", count(`muster_item_.*/scans"`)),
		fmt.Sprintf("| item with a `Credit` | %d |", count(`muster_item_.*/credit"`)),
		fmt.Sprintf("| item that counts by slot | %d |", count(`muster_item_.*/slots"`)),
		fmt.Sprintf("| other item | %d |", count(`muster_item_.*/seats"`)),
		fmt.Sprintf("| project | %d |", count(`muster_(project_info|decisions_total)`)),
		fmt.Sprintf("| item in a project | %d |", count(`muster_project_item_.*/seats"`)),
		fmt.Sprintf("| server | about %d,", (ofServer+5)/10*10),
	} {
		if !strings.Contains(string(page), row) {
			t.Errorf("docs/operate/monitoring.md should have the row %q", row)
		}
	}
}
