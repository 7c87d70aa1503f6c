package portal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/admin/alerts"
	"muster/license"
)

const oneOverLimit = "1 seat is over the limit and will not be renewed"

func TestSurplusIsShownUntilItIsOver(t *testing.T) { // [SEAT-1] [ACT-3]
	b, project := gates(t)
	b.Time = b.Time.Add(time.Minute)
	b.uses(project, license.DeviceYearly, 2, 0)
	v := b.as(access.RoleAdmin)
	g := v.upload(b.gateLicense(2, "1"))
	g.has(oneOverLimit + " (gate-1)")
	v.done("/items/import/now", "file", fileOf(t, g))

	v.page("/").has(oneOverLimit)
	v.page("/items/1001/gates").has(oneOverLimit, "Which devices")
	v.page("/items/1001/gates/seats").has(`id="surplus"`, `gate-1</a> <span class="state state-bad">not renewed`)
	var status admin.Server
	var check admin.AlertCheck
	b.call("GET", "server", nil, &status)
	b.call("POST", "alerts/check", nil, &check)
	alerted := slices.ContainsFunc(check.Alerts, func(m admin.MetThreshold) bool { return m.Rule == alerts.Surplus })
	if !slices.Equal(status.Surplus, []admin.ItemSurplus{{Item: "1001/gates", Seats: 1}}) || !alerted {
		t.Errorf("the status has %v, and the alerts are %v", status.Surplus, check.Alerts)
	}

	path := "/devices/" + deviceName(2) + "/free-seat"
	v.page(path+"?item=1001/gates").has("does not count", "No new device")
	v.done(path, "item", "1001/gates")
	v.page("/").lacks("over the limit")
	v.page("/items/1001/gates/seats").lacks("not renewed")
}

func TestSmallerCapNamesTheSurplus(t *testing.T) { // [SEAT-1]
	b, project := gates(t)
	var p admin.Project
	shares := []admin.Share{{Item: "1001/gates", Cap: new(uint64(1))}}
	b.call("PATCH", "projects/"+project, admin.ProjectChange{Shares: &shares}, &p)
	if len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], oneOverLimit+" (gate-2)") {
		t.Errorf("the warnings are %q", p.Warnings)
	}
	v := b.as(access.RoleAdmin)
	v.done("/devices/"+deviceName(1)+"/free-seat", "item", "1001/gates").has("It is free when its grant ends")
	v.page("/devices/" + deviceName(2)).lacks("not renewed")
}

func TestFreeableSeatsOverTheQuota(t *testing.T) { // [SEAT-1]
	b, project := gates(t)
	b.call("POST", "license-files", b.gateLicense(2, "4"), nil)
	b.uses(project, license.DeviceYearly, 3, 0)
	b.uses(project, license.DeviceYearly, 4, 0)
	b.call("POST", "license-files", b.gateLicense(3, "3"), nil)
	b.Time = b.Time.Add(31 * 24 * time.Hour)
	var seats admin.SeatHolders
	var done admin.FreedSeats
	b.call("GET", "items/1001/gates/seats", nil, &seats)
	b.call("POST", "items/1001/gates/free-seats", admin.UnusedSeatsToFree{UnusedDays: 30}, &done)
	if seats.Unused[0].Freeable != 2 || done.Freed != 2 {
		t.Errorf("%+v were offered, and %+v freed; want the surplus and one more", seats.Unused[0], done)
	}
}
