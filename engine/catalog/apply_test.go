package catalog

import (
	"fmt"
	"strings"
	"testing"
)

// describe lists everything that a reader can ask a catalog about its projects and items.
func describe(c *Catalog) string {
	var text strings.Builder
	for l := range All(c.Licenses) {
		_, found := c.License(l.File.LicenseID)
		fmt.Fprintln(&text, "license", l.File.LicenseID, found, l.File.Revision, c.LicenseItems(l))
	}
	for i := range All(c.Items) {
		_, found := c.ItemByName(i.Name())
		fmt.Fprintln(&text, "item", i.Name(), found, i.Quota, i.State(today), c.ItemProjects(i), c.Reserves(i))
	}
	for p := range All(c.Projects) {
		_, found := c.Project(p.ID)
		byDefault, _ := c.DefaultProject(p.Organization)
		fmt.Fprintln(&text, "project", p.ID, found, p == byDefault, names(p.Items))
	}
	return text.String()
}

func TestEditsLeaveEarlierCatalogsUnchanged(t *testing.T) {
	s := newServer(t)
	first := s.buy("L", "", "")
	second := s.addProject("second")
	for _, name := range []string{"third", "fourth", "fifth"} {
		s.addProject(name, 1)
	}
	s.edit(first, ProjectEdit{Items: []uint32{2}})
	for _, c := range []struct {
		name string
		edit func()
	}{
		{"an import", func() { s.importTo(ImportTarget{Project: first}, s.file("M", "")) }},
		{"a revision", func() { s.importFile(s.revision(2, "L", "Quota: 20")) }},
		{"other items", func() { s.edit(second, ProjectEdit{Items: []uint32{1, 3}}) }},
		{"a reserve", func() { s.edit(second, ProjectEdit{Shares: []Share{{Item: 1, Reserve: 2}}}) }},
		{"another default", func() { s.edit("acme-third", ProjectEdit{Default: new(true)}) }},
		{"a deletion", func() { s.must(s.DeleteProject(second)) }},
	} {
		earlier := s.Current()
		before := describe(earlier)
		c.edit()
		after := describe(s.Current())
		if got := describe(earlier); got != before || after == before {
			t.Errorf("%s: got the earlier catalog\n%sand the current one\n%swant only the earlier one to be\n%s",
				c.name, got, after, before)
		}
		s.restart()
		if got := describe(s.Current()); got != after {
			t.Errorf("%s: after a restart, got\n%swant\n%s", c.name, got, after)
		}
	}
}

func TestOtherObjectsMakeNoNewCatalog(t *testing.T) {
	s := newServer(t)
	before := s.Current()
	s.store(ObjectKey{ObjectToken, 1}, []byte("not JSON"))
	if s.Current() != before {
		t.Error("got a new catalog, want the one from before")
	}
}

func TestDamagedObjectIsAnError(t *testing.T) {
	var objects Objects
	objects.Load(Object{Key: ObjectKey{ObjectProject, 7}, Data: []byte("{")})
	_, err := NewEdit(Config{Server: newServer(t).identity, Objects: &objects})
	if want := "kind 3 id 7 does not read"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestReferencesToMissingObjectsAreLeftOut(t *testing.T) {
	s := newServer(t)
	s.write(encode(ObjectItem, 1, itemObject{License: 9, ID: "a"}))
	s.write(encode(ObjectProject, 1, projectObject{ID: "acme-lab", Items: []uint32{1}}))
	if got, want := describe(s.Current()), "project acme-lab true false \n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCopiedDataOnAnotherServerIsSuspended(t *testing.T) { // [SRV-2]
	s := newServer(t)
	s.buy("L", "")
	s.identity.HandshakeKey[0]++
	s.restart()
	s.wantState("on another server", "L/a", "suspended")
	s.importFile(s.revision(2, "L", ""))
	s.wantState("after a revision for that server", "L/a", "active")
}

func TestUnreadableLicenseIsSuspendedUnderItsOrdinal(t *testing.T) {
	s := newServer(t)
	s.buy("L", "")
	s.write(encode(ObjectLicense, 1, licenseObject{Text: "a format of the future"}))
	s.wantState("unreadable", "license-1/a", "suspended")
	_, hasLicense := s.Current().License("L")
	_, hasItem := s.Current().ItemByName("L/a")
	if hasLicense || hasItem {
		t.Errorf("the former names find the license: %t, and the item: %t; want neither", hasLicense, hasItem)
	}
	s.restart()
	s.wantState("after a restart", "license-1/a", "suspended")
}
