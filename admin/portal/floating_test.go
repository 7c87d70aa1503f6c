package portal

import (
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

// A floating item has no overuse budget, so its gauge shows the seats in use.
func TestFloatingGauge(t *testing.T) {
	b := newBed(t)
	planner := append(itemOf("planner", "concurrent-device", "2"),
		license.Field{Name: "OveruseBudget", Value: "0"}, license.Field{Name: "Description", Value: "Planner"})
	var r admin.ImportResult
	b.call("POST", "license-files?project=new&name=Office", b.signed("1001", 1, [][]license.Field{planner}), &r)
	v := b.as(access.RoleAdmin)

	b.uses(r.Project, license.ConcurrentDevice, 1, 0)
	item := v.page("/items/1001/planner")
	item.has("1 of 2 in use.", "50 %", "meter-good")
	item.lacks("overuse")

	b.uses(r.Project, license.ConcurrentDevice, 2, 0)
	v.page("/items/1001/planner").has("2 of 2 in use. The next device has to wait.", "meter-full")
	home := v.page("/")
	home.has("Planner: 2 of 2 in use", "See who holds the seats")
	home.lacks("overuse")
}
