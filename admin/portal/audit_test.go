package portal

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/admin/access"
	"muster/license"
)

func TestAudit(t *testing.T) {
	b, project := stocked(t)
	for i := range 60 {
		b.call("PATCH", "projects/"+project, map[string]string{"name": fmt.Sprintf("Name %d", i)}, nil)
	}
	v := b.as(access.RoleViewer)
	g := v.page("/audit")
	g.has("local", "changed the project", `href="projects/`+project+`"`, "<del>Name 58</del>", "<ins>Name 59</ins>", "Older", "before=")
	g.lacks("imported the license")
	g = v.page("/audit?before=5")
	g.has("imported the license", "Newest")
	g.lacks("Older")
	if g := v.get("/audit?before=x"); g.status != 400 {
		t.Errorf("no number: %d", g.status)
	}
}

// TestUndo changes a project and a device, and takes both changes back by the button that
// the next page has.
func TestUndo(t *testing.T) { // [OPS-1]
	b, project := stocked(t)
	v := b.as(access.RoleAdmin)
	undo := func(g *got) *got {
		t.Helper()
		form := regexp.MustCompile(`action="(audit/\d+/undo)">.*?name="to" value="([^"]*)"`).FindStringSubmatch(g.body)
		if form == nil {
			t.Fatalf("no way to undo it:\n%s", g.body)
		}
		g = v.done("/"+form[1], "to", html.UnescapeString(form[2]))
		g.has("The change is undone.")
		return g
	}
	before := v.page("/projects/" + project)
	g := v.done("/projects/"+project+"/name", "name", "Readers")
	g.has("<title>Readers ")
	undo(g).has(regexp.MustCompile(`<title>.*</title>`).FindString(before.body))
	undo(v.done("/projects", "name", "Gate")).lacks(">Gate<")
	g = v.done("/projects/"+project+"/password", "password", "of devices", "grace", "0")
	g.lacks(`id="undo"`)
	v.done("/projects/"+project+"/name", "name", "Readers")
	number := regexp.MustCompile(`audit/(\d+)/undo`).FindStringSubmatch(v.page("/audit").body)[1]
	v.done("/projects/"+project+"/name", "name", "Scanners")
	if g := v.post("/audit/" + number + "/undo"); g.status != http.StatusConflict {
		t.Errorf("a change that was changed again is undone: %d", g.status)
	} else {
		g.has("was changed again by admin")
	}
	b.as(access.RoleViewer).page("/audit").lacks("/undo")
}

func TestAuditFilter(t *testing.T) {
	b, project := stocked(t) // on November 23
	b.Time = time.Date(2026, 11, 24, 23, 30, 0, 0, time.UTC)
	v := b.as(access.RoleAdmin)
	v.done("/projects/"+project+"/name", "name", "Readers")
	v.done("/devices/" + deviceName(1) + "/block")
	for query, want := range map[string]int{
		"who=ADMIN": 2, "who=admin&search=blocked+device": 1, "who=admin&search=readers": 1, "who=bob": 0,
		"who=admin&from=2026-11-24&to=2026-11-24": 2, "who=admin&to=2026-11-23": 0, "who=admin&from=2026-11-25": 0,
	} {
		if got := strings.Count(v.page("/audit?"+query).body, "<td><strong>"); got != want {
			t.Errorf("%s: %d entries, want %d", query, got, want)
		}
	}
	v.page("/audit?from=soon").has("a day such as")
	v.cookies[zoneCookie] = "Europe/Berlin" // there it is the 25th
	v.page("/audit?who=admin&from=2026-11-25").has("25 Nov 2026, 00:30:00")
	v.cookies[zoneCookie] = "../x"
	v.page("/audit").has("Time, UTC")

	v.done("/devices/" + deviceName(1) + "/unblock")
	v.page("/audit?search=device.block").lacks("/undo")
	v.page("/audit?search=device.unblock").has("/undo")
	for device := range byte(60) {
		b.uses(project, license.Scan, 100+device, 0)
		b.call("POST", "devices/"+deviceName(100+device)+"/block", nil, nil)
	}
	v.page("/audit").has("59 more like this", "imported the license")
}
