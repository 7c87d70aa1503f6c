package portal

import (
	"net/http"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

// One wrong report is rejected, and the good ones of its day stay, also one that looks the same.
func TestRejectChosenReport(t *testing.T) { // [SCAN-3]
	b, project := stocked(t) // 30 scans
	b.uses(project, license.Scan, 1, 7)
	b.uses(project, license.Scan, 1, 7)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	v.post(path).has("Choose the reports")
	v.page(path + "?from=2031-01-01").has("No report that arrived")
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
	v.page("/report?period=2026-11").has("5 scans used", "42 rejected")
	v.page("/statistics").has("Rejected</dt><dd>42", "Not metered</dt><dd>6")
	b.Time = b.Time.AddDate(0, 2, 0) // the records are gone
	for period, want := range map[string]uint64{"2026-11": 5, "2026-12": 0, "term": 5} {
		var r admin.Report
		if b.call("GET", "report?period="+period, nil, &r); r.Items[0].Used != want || r.Items[0].RejectedUndated != 0 {
			t.Errorf("%s: %+v, want %d used", period, r.Items[0], want)
		}
	}
}

// A device that was offline reports several days at once. Each month loses its own part of that report.
func TestRejectedReportOfTwoMonths(t *testing.T) {
	b, project := stocked(t) // 30 scans on November 23
	b.Time = time.Date(2026, 12, 2, 12, 0, 0, 0, time.UTC)
	a := b.uses(project, license.Scan, 9, 0)
	daysAgo := func(days int) uint32 { return uint32(b.Time.AddDate(0, 0, -days).Unix() / protocol.SlotSeconds) }
	b.device(project, protocol.Request{
		Kind: protocol.KindReport, ID: 2, UUID: [16]byte{9}, Stream: a.Stream, Token: a.Token, Seq: a.Seq + 1, Tag: 999, Item: a.Item,
		Lines: []protocol.Line{{Slot: daysAgo(2), Count: 1}, {Slot: daysAgo(1), Count: 60}},
	})
	b.uses(project, license.Scan, 1, 5)
	b.call("POST", "devices/"+deviceName(9)+"/reject-use", admin.UseToReject{From: b.Time}, nil)
	for period, want := range map[string][2]uint64{"2026-11": {30, 1}, "2026-12": {5, 60}} {
		var r admin.Report
		if b.call("GET", "report?period="+period, nil, &r); [2]uint64{r.Items[0].Used, r.Items[0].Rejected} != want {
			t.Errorf("%s: %+v, want %d used and rejected", period, r.Items[0], want)
		}
	}
}

// The page reaches back as far as the engine does.
func TestRejectOldestDay(t *testing.T) {
	b, project := stocked(t) // 30 scans on November 23
	b.Time = b.Time.AddDate(0, 0, 35)
	b.uses(project, license.Scan, 1, 5)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	v.page(path + "?from=2026-11-23&to=2026-11-23").has("Choose the 30 of")
	asked := v.post(path, "all", "yes")
	asked.has("Reject 35 scans or pages?", "2 reports of")
	v.done(path, "all", "yes", "newest", hidden(t, asked, "newest")[0]).has("35 scans or pages are rejected")
}

func TestRejectFromAfterTo(t *testing.T) {
	b, _ := stocked(t)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	list := v.page(path + "?from=2026-11-23&to=2026-11-22")
	list.has(`id="reports-error">`, "From is after To.")
	list.lacks("No report")
	refused := v.post(path, "all", "yes", "from", "2026-11-23", "to", "2026-11-22")
	refused.has("From is after To.")
	refused.lacks("alert-danger")
}

func TestRejectDaysThatAreTooOld(t *testing.T) {
	b, project := stocked(t) // 30 scans on November 23
	b.Time = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(1) + "/reject-use"
	const note = "Use that was reported before 30 Nov 2026 can no longer be rejected."
	for _, days := range []string{"", "?from=2026-11-01", "?from=2026-11-01&to=2026-11-29", "?to=2026-11-29"} {
		list := v.page(path + days)
		list.has(note)
		list.lacks("these days")
	}
	v.page(path + "?from=2026-11-01&to=2026-11-30").has("No report that arrived on 30 Nov 2026 counts")
	b.uses(project, license.Scan, 1, 5)
	asked := v.post(path, "all", "yes", "from", "2026-11-01")
	asked.has("Reject 5 scans or pages?", "from 30 Nov 2026, 00:00", note)
	v.post(path, "all", "yes", "from", "2026-11-30").lacks(note)
}

// A late report is rejected with the day of its arrival, so the day of its use has nothing to reject.
func TestNothingToRejectSaysWhatRemains(t *testing.T) {
	b, project := stocked(t)
	b.Time = time.Date(2026, 12, 2, 12, 0, 0, 0, time.UTC)
	a := b.uses(project, license.Scan, 9, 0)
	yesterday := uint32(b.Time.AddDate(0, 0, -1).Unix() / protocol.SlotSeconds)
	b.device(project, protocol.Request{
		Kind: protocol.KindReport, ID: 2, UUID: [16]byte{9}, Stream: a.Stream, Token: a.Token, Seq: a.Seq + 1, Item: a.Item,
		Lines: []protocol.Line{{Slot: yesterday, Count: 8}},
	})
	v := b.as(access.RoleAdmin)
	v.post("/devices/"+deviceName(9)+"/reject-use", "all", "yes", "from", "2026-12-01", "to", "2026-12-01").
		has("no use that can be rejected", "8 uses of the device stay charged")
}
