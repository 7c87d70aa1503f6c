package portal

import (
	"slices"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

func (b *bed) importedItems(items ...[]license.Field) (project string) {
	var r admin.ImportResult
	b.call("POST", "license-files?project=new&name=Lab", b.signed("1001", 1, items), &r)
	return r.Project
}

func TestHomeJudgesPurchasesTogether(t *testing.T) { // [STAT-8]
	b := newBed(t)
	project := b.importedItems(itemOf("a", "device-yearly", "2"), itemOf("b", "device-yearly", "2"))
	for device := range byte(3) {
		b.uses(project, license.DeviceYearly, device+1, 0)
	}
	v := b.as(access.RoleAdmin)
	v.page("/").lacks("are refused", "meter-full")
	v.page("/items/1001/a").has("3 of 4 devices in use across 2 items", "Item 1001/b takes over.")

	b.uses(project, license.DeviceYearly, 4, 0)
	home := v.page("/")
	home.has("4 of 4 devices in use across 2 items", "New devices are refused.", "items/1001/b/seats")
	home.lacks("items/1001/a/seats")
}

func TestHomeKnowsTheRenewal(t *testing.T) { // [STAT-8]
	seatsWith := func(id, term, day string) []license.Field {
		fields := itemOf(id, "device-yearly", "2")
		fields[slices.IndexFunc(fields, func(f license.Field) bool { return f.Name == term })].Value = day
		return fields
	}
	b := newBed(t)
	b.importedItems(seatsWith("a", "Expiry", "2026-11-30"), seatsWith("b", "Start", "2026-12-01"))
	for range 3 { // before the expiry, in the grace, and after it
		v := b.as(access.RoleAdmin)
		v.page("/").lacks("ends in", "in its grace", "error 111")
		v.page("/items/1001/a").has("Item 1001/b renews it.")
		b.Time = b.Time.Add(10 * 24 * time.Hour)
	}
}

func TestItemPageWarnsLikeHome(t *testing.T) { // [PLAN-1]
	b := newBed(t)
	project := b.imported("scan")
	for range 30 {
		b.uses(project, license.Scan, 1, 2)
		b.Time = b.Time.Add(24 * time.Hour)
	}
	b.call("POST", "alerts/check", nil, nil)
	v := b.as(access.RoleAdmin)
	v.page("/").has("will be used up before it expires")
	v.page("/items/1001/scan").has("verdict-near", "At this pace, it runs out around")
}
