package portal

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

func (b *bed) projectView(id string) (p admin.Project) {
	b.t.Helper()
	b.call("GET", "projects/"+id, nil, &p)
	return p
}

// A project can be archived, and deleted if it was never used.
func TestArchiveProject(t *testing.T) {
	b, _ := stocked(t)
	v := b.as(access.RoleAdmin)
	var made admin.Project
	for _, name := range []string{"Old yard", "Mistake"} {
		b.call("POST", "projects", admin.NewProject{Name: name}, &made)
		v.done("/projects/"+made.ID+"/enabled", "enabled", "no").has("Archive", "Delete")
		if name == "Old yard" {
			v.done("/projects/"+made.ID+"/archive", "archived", "yes").has("Its history stays", "archived", "Unarchive")
		}
	}
	v.done("/projects/" + made.ID + "/delete").has("is deleted")
	v.page("/projects").lacks("Old yard", "Mistake")
	v.page("/projects?archived=true").has("Archived projects", "Old yard")
}

func TestProjects(t *testing.T) { // [PRJ-1]
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	v.page("/projects").has("Warehouse", project, "5 items", "default")
	v.page("/projects?search=nothing").has("No project matches")
	v.page("/projects/" + project).has("muster.start(license_key, vendor_key, &#34;DBR&#34;)")
	g := v.post("/projects", "name", "Docks", "suffix", "no good!")
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("a bad suffix: %d", g.status)
	}
	g.has(`value="Docks"`, `value="no good!"`, `id="create-suffix-error"`)
	v.post("/projects", "name", "", "suffix", "fine").has(`id="create-name-error"`)
	v.done("/projects", "name", "Docks", "suffix", "docks").has("Docks", "2001-docks", "gives access to nothing")
	v.done("/projects/2001-docks/name", "name", "Yard").has("The project’s name is now Yard")
	if g := v.post("/projects/2001-docks/name", "name", ""); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no name: %d", g.status)
	} else {
		g.has(`id="name-name-error"`)
	}
	v.done("/projects/2001-docks/default").has("Yard is the default project of organization 2001 now")
	v.done("/projects/2001-docks/enabled", "enabled", "no").has("error 162", "disabled")
	v.done("/projects/2001-docks/enabled", "enabled", "yes").has("The project is enabled")
	if p := b.projectView("2001-docks"); p.Name != "Yard" || !p.Default || p.Disabled {
		t.Errorf("%+v", p)
	}
}

// The usage order by buttons, by dragging, and back [PRJ-6].
func TestUsageOrder(t *testing.T) {
	b := newBed(t)
	project := b.imported("scan", "page", "server")
	v := b.as(access.RoleAdmin)
	post := func(pairs ...string) *got { return v.done("/projects/"+project+"/items", pairs...) }
	a, c, d := "1001/page", "1001/scan", "1001/server"
	order := func(want ...string) {
		t.Helper()
		if got := b.projectView(project).Items; strings.Join(got, " ") != strings.Join(want, " ") {
			t.Errorf("order %v, want %v", got, want)
		}
	}
	post("items", a, "items", c, "items", d).has("The usage order is set")
	post("do", "up "+d).has("DBR (1001/server) is number 2 of 3 now")
	order(a, d, c)
	post("do", "down "+a).has("DBR (1001/page) is number 2 of 3 now")
	order(d, a, c)
	post("items", c, "items", d, "items", a).has("The usage order is set") // dragged
	order(c, d, a)
	post("do", "remove "+d).has("DBR (1001/server) is no longer in the project")
	order(c, a)
	post("do", "add", "add", d).has("DBR (1001/server) is added")
	order(c, a, d)
	post("do", "move", "from", "3", "to", "1").has("DBR (1001/server) is number 1 of 3 now")
	order(d, c, a)
	v.done("/projects/" + project + "/default-order").has("default order")
	if p := b.projectView(project); !p.DefaultOrder {
		t.Error("the order is not the default one")
	}
	post("do", "up "+d).has("DBR (1001/server) is number 1 of 3 now") // the first stays the first
	for _, item := range []string{a, c, d} {
		post("do", "remove "+item)
	}
	order()
	for _, do := range []string{"up 1001/other", "remove", "down", "jump " + a, "move"} {
		if g := v.post("/projects/"+project+"/items", "do", do); g.status != http.StatusUnprocessableEntity {
			t.Errorf("%s: %d", do, g.status)
		}
	}
}

// A project with a thousand items has pages and a search, and its order can be changed
// from each of them [OPS-1] [PRJ-6].
func TestLongProject(t *testing.T) {
	b := newBed(t)
	var items [][]license.Field
	for i := range 1000 {
		items = append(items, itemOf(fmt.Sprintf("i%03d", i), "scan", "100"))
	}
	b.call("POST", "license-files", b.signed("1001", 1, items), nil)
	const project = "2001-100001"
	v := b.as(access.RoleAdmin)
	g := v.page("/projects/" + project + "?tab=items")
	g.has("1 to 50 of 1,000", "1001/i049")
	g.lacks("1001/i050")
	if len(g.body) > 200_000 {
		t.Errorf("the page has %d bytes", len(g.body))
	}
	page := "/projects/" + project + "/items?page=3"
	v.done(page, "do", "up 1001/i100").has("DBR (1001/i100) is number 100 of 1,000 now", "101 to 150 of 1,000")
	v.done(page, "items", "1001/i102", "items", "1001/i101").has("The usage order is set")
	v.done(page, "do", "move", "from", "1000", "to", "1").has("DBR (1001/i999) is number 1 of 1,000 now")
	order := b.projectView(project).Items
	if got := fmt.Sprint(order[0], order[100:104], len(order)); got != "1001/i999[1001/i100 1001/i099 1001/i102 1001/i101] 1000" {
		t.Errorf("order %s", got)
	}
	v.page("/projects/"+project+"?search=i10").lacks("1001/i110", "1001/i200")
	v.page("/projects/" + project + "?search=nothing").has("No item of this project matches")
}

var stateField = regexp.MustCompile(`name="state" value="([^"]+)"`)

// Two people change a project: the second one gets an error that says so, and
// loses nothing of the form.
func TestChangedMeanwhile(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	state := strings.ReplaceAll(stateField.FindStringSubmatch(v.page("/projects/" + project).body)[1], "&#34;", `"`)
	b.call("PATCH", "projects/"+project, map[string]string{"name": "Theirs"}, nil)
	g := v.post("/projects/"+project+"/name", "state", state, "name", "Mine")
	if g.status != http.StatusPreconditionFailed {
		t.Fatalf("%d", g.status)
	}
	g.has("was changed by somebody else meanwhile", `value="Mine"`, "Theirs")
	state = strings.ReplaceAll(stateField.FindStringSubmatch(g.body)[1], "&#34;", `"`)
	v.done("/projects/"+project+"/name", "state", state, "name", "Mine").has("The project’s name is now Mine")
}

func TestShares(t *testing.T) { // [PRJ-7]
	b, project := stocked(t)
	b.call("POST", "projects", admin.NewProject{Name: "Docks", Suffix: "docks"}, nil)
	items := []string{"1001/scan", "1001/page"}
	b.call("PATCH", "projects/2001-docks", admin.ProjectChange{Items: &items}, nil)
	v := b.as(access.RoleAdmin)
	v.page("/projects/"+project+"?tab=items").has("reserve-1001/scan", "cap-1001/page")
	g := v.post("/projects/"+project+"/shares", "item", "1001/scan", "reserve-1001/scan", "many", "cap-1001/scan", "50")
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("no number: %d", g.status)
	}
	g.has("is not a whole number", `value="many"`, `value="50"`, `id="shares-reserve-1001/scan-error"`)
	g.lacks(`role="alert"`)
	for _, row := range []struct{ reserve, most, at string }{
		{"1,000", "", "reserve-1001/scan"}, // more than the quota
		{"40", "30", "cap-1001/scan"},
	} {
		g = v.post("/projects/"+project+"/shares", "item", "1001/scan", "item", "1001/page", "reserve-1001/scan", row.reserve, "cap-1001/scan", row.most)
		if g.status < 400 || strings.Count(g.body, "field-error") != 1 {
			t.Errorf("%+v: %d, %d faults shown", row, g.status, strings.Count(g.body, "field-error"))
		}
		g.has(`<div class="field-error" id="shares-` + row.at + `-error">`)
		g.lacks(`role="alert"`)
	}
	v.done("/projects/"+project+"/shares", "item", "1001/scan", "item", "1001/page", "reserve-1001/scan", "40", "cap-1001/scan", "60").has(`value="40"`, `value="60"`, "30")
	if s := b.projectView(project).Shares; len(s) != 1 || s[0].Reserve != 40 || *s[0].Cap != 60 {
		t.Errorf("shares %+v", s)
	}
}

func TestValidationFields(t *testing.T) { // [PRJ-5]
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	g := v.post("/projects/"+project+"/validation", "domains", "a.example\r\nnot a domain", "applications", "com.example.app")
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("no domain: %d", g.status)
	}
	g.has("not a domain", "com.example.app", `id="validation-domains-error"`)
	g.lacks(`role="alert"`)
	v.post("/projects/"+project+"/validation", "applications", strings.Repeat("a", 300)).has(`id="validation-applications-error"`)
	v.post("/projects/"+project+"/validation", "processes", strings.Repeat("a", 300)).has(`id="validation-processes-error"`)
	v.done("/projects/"+project+"/validation", "domains", "a.example\r\n*.b.example", "processes", "reader.exe").has("limited")
	if p := b.projectView(project).Validation; len(p.Domains) != 2 || len(p.Processes) != 1 || len(p.Applications) != 0 {
		t.Errorf("%+v", p)
	}
}

func TestSessionPassword(t *testing.T) { // [PRJ-3]
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	path := "/projects/" + project + "/password"
	if g := v.post(path, "password", "", "grace", "0"); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no password: %d", g.status)
	}
	if g := v.post(path, "password", "hush", "grace", "long"); g.status != http.StatusUnprocessableEntity {
		t.Errorf("no grace: %d", g.status)
	}
	v.post(path, "password", strings.Repeat("p", 129), "grace", "0").has(`id="password-password-error"`)
	v.done(path, "password", "hush hush", "grace", "0").has("The session password is set", "The license key of "+project+" changed")
	g := v.done(path, "password", "quiet now", "grace", "86400")
	g.has("Old password 3</strong> is valid until 24 Nov 2026, 12:00:00", "No application has used it")
	g.lacks("hush hush", "quiet now")
	v.done(path, "password", "a third one", "grace", "3600").has(
		"Old password 3</strong> is valid until 24 Nov 2026, 12:00:00",
		"Old password 4</strong> is valid until 23 Nov 2026, 13:00:00")
	end := "/projects/" + project + "/end-grace"
	g = v.done(end, "number", "3")
	g.has("Old password 4", "The other old passwords are still valid")
	g.lacks("Old password 3")
	v.done(end, "number", "4").lacks("Old password", "End it now")
	v.done(path, "do", "remove", "grace", "0").has("has no session password now")
	if p := b.projectView(project); p.PasswordSet {
		t.Error("the password is still set")
	}
}

func TestAddresses(t *testing.T) { // [PRJ-4]
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	g := v.post("/projects/addresses", "addresses", "tcp://a.example:4808\nftp://b.example")
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("a bad address: %d", g.status)
	}
	g.has(`id="addresses-addresses-error"`, "ftp://b.example")
	v.done("/projects/addresses", "addresses", "tcp://a.example:4808, udp://a.example:4808").has("The addresses in license keys are set", "Every license key changed")
	var key admin.LicenseKey
	b.call("GET", "projects/"+project+"/key", nil, &key)
	v.page("/projects/"+project).has("tcp://a.example:4808, udp://a.example:4808", key.LicenseKey)
	var trusted admin.VendorKeyList
	b.call("GET", "vendor-keys", nil, &trusted)
	_, vendorKey, _ := strings.Cut(strings.TrimSpace(trusted.VendorKeys[0].File), "PublicKey: ")
	program := fmt.Sprintf("license_key = %q\nvendor_key = %q\n", key.LicenseKey, vendorKey)
	if page := html.UnescapeString(v.page("/projects/" + project).body); !strings.Contains(page, program) {
		t.Errorf("the page has no program with\n%s", program)
	}
	if parsed, err := license.ParseLicenseKey(key.LicenseKey); err != nil || len(parsed.Addresses) != 2 {
		t.Errorf("%v %v", parsed, err)
	}
}
