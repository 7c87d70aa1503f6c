package catalog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/license"
	"muster/protocol"
)

func TestImportOfRevisions(t *testing.T) { // [FILE-3]
	s := newServer(t)
	for _, c := range []struct {
		file                    *license.File
		outcome                 ImportOutcome
		items, added, inProject string
	}{
		{s.file("L", "", ""), Imported, "L/a L/b", "L/a L/b", "L/a L/b"},
		{s.file("L", "", ""), Unchanged, "L/a L/b", "", "L/a L/b"},
		{s.revision(2, "L", "", "", ""), Updated, "L/a L/b L/c", "L/c", "L/a L/b L/c"},
		{s.revision(3, "L", ""), Updated, "L/a", "", "L/a L/b L/c"},
		{s.revision(4, "L", "", ""), Updated, "L/a L/b", "", "L/a L/b L/c"},
	} {
		r, step := s.importFile(c.file), fmt.Sprintf("revision %d, %s", c.file.Revision, c.outcome)
		if projects := len(s.Current().Projects[1:]); r.Outcome != c.outcome || projects != 1 {
			t.Errorf("%s: got %q and %d projects, want one project", step, r.Outcome, projects)
		}
		wantItems(t, step+", in the file", r.Items, c.items)
		wantItems(t, step+", added", r.Added, c.added)
		wantItems(t, step+", in the project", s.Current().ProjectAt(1).Items, c.inProject)
	}
}

func TestRevisionChangesTermsAndKeepsUsage(t *testing.T) { // [FILE-3]
	s := newServer(t)
	id := s.buy("L", "")
	s.item("L/a").Usage.Held.Store(7)
	s.importFile(s.revision(2, "L", "Quota: 20"))
	if got := s.project(id).Items[0].Level(); got.Used != 7 || got.Quota != 20 {
		t.Errorf("%d of %d seats are held, want 7 of 20", got.Used, got.Quota)
	}
}

// Devices then learn that the item is revoked, and not that their product is unknown.
func TestRemovedItemKeepsItsLastTerms(t *testing.T) { // [FILE-3]
	s := newServer(t)
	s.buy("L", "", "Product: Q")
	s.importFile(s.revision(2, "L", "ItemId: b; Product: Q"))
	for _, when := range []string{"before a restart", "after a restart"} {
		s.wantState(when, "L/a", "revoked")
		if _, code := s.permits(request(), client); code != protocol.InvalidItem {
			t.Errorf("%s: got %v, want %v", when, code, protocol.InvalidItem)
		}
		s.restart()
	}
	s.importFile(s.revision(3, "L", "", "Product: Q"))
	s.wantState("in the file again", "L/a", "active")
}

func TestRefusedImportWritesNothing(t *testing.T) { // [FILE-3], [IMP-1]
	s := newServer(t)
	id := s.importFile(s.revision(2, "L", "")).Project.ID
	foreign := func(f *license.File) *license.File {
		f.OrganizationID = "other"
		return f
	}
	for _, c := range []struct {
		file   *license.File
		target ImportTarget
		kind   error
		text   string
	}{
		{s.file("L", ""), ImportTarget{}, ErrConflict, "here in revision 2, this file is revision 1"},
		{s.revision(2, "L", "Quota: 20"), ImportTarget{}, ErrConflict, "revision 2 is here with other content"},
		{foreign(s.revision(3, "L", "")), ImportTarget{}, ErrConflict, "license L belongs to organization acme"},
		{foreign(s.file("M", "")), ImportTarget{Project: id}, ErrInvalid, "acme, the license to other"},
		{s.file("M", ""), ImportTarget{NewProject: "Lab", Project: id}, ErrInvalid, "not both"},
		{s.file("M", ""), ImportTarget{NewProject: " "}, ErrInvalid, "1 to 200 printable characters"},
		{s.file("M", ""), ImportTarget{Project: "Lab"}, ErrNotFound, "nothing was imported"},
		{s.revision(2, "L", ""), ImportTarget{Project: "Lab"}, ErrNotFound, "nothing was imported"},
	} {
		before := s.writes
		_, err := s.tryImport(c.file, c.target)
		wantRefusal(t, err, c.kind, c.text)
		if s.writes != before {
			t.Errorf("%s: %d objects were written, want none", c.text, s.writes-before)
		}
	}
}

func TestLicenseOfAnotherServerIsRefused(t *testing.T) { // [FILE-1]
	s := newServer(t)
	file := s.file("L", "")
	s.identity.HandshakeKey[0]++
	s.restart()
	if _, err := s.tryImport(file, ImportTarget{}); license.KindOf(err) != license.WrongServer {
		t.Errorf("got %v, want a refusal of the wrong server", err)
	}
}

func TestOnlyItsVendorCanReviseALicense(t *testing.T) { // [FILE-5]
	s := newServer(t)
	s.buy("L", "")
	s.vendor = s.newKey("Other")
	s.trustKey(s.vendor)
	_, err := s.tryImport(s.revision(2, "L", ""), ImportTarget{})
	wantRefusal(t, err, ErrConflict, `license L was issued by vendor "Acme"`)

	s.vendor = s.newKey("Acme")
	s.trustKey(s.vendor)
	if got := s.importFile(s.revision(2, "L", "")).Outcome; got != Updated {
		t.Errorf("with the vendor's next key: got %q, want %q", got, Updated)
	}
}

func TestCheckAhead(t *testing.T) {
	s := newServer(t)
	id := s.buy("L", "")
	check := func(licenseID, vendor, project string) error {
		expected := &license.File{LicenseID: licenseID, Vendor: vendor, OrganizationID: "acme"}
		return s.Current().CheckAhead(expected, ImportTarget{Project: project})
	}
	s.must(check("L", "Acme", id))
	s.must(check("M", "Other", ""))
	wantRefusal(t, check("L", "Other", id), ErrConflict, `issued by vendor "Acme"`)
	wantRefusal(t, check("M", "Acme", "Lab"), ErrNotFound, `no project "Lab"`)
}

func TestImportTarget(t *testing.T) { // [IMP-1]
	for name, c := range map[string]struct {
		target         ImportTarget
		project, items string
	}{
		"a new project":       {ImportTarget{NewProject: "Lab"}, "Lab", "M/a"},
		"an existing project": {ImportTarget{Project: "Scanner"}, "Scanner", "L/a M/a"},
		"no target":           {ImportTarget{}, "Printer", "M/a"},
	} {
		s := newServer(t)
		s.buy("L", "Description: Scanner")
		p := s.importTo(c.target, s.file("M", "Description: Printer")).Project
		if p.Name != c.project || names(p.Items) != c.items {
			t.Errorf("%s: got %q with %q, want %q with %q", name, p.Name, names(p.Items), c.project, c.items)
		}
	}
}

func TestRevisionLeavesItemsWhereTheOperatorPutThem(t *testing.T) { // [IMP-1]
	s := newServer(t)
	first, second := s.buy("L", "", "", ""), s.addProject("second", 1)
	s.edit(first, ProjectEdit{Items: []uint32{2}})

	s.importFile(s.revision(2, "L", "", "", "", ""))
	wantItems(t, "a new item joins the first project of the license", s.project(first).Items, "L/b L/d")
	s.importTo(ImportTarget{Project: second}, s.revision(3, "L", "", "", "", ""))
	wantItems(t, "an unused item joins a named project", s.project(second).Items, "L/a L/c")

	s.edit(second, ProjectEdit{Archived: new(true)})
	third := s.importTo(ImportTarget{NewProject: "third"}, s.revision(4, "L", "", "", "", "")).Project
	wantItems(t, "the items of an archived project are unused", third.Items, "L/a L/c")
	s.edit(third.ID, ProjectEdit{Items: []uint32{}})
	s.importTo(ImportTarget{Project: second}, s.revision(5, "L", "", "", "", ""))
	wantItems(t, "no item joins a project twice", s.project(second).Items, "L/a L/c")
}

func TestProjectNameForALicense(t *testing.T) { // [IMP-1]
	s := newServer(t)
	s.addProject("scanner")
	for name, c := range map[string]struct{ alias, terms, want string }{
		"the vendor's alias":                {"Plant 2", "Description: Printer", "Plant 2"},
		"without it, the first description": {"", "Description: Printer", "Printer"},
		"without both, the product":         {"", "", "P"},
		"a name in use gets the license id": {"", "Description: Scanner", "Scanner (L)"},
	} {
		file := s.file("L", c.terms)
		if c.alias != "" {
			file.Alias = c.alias
		}
		if got := s.Current().ProjectNameFor(file); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestModuleHasOneOrdinalInAllLicenses(t *testing.T) {
	s := newServer(t)
	s.buy("L", "Modules: QR", "Modules: 1D, QR")
	s.buy("M", "Modules: 1D, OCR")
	want := []license.GrantModule{{Ordinal: 2, Name: "1D"}, {Ordinal: 3, Name: "OCR"}}
	if got := s.item("M/a").GrantModules; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestImportStopsAtTheLimitOfModules(t *testing.T) {
	s := newServer(t)
	var settings settingsObject
	for n := range ModulesMax - 1 {
		settings.Modules = append(settings.Modules, fmt.Sprint("m", n))
	}
	s.write(encode(ObjectSettings, 0, settings))
	_, err := s.tryImport(s.file("L", "Modules: QR, OCR"), ImportTarget{})
	wantRefusal(t, err, ErrConflict, "has 2 new module names, and this server has room for 1")
	s.buy("L", "Modules: QR, m1")
}

func TestImportStopsAtTheLimitOfAProject(t *testing.T) {
	s := newServer(t)
	file := s.file("L", "")
	file.Items = slices.Repeat(file.Items, ProjectItemsMax-1)
	for n := range file.Items {
		file.Items[n].ID = fmt.Sprint(n)
	}
	target := ImportTarget{Project: s.importFile(file).Project.ID}
	_, err := s.tryImport(s.file("M", "", ""), target)
	wantRefusal(t, err, ErrInvalid, "would have more than 1000 items")
	s.importTo(target, s.file("M", ""))
}

func TestImportStopsAtTheLimitOfItems(t *testing.T) {
	s := newServer(t)
	s.objects.Load(Object{Key: ObjectKey{ObjectItem, ItemsMax - 1}})
	_, err := s.tryImport(s.file("L", "", ""), ImportTarget{})
	wantRefusal(t, err, ErrConflict, "has had 65535 items")
}

func TestImportKeepsTheKeyThatVerifiedIt(t *testing.T) { // [FILE-5]
	s := newServer(t)
	s.buy("L", "")
	s.configured = &license.KeyRing{}
	s.restart()
	s.wantState("without a configured key", "L/a", "active")
}

func TestImportCanTrustTheKeyOfItsFile(t *testing.T) { // [LINK-0]
	s := newServer(t)
	s.vendor = s.newKey("Other")
	text := s.sign(s.file("L", ""))
	if _, err := s.Current().ParseLicense(text); license.KindOf(err) != license.UnknownKey {
		t.Errorf("without the key: got %v, want a refusal of the unknown key", err)
	}
	wrong := s.newKey("Third").Public()
	if _, err := s.Current().ParseLicenseOf(wrong, text); !strings.Contains(fmt.Sprint(err), wrong.ID+" of Third") {
		t.Errorf("with another key: got %v, want a refusal that names that key", err)
	}
	for _, want := range []ImportOutcome{Imported, Unchanged} {
		parsed, err := s.Current().ParseLicenseOf(s.vendor.Public(), text)
		s.must(err)
		result, err := s.ImportLicense(parsed, ImportTarget{})
		s.must(err)
		if result.Outcome != want {
			t.Errorf("got %q, want %q", result.Outcome, want)
		}
		s.wantState(string(want), "L/a", "active")
		s.must(s.RemoveVendorKey(s.vendor.ID, true))
	}
}

func TestKnownKeyCannotGetAnotherVendorName(t *testing.T) { // [FILE-5]
	s := newServer(t)
	key := s.vendor.Public()
	key.Vendor = "Other"
	if _, err := s.Current().ParseLicenseOf(key, s.sign(s.file("L", ""))); err == nil {
		t.Error("the key is accepted, want a refusal")
	}
}
