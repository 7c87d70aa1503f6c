package admin

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

const deviceLicenses = "/api/v1/device-licenses"

// deviceCode is that of device n, see yearly.
func deviceCode(n byte) license.DeviceCode {
	return license.DeviceCode{Client: yearly(n).UUID, Machine: 0x0101_0101_0101_0101 * uint64(n)}
}

// importedWith is imported, with other terms for the items scan and device-yearly.
func (b *bed) importedWith(edit func(scans, seats *license.Item)) string {
	b.t.Helper()
	var r ImportResult
	file := b.licenseText("1001", "2001", func(f *license.File) { edit(&f.Items[0], &f.Items[1]) })
	b.call(localToken, "POST", "/api/v1/license-files", text(file), created, &r)
	return r.Project
}

func TestDeviceLicenseHoldsASeat(t *testing.T) { // [ALONE-2] [ALONE-4]
	b := newBed(t)
	project := b.importedWith(func(_, seats *license.Item) { seats.Quota = 1 })
	order := func(n byte) body {
		return jsonBody(`{"code": %q, "item": "1001/device-yearly", "lastDay": "2026-12-31", "label": "Press 4"}`, deviceCode(n))
	}
	var planned, issued, again DeviceLicense
	b.call(localToken, "POST", "/api/v1/device-license-preview", order(2), ok, &planned)
	if planned.Serial != 0 || planned.Text != "" || LastDay(planned.Until) != "2026-12-31 UTC" {
		t.Errorf("the preview is %+v", planned)
	}
	b.call(localToken, "POST", deviceLicenses, order(1), created, &issued)
	b.call(localToken, "GET", deviceLicenses+"/1", noBody, ok, &again)
	for _, l := range []DeviceLicense{issued, again} {
		if _, err := license.ParseDeviceLicense(l.Text); err != nil || l.Serial != 1 || l.Label != "Press 4" || l.Project != project {
			t.Errorf("%+v: %v", l, err)
		}
	}
	var list DeviceLicenseList
	if b.call(localToken, "GET", deviceLicenses, noBody, ok, &list); len(list.Licenses) != 1 || list.Licenses[0].Text != "" {
		t.Errorf("the list is %+v", list)
	}
	var found DevicePage
	if b.call(localToken, "GET", "/api/v1/devices?state=offline", noBody, ok, &found); len(found.Devices) != 1 {
		t.Errorf("offline devices: %+v", found)
	}

	b.refused(localToken, "POST", deviceLicenses, order(2), conflict, "conflict")
	b.refused(localToken, "POST", devices+issued.Device.String()+"/free-seat", jsonBody(`{"item": "1001/device-yearly"}`), conflict, "conflict")
	if a := b.device(project, yearly(2)); a.Code != protocol.LimitExceeded {
		t.Errorf("another device is answered %v", a.Code)
	}
	b.Time = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	b.seated(project, 2)
	b.refused(localToken, "GET", deviceLicenses+"/1", noBody, conflict, "conflict")
}

func TestDeviceLicenseRefusals(t *testing.T) {
	b := newBed(t)
	b.imported()
	code := deviceCode(1).String()
	for _, c := range []struct {
		code, more  string
		status      int
		kind, field string
		says        string
	}{
		{code[:20], `"item": "1001/scan", "uses": 1`, 422, "invalid", "code", "device code"},
		{license.DeviceCode{Client: license.UUID{1}, Machine: 7}.String(), `"item": "1001/scan", "uses": 1`, 422, "invalid", "code", "no application has made it"},
		{code, `"uses": 1`, 422, "invalid", "item", "2 items can have device licenses"},
		{code, `"item": "1001/scan"`, 422, "invalid", "uses", "how many scans"},
		{code, `"item": "1001/scan", "uses": 101`, 422, "invalid", "uses", "from 1 to 100"},
		{code, `"item": "1001/device-yearly", "uses": 1`, 422, "invalid", "uses", "has no uses"},
		{code, `"item": "1001/device-yearly", "lastDay": "2030-01-01"`, 422, "invalid", "lastDay", "to 2028-01-07"},
		{code, `"item": "1001/device-yearly", "lastDay": "soon"`, 422, "invalid", "lastDay", "soon"},
		{code, `"item": "1001/device-yearly", "label": "two\nlines"`, 422, "invalid", "label", "label"},
	} {
		p := b.refused(localToken, "POST", deviceLicenses, jsonBody(`{"code": %q, %s}`, c.code, c.more), c.status, c.kind)
		if p.Field != c.field || !strings.Contains(p.Detail, c.says) {
			t.Errorf("%s: %+v", c.more, p)
		}
	}
	b.refused(localToken, "GET", deviceLicenses+"/1", noBody, 404, "not-found")
	b.refused(localToken, "GET", deviceLicenses+"/one", noBody, 404, "not-found")
}

func TestDeviceLicensesInPages(t *testing.T) {
	b := newBed(t)
	b.imported()
	for _, n := range []byte{0, 1, 2, 2} { // the last one is a repeat
		b.call(localToken, "POST", deviceLicenses, jsonBody(`{"code": %q, "item": "1001/scan", "uses": 30}`, deviceCode(n)), created, nil)
	}
	var first, rest DeviceLicenseList
	b.call(localToken, "GET", deviceLicenses+"?limit=2", noBody, ok, &first)
	b.call(localToken, "GET", deviceLicenses+"?limit=2&before=2", noBody, ok, &rest)
	if len(first.Licenses) != 2 || first.Next != 2 || len(rest.Licenses) != 1 || rest.Next != 0 || rest.Licenses[0].MachineKnown {
		t.Errorf("pages %+v and %+v", first, rest)
	}
	b.refused(localToken, "POST", deviceLicenses, jsonBody(`{"code": %q, "item": "1001/scan", "uses": 11}`, deviceCode(4)), conflict, "conflict")
	var item Item
	if b.call(localToken, "GET", "/api/v1/items/1001/scan", noBody, ok, &item); item.Usage.Uses != 90 {
		t.Errorf("usage %+v", item.Usage)
	}
}

func TestSecondOrderForUses(t *testing.T) { // [ALONE-4]
	b := newBed(t)
	first := b.imported()
	var other Project
	b.call(localToken, "POST", "/api/v1/projects", jsonBody(`{"name": "Lab"}`), created, &other)
	b.call(localToken, "PATCH", "/api/v1/projects/"+other.ID, jsonBody(`{"items": ["1001/scan"]}`), ok, nil)
	for i, c := range []struct {
		project, lastDay string
		serial           uint32
	}{{first, "2027-03-31", 1}, {other.ID, "2027-03-31", 2}, {first, "", 3}, {first, "", 3}, {first, "2027-03-31", 1}} {
		var l DeviceLicense
		const order = `{"code": %q, "item": "1001/scan", "uses": 30, "project": %q, "lastDay": %q}`
		b.call(localToken, "POST", deviceLicenses, jsonBody(order, deviceCode(1), c.project, c.lastDay), created, &l)
		if l.Serial != c.serial || l.IssuedBefore != (i >= 3) {
			t.Errorf("order %d got license %d, issued before: %v; want %d", i, l.Serial, l.IssuedBefore, c.serial)
		}
	}
	if n := strings.Count(string(b.export()), `"device.license"`); n != 3 {
		t.Errorf("the audit log has %d device licenses, want 3", n)
	}
}

func TestDeviceLicenseForTheNextPeriod(t *testing.T) { // [ALONE-4] [PER-1]
	b := newBed(t) // on November 23
	project := b.importedWith(func(scans, _ *license.Item) { scans.Every = license.EveryMonth })
	order := func(uses int, lastDay string) body {
		return jsonBody(`{"code": %q, "item": "1001/scan", "uses": %d, "lastDay": %q}`, deviceCode(1), uses, lastDay)
	}
	var l DeviceLicense
	b.call(localToken, "POST", deviceLicenses, order(100, ""), created, nil)
	b.call(localToken, "POST", deviceLicenses, order(70, "2026-12-31"), created, &l)
	if FirstDay(l.CountsFrom) != "2026-12-01 UTC" || !l.Issued.Equal(b.Time) {
		t.Errorf("it is valid from %v and counts from %v, want today and December", l.Issued, l.CountsFrom)
	}
	b.refused(localToken, "POST", deviceLicenses, order(31, "2026-12-01"), http.StatusConflict, "conflict")
	b.refused(localToken, "POST", deviceLicenses, order(1, "2027-01-01"), http.StatusUnprocessableEntity, "invalid")
	b.usedEverywhere("2026-11", 100)
	capped := jsonBody(`{"shares": [{"item": "1001/scan", "cap": 80}]}`)
	b.call(localToken, "PATCH", "/api/v1/projects/"+project, capped, ok, nil)
	b.refused(localToken, "POST", deviceLicenses, order(11, "2026-12-31"), http.StatusConflict, "conflict")
	b.Time = b.Time.AddDate(0, 0, 8)
	b.usedEverywhere("2026-12", 70)
}
