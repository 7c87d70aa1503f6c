package admin

import (
	"slices"
	"testing"

	"muster/license"
)

// A renewal makes no project for items that serve none, and its new items go to a project that is in use. [IMP-1] [FILE-3]
func TestRenewalAndProjects(t *testing.T) {
	b := newBed(t)
	renewed := func(revision uint32, more ...string) (r ImportResult) {
		b.call(localToken, "POST", files, text(b.licenseText("1001", "2001", func(f *license.File) {
			f.Revision = revision
			for _, id := range more {
				next := f.Items[0]
				next.ID = id
				f.Items = append(f.Items, next)
			}
		})), ok, &r)
		return r
	}
	first := b.imported()
	var second Project
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Docks", "suffix": "docks"}`), created, nil)
	b.call(localToken, "PATCH", projects+"/2001-docks", jsonBody(`{"default": true, "items": ["1001/scan"]}`), ok, nil)
	b.call(localToken, "PATCH", projects+"/"+first, jsonBody(`{"archived": true}`), ok, nil)
	renewed(2, "more")
	if b.call(localToken, "GET", projects+"/2001-docks", noBody, ok, &second); !slices.Contains(second.Items, "1001/more") {
		t.Errorf("the new item went elsewhere than to the project in use: %v", second.Items)
	}
	b.call(localToken, "PATCH", projects+"/2001-docks", jsonBody(`{"items": []}`), ok, nil)
	if r := renewed(3, "more"); r.Project != "" {
		t.Errorf("project %s was made for items that serve none", r.Project)
	}
}
