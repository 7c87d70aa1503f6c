package portal

import (
	"testing"
	"time"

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
	v.page("/items/1001/planner").has("2 of 2 in use. Further devices wait or are refused.", "meter-full")
	home := v.page("/")
	home.has("Planner: 2 of 2 in use", "See who holds the seats")
	home.lacks("overuse")
}

// Seats that fill up every day cause one alert, and another one only after a day with room.
func TestFloatingAlert(t *testing.T) { // [ALRT-1]
	b := newBed(t)
	var r admin.ImportResult
	planner := append(itemOf("planner", "concurrent-device", "1"), license.Field{Name: "OveruseBudget", Value: "0"})
	b.call("POST", "license-files", b.signed("1001", 1, [][]license.Field{planner}), &r)
	hook := admin.NewAlertWebhook{URL: "http://127.0.0.1:1/", Secret: new("nothing is delivered here")}
	b.call("PUT", "alerts/webhook", hook, nil)
	for n, step := range []struct {
		hours int
		use   bool
		want  string
	}{
		{0, false, ""}, {1, true, "up to 1 of 1 in use within the last 24 hours"}, {12, false, ""}, {10, true, ""},
		{30, false, ""}, {1, true, "up to 1 of 1 in use within the last 24 hours"},
	} {
		b.Time = b.Time.Add(time.Duration(step.hours) * time.Hour)
		if step.use {
			b.uses(r.Project, license.ConcurrentDevice, 1, 1)
		}
		b.Time = b.Time.Add(9 * time.Minute) // the seat is free again
		b.call("PUT", "server/zone", admin.Zone{Zone: "UTC"}, nil)
		var check admin.AlertCheck
		b.call("POST", "alerts/check", nil, &check)
		got := ""
		for _, a := range check.Alerts {
			got += a.Now
		}
		if got != step.want {
			t.Errorf("step %d: the alerts say %q, want %q", n, got, step.want)
		}
	}
}
