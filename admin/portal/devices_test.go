package portal

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
	"muster/protocol"
)

func TestDevices(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/devices").has(deviceName(1), deviceName(2), "1001/device-yearly", "holds a seat")
	g := v.page("/devices?search=02&item=1001/device-yearly")
	g.has(deviceName(2))
	g.lacks(deviceName(1))
	for _, pasted := range []string{"{" + deviceName(2) + "}", "urn:uuid:" + strings.ToLower(deviceName(2)), "“" + strings.ReplaceAll(deviceName(2), "-", "–") + "” "} {
		g := v.page("/devices?search=" + url.QueryEscape(pasted))
		g.has(deviceName(2))
		g.lacks(deviceName(1))
		v.page("/search?q=" + url.QueryEscape(pasted)).has("devices/" + deviceName(2))
	}
	v.page("/devices?search=xyz").has("No device matches")
	v.page("/devices?state=blocked").has("No device matches")
	for i := range byte(60) {
		b.uses(project, license.Scan, 100+i, 0)
	}
	v.page("/device-tabs?project="+project).has("Seat or grant <span class=\"tab-count\">63<", "Refused <span class=\"tab-count\">1<", "Blocked <span class=\"tab-count\">0<")
	g = v.page("/devices")
	g.has(`href="devices?after=`, `hx-get="device-tabs"`)
	g.lacks(deviceName(159))
}

// Several devices are chosen and blocked at once.
func TestSeveralDevices(t *testing.T) {
	b, _ := stocked(t)
	v := b.as(access.RoleAdmin)
	if g := v.post("/devices", "do", "block"); g.status != http.StatusUnprocessableEntity {
		t.Errorf("none chosen: %d", g.status)
	}
	v.done("/devices?state=held", "do", "block", "device", deviceName(1), "device", deviceName(2)).has("2 devices are blocked")
	v.page("/devices?state=blocked&sort=oldest").has(deviceName(1), deviceName(2))
	v.done("/devices", "do", "unblock", "device", deviceName(2)).has("1 device is served again")
	v.page("/devices?state=blocked&sort=newest").lacks(deviceName(2))
}

func TestClearClones(t *testing.T) { // [CLI-5]
	b, project := stocked(t)
	a := b.uses(project, license.Scan, 90, 1)
	for tag := range uint32(2) { // two copies ask for the device's place
		b.device(project, protocol.Request{
			Kind: protocol.KindCheckIn, UUID: [16]byte{90}, Stream: a.Stream, Token: a.Token, Tag: 7000 + tag,
			CheckIn: &protocol.CheckIn{Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.Scan)},
		})
	}
	b.as(access.RoleViewer).page("/devices?state=clone").lacks("Clear all clones found")
	v := b.as(access.RoleAdmin)
	v.page("/devices?state=clone").has(deviceName(90), "Clear all clones found")
	v.done("/clear-clones", "search", "5A").has("1 device is served again")
	v.page("/devices?state=clone").has("No device matches")
}

// A device without an operator's label is shown under its own, and it is said whose that is.
func TestOwnLabel(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	v.done("/projects/"+project+"/device-labels", "allowed", "yes").has("may send labels", "Stop, and delete them")
	b.device(project, protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{77}, Tag: 1, CheckIn: &protocol.CheckIn{
		Product: []byte("DBR"), Version: 11, ChargeWay: uint8(license.Scan), Label: []byte("gate-3"),
	}})
	path := "/devices/" + license.UUID{77}.String()
	v.page("/devices?search=gate").has("gate-3")
	v.page(path).has("<h1>gate-3</h1>", "The device sent this label")
	v.done(path+"/label", "label", "Yard").has("<h1>Yard</h1>", "The device sent the label “gate-3”")
	v.done("/projects/"+project+"/device-labels", "allowed", "no").has("are deleted", "Allow labels")
	v.page(path).lacks("gate-3")
}

func TestDevice(t *testing.T) { // [DEV-4] [DEV-5]
	b, _ := stocked(t)
	v := b.as(access.RoleAdmin)
	path := "/devices/" + deviceName(2)
	v.page(path).has("1001/device-yearly", "held", "23 Nov 2027, 12:00:00", "normal", "granted")
	v.done(path+"/label", "label", "Gate 3").has("The label is saved", "<h1>Gate 3</h1>")
	v.page("/devices?search=gate").has("Gate 3", deviceName(2))
	v.done(path+"/block").has("gets error 161", "blocked", "Unblock")
	v.done(path + "/unblock").has("served again")
	v.done(path + "/clear-clone").has("The clone is cleared")
	v.done(path+"/free-seat", "item", "1001/device-yearly").has("is free", "freed manually")
	g := v.post(path+"/free-seat", "item", "1001/device-yearly")
	if g.status != http.StatusConflict {
		t.Errorf("freed twice: %d", g.status)
	}
	g.has(`role="alert"`)
	if g := v.get("/devices/" + deviceName(99)); g.status != http.StatusNotFound {
		t.Errorf("a device that never was: %d", g.status)
	}
}

// Why is this machine refused, and what helps? A device that is refused stands in a list of its own, and its
// page begins with the answer until it is served.
func TestRefusedDevices(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	ask := func(device byte, product string) {
		b.Time = b.Time.Add(time.Minute)
		b.device(project, protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{device}, Tag: 7, CheckIn: &protocol.CheckIn{
			Product: []byte(product), Version: 11, ChargeWay: uint8(license.Scan),
		}})
	}
	v.page("/devices?state=refused").lacks(deviceName(80))
	ask(80, "NONE")
	ask(80, "NONE")
	ask(1, "NONE") // it was served before
	v.page("/devices?state=refused").has(deviceName(80), deviceName(1), "106 product mismatch", "2 times",
		`href="help/reference/errors#106"`)
	v.page("/devices?state=refused&search=50").lacks(deviceName(1))
	v.page("/devices/"+deviceName(80)+"?project="+project).has("This device is refused: product mismatch", "Open the project")
	v.page("/devices/" + deviceName(1)).has("This device is refused: product mismatch")
	ask(1, "DBR")
	v.page("/devices?state=refused").lacks(deviceName(1))
	v.page("/devices/" + deviceName(1)).lacks("This device is refused")
}

// Where the operator allows labels, a device that never got in is found by its name.
func TestRefusedByName(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	ask := func(label string) protocol.Answer {
		b.Time = b.Time.Add(time.Minute)
		return b.device(project, protocol.Request{Kind: protocol.KindCheckIn, UUID: [16]byte{81}, Tag: 7, CheckIn: &protocol.CheckIn{
			Product: []byte("NONE"), Version: 11, ChargeWay: uint8(license.Scan), Label: []byte(label),
		}})
	}
	if a := ask("gate-5"); a.LabelMark != 0 {
		t.Errorf("a label is wanted that is not allowed: %d", a.LabelMark)
	}
	v.page("/devices?state=refused&search=gate").lacks("gate-5")
	v.done("/projects/"+project+"/device-labels", "allowed", "yes")
	if a := ask(""); a.LabelMark != protocol.LabelMark(nil) {
		t.Errorf("no label is wanted: %d", a.LabelMark)
	}
	if a := ask("gate-5"); a.LabelMark != protocol.LabelMark([]byte("gate-5")) {
		t.Errorf("the label is not known: %d", a.LabelMark)
	}
	v.page("/devices?state=refused&search=gate").has("gate-5", deviceName(81))
	v.page("/devices/" + deviceName(81) + "?project=" + project).has("<h1>gate-5</h1>")
	v.page("/search?q=gate-5").has("gate-5", "refused")
	v.done("/projects/"+project+"/device-labels", "allowed", "no")
	v.page("/devices?state=refused").lacks("gate-5")
}

func TestSearch(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/search").has(`href="statistics"`, "Ctrl K")
	v.page("/search?q=yearly").has(`href="items/1001/device-yearly"`)
	v.page("/search?q=" + project).has(`href="projects/` + project + `"`)
	v.page("/search?q=" + deviceName(2)[:8]).has(`href="devices/` + deviceName(2) + `"`)
	v.page("/search?q=120").has(`href="help/reference/errors#120"`)
	v.page("/search?q=nothing-like-that").has("Nothing has")
	v.page("/").has(`hx-get="search"`)
}

func (g *got) hasInOrder(t *testing.T, texts ...string) {
	t.Helper()
	rest, found := g.body, false
	for _, text := range texts {
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("%q is missing or too early, want the order %q", text, texts)
		}
	}
}

func TestDevicesByName(t *testing.T) {
	b := newBed(t)
	project, v := b.imported("scan"), b.as(access.RoleAdmin)
	for i, label := range []string{"", "pc-d", "PC-C", "pc-e", "pc-a", "pc-f"} {
		b.uses(project, license.Scan, byte(i+1), 0)
		v.done("/devices/"+deviceName(byte(i+1))+"/label", "label", label)
	}
	v.page("/devices?sort=name").hasInOrder(t, "pc-a", "PC-C", "pc-d", "pc-e", "pc-f", deviceName(1))
	var first admin.DevicePage
	b.call("GET", "devices?sort=name&limit=2", nil, &first)
	if d := first.Devices; len(d) != 2 || d[0].Label != "pc-a" || d[1].Label != "PC-C" {
		t.Errorf("got %+v, want pc-a and PC-C", d)
	}
}

func TestPayPerUseHasNoSeat(t *testing.T) {
	b := newBed(t)
	b.uses(b.imported("scan"), license.Scan, 1, 5)
	v := b.as(access.RoleAdmin)
	for _, path := range []string{"/devices", "/devices/" + deviceName(1)} {
		g := v.page(path)
		g.has("has a grant")
		g.lacks("holds a seat", "Free the seat")
	}
}

func TestIdleSeatsComeFirst(t *testing.T) {
	b := newBed(t)
	project := b.imported("concurrent-device")
	for minute := range 13 {
		for device, stops := range []int{13, 4, 1} {
			count := uint32(max(0, stops-minute))
			b.uses(project, license.ConcurrentDevice, byte(device+1), count)
		}
		b.Time = b.Time.Add(time.Minute)
	}
	b.as(access.RoleViewer).page("/items/1001/concurrent-device/seats").
		hasInOrder(t, deviceName(3), "idle for 10 minutes", deviceName(2), "idle for 7 minutes", deviceName(1))
}

func TestLabelsAreOffered(t *testing.T) {
	for choice, hint := range map[string]bool{"": true, "yes": false} {
		b := newBed(t)
		v := b.as(access.RoleAdmin)
		file := hidden(t, v.upload(b.licenseText("1001", 1, "10", "scan")), "file")[0]
		v.done("/items/import/now", "file", file, "target", "new", "name", "Yard", "device-labels", choice)
		b.uses(b.projectView("Yard").ID, license.Scan, 1, 0)
		if got := strings.Contains(v.page("/devices").body, "allow labels in the project Yard"); got != hint {
			t.Errorf("after an import with device-labels=%q, Devices offers labels: %v, want %v", choice, got, hint)
		}
	}
}

func TestAllowTexts(t *testing.T) {
	texts := allowTexts("a, b\r\n\"Roe, Rick\" <r@x.org>\r\ndoe, jane@*", []string{"doe, jane@*"})
	if got, want := strings.Join(texts, "|"), `a|b|"Roe, Rick" <r@x.org>|doe, jane@*`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
