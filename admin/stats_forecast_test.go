package admin

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin/alerts"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// TestForecast: an item says when it is used up, and lists say it after alerts were evaluated.
func TestForecast(t *testing.T) { // [PLAN-1]
	b := newBed(t)
	project := b.imported() // 100 scans, until the end of 2027
	inList := func() *Forecast {
		t.Helper()
		var list ItemList
		b.call(localToken, "GET", "/api/v1/items", noBody, ok, &list)
		return list.Items[0].Forecast
	}
	for day := range 40 {
		if day == 20 {
			var item Item
			b.call(localToken, "GET", "/api/v1/items/1001/scan", noBody, ok, &item)
			if item.Forecast == nil || item.Forecast.Day != "" {
				t.Errorf("after 20 days: %+v", item.Forecast)
			}
		}
		b.scans(project, 2)
		b.Time = b.Time.Add(24 * time.Hour)
	}
	if f := inList(); f != nil {
		t.Errorf("before an evaluation: %+v", f)
	}
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, nil)
	f := inList()
	if f == nil || !f.BeforeExpiry {
		t.Fatalf("forecast %+v", f)
	}
	day, err := time.Parse(time.DateOnly, f.Day)
	if days := day.Sub(b.Time).Hours() / 24; err != nil || days < 8 || days > 12 { // 20 of 100 are left, 2 a day
		t.Errorf("%+v, on day %v", f, b.Time)
	}
}

// A license without an end, of which more is left than a forecast looks ahead.
func TestForecastWithoutEnd(t *testing.T) {
	b := newBed(t)
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		for i := range f.Items {
			f.Items[i].Expiry = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC).Unix()
			f.Items[i].Quota, f.Items[i].Grace = 1_000_000_000, 7*86400
		}
	})), http.StatusCreated, &imported)
	for range 40 {
		b.scans(imported.Project, 2)
		b.Time = b.Time.Add(24 * time.Hour)
	}
	var item Item
	b.call(localToken, "GET", "/api/v1/items/1001/scan", noBody, ok, &item)
	if f := item.Forecast; f == nil || f.BeforeExpiry || f.Day != "" || !strings.Contains(f.Text, "three years") {
		t.Errorf("%+v", f)
	}
	var report Report
	b.call(localToken, "GET", "/api/v1/report?period=2026", noBody, ok, &report)
	if i := report.Items[0]; i.LastDay != "never" || i.Advice != "nothing to do" {
		t.Errorf("%+v", i)
	}
}

// For an item that counts by slot, the forecast says when the overuse budget is spent: only then are devices refused.
func TestForecastOfOveruse(t *testing.T) { // [PLAN-1] [CDEV-2]
	b := newBed(t)
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Items[1].ChargeWay, f.Items[1].Quota, f.Items[1].OveruseBudget = license.ConcurrentDevice, 1, 100
	})), http.StatusCreated, &imported)
	forecast := func() Forecast {
		t.Helper()
		var item Item
		b.call(localToken, "GET", "/api/v1/items/1001/device-yearly", noBody, ok, &item)
		return *item.Forecast
	}
	for day := range 40 {
		if day == 10 {
			if f := forecast(); !strings.Contains(f.Text, "28 days") {
				t.Errorf("after 10 days: %+v", f)
			}
		}
		for n := range byte(2) { // in two slots a day, one device more than the quota
			r := yearly(n)
			r.CheckIn.ChargeWay = uint8(license.ConcurrentDevice)
			a := b.device(imported.Project, r)
			slot := uint32(b.Time.Unix() / protocol.SlotSeconds)
			a = b.device(imported.Project, protocol.Request{
				Kind: protocol.KindReport, ID: 2, UUID: r.UUID, Stream: a.Stream, Token: a.Token, Seq: a.Seq + 1, Tag: 2, Item: a.Item,
				Lines: []protocol.Line{{Slot: slot, Count: 1}, {Slot: slot - 1, Count: 1}},
			})
			if a.Kind != protocol.KindAccepted {
				t.Fatalf("report answered %d %v", a.Kind, a.Code)
			}
		}
		b.Time = b.Time.Add(24 * time.Hour)
	}
	f := forecast() // 20 of 100 are left, 2 a day
	day, err := time.Parse(time.DateOnly, f.Day)
	if days := day.Sub(b.Time).Hours() / 24; err != nil || days < 8 || days > 12 || !f.BeforeExpiry || !strings.Contains(f.Text, "no more than 1 can be used at a time") {
		t.Errorf("%+v, on day %v", f, b.Time)
	}
}

// Seats that run out are in lists and in alerts too, with the range.
func TestSeatsRunOut(t *testing.T) { // [PLAN-1]
	b := newBed(t)
	project := b.imported() // 100 seats, until the end of 2027
	for n := range byte(80) {
		b.seated(project, n)
		b.Time = b.Time.Add(24 * time.Hour)
	}
	var check AlertCheck
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, &check)
	var list ItemList
	b.call(localToken, "GET", "/api/v1/items", noBody, ok, &list)
	f := list.Items[1].Forecast
	if f == nil || !f.BeforeExpiry || f.Early > f.Day || f.Late < f.Day {
		t.Fatalf("forecast %+v", f)
	}
	want := "80 of 100 devices in use; at this pace, it runs out around " + words.Date(f.Day) +
		" (" + words.Date(f.Early) + " to " + words.Date(f.Late) + ")"
	if !slices.ContainsFunc(check.Alerts, func(a MetThreshold) bool { return a.Rule == alerts.RunsOut && strings.HasPrefix(a.Now, want) }) {
		t.Errorf("%+v, want %q", check.Alerts, want)
	}
}
