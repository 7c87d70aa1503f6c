package portal

import (
	"encoding/json"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/web/pages"
	"muster/license"
)

var chartData = regexp.MustCompile(`data-chart="([^"]*)"`)

// chartOn is the first chart of a page.
func chartOn(t *testing.T, g *got) (c pages.Chart) {
	t.Helper()
	m := chartData.FindStringSubmatch(g.body)
	if m == nil {
		t.Fatalf("no chart in %s", g.body)
	}
	if err := json.Unmarshal([]byte(html.UnescapeString(m[1])), &c); err != nil {
		t.Fatal(err)
	}
	return c
}

// What the page shows is what was counted, in the chart, in the table and in what
// it links to [STAT-1] [STAT-3].
func TestStatisticsShowWhatWasCounted(t *testing.T) {
	b := newBed(t)
	project := b.imported("scan", "device-yearly")
	b.uses(project, license.Scan, 1, 30)
	b.Time = b.Time.AddDate(0, 0, 1)
	b.uses(project, license.Scan, 2, 1000)
	b.uses(project, license.DeviceYearly, 3, 4)
	v := b.as(access.RoleViewer)
	g := v.page("/statistics?days=7")
	g.has("1,034", "1,004", `<a download href="api/v1/statistics?days=7&amp;measure=uses&amp;zone=UTC&amp;format=csv">`)
	c := chartOn(t, g)
	if len(c.Series) != 1 || c.Series[0].Values[5] != 30 || c.Series[0].Values[6] != 1004 || c.Kind != "bars" {
		t.Errorf("chart %+v", c)
	}
	c = chartOn(t, v.page("/statistics?days=7&item=1001/scan&accumulated=true"))
	if c.Series[0].Values[5] != 30 || c.Series[0].Values[6] != 1030 || c.Kind != "line" {
		t.Errorf("accumulated chart %+v", c)
	}
	g = v.page("/statistics?measure=devices&days=7") // of the default project
	c = chartOn(t, g)
	if c.Series[0].Name != "Devices" || c.Series[0].Values[5] != 1 || c.Series[0].Values[6] != 2 || c.Series[1].Name != "New devices" || c.Series[1].Values[6] != 2 {
		t.Errorf("devices %+v", c)
	}
	c = chartOn(t, v.page("/statistics?measure=devices&days=7&accumulated=true"))
	if c.Series[0].Values[6] != 3 {
		t.Errorf("devices so far %+v", c)
	}
	c = chartOn(t, v.page("/statistics?measure=concurrency&days=7&item=1001/device-yearly"))
	if c.Quota != 100 || c.Series[0].Values[6] != 1 {
		t.Errorf("concurrency %+v", c)
	}
	c = chartOn(t, v.page("/statistics?measure=concurrency&days=7"))
	if len(c.Series) != 1 || c.Series[0].Name != "DBR (1001/device-yearly)" || c.Series[0].Values[6] != 1 {
		t.Errorf("concurrency of a project %+v", c)
	}
	v.page("/statistics?measure=uses&days=range&from=2026-11-23&to=2026-11-23").has(">30<")
	v.page("/statistics?days=range&from=2026-11-24&to=2026-11-23").has("The period ends before it begins")
	v.page("/statistics?item=1001/none").has("No item")
	b.uses(project, license.Domain, 4, 0)
	v.page("/statistics?measure=denials&days=7").has("115 charge way")
}

// Everybody sees times, and the days of statistics, of a time zone of one's own. [STAT-1]
func TestDaysOfAZone(t *testing.T) {
	b := newBed(t)
	project := b.imported("scan")
	b.Time = time.Date(2026, 11, 23, 23, 30, 0, 0, time.UTC) // 00:30 of the 24th in Berlin
	b.uses(project, license.Scan, 1, 30)
	v := b.as(access.RoleViewer)
	v.page("/statistics").has("days of UTC", "2026-11-23")
	if g := v.post("/security/zone", "zone", "Berlin"); g.status != http.StatusUnprocessableEntity || !strings.Contains(g.body, "no time zone") {
		t.Errorf("no zone: %d", g.status)
	}
	v.done("/security/zone", "zone", "Europe/Berlin").has("You see times of Europe/Berlin now", `value="Europe/Berlin"`)
	v.page("/audit").has("Time, Europe/Berlin", "24 Nov 2026, 00:30:00")
	b.as(access.RoleAdmin).page("/audit").has("Time, UTC", "23 Nov 2026, 23:30:00")
	g := v.page("/statistics?days=7")
	if c := chartOn(t, g); c.Zone != "Europe/Berlin" || c.Series[0].Values[6] != 30 || c.Times[6] != b.Time.Unix()-1800 {
		t.Errorf("chart %+v", c)
	}
	g.has(`day=2026-11-24`)
	v.page("/statistics/day?day=2026-11-24").has("hours of Europe/Berlin", "00:00", deviceName(1), "(23 Nov 2026 UTC)")
	v.page("/statistics/day?day=2026-11-23").has("No usage on this day", "23 Nov 2026, UTC: from 23 Nov 2026, 01:00")
	v.page("/statistics?measure=devices&project=" + project).has("days of UTC")

	// Who sets none has that of the server.
	b.call("PUT", "server/zone", admin.Zone{Zone: "Asia/Tokyo"}, nil)
	v.done("/security/zone", "zone", "").has("You see times of Asia/Tokyo now", "the server’s time zone")
}

func TestStatisticsOfNothing(t *testing.T) {
	v := newBed(t).as(access.RoleViewer)
	v.page("/statistics").has("No usage yet")
	v.page("/statistics/day").has("No usage on this day")
}

func TestDay(t *testing.T) { // [STAT-1] [STAT-4]
	b, project := stocked(t)
	b.uses(project, license.Scan, 1, 12)
	v := b.as(access.RoleViewer)
	g := v.page("/statistics/day?day=2026-11-23&project=" + project)
	g.has("12:00", "115 charge way", deviceName(4), "records/denials?day=2026-11-23", "2026-11-22")
	if i := strings.Index(g.body, deviceName(1)); i < 0 || !strings.Contains(g.body[i:i+600], ">42<") { // two reports of it
		t.Error("the reports of a device are not added up")
	}
	g.lacks("2026-11-24</a>")
	v.page("/statistics/day?day=2026-11-20").has("No device reported use", "2026-11-21")
	g = v.page("/statistics/day?item=1001/scan")
	g.has(deviceName(1))
	g.lacks(deviceName(4))
	if g := v.get("/statistics/day?day=monday"); g.status != http.StatusBadRequest {
		t.Errorf("no day: %d", g.status)
	}
}

func TestStatisticsSayWhatTheyCount(t *testing.T) {
	b := newBed(t)
	project := b.imported("scan", "concurrent-device")
	b.uses(project, license.ConcurrentDevice, 1, 0)
	b.Time = b.Time.AddDate(0, 0, 1)
	v := b.as(access.RoleViewer)
	g := v.page("/statistics?measure=devices&days=7&item=1001/concurrent-device")
	g.has("the days for which it reported use", "measure=concurrency")
	g.lacks("No usage", `id="unlisted"`)
}
