package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/license"
)

// Items, forecasts, alerts, metrics, reports and statements hold each month against a monthly quota.
func TestMonthlyQuota(t *testing.T) { // [PER-1]
	b := newBed(t) // on November 23
	project := b.importedWith(func(scans, _ *license.Item) { scans.Every = license.EveryMonth })
	item := func() (i Item) {
		t.Helper()
		b.call(localToken, "GET", "/api/v1/items/1001/scan", noBody, ok, &i)
		return i
	}
	met := func() string {
		t.Helper()
		var state Alerts
		b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, nil)
		b.call(localToken, "GET", "/api/v1/alerts", noBody, ok, &state)
		return fmt.Sprint(state.Met)
	}
	b.scans(project, 104)
	if f := item().Forecast; f.Text != "the quota is used up; it starts again on 1 Dec 2026" {
		t.Errorf("the forecast is %+v", f)
	}
	if got := met(); !strings.Contains(got, "the quota starts again on 1 Dec 2026") {
		t.Errorf("alerts: %s", got)
	}

	b.Time = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	b.scans(project, 3)
	if u := item().Usage; u.Uses != 3 || u.AllUses != 107 || !u.PeriodFrom.Equal(b.Time) {
		t.Errorf("in December: %+v", u)
	}
	if got := met(); got != "[]" {
		t.Errorf("alerts in December: %s", got)
	}
	if want := `muster_item_period_end_timestamp_seconds{item="1001/scan"} 1.7987616e+09`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
	var report Report
	b.call(localToken, "GET", "/api/v1/report?period=2026-Q4", noBody, ok, &report)
	if r := report.Items[0]; r.Used != 107 || r.MostInPeriod != 104 || r.Every != "month" {
		t.Errorf("the report has %+v", r)
	}
	statement := b.statement()
	if notes := fmt.Sprint(statement.Notes()); !strings.Contains(notes, "104 used in the month from 2026-11-01, 100 licensed") || strings.Contains(notes, "107") {
		t.Errorf("the statement's notes are %s", notes)
	}

	for range 52 { // until January 22
		b.Time = b.Time.Add(24 * time.Hour)
		b.scans(project, 2)
	}
	if f := item().Forecast; f.BeforeExpiry || !strings.Contains(f.Text, "until it starts again on 1 Feb 2027") {
		t.Errorf("the forecast in January is %+v", f)
	}
}
