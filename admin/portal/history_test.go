package portal

import (
	"net/netip"
	"testing"

	"muster/admin/access"
	"muster/engine"
	"muster/license"
)

// Pages show full tables, and the history that these have given up. [SOLD-5]
func TestPagesOfFullTables(t *testing.T) {
	b := newBed(t, func(c *engine.Config) { c.CountersMax, c.RecordsMax, c.RefusedMax = 16, 16, 16 })
	b.uses(b.imported(), license.Scan, 1, 7)
	b.Time = b.Time.AddDate(3, 0, 0)
	for range 20 {
		b.Time = b.Time.AddDate(0, 0, 1)
		_ = b.Do(t.Context(), func(c *engine.Core) error {
			for n := range 1000 {
				c.Deny(1, 102, netip.Addr{}, [16]byte{2, byte(n)})
			}
			return nil
		})
	}
	v := b.as(access.RoleAdmin)
	v.page("/").has("Raise the setting counters-max", "Raise the setting records-max", "Limits of this server")
	v.done("/alerts/check").has("Raise the setting counters-max")
	const cell = `<td class="num">not known</td>`
	v.page("/report?period=2026-11").has(cell)
	v.page("/statistics?days=range&from=2026-11-20&to=2026-12-10").has(cell, "notKnown", `id="lost-history"`)
	v.page("/statistics").lacks("not known")
	day, device := "/statistics/day?day=2026-11-23", "/devices/"+deviceName(1)
	v.page(day).lacks("No usage", "No report", "None.")
	for _, path := range []string{day, "/devices?state=refused", device, device + "/reject-use"} {
		v.page(path).has(`id="lost-records"`)
	}
}

// The days of a time zone are made of hours, which a full table gives up first.
func TestStatisticsWithoutHours(t *testing.T) {
	b := newBed(t, func(c *engine.Config) { c.CountersMax = 16 })
	project := b.imported()
	for device := range byte(3) {
		b.uses(project, license.Scan, device+1, 7)
		b.Time = b.Time.AddDate(0, 0, 25)
	}
	v := b.as(access.RoleAdmin)
	v.done("/security/zone", "zone", "Europe/Berlin")
	v.page("/statistics").has("days of Europe/Berlin")
	v.page("/statistics?days=90").lacks("days of Europe/Berlin", "not known")
}
