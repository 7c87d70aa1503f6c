package portal

import (
	"net/http"
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

func TestReport(t *testing.T) { // [PLAN-4]
	b, _ := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/report?period=2026-10").has("License report, October 2026", "1 Oct 2026 to 31 Oct 2026", "1001/scan")
	v.page("/report?period=2026-11").has("1 Nov 2026 to 23 Nov 2026", "1001/scan", `<option value="2026-11" selected>November 2026`, "format=spreadsheet", "What to do")
}

// A manager reads whose report it is, which renewals are due, and who used what.
func TestReportForManagers(t *testing.T) {
	b := newBed(t)
	ending := func(id, way, name, lastDay string) []license.Field {
		item := append(itemOf(id, way, "1"), license.Field{Name: "Description", Value: name})
		item[5].Value = lastDay
		return item
	}
	var r admin.ImportResult
	b.call("POST", "license-files", b.signed("1001", 1, [][]license.Field{
		ending("seats", "device-yearly", "Planner", "2026-12-18"), ending("scans", "scan", "Reader", "2027-12-31"),
	}), &r)
	var lab admin.Project
	b.call("POST", "projects", admin.NewProject{Name: "Lab"}, &lab)
	b.call("PATCH", "projects/Lab", admin.ProjectChange{Items: &[]string{"reader"}}, nil)
	b.uses(r.Project, license.DeviceYearly, 1, 5)
	b.uses(r.Project, license.DeviceYearly, 2, 0) // refused
	b.uses(lab.ID, license.Scan, 3, 1)

	v := b.as(access.RoleAdmin)
	g := v.done("/report/company", "name", "Northwind & Sons")
	g.has("Northwind &amp; Sons", "License report, November 2026", "1 renewal is due", "data-chart",
		"found no room: free seats that are not used, or ask for a larger quota; renew it by 18 Dec 2026.",
		">Lab</a></td><td>Reader</td>", ">Planner</a></td><td>Planner</td>")
	g.lacks(">Planner</a></td><td>Reader</td>")
	if g := v.post("/report/company", "name", "two\nlines"); g.status != http.StatusUnprocessableEntity {
		t.Errorf("a name of two lines is answered %d, want 422", g.status)
	}
	v.page("/").has("<dt>Metered uses today</dt><dd>1</dd>") // without those of the seat
}
