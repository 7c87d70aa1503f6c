package portal

import (
	"net/http"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

// One wrong report is rejected, and the good ones of its day stay, also one that looks the same.
func TestRejectChosenReport(t *testing.T) { // [SCAN-3]
	b, project := stocked(t) // 30 scans
	b.uses(project, license.Scan, 1, 7)
	b.uses(project, license.Scan, 1, 7)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	v.post(path).has("Choose the reports")
	v.page(path + "?from=2031-01-01").has("No report of these days")
	v.page(path + "?from=soon").lacks(`name="report"`)
	reports := hidden(t, v.page(path), "report") // newest first
	asked := v.post(path, "report", reports[0])
	asked.has("Reject 7 scans or pages?", "1 report of")
	v.page("/items/1001/scan").has(">44</strong>")
	sure := []string{"report", reports[0], "newest", hidden(t, asked, "newest")[0], "reason", "a test"}
	v.done(path, sure...).has("7 scans or pages are rejected", `state-near">rejected`)
	v.page("/items/1001/scan").has("7 were counted and then rejected", ">37</strong>")
	v.page("/audit").has("rejected what was reported by the device", "a test")
}

// All reports are those that the question has counted, and the report for the boss leaves them out.
func TestRejectAllReports(t *testing.T) {
	b, project := stocked(t)
	b.uses(project, license.Scan, 1, 12)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	asked := v.post(path, "all", "yes")
	asked.has("Reject 42 scans or pages?", "2 reports of")
	b.Time = b.Time.Add(time.Minute)
	b.uses(project, license.Scan, 1, 5)
	sure := []string{"all", "yes", "newest", hidden(t, asked, "newest")[0]}
	v.done(path, sure...).has("42 scans or pages are rejected")
	if g := v.post(path, sure...); g.status != http.StatusUnprocessableEntity {
		t.Errorf("rejected twice: %d", g.status)
	}
	v.page("/report?period=2026-11").has(`<td class="num">5<div class="row-more">42 rejected`)
	v.page("/statistics").has("Of these, rejected</dt><dd>42", "Of these, not charged</dt><dd>6")
	b.Time = b.Time.AddDate(0, 2, 0) // the records are gone
	for period, want := range map[string]uint64{"2026-11": 5, "2026-12": 0, "term": 5} {
		var r admin.Report
		if b.call("GET", "report?period="+period, nil, &r); r.Items[0].Used != want || r.Items[0].RejectedUndated != 0 {
			t.Errorf("%s: %+v, want %d used", period, r.Items[0], want)
		}
	}
}
