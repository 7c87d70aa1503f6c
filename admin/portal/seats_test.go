package portal

import (
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

// gates is a license with two seats, of which one may be freed in 30 days. gate-1 and gate-2 hold them, and a third
// device was refused.
func gates(t *testing.T) (b *bed, project string) {
	b = newBed(t)
	var r admin.ImportResult
	b.call("POST", "license-files?project=new&name=Warehouse", b.gateLicense(1, "2"), &r)
	for device, name := range []string{"gate-1", "gate-2"} {
		b.uses(r.Project, license.DeviceYearly, byte(device+1), 0)
		b.call("PUT", "devices/"+deviceName(byte(device+1))+"/label", admin.DeviceLabel{Label: name}, nil)
	}
	if a := b.uses(r.Project, license.DeviceYearly, 5, 0); a.Kind == protocol.KindGranted {
		t.Fatal("the third device has a seat")
	}
	return b, r.Project
}

func (b *bed) gateLicense(revision uint32, quota string, more ...license.Field) []byte {
	return b.signed("1001", revision, gateItems(quota, more...))
}

func gateItems(quota string, more ...license.Field) [][]license.Field {
	more = append(more, license.Field{Name: "Description", Value: "Gate servers"}, license.Field{Name: "Tolerance", Value: "0"},
		license.Field{Name: "FreeCap", Value: "1"})
	return [][]license.Field{append(itemOf("gates", "device-yearly", quota), more...)}
}

func TestFreeAndBlock(t *testing.T) { // [DEV-4]
	b, project := gates(t)
	v := b.as(access.RoleAdmin)
	v.page("/items/1001/gates/seats").has("in contact")
	path := "/devices/" + deviceName(1) + "/free-seat"
	v.page(path+"?item=1001/gates").has("Free the seat of gate-1?", "it takes a seat again", deviceName(5),
		"the last seat that you can free until 23 Dec 2026", `btn-primary" name="block"`)
	g := v.post(path, "item", "1001/gates", "block", "yes", "to", "items/1001/gates/seats")
	if to := g.header.Get("Location"); to != "../../items/1001/gates/seats#seats" {
		t.Errorf("it goes on to %q", to)
	}
	if a := b.uses(project, license.DeviceYearly, 1, 0); a.Code != protocol.ClientBlocked {
		t.Errorf("gate-1 is answered %v", a.Code)
	}
	if a := b.uses(project, license.DeviceYearly, 5, 0); a.Kind != protocol.KindGranted {
		t.Errorf("the refused device is answered %v", a.Code)
	}

	path = "/devices/" + deviceName(2) + "/free-seat"
	g = v.page(path + "?item=1001/gates")
	g.has("No further seat may be freed until 23 Dec 2026")
	g.lacks(`id="free"`)
	v.post(path, "item", "1001/gates", "block", "yes").has("its license allows 1")
	v.page("/devices/" + deviceName(2)).lacks("Unblock")

	b.Time = b.Time.Add(31 * 24 * time.Hour)
	g = b.as(access.RoleAdmin).page(path + "?item=1001/gates")
	g.has(`btn-primary" id="free"`)
	g.lacks("takes a seat again")
}

func TestImportSaysWhatIsLost(t *testing.T) { // [IMP-1]
	b, _ := gates(t)
	v := b.as(access.RoleAdmin)
	g := v.upload(b.gateLicense(2, "9"))
	g.lacks(`id="losses"`, "data-confirm=")
	v.upload(b.gateLicense(2, "1")).has(`id="losses"`, "Gate servers: the quota falls from 2 to 1; 1 seat is over the limit")
	v.upload(b.gateLicense(2, "1", license.Field{Name: "Modules", Value: "1D"})).has("the modules are limited to 1D; the quota falls")
	g = v.upload(b.gateLicense(2, "2", license.Field{Name: "Revoked", Value: "true"}))
	g.has(`alert-danger" role="alert" id="losses"`, "Gate servers: revoked, so 2 devices lose their license.", `data-confirm="Import this file?"`, "diff-loss")
	g.lacks("Ready")
	g = v.done("/items/import/now", "file", fileOf(t, g))
	g.has("Item Gate servers is revoked")
	g.lacks("Applications can use")
	v.page("/").has("Gate servers: revoked by the vendor")
	v.page("/items").has("The vendor has revoked 1 item.")
	v.page("/search?q=error+113").has(`href="items/1001/gates"><strong>Gate servers`)
}

func TestRefusalNamesTheCap(t *testing.T) { // [SOLD-2]
	b := newBed(t)
	var r admin.ImportResult
	b.call("POST", "license-files?project=new&name=Lab", b.gateLicense(1, "10"), &r)
	shares := []admin.Share{{Item: "1001/gates", Cap: new(uint64(3))}}
	b.call("PATCH", "projects/"+r.Project, admin.ProjectChange{Shares: &shares}, nil)
	for device := range byte(4) {
		b.uses(r.Project, license.DeviceYearly, device+1, 0)
	}
	v, link := b.as(access.RoleAdmin), "projects/"+r.Project+"?tab=items"
	for _, path := range []string{"/devices?state=refused", "/devices/" + deviceName(4) + "?project=" + r.Project} {
		v.page(path).has("Lab has reached its cap of 3", link+"#shares-title")
	}
	v.page("/" + link).has(`id="shares-title"`)
}
