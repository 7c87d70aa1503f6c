package catalog

import "testing"

func TestArchiveLicense(t *testing.T) {
	for terms, refusal := range map[string]string{
		"Start: 2026-07-01":  "item L/b is not yet effective",
		"":                   "item L/b is active",
		"Expiry: 2026-05-31": "item L/b is in grace",
		"Expiry: 2026-03-31": "",
	} {
		s := newServer(t)
		s.buy("L", "Revoked: true", terms)
		l, err := s.ArchiveLicense("L", true)
		if refusal != "" {
			wantRefusal(t, err, ErrConflict, refusal)
		} else if err != nil || !l.Archived {
			t.Errorf("%q: got %v, want the license archived", terms, err)
		}
	}
	_, err := newServer(t).ArchiveLicense("L", true)
	wantRefusal(t, err, ErrNotFound, `no license file "L"`)
}

func TestRevisionTakesALicenseOutOfTheArchive(t *testing.T) {
	s := newServer(t)
	s.buy("L", "Revoked: true")
	_, err := s.ArchiveLicense("L", true)
	s.must(err)
	if s.importFile(s.revision(2, "L", "")).License.Archived {
		t.Error("the license is still archived, want it listed")
	}
}

func TestArchivedProjectIsDisabledAndReservesNothing(t *testing.T) { // [PRJ-7]
	s := newServer(t)
	s.buy("L", "")
	id := s.addProject("shop", 1)
	s.edit(id, ProjectEdit{Shares: []Share{{Item: 1, Reserve: 4}}})
	for _, c := range []struct {
		step               string
		change             ProjectEdit
		archived, disabled bool
	}{
		{"archived", ProjectEdit{Archived: new(true)}, true, true},
		{"taken out of the archive", ProjectEdit{Archived: new(false)}, false, true},
		{"archived again", ProjectEdit{Archived: new(true)}, true, true},
		{"enabled", ProjectEdit{Disabled: new(false)}, false, false},
	} {
		p := s.edit(id, c.change)
		reserves := s.Current().Reserves(s.item("L/a"))
		if p.Archived != c.archived || p.Disabled != c.disabled || len(reserves) > 0 {
			t.Errorf("%s: archived %t, disabled %t, reserves %v; want %t, %t and none",
				c.step, p.Archived, p.Disabled, reserves, c.archived, c.disabled)
		}
	}
}

func TestDeleteProject(t *testing.T) {
	s := newServer(t)
	first := s.buy("L", "")
	before := describe(s.Current())
	id := s.addProject("shop", 1)
	s.edit(id, ProjectEdit{Shares: []Share{{Item: 1, Reserve: 4}}})
	s.must(s.DeleteProject(id))
	if got := describe(s.Current()); got != before {
		t.Errorf("got\n%swant\n%s", got, before)
	}
	wantRefusal(t, s.DeleteProject(id), ErrNotFound, `no project "acme-shop"`)
	wantRefusal(t, s.DeleteProject(first), ErrConflict, "is the default of organization acme")
	if got := s.project(s.addProject("shop")).Ordinal; got != 3 {
		t.Errorf("the next project has the ordinal %d, want the unused ordinal 3", got)
	}
}

func TestFindProject(t *testing.T) { // [PRJ-1]
	s := newServer(t)
	s.addProject("lab")
	s.addProject("shop")
	store := s.project(s.addProject("store"))
	twin := store.object() // release 1.3 allowed one name twice
	twin.Name = "Shop"
	s.write(encode(ObjectProject, store.Ordinal, twin))
	s.edit(store.ID, ProjectEdit{Name: new("Shop"), Disabled: new(true)}) // it can still be edited
	s.edit(s.addProject("fake"), ProjectEdit{Name: new("acme-shop")})
	for text, want := range map[string]string{"LAB": "acme-lab", "acme-shop": "acme-shop"} {
		if got := s.project(text).ID; got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
	for text, want := range map[string]string{"shop": "such as acme-shop and acme-store", "la": `no project "la"`} {
		_, err := s.Current().FindProject(text)
		wantRefusal(t, err, ErrNotFound, want)
	}
}
