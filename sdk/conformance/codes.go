package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/sdk/testserver"
)

func field(name, value string) license.Field { return license.Field{Name: name, Value: value} }

// refusals are items that say no, and what a device asks for. NOT_SERVING is for SDKs: they
// go on to the next address. No license
// key can hold a bad project id, that of another organization, or none of both.
var refusals = []struct {
	code string
	item []license.Field
	ask  []any // beside the product
}{
	{"DOMAIN_MISMATCH", testserver.Item("site", "Site", "domain", "1", field("Domains", "example.com")), []any{"validation", "example.org", "deployment", "browser"}},
	{"NOTHING_FITS", testserver.Item("few", "Few", "scan", "10", field("Modules", "1D")), []any{"modules", "QR"}},
	{"VERSION_MISMATCH", testserver.Item("old", "Old", "scan", "10", field("Versions", "1, 2")), nil},
	{"DEPLOYMENT_MISMATCH", testserver.Item("phone", "Phone", "scan", "10", field("Deployment", "mobile")), []any{"deployment", "server"}},
	{"EDITION_MISMATCH", testserver.Item("pro", "Pro", "scan", "10", field("Edition", "pro")), []any{"edition", "home"}},
	{"EXPIRED", testserver.Item("over", "Over", "scan", "10", field("Expiry", "2026-01-31"), field("Grace", "1d")), nil},
	{"NOT_YET_EFFECTIVE", testserver.Item("soon", "Soon", "scan", "10", field("Start", testclock.FarYear+"-01-01")), nil},
	{"INVALID_ITEM", testserver.Item("void", "Void", "scan", "10", field("Revoked", "true")), nil},
	{"CHARGE_WAY_MISMATCH", testserver.Item("scans", "Paper", "scan", "10"), []any{"chargeWay", "page"}},
	{"LIMIT_EXCEEDED", testserver.Item("none", "None", "device-yearly", "0", field("Tolerance", "0")), nil},
	{"REQUIREMENT_MISSING", testserver.Item("add-on", "AddOn", "scan", "10", field("DependsOn", "1009/base")), nil},
	{"MORE_THAN_QUOTA", testserver.Item("many", "Many", "concurrent-instance", "2", field("Tolerance", "0")), []any{"instances", 5, "deployment", "server"}},
}

// keys are license keys that are refused.
var keys = []struct {
	code   string
	change func(*license.LicenseKey)
}{
	{"NO_SUCH_PROJECT", func(k *license.LicenseKey) { k.ProjectID = "2001-9" }},
	{"WRONG_PASSWORD", func(k *license.LicenseKey) { k.Password = "wrong" }},
	{"NO_DEFAULT_PROJECT", func(k *license.LicenseKey) { k.ProjectID, k.OrganizationID = "", "7" }},
}

func codes(w *world) {
	var items [][]license.Field
	for _, r := range refusals {
		items = append(items, r.item)
	}
	project, err := w.server.Import("1002", items...)
	must(err)
	key := w.key(func(k *license.LicenseKey) { k.ProjectID = project })
	d := w.device("d")
	ask := func(code string, options ...any) {
		for name := range d.options {
			if name == "edition" || name == "deployment" || name == "chargeWay" || name == "validation" || name == "instances" {
				delete(d.options, name)
			}
		}
		d.do("open", options...)
		d.refused(code, "checkIn")
		d.do("close")
	}
	for _, r := range refusals {
		ask(r.code, append([]any{"licenseKey", key, "product", r.item[1].Value, "modules", ""}, r.ask...)...)
	}
	ask("PRODUCT_MISMATCH", "licenseKey", key, "product", "Unknown", "modules", "")
	for _, k := range keys {
		ask(k.code, "licenseKey", w.key(k.change), "product", "Reader")
	}
	w.byOperator(d)
	if err := d.quit(); err != nil {
		fail("%v", err)
	}
}

// byOperator lets the operator act against a device that has a seat.
func (w *world) byOperator(d *device) {
	var uuid [16]byte
	edit := func(f func(*engine.Core) error) { must(w.server.Edit(f)) }
	d.do("open", "directory", filepath.Join(w.home, "desk"), "licenseKey", w.key(), "product", "Desk")
	d.do("checkIn")
	edit(func(c *engine.Core) error {
		found, _ := c.FindDevices(&engine.DeviceFilter{}, 0, 100)
		last := found[len(found)-1]
		uuid = last.UUID
		return c.FreeSeat(uuid, last.Seats[0].Item)
	})
	d.do("add", "module", "", "count", 1)
	if _, code := d.try("send"); code != "SEAT_FREED" && code != "" { // an SDK may check in again by itself
		fail("send gave %q, want SEAT_FREED", code)
	}
	edit(func(c *engine.Core) error { return c.BlockDevice(uuid, true) })
	d.refused("CLIENT_BLOCKED", "checkIn")
	edit(func(c *engine.Core) error { return c.BlockDevice(uuid, false) })
	yes := true
	w.edit(catalog.ProjectEdit{Disabled: &yes})
	d.refused("PROJECT_DISABLED", "checkIn")
	d.do("close")
}

func mismatches(w *world) {
	licensed := w.licensed("1002", testserver.Item("pro", "Pro", "scan", "10",
		field("Versions", "2"), field("Edition", "pro"), field("Deployment", "server"), field("Modules", "1D")))
	licensed = append(licensed, "product", "Pro", "version", 2, "edition", "pro", "deployment", "server")
	w.edit(catalog.ProjectEdit{Validation: &catalog.Validation{Processes: []string{"scanner"}}})
	for want, options := range map[string][]any{
		"Unknown":           {"product", "Unknown"},
		`passed "4"`:        {"version", 4},
		"passed no version": {"version", 0},
		`passed "home"`:     {"edition", "home"},
		"passed no edition": {"edition", ""},
		`passed "desktop"`:  {"deployment", "desktop"},
		`passed "1D, QR"`:   {"modules", "1D,QR"},
		`passed "printer"`:  {"licenseKey", w.key(func(*license.LicenseKey) {}), "validation", "printer"},
	} {
		d := w.device("d", slices.Concat(licensed, options)...)
		d.do("open")
		answer, _ := d.try("checkIn")
		text := strings.ReplaceAll(fmt.Sprint(answer["text"]), "'", `"`) // Java's driver changes the quotes
		if !strings.Contains(text, want) {
			fail("with %v, the refusal is %q, want %q in it", options, text, want)
		}
		d.end()
	}
}
