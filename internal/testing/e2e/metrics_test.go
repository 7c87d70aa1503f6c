package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"muster/internal/accounts"
	"muster/license"
)

// With --metrics-token this machine needs a token too, of scope metrics or more.
func TestServeMetricsToken(t *testing.T) {
	c := newCLI(t)
	metrics := func(token string) int {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.p.Plane.URL+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		if token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
		answer, err := noRedirects.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.StatusCode
	}
	if got := metrics(""); got != http.StatusOK {
		t.Errorf("without the setting: %d", got)
	}
	var made accounts.Token
	if err := json.Unmarshal([]byte(c.ok(words("token create --name prometheus --scope metrics --json")).stdout), &made); err != nil {
		t.Fatal(err)
	}
	c.stop()
	c.config.MetricsToken = true // as --metrics-token sets it
	c.start()
	for token, want := range map[string]int{"": http.StatusUnauthorized, "wrong": http.StatusUnauthorized, made.Secret: http.StatusOK} {
		if got := metrics(token); got != want {
			t.Errorf("with the token %.12q: %d, want %d", token, got, want)
		}
	}
}

// --metrics-open opens the port of metrics alone, and nothing but health and metrics on it.
func TestOpenMetricsPort(t *testing.T) {
	c := newCLI(t)
	c.stop()
	c.config.Metrics, c.config.MetricsOpen, c.config.MetricsToken, c.config.AdminTLS = "127.0.0.1:0", true, true, true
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
		if helps[name] == "" {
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
	answer, err := http.Get(w.p.Plane.URL + "/metrics")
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
		fmt.Sprintf("| item in a project | %d |", count(`muster_project_item_.*/seats"`)),
		fmt.Sprintf("| server | about %d,", (ofServer+5)/10*10),
	} {
		if !strings.Contains(string(page), row) {
			t.Errorf("docs/operate/monitoring.md should have the row %q", row)
		}
	}
}
