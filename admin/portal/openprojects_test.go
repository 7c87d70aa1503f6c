package portal

import (
	"encoding/base64"
	"net/http"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/license"
)

// The portal gives projects a password even without the setting, and an open project shows a warning. [PRJ-8]
func TestPortalProtectsNewProjects(t *testing.T) {
	b := newBed(t)
	viewer, v := b.as(access.RoleViewer), b.as(access.RoleAdmin)
	const warning = "The license key of any other project gives access to this one"
	first := b.imported("scan")
	v.page("/projects/" + first).lacks(warning)

	file := func(id string) string { return base64.StdEncoding.EncodeToString(b.licenseText(id, 1, "5", "scan")) }
	v.done("/projects", "name", "Lab").has("Project " + first + " has no session password")
	v.done("/projects", "name", "Open lab", "open", "yes").has(warning)
	v.done("/items/import/now", "file", file("1002"), "target", "new", "name", "Office").lacks(warning)
	v.done("/items/import/now", "file", file("1003"), "target", "new", "name", "Open office", "open", "yes").has(warning)
	var list admin.ProjectList
	b.call("GET", "projects", nil, &list)
	for i, want := range []bool{false, true, false, true, false} {
		if p := list.Projects[i]; p.PasswordSet != want || p.OpenToOthers == want {
			t.Errorf("%s: password %v, open %v; want a password: %v", p.Name, p.PasswordSet, p.OpenToOthers, want)
		}
	}

	viewer.page("/projects/"+first).has(warning, "An admin can set a password")
	v.done("/projects/"+first+"/password", "password", "a new one", "grace", "3600").has(warning, "until the grace period ends")
	b.Time = b.Time.Add(time.Hour)
	v.page("/projects/" + first).lacks(warning)
}

func TestFreeSeatWithoutItem(t *testing.T) {
	b := newBed(t)
	b.uses(b.imported("scan"), license.Scan, 1, 1)
	v := b.as(access.RoleAdmin)
	for _, item := range []string{"", "x", "/", "x/", "x/y", "../.."} {
		if g := v.get("/devices/" + deviceName(1) + "/free-seat?item=" + item); g.status != http.StatusNotFound {
			t.Errorf("item %q: status %d, want 404", item, g.status)
		}
	}
}
