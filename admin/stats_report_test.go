package admin

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/license"
)

// TestReport: what was used in a month, the one before, a quarter, a year and the terms.
func TestReport(t *testing.T) { // [PLAN-4]
	b := newBed(t) // on November 23
	project := b.imported()
	b.scans(project, 10)
	for n := range byte(3) {
		b.seated(project, n)
	}
	b.Time = time.Date(2026, 12, 5, 9, 0, 0, 0, time.UTC)
	b.scans(project, 70)
	b.seated(project, 3)
	report := func(period string) (r Report) {
		t.Helper()
		b.call(localToken, "GET", "/api/v1/report"+period, noBody, ok, &r)
		return r
	}
	for _, c := range []struct {
		period      string
		from, to    string
		scans       uint64
		scansBefore int // -1: none
		seats       uint64
	}{
		{"", "2026-11-01", "2026-11-30", 10, 0, 3},
		{"?period=2026-12", "2026-12-01", "2026-12-05", 70, 10, 4},
		{"?period=2026-Q4", "2026-10-01", "2026-12-05", 80, 0, 4},
		{"?period=2026", "2026-01-01", "2026-12-05", 80, -1, 4},
		{"?period=term", "0001-01-01", "2026-12-05", 80, -1, 4},
	} {
		r := report(c.period)
		scan, seats := r.Items[0], r.Items[1]
		before := -1
		if scan.Before != nil {
			before = int(*scan.Before)
		}
		if got := r.From.Format(time.DateOnly) + " " + r.To.Format(time.DateOnly); got != c.from+" "+c.to {
			t.Errorf("%s is %s", c.period, got)
		}
		if scan.Used != c.scans || before != c.scansBefore || seats.Used != c.seats {
			t.Errorf("%s: %d scans, %d before, %d seats; want %+v", c.period, scan.Used, before, seats.Used, c)
		}
	}
	b.scans(project, 30)
	r := report("?period=2026-12")
	if got := r.Items[0].Advice; !strings.Contains(got, "larger quota") {
		t.Errorf("all is used up: %q", got)
	}
	if got := r.Items[1].Advice; got != "at most 4 of 100 were needed: a smaller quota may do at the next renewal" {
		t.Errorf("4 of 100 seats: %q", got)
	}
	table := b.send(request(localToken, "GET", "/api/v1/report?period=2026&format=csv", noBody))
	if data, err := io.ReadAll(table.Body); err != nil || !strings.Contains(string(data), "1001/scan,,DBR,scan,100,110,,0,2027-12-31") {
		t.Errorf("table %s, %v", data, err)
	}
	for _, wrong := range []string{"2026-13", "2027-01", "2026-Q5", "november", "2026-Q", "1900"} {
		b.refused(localToken, "GET", "/api/v1/report?period="+wrong, noBody, 400, "bad-parameter")
	}
}

// A license for one device that has it needs no more, and is to be renewed in time.
func TestReportOfFullItem(t *testing.T) {
	b := newBed(t)
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Items[1].Quota, f.Items[1].Expiry = 1, time.Date(2027, 2, 2, 0, 0, 0, 0, time.UTC).Unix()
	})), http.StatusCreated, &imported)
	b.seated(imported.Project, 1)
	for _, want := range []string{"nothing to do", "renew it by 1 Feb 2027"} {
		var r Report
		b.call(localToken, "GET", "/api/v1/report?period=term", noBody, ok, &r)
		if i := r.Items[1]; i.Advice != want || i.Outlook != "all seats are held" {
			t.Errorf("%+v, want the advice %q", i, want)
		}
		b.Time = b.Time.AddDate(0, 0, 50)
	}
}

// A report knows the refused devices after their records are gone. [PLAN-6]
func TestReportOfOldRefusals(t *testing.T) {
	b := newBed(t) // on November 23
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Items[1].Quota, f.Items[1].Tolerance = 1, 0
	})), http.StatusCreated, &imported)
	b.seated(imported.Project, 1)
	b.device(imported.Project, yearly(2)) // is refused
	seats := func(period string) ItemReport {
		t.Helper()
		var r Report
		b.call(localToken, "GET", "/api/v1/report?period="+period, noBody, ok, &r)
		return r.Items[1]
	}
	if r := seats("2026-11"); r.RefusedText() != "1" {
		t.Errorf("on the same day: %+v", r)
	}
	b.Time = b.Time.AddDate(0, 0, 60)
	if r := seats("2026-11"); r.RefusedText() != "1" || strings.Contains(r.Advice, "nothing to do") {
		t.Errorf("after two months: %+v", r)
	}
	if r := seats("2026-12"); r.RefusedText() != "0" || r.Advice != "nothing to do" {
		t.Errorf("nobody was refused in December: %+v", r)
	}
	b.device(imported.Project, yearly(2))
	if r := seats("term"); r.RefusedText() != "1" {
		t.Errorf("refused again: %+v", r)
	}
}
