package portal

import (
	"net/http"
	"strings"
	"testing"

	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

func TestAddDeviceByHand(t *testing.T) { // [ALONE-2] [ALONE-4]
	b := newBed(t)
	b.imported("device-yearly")
	v := b.as(access.RoleAdmin)
	code := license.DeviceCode{Client: license.UUID{7}, Machine: 0x0001_0002_0003_0004}
	form := []string{"code", strings.ToLower(code.String()), "item", "1001/device-yearly", "lastDay", "2027-03-31", "label", "<Press 4>"}
	v.page("/devices").has("Add an offline device")
	v.post("/device-licenses", "code", "ABCDE").has("it has 5 letters and digits", `value="ABCDE"`)
	v.post("/device-licenses", form...).has("You can’t take this license back.", "2027-03-31", "&lt;Press 4&gt;")
	v.page("/device-licenses").lacks("Show the license")

	g := v.done("/device-licenses/issue", form...)
	g.has("The device license is ready.", "as a QR code")
	file := v.get("/device-licenses/1/file")
	if _, err := license.ParseDeviceLicense(file.body); err != nil {
		t.Errorf("the download: %v", err)
	}
	g.has(strings.TrimSpace(file.body))
	v.page("/devices?state=offline").has("&lt;Press 4&gt;", "device license until 31 Mar 2027")
	v.page("/devices/" + code.Client.String()).lacks("/free-seat")
	if g := b.as(access.RoleViewer).get("/device-licenses/1/file"); g.status != http.StatusForbidden {
		t.Errorf("a viewer's download: %d", g.status)
	}
}

func TestQueueAndBorrowedSeats(t *testing.T) { // [WAIT-1] [BORROW-1]
	b := newBed(t)
	item := append(itemOf("server", "server", "1"), license.Field{Name: "Borrow", Value: "14d"})
	var imported struct{ Project string }
	b.call("POST", "license-files", b.signed("1001", 1, [][]license.Field{item}), &imported)
	for n, in := range []protocol.CheckIn{{BorrowUntil: uint64(b.Time.Unix() + 2*86400)}, {Wait: 60}} {
		in.Product, in.Version, in.Deployment = []byte("DBR"), 11, []byte("server")
		b.device(imported.Project, protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: [16]byte{byte(n + 1)}, Tag: 1, CheckIn: &in})
	}
	v := b.as(access.RoleAdmin)
	v.page("/items/1001/server").has("1 device waits for a seat", license.UUID{2}.String())
	v.page("/items/1001/server/seats").has("borrowed until 25 Nov 2026")
	v.page("/search?q=borrow").has("Devices that have borrowed a seat")
	v.page("/items?search=waiting").has("of 1 server in use, 1 waiting")
	v.page("/devices?state=refused").has("waits for a seat, position 1")
	v.page("/devices?state=offline").has(license.UUID{1}.String(), "borrowed until 25 Nov 2026")
	v.page("/report?period=2026-11").has("waited for a seat 1 time")
	v.done("/projects/"+imported.Project+"/borrowing", "allowed", "no").has("Borrowing is forbidden.", "Allow borrowing")
}
