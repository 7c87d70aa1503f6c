package admin

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"muster/license"
	"muster/license/ledger"
)

func (b *bed) statement() *ledger.Statement {
	b.t.Helper()
	signed, _ := io.ReadAll(b.send(request(localToken, "POST", "/api/v1/statements", noBody)).Body)
	statement, err := ledger.Parse(bytes.ReplaceAll(signed, []byte("\n"), []byte(" "))) // as a mail may join it
	if err != nil {
		b.t.Fatal(err)
	}
	return statement
}

// usedEverywhere checks the use of the scan item in the API, a report, a statement and the metrics.
func (b *bed) usedEverywhere(period string, want uint64) {
	b.t.Helper()
	var item Item
	var report Report
	stated := b.statement().View(nil).Items[0].Used
	b.call(localToken, "GET", "/api/v1/items/1001/scan", noBody, ok, &item)
	b.call(localToken, "GET", "/api/v1/report?period="+period, noBody, ok, &report)
	if item.Usage.Charged != want || report.Items[0].Used != want || stated != want {
		b.t.Errorf("item %d, report %d, statement %d; want %d", item.Usage.Charged, report.Items[0].Used, stated, want)
	}
	if line := fmt.Sprintf("muster_item_used{item=%q} %d\n", item.Name, want); !strings.Contains(b.metrics(), line) {
		b.t.Errorf("the metrics lack %s", line)
	}
}

func TestOneNumber(t *testing.T) { // [SOLD-3]
	for _, every := range []license.Every{0, license.EveryMonth} {
		b := newBed(t)
		project := b.importedWith(func(scans, _ *license.Item) {
			scans.Every, scans.Credit, scans.OfflineFor = every, 60, 86400
		})
		b.scans(project, 150)
		reject := "/api/v1/devices/" + uuidText([16]byte{9}) + "/reject-use"
		b.call(localToken, "POST", reject, jsonBody(`{"from": "2026-01-01T00:00:00Z"}`), ok, nil)
		b.scansAgain(project, 10)
		b.usedEverywhere("2026-11", 10)

		var state Alerts
		b.check()
		b.call(localToken, "GET", "/api/v1/alerts", noBody, ok, &state)
		if want := "(10 %; at least 60 % with"; !strings.Contains(fmt.Sprint(state.Met), want) {
			t.Errorf("the alerts are %v, want %q", state.Met, want)
		}

		b.Time = b.Time.AddDate(0, 0, 3)
		b.usedEverywhere("2026-11", 70)
		b.Time = b.Time.AddDate(0, 1, 0)
		if notes := fmt.Sprint(b.statement().Notes()); strings.Contains(notes, ledger.KindAboveQuota) {
			t.Errorf("rejected uses count against the quota: %s", notes)
		}
	}
}

func TestGraceContinuesTheLastPeriod(t *testing.T) { // [PER-2]
	b := newBed(t)
	project := b.importedWith(func(scans, _ *license.Item) {
		scans.Every, scans.Expiry = license.EveryYear, scans.Start+365*86400
	})
	b.scans(project, 60)
	b.Time = b.Time.AddDate(0, 0, 40) // January 2
	b.scans(project, 30)
	b.usedEverywhere("term", 90)
	if strings.Contains(b.metrics(), "muster_item_period_end") {
		t.Error("the metrics announce another period")
	}
	b.Time = b.Time.AddDate(0, 0, ledger.DaysMax-10)
	b.usedEverywhere("term", 90)
}
