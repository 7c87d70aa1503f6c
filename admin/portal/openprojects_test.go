package portal

import (
	"encoding/base64"
	"net/http"
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/engine"
	"muster/license"
)

// The portal gives projects a password, unless the form declines. [PRJ-8]
func TestPortalProtectsNewProjects(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	b.imported("scan")
	file := func(id string) string { return base64.StdEncoding.EncodeToString(b.licenseText(id, 1, "5", "scan")) }
	v.done("/projects", "name", "Lab")
	v.done("/projects", "name", "Open lab", "open", "yes")
	v.done("/items/import/now", "file", file("1002"), "target", "new", "name", "Office")
	v.done("/items/import/now", "file", file("1003"), "target", "new", "name", "Open office", "open", "yes")
	var list admin.ProjectList
	b.call("GET", "projects", nil, &list)
	for i, want := range []bool{true, true, false, true, false} {
		if p := list.Projects[i]; p.PasswordSet != want || p.OpenToOthers == want {
			t.Errorf("%s: password %v, open %v; want a password: %v", p.Name, p.PasswordSet, p.OpenToOthers, want)
		}
	}
}

// Home leads to an open project of 1.3, whose page can declare it open. [PRJ-8]
func TestPortalKeepsProjectOpen(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	b.imported("scan")
	if err := b.Do(t.Context(), func(c *engine.Core) error {
		_, err := c.Edit.CreateProject("2001", "old", "Old")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	const problem = "The license key of any project also opens 2001-old"
	v.page("/").has(problem)
	v.page("/projects/2001-old?tab=key").has("Keep it open")
	v.done("/projects/2001-old/password", "do", "remove", "grace", "0").lacks("Keep it open")
	v.page("/").lacks(problem)
}

// The preview proposes the project that a renewal is for, and asks if there are several. [IMP-2]
func TestPortalRenewal(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	first := b.imported("scan")
	item := append(itemOf("scan", "scan", "5")[:4],
		license.Field{Name: "Start", Value: "2028-01-01"}, license.Field{Name: "Expiry", Value: "2028-12-31"})
	renewal := b.signed("1003", 1, [][]license.Field{item})
	b.call("POST", "license-files?project=new&name=Lab", b.licenseText("1002", 1, "5", "scan"), nil)
	several := v.upload(renewal)
	several.has("may renew any of the projects")
	several.lacks(`value="" checked`, `"target-new" checked`)
	b.call("PATCH", "projects/Lab", admin.ProjectChange{Disabled: new(true)}, nil)
	one := v.upload(renewal)
	one.has(`name="target" value="" checked`, "it renews: <strong>Warehouse")
	one.lacks(`"target-new" checked`)
	v.done("/items/import/now", "file", base64.StdEncoding.EncodeToString(renewal), "target", "")
	if p, _ := b.Catalog().Project(first); len(p.Items) != 2 {
		t.Errorf("the project has %d items, want its own and the renewal", len(p.Items))
	}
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
