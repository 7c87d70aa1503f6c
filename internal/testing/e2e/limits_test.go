package e2e

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"muster/client"
	inwords "muster/internal/words"
	"muster/server"
)

// mustExport checks how often /metrics has each text at the start of a line.
func (w *world) mustExport(want map[string]int) {
	w.t.Helper()
	answer, err := w.getMetrics()
	if err != nil {
		w.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	for pattern, n := range want {
		if got := regexp.MustCompile("(?m)^"+pattern).FindAll(text, -1); len(got) != n {
			w.t.Errorf("the metrics have %s %d times, want %d", pattern, len(got), n)
		}
	}
}

// Every limit has a row in the manual, with its default, and its metrics. [SOLD-5]
func TestLimitsAreVisible(t *testing.T) {
	w := newWorldN(t, server.Default().DevicesMax)
	table := readFile(t, "../../../docs/reference/limits.md")
	limits := w.p.Decider.Fullness().Limits
	for _, l := range limits {
		if l.Name == "slots" {
			l.Max /= uint64(w.config.DevicesMax)
		}
		if !regexp.MustCompile(`\| ` + inwords.Number(l.Max) + "[ ;].*\\| `" + l.Name + "` \\|").MatchString(table) {
			t.Errorf("the table Limits has no row for %s with %d", l.Name, l.Max)
		}
	}
	if n := strings.Count(table, "` |\n"); n != len(limits) {
		t.Errorf("the table Limits has %d labels, the server %d", n, len(limits))
	}
	w.importItems(item("scans", "scan", "1000"))
	w.stop()
	w.config.CountersMax, w.config.RecordsMax = 500, 70
	w.start()
	w.mustExport(map[string]int{
		`muster_limit_used`: len(limits), `muster_limit_used{limit="items"} 1$`: 1,
		`muster_limit_max{limit="counters"} 500$`: 1, `muster_limit_max{limit="records"} 70$`: 1,
		`muster_history_complete_seconds`: 6, `muster_history_complete_seconds{history="slots"} 3\.\d+e\+06`: 1,
	})
}

func TestMetricsOfTheFullestItems(t *testing.T) {
	w := newWorld(t)
	key := w.importItems(item("scans", "scan", "1000"), item("seats", "device-yearly", "10"))
	for n := range 2 {
		w.stop()
		w.config.MetricsItems = &n
		w.start()
		use := client.Use{Product: "DBR", Version: 11}
		if _, err := w.client(key, client.State{}).CheckIn(t.Context(), use); err != nil {
			t.Fatal(err)
		}
		w.mustExport(map[string]int{
			`muster_item_quota`: n, `muster_item_quota.*/seats"`: n, `muster_.*project="[^"]`: 0,
			`muster_decisions_total{code="0",project=""} 1`: 1, `muster_decisions_total{code="120",project=""} 0`: 1,
		})
	}
}
