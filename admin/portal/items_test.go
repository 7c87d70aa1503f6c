package portal

import (
	"encoding/base64"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/words"
	"muster/license"
)

func TestItemsAreSearched(t *testing.T) { // [OPS-1]
	b, _ := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/items").has("1001/scan", "1001/device-yearly", "of 100", "31 Dec 2027")
	g := v.page("/items?search=device-YEARLY+nowhere")
	g.has("No item matches")
	g = v.page("/items?search=device-YEARLY+dbr+warehouse")
	g.has("1001/device-yearly")
	g.lacks("1001/scan")
	v.page("/items?show=expired").has("There is none of this kind. 5 in all.")
	b.Time = b.Time.AddDate(2, 0, 0)
	v = b.as(access.RoleViewer)
	v.page("/items?show=expired").has("1001/scan", "expired")
	g = v.page("/items?show=all&sort=used")
	if strings.Index(g.body, "1001/scan<") > strings.Index(g.body, "1001/server<") {
		t.Error("the fullest item is not the first one")
	}
}

func TestItem(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/items/1001/scan").has("30", "of 100", "up to 105", project, "Acme Inc", "license-files/1001/text")
	if g := v.get("/items/1001/none"); g.status != http.StatusNotFound {
		t.Errorf("an item that is not there: %d", g.status)
	}
}

// [PLAN-1] [PLAN-6] The page of an item says when it runs out, and how that was found.
func TestItemRunsOut(t *testing.T) {
	b, project := stocked(t)
	path := "/items/1001/scan"
	b.as(access.RoleViewer).page(path).has("There is no forecast yet: it needs 28 days of use.")
	for range 40 {
		b.Time = b.Time.AddDate(0, 0, 1)
		b.uses(project, license.Scan, 1, 1)
	}
	// 70 of 100 are used, and one more each day.
	b.as(access.RoleViewer).page(path).has("At this pace, the quota is used up on "+words.Day(b.Time.AddDate(0, 0, 30)), "before the license ends.", "by weekday, trend and season")
	v := b.as(access.RoleAdmin)
	v.post("/alerts/check")
	v.page("/alerts").has("at this pace, it runs out around " + words.Day(b.Time.AddDate(0, 0, 30)))
	b.uses(project, license.Scan, 1, 30)
	b.as(access.RoleViewer).page(path).has("100 of 100 scans used. The license tolerates up to 105.")
}

// What one device can't have used waits for a decision [SCAN-3].
func TestDisputed(t *testing.T) {
	b, project := stocked(t)
	b.uses(project, license.Scan, 1, 1_804_000)
	path := "/items/1001/scan"
	b.as(access.RoleViewer).page(path).has("are disputed")
	v := b.as(access.RoleAdmin)
	v.page(path).has("are disputed", `<li><a href="devices/`+deviceName(1))
	v.done(path+"/disputed", "decision", "accept", "uses", "1").has("Nothing was decided")
	var item admin.Item
	b.call(http.MethodGet, "items/1001/scan", nil, &item)
	v.done(path+"/disputed", "decision", "accept", "uses", strconv.FormatUint(item.Usage.Disputed, 10)).has("counts as used, on the days", "1,804,030")
	v.page("/audit").has("settled what was disputed of the item")
}

func TestAttentions(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/").has("1 check-in was refused in the last 24 hours", "charge way")
	b.uses(project, license.Scan, 1, 55)
	v.page("/").has("DBR (1001/scan): 85 of 100 scans used", "15 are left.")
	b.uses(project, license.Scan, 1, 16)
	v.page("/").has("101 of 100 scans used", "The license tolerates up to 105.")
	b.uses(project, license.Scan, 1, 10)
	v.page("/").has("DBR (1001/scan): 111 of 100 scans used", "Devices are refused.")
	b.Time = b.Time.AddDate(1, 0, 0)
	v = b.as(access.RoleViewer)
	g := v.page("/")
	g.has("DBR (1001/scan): 111 of 100 scans used", "Devices are refused.")
	g.lacks("check-in was refused")
	b.Time = b.Time.AddDate(0, 0, 20)
	b.as(access.RoleViewer).page("/").has("DBR (1001/scan): ends in 18 days")
	b.Time = b.Time.AddDate(0, 0, 20)
	b.as(access.RoleViewer).page("/").has(": in its grace", "ended on 31 Dec 2027 and keeps working until 7 Jan 2028.")
}

// The portal shows an import before it is made. The items go to a new project or to
// one that is here [IMP-1].
func TestImport(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	v.page("/items/import").has(b.Identity.UUID().String())
	g := v.upload(b.licenseText("1001", 1, "100", "scan"))
	if g.status != http.StatusOK {
		t.Fatalf("%d\n%s", g.status, g.body)
	}
	g.has("A new license", "signed by Acme Inc", "1001/scan", `value="DBR"`)
	g.lacks("An existing project")
	typed := strings.ReplaceAll(string(b.licenseText("1001", 1, "100", "scan")), "\n", "\r\n\r\n") // as a scanner does that ends what it types
	v.post("/items/import", "text", typed).has("A new license", "signed by Acme Inc")
	file := fileOf(t, g)
	if g := v.post("/items/import/now", "file", file, "target", "new", "name", ""); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no name: %d", g.status)
	} else {
		g.has("Give the new project a name", "1001/scan")
	}
	v.done("/items/import/now", "file", file, "target", "new", "name", "Dock <1>").has("Dock &lt;1&gt;", "is imported", "License key")

	g = v.upload(b.licenseText("1002", 1, "7", "server"))
	g.has("An existing project", ">Dock &lt;1&gt;</option>")
	g = v.done("/items/import/now", "file", fileOf(t, g), "target", "existing", "project", "2001-100001")
	g.has("1001/scan", "1002/server")

	v.upload(b.licenseText("1001", 1, "100", "scan")).has("This license is already imported")
	g = v.upload(b.licenseText("1001", 2, "250", "scan", "page")) // [FILE-3]
	g.has("A newer revision", "1 → 2", "<del>100</del>", "<ins>250</ins>", "new item", "The project of the file’s other items")
	v.done("/items/import/now", "file", fileOf(t, g), "target", "").has("1001/page")
	if g := v.page("/items/1001/scan"); !strings.Contains(g.body, "of 250") {
		t.Error("the quota was not raised")
	}
	v.upload(b.licenseText("1001", 3, "250", "page")).has("DBR (1001/scan): no longer in the license")
}

// Items that permit nothing are named after the import.
func TestImportOfNothing(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	imported := func(id string, items ...[]license.Field) *got {
		g := v.upload(b.signed(id, 1, items))
		return v.done("/items/import/now", "file", fileOf(t, g), "target", "new", "name", id)
	}
	ended := itemOf("old", "scan", "100")
	ended[len(ended)-1].Value = "2026-01-31"
	g := imported("1001", ended, itemOf("none", "page", "0"))
	g.has("Item DBR (1001/old) has ended: its last day was 31 Jan 2026", "Item DBR (1001/none) has a quota of 0")
	g.lacks("Applications can use")
	var many [][]license.Field
	for i := range 20 {
		many = append(many, itemOf(strconv.Itoa(i), "page", "0"))
	}
	imported("1002", append(many, itemOf("good", "scan", "1"))...).has("Applications can use", "DBR (1002/3) has a quota of 0", "16 more items permit nothing")
}

var hiddenFile = regexp.MustCompile(`name="file" value="([^"]+)"`)

// fileOf is the license file that a preview carries.
func fileOf(t *testing.T, g *got) string {
	t.Helper()
	m := hiddenFile.FindStringSubmatch(g.body)
	if m == nil {
		t.Fatalf("the page carries no file: %s", g.body)
	}
	return strings.ReplaceAll(m[1], "&#43;", "+")
}

// What is wrong with a file is said where it is chosen, with the place in it.
func TestImportRefused(t *testing.T) { // [FILE-1]
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	text := b.licenseText("1001", 1, "100", "scan")
	g := v.upload([]byte(strings.Replace(string(text), "Quota: 100", "Quota: 900", 1)))
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("%d", g.status)
	}
	g.has("changed after Acme Inc signed it", "Drop the license file here")
	v.upload(nil).has("The file is empty")
	v.upload(make([]byte, 2<<20+1)).has("probably another file")
	if g := v.post("/items/import"); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no file: %d", g.status)
	}
	if g := v.post("/items/import/now", "file", "not base64!"); g.status != http.StatusBadRequest {
		t.Errorf("no base64: %d", g.status)
	}
	if g := v.post("/items/import/now", "file", base64.StdEncoding.EncodeToString([]byte("nothing"))); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no license file: %d", g.status)
	}
}

func TestUnusedSeats(t *testing.T) { // [PLAN-3]
	b, _ := stocked(t)
	const item = "/items/1001/device-yearly"
	v := b.as(access.RoleAdmin)
	v.page(item).has(`hx-get="items/1001/device-yearly/seats?limit=5"`)
	v.page(item+"/seats").has("Who holds the seats", "Releases left")
	b.Time = b.Time.Add(40 * 24 * time.Hour)
	v = b.as(access.RoleAdmin) // the session has ended
	held := regexp.MustCompile(`\d+ seats? (is|are) held`)
	before := held.FindString(v.page(item + "/seats").body)
	v.done(item+"/free-seats", "days", "30").has("free.")
	if after := held.FindString(v.page(item + "/seats").body); after == before {
		t.Errorf("as before, %q", after)
	}
	b.as(access.RoleViewer).page(item+"/seats").lacks("free-seats", "free-seat")
}
