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

var described = regexp.MustCompile(`fqName: "(muster_[a-z_]+)", help: "([^"]*)"`)

// docs/METRICS.md has every metric, with its help, and none besides.
func TestMetricsAreDocumented(t *testing.T) {
	w := newWorld(t)
	descs := make(chan *prometheus.Desc, 1000)
	w.p.Plane.API.Metrics.Describe(descs)
	close(descs)
	shown := map[string]string{}
	for d := range descs {
		if m := described.FindStringSubmatch(d.String()); m != nil {
			shown[m[1]] = m[2]
		}
	}
	text, err := os.ReadFile("../../docs/METRICS.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]string{}
	for _, m := range regexp.MustCompile("(?m)^\\| `(muster_[a-z_]+)` \\| [^|]* \\| [^|]* \\| (.*) \\|$").FindAllStringSubmatch(string(text), -1) {
		documented[m[1]] = m[2]
	}
	for name, help := range shown {
		if documented[name] != help {
			t.Errorf("%s is documented as %q, its help is %q", name, documented[name], help)
		}
	}
	for name := range documented {
		if _, known := shown[name]; !known {
			t.Errorf("%s is documented, and is no metric", name)
		}
	}
}

// The table "How many series" in docs/METRICS.md agrees with what a server exports.
func TestSeriesAreDocumented(t *testing.T) {
	w := newWorld(t)
	w.importItems(item("scans", "scan", "1000"), item("credit", "scan", "1000", license.Field{Name: "Credit", Value: "10"}),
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
	page, err := os.ReadFile("../../docs/METRICS.md")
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
			t.Errorf("docs/METRICS.md should have the row %q", row)
		}
	}
}
