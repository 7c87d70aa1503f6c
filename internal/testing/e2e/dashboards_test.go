package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
)

// dashboard is what the tests read of one of Grafana's. internal/testing/grafana checks its schema and colors.
type dashboard struct {
	Title  string
	Panels []dashboardPanel
}

type dashboardPanel struct {
	Title, Type string
	Targets     []struct{ Expr string }
}

// dashboardVariables are what Grafana puts into expressions.
var dashboardVariables = strings.NewReplacer(
	"$instance", ".*", "$project", ".*", "$item", ".*", "$__rate_interval", "30s")

func readDashboard(t *testing.T, name string) (d dashboard) {
	t.Helper()
	data, err := os.ReadFile("../../../deploy/grafana/" + name + ".json")
	if err == nil {
		err = json.Unmarshal(data, &d)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return d
}

// query joins the first expressions of the panels with a title or a type.
func (d dashboard) query(titleOrType string) string {
	var list []string
	for _, panel := range d.Panels {
		if panel.Title == titleOrType || panel.Type == titleOrType {
			list = append(list, dashboardVariables.Replace(panel.Targets[0].Expr))
		}
	}
	return "(" + strings.Join(list, " or ") + ")"
}

// ofItem narrows a query to an item.
func ofItem(query, id string) string {
	return fmt.Sprintf(`(%s and on (item) muster_item_info{item=~".*/%s"})`, query, id)
}

// A real Prometheus scrapes the demo and a server under load: every expression of every panel has data, and every rule
// is evaluated without an error.
func TestDashboards(t *testing.T) {
	proof.Long(t)
	prometheusPath(t)
	s, demo := newShowcase(t), startForecastDemo(t)
	mustMuster(t, "backup", filepath.Join(t.TempDir(), "backup.tar.zst"), "--data", demo.facts["data"])
	s.project("Packs", s.licenseFile("100099", "200001", 1,
		terms("first-pack", "Packs", "scan", "100", 10), terms("second-pack", "Packs", "scan", "100", 400)))
	s.call(http.MethodPost, "alerts/check", nil, nil)
	load := s.metricsLoad()
	p := startPrometheus(t, []string{s.config.Data, demo.facts["data"]})
	p.has("the first scrape", "count(muster_checkpoint_pause_seconds_count) == 2", load)
	s.untilCheckpoint()
	for _, name := range []string{"overview", "licensing", "internals"} {
		p.fills(readDashboard(t, name), load)
	}
	overview := readDashboard(t, "overview")
	p.has("the demo's full item", ofItem(overview.query("Quota in use"), "planner")+" == 100", load)
	p.has("the demo's queue", overview.query("Waiting for a seat")+" == 2", load)
	expiries := readDashboard(t, "licensing").query("Days until items expire")
	p.has("the expiry of the second pack", ofItem(expiries, "second-pack"), load)
	p.has("no expiry of the renewed pack", "absent"+ofItem(expiries, "first-pack"), load)
	p.checkRules()
}

// fills checks that each expression has data. Its metrics must exist too, for "or" hides a wrong name.
func (p *prometheusServer) fills(d dashboard, load func()) {
	metric := regexp.MustCompile(`muster_[a-z_]+`)
	for _, panel := range d.Panels {
		where := fmt.Sprintf("%s, %q", d.Title, panel.Title)
		for _, target := range panel.Targets {
			p.has(where, dashboardVariables.Replace(target.Expr), load)
			for _, name := range metric.FindAllString(target.Expr, -1) {
				if name != "muster_cluster_info" { // single servers have none
					p.has(where, name, load)
				}
			}
		}
	}
}

// An item of each charge way has a gauge in both dashboards. A domain item has no limit, so it has only a line.
func TestDashboardsShowEveryModel(t *testing.T) {
	proof.Long(t)
	prometheusPath(t)
	w, items := &showcase{world: newWorld(t)}, itemOfEachModel()
	w.project("All", w.licenseFile("100001", "200001", 1, items...))
	p, noLoad := startPrometheus(t, []string{w.config.Data}), func() {}
	proof.Until(t, "the first scrape", func() bool { return p.series("muster_item_info") > 0 })
	overview, licensing := readDashboard(t, "overview"), readDashboard(t, "licensing")
	for _, fields := range items {
		id := fields[0].Value
		p.has("the seats of "+id, ofItem(licensing.query("Seats of items"), id), noLoad)
		for _, d := range []dashboard{overview, licensing} {
			got, want := p.series(ofItem(d.query("bargauge"), id)) > 0, id != license.Domain.String()
			if got != want {
				t.Errorf("%s has a gauge for %s: %v, want %v", d.Title, id, got, want)
			}
		}
	}
}

func itemOfEachModel() (items [][]license.Field) {
	for way := license.Scan; ; way++ {
		_, err := way.MarshalText()
		if err != nil {
			return items
		}
		fields := terms(way.String(), "DBR", way.String(), "1", 30)
		if way == license.Domain {
			fields = append(fields, license.Field{Name: "Domains", Value: "example.com"})
		}
		items = append(items, fields)
		if way.BySlot() {
			noBudget := license.Field{Name: "OveruseBudget", Value: "0"}
			items = append(items, terms("floating-"+way.String(), "DBR", way.String(), "1", 30, noBudget))
		}
	}
}

// The panels that show a state as a word have the right one, also when the server is down.
func TestDashboardStates(t *testing.T) {
	proof.Long(t)
	_, tool := prometheusPath(t)
	const server, day = `{instance="alone",job="muster"}`, "86400"
	tests := overviewTest(t, scraped{"up" + server: "0"}, map[string]string{"Serving": "0", "Servers down": "1"})
	for state, backup := range []struct{ interval, last, failed string }{
		{day, "1", "0"},       // OK
		{"0", "-100000", "0"}, // Off
		{day, "-100000", "0"}, // Too old
		{day, "-100000", "1"}, // Failed
	} {
		tests += overviewTest(t, scraped{
			"muster_backup_interval_seconds" + server:       backup.interval,
			"muster_backup_last_timestamp_seconds" + server: backup.last,
			"muster_backup_failed" + server:                 backup.failed,
		}, map[string]string{"Scheduled backup": fmt.Sprint(state)})
	}
	promtool(t, tool, "1m", tests)
}
