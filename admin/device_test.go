package admin

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"muster/admin/admintest"
	"muster/license"
	"muster/protocol"
)

const devices = "/api/v1/devices/"

// yearly is a check-in of device n that takes a seat on 1001/device-yearly.
func yearly(n byte) protocol.Request {
	return protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: [16]byte{0: 0xAB, 15: n}, Tag: 1, CheckIn: &protocol.CheckIn{
		Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.DeviceYearly),
	}}
}

// seated checks device n in for a seat on 1001/device-yearly and returns its UUID.
func (b *bed) seated(project string, n byte) string {
	b.t.Helper()
	r := yearly(n)
	if a := b.device(project, r); a.Kind != protocol.KindGranted {
		b.t.Fatalf("check-in answered %d %v", a.Kind, a.Code)
	}
	return license.UUID(r.UUID).String()
}

func TestShowDevice(t *testing.T) { // [CLI-9] [DEV-1]
	b := newBed(t)
	project := b.imported()
	uuid := b.seated(project, 1)
	var got Device
	b.call(localToken, "GET", devices+uuid, noBody, ok, &got)
	want := Device{
		UUID:    license.UUID{0: 0xAB, 15: 1},
		Streams: []Stream{{Number: got.Streams[0].Number, Project: project, FirstSeen: admintest.Noon.Truncate(24 * time.Hour), LastSeen: admintest.Noon}},
		Seats:   []Seat{{Item: "1001/device-yearly", Project: project, Held: true, Freeing: "counted", ActiveUntil: admintest.Noon.Add(365 * 24 * time.Hour)}},
	}
	if diff := cmp.Diff(want, got); diff != "" || got.Streams[0].Number == 0 {
		t.Error(diff)
	}
	var lower Device
	b.call(localToken, "GET", devices+strings.ToLower(uuid), noBody, ok, &lower)
	if diff := cmp.Diff(want, lower); diff != "" {
		t.Errorf("in lower case: %s", diff)
	}
	b.scans(project, 5)
	b.call(localToken, "GET", devices+license.UUID{9}.String(), noBody, ok, &got)
	if s := got.Seats[0]; s.Item != "1001/scan" || s.Project != project || !s.LastUse.Equal(admintest.Noon.Truncate(24*time.Hour)) || got.Streams[0].Changes != 1 {
		t.Errorf("after a report %+v", got)
	}
	b.Time = b.Time.Add(400 * 24 * time.Hour)
	b.call(localToken, "GET", devices+uuid, noBody, ok, &got)
	if got.Seats[0].Held { // [DEV-2]
		t.Errorf("the seat is held after its active time: %+v", got)
	}
}

func TestBlockDevice(t *testing.T) { // [DEV-5]
	b := newBed(t)
	project := b.imported()
	uuid := b.seated(project, 1)
	again := yearly(1)
	again.Tag = 2
	var d Device
	for range 2 { // the second time changes nothing
		b.call(localToken, "POST", devices+uuid+"/block", noBody, ok, &d)
		if a := b.device(project, again); !d.Blocked || a.Code != protocol.ClientBlocked {
			t.Errorf("blocked: %+v, check-in answered %v", d, a.Code)
		}
	}
	b.call(localToken, "POST", devices+uuid+"/unblock", noBody, ok, &d)
	if a := b.device(project, again); d.Blocked || a.Kind != protocol.KindGranted {
		t.Errorf("unblocked: %+v, check-in answered %v", d, a.Code)
	}
}

// A device is found by what people call it, until its place goes to another one.
func TestDeviceLabel(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	uuid, other := b.seated(project, 1), b.seated(project, 2)
	var d Device
	b.call(localToken, "PUT", devices+uuid+"/label", jsonBody(`{"label": " Tor 3, Süd "}`), ok, &d)
	if d.Label != "Tor 3, Süd" {
		t.Errorf("the label is %q", d.Label)
	}
	var records RecordList
	b.call(localToken, "GET", "/api/v1/projects/"+project+"/records/authorizations", noBody, ok, &records)
	if n := len(records.Records); n != 2 || records.Records[n-1].Label != d.Label || records.Records[0].Label != "" {
		t.Errorf("records %+v", records)
	}
	found := func(search string) (uuids []string) {
		var page DevicePage
		b.call(localToken, "GET", "/api/v1/devices?search="+url.QueryEscape(search), noBody, ok, &page)
		for _, d := range page.Devices {
			uuids = append(uuids, d.UUID.String())
		}
		return uuids
	}
	for search, want := range map[string][]string{"süd": {uuid}, "TOR": {uuid}, "nord": nil, "ab": {uuid, other}, uuid: {uuid}, "": {uuid, other}} {
		if got := found(search); !slices.Equal(got, want) {
			t.Errorf("%q finds %v, want %v", search, got, want)
		}
	}
	for _, label := range []string{strings.Repeat("x", 101), "two\\nlines"} {
		if p := b.refused(localToken, "PUT", devices+uuid+"/label", jsonBody(`{"label": "%s"}`, label), 422, "invalid"); p.Field != "label" {
			t.Errorf("problem %+v", p)
		}
	}
	d = Device{}
	b.call(localToken, "PUT", devices+uuid+"/label", jsonBody(`{"label": ""}`), ok, &d)
	if d.Label != "" || found("tor") != nil {
		t.Errorf("taken away: %q", d.Label)
	}
}

// TestOwnLabel: a device's own label is shown where the project allows it, and leaves no trace
// in the audit, whose entries can't be deleted.
func TestOwnLabel(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	allow := func(allowed bool) {
		t.Helper()
		var p Project
		b.call(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody(`{"deviceLabels": %v}`, allowed), ok, &p)
		if p.DeviceLabels != allowed {
			t.Errorf("labels are allowed: %v, want %v", p.DeviceLabels, allowed)
		}
	}
	show := func(uuid, want string) {
		t.Helper()
		var d Device
		b.call(localToken, "GET", devices+uuid, noBody, ok, &d)
		if d.OwnLabel != want || d.Name() != want {
			t.Errorf("the device's own label is %q, want %q", d.OwnLabel, want)
		}
	}
	named := func(n byte) string {
		r := yearly(n)
		r.CheckIn.Label = []byte("gate-3")
		b.device(project, r)
		return license.UUID(r.UUID).String()
	}
	show(named(1), "")
	allow(true)
	removed, kept := named(2), named(3)
	show(removed, "gate-3")
	b.Time = b.Time.Add(400 * 24 * time.Hour)
	b.call(localToken, "POST", devices+removed+"/remove", noBody, ok, nil)
	show(removed, "")
	show(kept, "gate-3")
	allow(false)
	show(kept, "")
	if log := string(b.export()); strings.Contains(log, "gate-3") || !strings.Contains(log, "deviceLabels") {
		t.Errorf("the audit log has the label, or not that labels were allowed:\n%s", log)
	}
}

func TestClearClone(t *testing.T) { // [CLI-5]
	b := newBed(t)
	project := b.imported()
	show := func(uuid string) (s Stream) {
		var d Device
		b.call(localToken, "GET", devices+uuid, noBody, ok, &d)
		return d.Streams[0]
	}
	cloned := func(n byte) (uuid string) {
		a := b.device(project, yearly(n))
		next := yearly(n)
		next.Stream, next.Token, next.Seq, next.Tag = a.Stream, a.Token, 1, 9
		b.device(project, next)
		uuid = license.UUID(next.UUID).String()
		lost := func(tag uint32) Stream { // a copy of the device asks for its place in the stream again
			r := yearly(n)
			r.Stream, r.Token, r.Tag = a.Stream, a.Token, tag
			b.device(project, r)
			return show(uuid)
		}
		if s := lost(2); !s.Forgiven || s.Clone {
			t.Errorf("restored once: %+v", s)
		}
		if s := lost(3); !s.Clone {
			t.Errorf("a second copy: %+v", s)
		}
		return uuid
	}
	first, second, third := cloned(1), cloned(2), cloned(3)
	var d Device
	b.call(localToken, "POST", devices+first+"/clear-clone", noBody, ok, &d)
	if s := d.Streams[0]; s.Clone || s.Forgiven {
		t.Errorf("cleared: %+v", s)
	}
	for _, want := range []struct { // a fleet at once
		query   string
		cleared int
	}{{"?search=" + second, 1}, {"?item=1001/scan", 0}, {"?project=" + project, 1}, {"", 0}} {
		var all ClearedClones
		if b.call(localToken, "POST", "/api/v1/clear-clones"+want.query, noBody, ok, &all); all.Devices != want.cleared {
			t.Errorf("%q cleared %d clones, want %d", want.query, all.Devices, want.cleared)
		}
	}
	if show(second).Clone || show(third).Clone {
		t.Error("a clone is left")
	}
}

func TestFreeSeat(t *testing.T) { // [DEV-4]
	b := newBed(t)
	project := b.imported()
	seat := jsonBody(`{"item": "1001/device-yearly"}`)
	var d Device
	for n := range byte(10) { // a tenth of the quota of 100
		b.call(localToken, "POST", devices+b.seated(project, n)+"/free-seat", seat, ok, &d)
		if s := d.Seats[0]; s.Held || !s.Freed || s.Released {
			t.Errorf("freed: %+v", s)
		}
	}
	p := b.refused(localToken, "POST", devices+d.UUID.String()+"/free-seat", seat, 409, "conflict")
	if !strings.Contains(p.Detail, "holds no seat") {
		t.Errorf("freed twice: %q", p.Detail)
	}
	p = b.refused(localToken, "POST", devices+b.seated(project, 10)+"/free-seat", seat, 409, "conflict")
	if !strings.Contains(p.Detail, "its license allows 10") {
		t.Errorf("beyond the cap: %q", p.Detail)
	}
}

func TestDeviceRefused(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	known := b.seated(project, 1)
	b.scans(project, 1)
	scanning := license.UUID{9}.String()
	never := license.UUID{8}.String()
	for _, c := range []struct {
		method, target string
		in             body
		status         int
		kind           string
	}{
		{"GET", never, noBody, 404, "not-found"},
		{"POST", never + "/block", noBody, 404, "not-found"},
		{"POST", never + "/unblock", noBody, 404, "not-found"},
		{"POST", never + "/clear-clone", noBody, 404, "not-found"},
		{"POST", never + "/free-seat", jsonBody(`{"item": "1001/none"}`), 404, "not-found"},
		{"GET", "nonsense", noBody, 422, "invalid"},
		{"GET", known + "0", noBody, 422, "invalid"},
		{"GET", strings.ReplaceAll(known, "-", "")[1:], noBody, 422, "invalid"},
		{"GET", strings.Replace(known, "A", "G", 1), noBody, 422, "invalid"},
		{"POST", "nonsense/block", noBody, 422, "invalid"},
		{"POST", known + "/free-seat", jsonBody(`{}`), 422, "unknown-item"},
		{"POST", known + "/free-seat", jsonBody(`{"item": "1001/none"}`), 422, "unknown-item"},
		{"POST", known + "/free-seat", jsonBody(`{"items": "1001/scan"}`), 400, "unknown-field"},
		{"POST", known + "/free-seat", noBody, 415, "unsupported-media-type"},
		{"POST", known + "/free-seat", jsonBody(`{"item": "1001/scan"}`), 409, "conflict"},   // it has none there
		{"POST", scanning + "/free-seat", jsonBody(`{"item": "1001/scan"}`), 422, "invalid"}, // scans take no seat
		{"POST", known + "/free-seat?force=1", jsonBody(`{"item": "1001/scan"}`), 400, "unknown-parameter"},
	} {
		b.refused(localToken, c.method, devices+c.target, c.in, c.status, c.kind)
	}
	if p := b.refused(localToken, "GET", devices+"nonsense", noBody, 422, "invalid"); p.Field != "uuid" || !strings.Contains(p.Detail, `"nonsense"`) {
		t.Errorf("problem %+v", p)
	}
	b.Recovering, b.Refuse = true, ErrUnavailable
	b.refused(localToken, "GET", devices+known, noBody, 503, "not-ready")
}

// A device that was served since it was refused is not listed, however busy its project was afterwards.
func TestServedDeviceIsNotRefused(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	b.call(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody(`{"shares": [{"item": "1001/device-yearly", "cap": 0}]}`), ok, nil)
	b.device(project, yearly(3))
	b.Time = b.Time.Add(time.Minute)
	listed := func() int {
		var l RefusedDevices
		b.call(localToken, "GET", "/api/v1/refused-devices", noBody, ok, &l)
		return len(l.Devices)
	}
	if n := listed(); n != 1 {
		t.Fatalf("%d devices are refused, want 1", n)
	}
	b.call(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody(`{"shares": []}`), ok, nil)
	b.device(project, yearly(3))
	for i := range uint32(1100) {
		r := yearly(4)
		r.ID, r.Tag = i, i+7
		if a := b.device(project, r); a.Kind != protocol.KindGranted {
			t.Fatal(a.Kind, a.Code)
		}
	}
	if n := listed(); n != 0 {
		t.Errorf("%d devices are refused, and all were served", n)
	}
}
