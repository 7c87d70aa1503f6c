package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"muster/admin"
	"muster/bench"
	"muster/internal/testing/proof"
)

// scraped is what Prometheus has of some servers at one moment, by series: the text of values for
// promtool, such as "1".
type scraped map[string]string

// scrape reads /metrics of servers as Prometheus does. One that is down has up, which is 0, and nothing else.
func scrape(t *testing.T, servers []*bench.Server) scraped {
	t.Helper()
	all, now := scraped{}, float64(time.Now().Unix())
	for i, s := range servers {
		add := func(name string, labels string, v float64) {
			if strings.HasSuffix(name, "_timestamp_seconds") || name == "process_start_time_seconds" {
				v -= now // promtool begins in 1970
			}
			if name == "muster_cluster_answer_seconds" {
				v = 0 // one scrape stands for an hour, and one answer may be slow
			}
			all[fmt.Sprintf("%s{instance=%q,job=\"muster\"%s}", name, "node-"+bench.NodeName(i), labels)] = fmt.Sprint(v)
		}
		answer, err := getWithToken(t, s.URL+"/metrics", localToken(t, s.DataDir()))
		if err != nil {
			add("up", "", 0)
			continue
		}
		families := expfmt.NewDecoder(answer.Body, expfmt.NewFormat(expfmt.TypeTextPlain))
		add("up", "", 1)
		samples := expfmt.SampleDecoder{Dec: families, Opts: &expfmt.DecodeOptions{Timestamp: model.Now()}}
		for {
			var list model.Vector
			if err := samples.Decode(&list); err == io.EOF {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			for _, x := range list {
				labels := ""
				for _, name := range slices.Sorted(maps.Keys(x.Metric)) {
					if name != model.MetricNameLabel {
						labels += fmt.Sprintf(",%s=%q", name, string(x.Metric[name]))
					}
				}
				add(string(x.Metric[model.MetricNameLabel]), labels, float64(x.Value))
			}
		}
		_ = answer.Body.Close()
	}
	return all
}

// with is a copy in which every series whose name begins with a text has other values, and the series
// that are none of its own yet are added to the first server.
func (s scraped) with(values map[string]string) scraped {
	next := maps.Clone(s)
	for name, value := range values {
		if strings.Contains(name, "{") {
			next[name] = value
			continue
		}
		key := name + `{instance="node-a",job="muster"}`
		if _, ok := s[key]; !ok {
			panic("no server exports " + key)
		}
		next[key] = value
	}
	return next
}

// phase is an hour in which the series are as in a scrape.
const phase = 60 // minutes

// rulesTest is promtool's test that a state makes these rules fire, after an hour at rest, and that none fires
// when it is over.
func rulesTest(name string, rest, state scraped, fire []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  - name: %s\n    interval: 1m\n    input_series:\n", name)
	all := maps.Clone(rest)
	maps.Copy(all, state)
	for _, series := range readByRules(all) {
		values := ""
		for _, at := range []scraped{rest, state, rest} {
			v, there := at[series]
			switch {
			case !there:
				values += fmt.Sprintf(" stale _x%d", phase-1)
			case strings.Contains(v, "x"): // a course of its own
				values += " " + v
			default:
				values += fmt.Sprintf(" %sx%d", v, phase-1)
			}
		}
		fmt.Fprintf(&b, "      - series: '%s'\n        values: '%s'\n", series, strings.TrimSpace(values))
	}
	b.WriteString("    promql_expr_test:\n")
	expect := func(minute int, fire []string) {
		fmt.Fprintf(&b, "      - eval_time: %dm\n        expr: count by (alertname) (max_over_time(ALERTS{alertstate=\"firing\"}[25m])) > bool 0\n        exp_samples:\n", minute)
		for _, alert := range fire {
			fmt.Fprintf(&b, "          - {labels: '{alertname=\"%s\"}', value: 1}\n", alert)
		}
	}
	expect(phase-1, nil)
	expect(phase+20, filter(fire, func(a string) bool { return !late[a] }))
	lasts := slices.Contains(fire, "MusterQuotaExhausted") // the refusals go on
	expect(2*phase-1, filter(fire, func(a string) bool { return !brief[a] || lasts }))
	expect(3*phase-1, nil)
	return b.String()
}

// overviewTest is promtool's test that panels of the dashboard Overview have these values, by their titles.
func overviewTest(t *testing.T, rest scraped, want map[string]string) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("  - name: the dashboard Overview\n    interval: 1m\n    input_series:\n")
	for _, series := range slices.Sorted(maps.Keys(rest)) {
		fmt.Fprintf(&b, "      - series: '%s'\n        values: '%sx%d'\n", series, rest[series], phase-1)
	}
	b.WriteString("    promql_expr_test:\n")
	for _, panel := range readDashboard(t, "overview").Panels {
		if value := want[panel.Title]; value != "" {
			fmt.Fprintf(&b, "      - eval_time: 30m\n        expr: '%s'\n        exp_samples: [{labels: '{}', value: %s}]\n", dashboardVariables.Replace(panel.Targets[0].Expr), value)
			delete(want, panel.Title)
		}
	}
	if len(want) > 0 {
		t.Errorf("the dashboard has no panels %v", want)
	}
	return b.String()
}

func filter(list []string, f func(string) bool) (some []string) {
	for _, v := range list {
		if f(v) {
			some = append(some, v)
		}
	}
	return some
}

var (
	late  = map[string]bool{"MusterAlertsUndelivered": true, "MusterAlertsNotEvaluated": true, "MusterQuotaExhausted": true} // after 20 minutes or more
	brief = map[string]bool{"MusterDevicesRefused": true, "MusterPanics": true, "MusterRestarts": true}
)

// Each rule fires in the state that it is for, and stops afterwards, on series of a real cluster: at rest, with
// one and two nodes down, and after the last one was recovered and the others have power again. What
// can't be had from a healthy machine is put into the series at rest.
func TestRules(t *testing.T) {
	proof.Long(t)
	_, tool := prometheusPath(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c, _ := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), make([]bench.Place, 3))
	until := func(what string, f func(scraped) bool) (s scraped) {
		t.Helper()
		if !proof.Eventually(ctx, func() bool { s = scrape(t, c.Servers); return f(s) }) {
			t.Fatalf("%s: not in time", what)
		}
		return s
	}
	has := func(s scraped, name, value string) (n int) {
		for series, v := range s {
			if strings.HasPrefix(series, name+"{") && v == value {
				n++
			}
		}
		return n
	}
	if err := apiOf(t, c.Servers[0]).led(ctx, http.MethodPost, "alerts/check", nil, nil); err != nil { // the first check by itself takes minutes
		t.Fatal(err)
	}
	rest := until("the cluster is at rest", func(s scraped) bool {
		return has(s, "muster_cluster_leads", "1") == 1 && has(s, "muster_cluster_sees_leader", "1") == 3 && has(s, "muster_cluster_nodes_away", "0") == 3
	})
	leader := max(c.Leader(ctx), 0)
	follower := (leader + 1) % 3
	c.Servers[follower].Kill()
	oneAway := until("the leader misses a node", func(s scraped) bool { return has(s, "muster_cluster_nodes_away", "1") == 1 })
	other := max(c.Leader(ctx), 0)
	c.Servers[other].Kill()
	last := 3 - follower - other
	twoAway := until("no leader is seen", func(s scraped) bool { return has(s, "muster_cluster_sees_leader", "0") == 1 })
	recoverNode(t, c, last)
	until("it serves", func(s scraped) bool { return has(s, "muster_ready", "1") == 1 })
	for _, i := range []int{follower, other} {
		if err := c.Restart(i); err != nil {
			t.Fatal(err)
		}
	}
	if err := apiOf(t, c.Servers[last]).call(ctx, http.MethodPost, "alerts/check", nil, nil); err != nil {
		t.Fatal(err)
	}
	recovered := until("the others serve nobody any more", func(s scraped) bool {
		return has(s, "muster_cluster_over", "1") == 2 && has(s, "muster_cluster_nodes", "0") == 0 && has(s, "muster_cluster_sees_leader", "1") == 3
	})
	c.Kill() // promtool takes long, and needs no server

	type scenario struct {
		state scraped
		fire  []string
	}
	edit := func(alert string, values map[string]string) scenario {
		return scenario{rest.with(values), []string{alert}}
	}
	problem := func(kind string) map[string]string {
		return map[string]string{`muster_problems{instance="node-a",job="muster",kind="` + kind + `"}`: "1"}
	}
	lapsed := func(cause string) map[string]string {
		return map[string]string{`muster_item_lapsed{cause="` + cause + `",instance="node-a",item="x",job="muster"}`: "1"}
	}
	refusals := func(code, values string) map[string]string {
		return map[string]string{`muster_decisions_total{code="` + code + `",instance="node-a",job="muster",project="200001-1"}`: values}
	}
	items := `muster_limit_used{instance="node-a",job="muster",limit="items"}`
	scenarios := map[string]scenario{
		"one node is down":            {oneAway, []string{"MusterClusterAtItsLast", "MusterClusterNodeAway", "MusterDown"}},
		"two nodes are down":          {twoAway, []string{"MusterClusterNodeCutOff", "MusterClusterWithoutLeader", "MusterDown"}},
		"a node was recovered":        {recovered, []string{"MusterClusterOver"}},
		"two nodes serve":             {rest.with(map[string]string{`muster_ready{instance="node-a",job="muster"}`: "1", `muster_ready{instance="node-b",job="muster"}`: "1", `muster_ready{instance="node-c",job="muster"}`: "0"}), []string{"MusterClusterServesApart"}},
		"a server does not serve":     {scraped{`up{instance="alone",job="muster"}`: "1", `muster_ready{instance="alone",job="muster"}`: "0", `muster_cluster_nodes{instance="alone",job="muster"}`: "0"}, []string{"MusterNotServing"}},
		"another cluster has leaders": {twoAway.with(map[string]string{`muster_cluster_sees_leader{instance="x",job="muster"}`: "1", `muster_cluster_info{cluster="x",instance="x",job="muster"}`: "1"}), []string{"MusterClusterNodeCutOff", "MusterClusterWithoutLeader", "MusterDown"}},
		"a checkpoint fails":          edit("MusterCheckpointFails", map[string]string{"muster_checkpoint_failures": "1"}),
		"it restarts":                 edit("MusterRestarts", map[string]string{"process_start_time_seconds": "0+60x5 300x53"}),
		"the clock jumped":            edit("MusterClockJumped", map[string]string{"muster_clock_offset_seconds": "7200"}),
		"the disk is full":            edit("MusterDiskLow", map[string]string{"muster_disk_low": "1"}),
		"a backup fails":              edit("MusterBackupFails", map[string]string{`muster_backup_failed{instance="alone",job="muster"}`: "1"}),
		"the last backup is old": edit("MusterBackupOld", map[string]string{
			`muster_backup_last_timestamp_seconds{instance="alone",job="muster"}`: "-100000",
			`muster_backup_interval_seconds{instance="alone",job="muster"}`:       "86400",
		}),
		"licenses are suspended":   edit("MusterItemsSuspended", problem("items-suspended")),
		"the hardware changed":     edit("MusterProblem", problem("hardware-changed")),
		"a table is nearly full":   edit("MusterLimitNear", map[string]string{items: "60000"}),
		"a node is behind":         edit("MusterClusterBehind", map[string]string{"muster_cluster_behind_entries": "20000"}),
		"the clocks are apart":     edit("MusterClusterClocksApart", map[string]string{"muster_cluster_clocks_apart_seconds": "2.5"}),
		"the leader changes":       edit("MusterClusterElections", map[string]string{"muster_cluster_term": "5+1x59"}),
		"a line is slow":           edit("MusterClusterSlowLine", map[string]string{"muster_cluster_answer_seconds": "0.8"}),
		"a record panics":          edit("MusterPanics", map[string]string{"muster_panics_total": "1x59"}),
		"devices get busy":         edit("MusterBusy", map[string]string{"muster_busy_total": "0+600x59"}),
		"connections are refused":  edit("MusterTurnsAway", map[string]string{"muster_connections_refused_total": "0+600x59"}),
		"files are short":          edit("MusterFilesShort", map[string]string{"process_open_fds": "99", "process_max_fds": "100"}),
		"alerts are not delivered": edit("MusterAlertsUndelivered", map[string]string{"muster_alert_deliveries_pending": "3"}),
		"a quota is exhausted":     {rest.with(refusals("120", "0+1x59")), []string{"MusterDevicesRefused", "MusterQuotaExhausted"}},
		"a pool is full once":      edit("MusterDevicesRefused", refusals("120", "0x9 1x49")),
		"a password is wrong":      edit("MusterDevicesRefused", refusals("102", "0x9 1x49")),
		"a client is blocked":      {rest.with(refusals("161", "0+1x59")), nil},
		"a threshold is met":       edit("MusterThresholdMet", map[string]string{`muster_alert_met{instance="node-a",job="muster",rule="usage",subject="x",threshold="80"}`: "1"}),
		"an item has expired":      edit("MusterItemExpired", lapsed("expired")),
		"an item was revoked":      edit("MusterItemRevoked", lapsed("revoked")),
		"alerts are not evaluated": edit("MusterAlertsNotEvaluated", map[string]string{`muster_alerts_evaluated_timestamp_seconds{instance="alone",job="muster"}`: "-100000"}),
		"the disk is slow": edit("MusterCommitSlow", map[string]string{
			`muster_journal_commit_seconds_bucket{instance="slow",job="muster",le="0.25"}`: "0+10x59", `muster_journal_commit_seconds_bucket{instance="slow",job="muster",le="0.5"}`: "0+100x59", `muster_journal_commit_seconds_bucket{instance="slow",job="muster",le="+Inf"}`: "0+100x59",
		}),
	}
	devices := rest[fmt.Sprintf(`muster_streams{instance="node-%s",job="muster"}`, bench.NodeName(leader))]
	pair, standbyLost, mainLost := lostInPair(ctx, t)
	runRules(t, tool, func(b *strings.Builder) (tested []string) {
		b.WriteString(rulesTest("a standby is lost", pair, standbyLost, []string{"MusterClusterAlone", "MusterClusterNodeAway", "MusterDown"}))
		b.WriteString(rulesTest("a main is lost", pair, mainLost, []string{"MusterClusterNodeCutOff", "MusterClusterWithoutLeader", "MusterDown"}))
		tested = append(tested, "MusterClusterAlone")
		b.WriteString(overviewTest(t, rest, map[string]string{"Serving": "1", "Devices": devices}))
		for _, name := range slices.Sorted(maps.Keys(scenarios)) {
			b.WriteString(rulesTest(name, rest, scenarios[name].state, scenarios[name].fire))
			tested = append(tested, scenarios[name].fire...)
		}
		return tested
	})
	refused := rest.with(refusals("120", "40")) // long ago
	promtool(t, tool, "15s", failedScrapeTest(refused, "node-"+bench.NodeName(leader))+failedScrapeTest(refused, "node-a"))
}

// lostInPair scrapes a main and its standby: at rest, without the standby, and without the main.
func lostInPair(ctx context.Context, t *testing.T) (rest, standbyLost, mainLost scraped) {
	t.Helper()
	c, _ := startCrashCluster(ctx, t, crashServer(t, t.TempDir()), make([]bench.Place, 1))
	if err := c.Join(ctx, "--standby"); err != nil {
		t.Fatal(err)
	}
	main := apiOf(t, c.Servers[0])
	if err := errors.Join(main.call(ctx, http.MethodPut, "cluster/wait", admin.Wait{Seconds: 1}, nil), main.call(ctx, http.MethodPost, "alerts/check", nil, nil)); err != nil {
		t.Fatal(err)
	}
	until := func(what string, f func(scraped) bool) (s scraped) {
		t.Helper()
		if !proof.Eventually(ctx, func() bool { s = scrape(t, c.Servers); return f(s) }) {
			t.Fatalf("%s: not in time", what)
		}
		return s
	}
	sees := func(s scraped) string { return s[`muster_cluster_sees_leader{instance="node-b",job="muster"}`] }
	alone := func(s scraped) string { return s[`muster_cluster_alone{instance="node-a",job="muster"}`] }
	inStep := func(s scraped) bool {
		return sees(s) == "1" && alone(s) == "0" && s[`muster_cluster_nodes_away{instance="node-a",job="muster"}`] == "0"
	}
	rest = until("the standby is in step", inStep)
	c.Servers[1].Kill()
	standbyLost = until("the main goes on alone", func(s scraped) bool { return alone(s) == "1" })
	if err := c.Restart(1); err != nil {
		t.Fatal(err)
	}
	until("the standby is in step again", inStep)
	c.Servers[0].Kill()
	return rest, standbyLost, until("the standby misses its main", func(s scraped) bool { return sees(s) == "0" })
}

// failedScrapeTest is promtool's test that no rule fires because Prometheus could not ask a server once: then none of its
// series exists until the next scrape.
func failedScrapeTest(rest scraped, instance string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  - name: one scrape of %s fails\n    interval: 1m\n    input_series:\n", instance)
	for _, series := range readByRules(rest) {
		missed := rest[series]
		if strings.Contains(series, fmt.Sprintf("instance=%q", instance)) {
			missed = "stale"
		}
		if missed == "stale" && strings.HasPrefix(series, "up{") {
			missed = "0"
		}
		fmt.Fprintf(&b, "      - series: '%s'\n        values: '%[2]sx%[3]d %[4]s %[2]sx%[3]d'\n", series, rest[series], phase-1, missed)
	}
	fmt.Fprintf(&b, "    promql_expr_test:\n      - {eval_time: %dm, expr: 'count by (alertname) (max_over_time(ALERTS{alertstate=\"firing\"}[%[1]dm]))', exp_samples: []}\n", 2*phase)
	return b.String()
}

// runRules has promtool run tests of the rules, which name each rule at least once.
func runRules(t *testing.T, tool string, write func(*strings.Builder) (tested []string)) {
	t.Helper()
	text, err := os.ReadFile(rulesFile)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	tested := write(&b)
	for _, m := range regexp.MustCompile(`(?m)^ *- alert: (\w+)`).FindAllStringSubmatch(string(text), -1) {
		if !slices.Contains(tested, m[1]) {
			t.Errorf("nothing tests the rule %s", m[1])
		}
	}
	promtool(t, tool, "1m", b.String())
}

const rulesFile = "../../../deploy/prometheus/rules.yml"

// readByRules are the series whose metric the rules name. Promtool would spend most of its time on the others.
func readByRules(s scraped) []string {
	rules, _ := os.ReadFile(rulesFile) // runRules reports the error
	return filter(slices.Sorted(maps.Keys(s)), func(series string) bool {
		metric, _, _ := strings.Cut(series, "{")
		return strings.Contains(string(rules), metric)
	})
}

// promtool runs tests of the rules, which it evaluates that often.
func promtool(t *testing.T, tool, every, tests string) {
	t.Helper()
	rules, err := filepath.Abs(rulesFile)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rules_test.yml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "rule_files: [%s]\nevaluation_interval: %s\ntests:\n%s", rules, every, tests), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(tool, "test", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out[:min(len(out), 8000)])
	}
}

// recoverNode has a node that was left alone go on without the others, by the line of the guide.
func recoverNode(t *testing.T, c *bench.Cluster, i int) {
	t.Helper()
	s := c.Servers[i]
	if err := s.Stop(30 * time.Second); err != nil {
		t.Fatal(err)
	}
	address := linesOf(t, s)
	out, err := exec.Command(built(t), "cluster", "recover", "--yes", "--data", s.DataDir(), "--name", bench.NodeName(i), "--address", address, "--listen", address).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := c.Restart(i); err != nil {
		t.Fatal(err)
	}
}

// apiOf is the admin API of a child process, with its machine's own token.
func apiOf(t *testing.T, s *bench.Server) api {
	t.Helper()
	token, err := os.ReadFile(filepath.Join(s.DataDir(), "local.token"))
	if err != nil {
		t.Fatal(err)
	}
	return api{s.URL, strings.TrimSpace(string(token))}
}

// linesOf is where other nodes reach a node.
func linesOf(t *testing.T, s *bench.Server) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(s.DataDir(), "cluster.json"))
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`"address": "([^"]+)"`).FindStringSubmatch(string(text))[1]
}
