package portal

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

// stocked is a bed in which every page has something to show.
func stocked(t *testing.T) (b *bed, project string) {
	b = newBed(t)
	b.Setup = ""
	project = b.imported("scan", "device-yearly", "concurrent-device", "server", "page")
	b.uses(project, license.Scan, 1, 30)
	b.uses(project, license.DeviceYearly, 2, 4)
	b.uses(project, license.ConcurrentDevice, 3, 2)
	b.uses(project, license.Domain, 4, 0) // refused
	return b, project
}

// pagesOf are all pages; shot pages of the browser tests are the same.
func pagesOf(project string) []string {
	return []string{
		"/", "/items", "/items?show=all&sort=expiry&search=DBR", "/items/1001/scan", "/items/1001/device-yearly", "/items/1001/device-yearly/seats", "/report", "/projects", "/projects/" + project, "/projects/" + project + "?tab=items", "/projects/" + project + "?tab=access", "/projects/" + project + "?tab=settings", "/audit", "/audit?before=3", "/alerts", "/statements", "/devices", "/devices?search=01&state=held", "/devices?search=zz", "/devices/" + deviceName(1), "/security", "/items/vendors", "/help", "/help?search=backup", "/help/operate/backup",
		"/settings/backup", "/settings/portal",
		"/device-licenses", "/devices?state=offline", "/settings", "/settings/addresses", "/audit?who=local&search=project",
		"/devices/" + deviceName(1) + "/reject-use", "/devices/" + deviceName(2) + "/free-seat?item=1001/device-yearly",
		"/statistics", "/statistics?measure=devices&days=7", "/statistics?measure=devices&accumulated=true", "/statistics?measure=concurrency&item=1001/server&days=all",
		"/statistics?measure=denials", "/statistics?measure=authorizations&days=90", "/statistics/day", "/statistics/day?item=1001/scan", "/statistics/day?project=" + project,
	}
}

// adminPages are for admins alone.
var adminPages = []string{"/items/import", "/settings/accounts"}

// Every page renders for every role; a viewer gets no control that changes
// something, and no license key.
func TestPagesOfEveryRole(t *testing.T) {
	b, project := stocked(t)
	var key admin.LicenseKey
	b.call("GET", "projects/"+project+"/key", nil, &key)
	viewer, operator := b.as(access.RoleViewer), b.as(access.RoleAdmin)
	controls := 0
	for _, path := range append(pagesOf(project), adminPages...) {
		g := operator.page(path)
		controls += len(changes(g.body))
		g.lacks("style=", "<style", "<script>", "onclick=", "ZgotmplZ")
		if path == "/projects/"+project && !strings.Contains(g.body, key.LicenseKey) {
			t.Error("an admin does not see the license key")
		}
	}
	for _, path := range pagesOf(project) {
		g := viewer.page(path)
		g.lacks(key.LicenseKey, "ZgotmplZ")
		for _, form := range changes(g.body) {
			t.Errorf("%s: a viewer gets a form to %s", path, form)
		}
	}
	if controls < 10 {
		t.Errorf("%d forms that change something were found for an admin", controls)
	}
}

// own are the changes that everybody can make: to log out, how one logs in, and in which time zone one sees times.
var own = []string{"logout", "security/password", "security/app", "security/app/confirm", "security/app/remove", "security/passkeys/{number}/remove", "security/zone", "statistics/zone"}

// changes are the actions of the forms of POST on a page, but for own ones.
func changes(body string) (actions []string) {
	for _, part := range strings.Split(body, `<form`)[1:] {
		tag, _, _ := strings.Cut(part, ">")
		_, action, _ := strings.Cut(tag, `action="`)
		action, _, _ = strings.Cut(action, `"`)
		if strings.Contains(tag, `method="post"`) && !slices.Contains(own, action) {
			actions = append(actions, action)
		}
	}
	return actions
}

// What a viewer sends all the same is refused by the API.
func TestViewerChangesNothing(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	for _, rt := range New(Config{}).routes() {
		method, path, _ := strings.Cut(rt.pattern, " ")
		if method != http.MethodPost || rt.open || slices.Contains(own, path[1:]) {
			continue
		}
		if path == "/items/import" {
			if g := v.upload(b.licenseText("1002", 1, "5", "scan")); g.status != http.StatusForbidden {
				t.Errorf("POST %s: %d", path, g.status)
			}
			continue
		}
		path = strings.NewReplacer("{id}", project, "{uuid}", deviceName(1), "{name}", "admin").Replace(path)
		if g := v.post(path, "name", "n", "license", "1001", "file", "bXVzdGVy", "do", "add", "grace", "0", "password", password, "again", password, "device", deviceName(1), "project", project); g.status != http.StatusForbidden {
			t.Errorf("POST %s: %d", path, g.status)
		}
	}
}

// From a refusal on a page it is one click to the remedy, with the manual that the program
// has with it [PKG-4].
func TestHelp(t *testing.T) {
	b, project := stocked(t)
	v := b.as(access.RoleViewer)
	v.page("/statistics/day?project=" + project).has(`href="help/reference/errors#115"`)
	v.page("/help/develop/typescript").has("web pages and Node")
	v.page("/help/reference/errors").has(`id="115"`, "the application asks for a charge way")
	v.page("/help?search=disk+floor").has("When the disk is nearly full")
	if g := v.get("/help/img/home-light.png"); g.status != http.StatusOK || g.header.Get("Content-Type") != "image/png" {
		t.Errorf("a picture: %d", g.status)
	}
	b.DiskFull, b.CheckpointFault, b.Ahead = true, true, 3*time.Hour
	for section, page := range map[string]string{
		"when-the-disk-is-nearly-full": "help/operate/troubleshooting",
		"jumps-of-more-than-an-hour":   "help/operate/troubleshooting",
		"mustercheckpointfails":        "help/reference/prometheus-alerts",
	} {
		v.page("/").has(`href="` + page + "#" + section + `"`)
		v.page("/" + page).has(`id="` + section + `"`)
	}
	for _, path := range []string{"/help/nowhere", "/help/img/nothing.png"} {
		if g := v.get(path); g.status != http.StatusNotFound {
			t.Errorf("%s: %d", path, g.status)
		}
	}
}
