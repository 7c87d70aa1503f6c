package portal

import (
	"testing"

	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

// busyDay has 9 scans of device 1, whose record has given way to 1,100 empty reports of another device.
func busyDay(t *testing.T) *bed {
	b := newBed(t)
	project := b.imported()
	b.uses(project, license.Scan, 1, 9)
	a := b.uses(project, license.Scan, 9, 0)
	for n := range uint32(1100) {
		b.device(project, protocol.Request{
			Kind: protocol.KindReport, UUID: [16]byte{9}, Stream: a.Stream, Token: a.Token, Seq: a.Seq + 1 + n, Item: a.Item,
		})
	}
	return b
}

func TestUseByDeviceOfABusyDay(t *testing.T) { // [STAT-6]
	v := busyDay(t).as(access.RoleAdmin)
	device := "/devices/" + deviceName(1)
	for _, path := range []string{"/statistics/day", "/report?period=2026-11&sort=refusals", device} {
		v.page(path).has(deviceName(1), `<td class="num">9</td>`, `id="use-total"`)
	}
	v.page(device).has(`id="reject-reports"`)
	v.page(device + "/reject-use").has("Reject all use of these days")
	asked := v.post(device+"/reject-use", "all", "yes")
	asked.has("Reject 9 scans or pages?", "includes 9 from reports that are no longer listed")
	v.done(device+"/reject-use", "all", "yes", "newest", hidden(t, asked, "newest")[0]).has("9 scans or pages are rejected")
}

func TestSwitchUseByDevice(t *testing.T) { // [STAT-6]
	b, _ := stocked(t)
	v := b.as(access.RoleAdmin)
	off := v.done("/report/device-use", "enabled", "false")
	off.has("Counting by device is switched off", `id="use-others"`)
	off.lacks(deviceName(1))
	v.done("/report/device-use", "enabled", "true").has("Use by device is not known before")
}

func TestRefusedValueStaysText(t *testing.T) {
	b, project := stocked(t)
	in := &protocol.CheckIn{Product: []byte("<b>CAD")}
	b.device(project, protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{8}, Tag: 1, CheckIn: in})
	v := b.as(access.RoleViewer)
	for _, path := range []string{"/devices?state=refused", "/devices/" + deviceName(8) + "?project=" + project} {
		v.page(path).has("asked for product “&lt;b&gt;CAD”; licensed: DBR")
	}
}

// An item with disputed uses links to this order.
func TestTabOfDisputedUse(t *testing.T) {
	b, _ := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/report?period=term&sort=disputed").has(`aria-current="true">Most disputed`)
	v.page("/report?period=term").lacks("Most disputed")
}
