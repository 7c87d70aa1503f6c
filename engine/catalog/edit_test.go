package catalog

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"muster/license"
)

func TestCreateProject(t *testing.T) { // [PRJ-1]
	s := newServer(t)
	for _, c := range []struct {
		rule, organization, suffix, id string
		isDefault                      bool
	}{
		{"the first project is the default", "acme", "", "acme-100001", true},
		{"the operator can choose the suffix", "acme", "100003", "acme-100003", false},
		{"a number that is taken is skipped", "acme", "", "acme-100004", false},
		{"each organization has a default", "other", "lab", "other-lab", true},
	} {
		p, err := s.CreateProject(c.organization, c.suffix, c.rule)
		s.must(err)
		if p.ID != c.id || p.Default != c.isDefault {
			t.Errorf("%s: got %s, default %t; want %s, %t", c.rule, p.ID, p.Default, c.id, c.isDefault)
		}
	}
}

func TestCreateProjectRefuses(t *testing.T) { // [PRJ-1]
	s := newServer(t)
	s.addProject("lab")
	for _, c := range []struct {
		suffix, name string
		kind         error
		text         string
	}{
		{"a b", "Shop", ErrInvalid, `project id "acme-a b"`},
		{"lab", "Shop", ErrConflict, "project acme-lab exists already"},
		{"shop", " ", ErrInvalid, "1 to 200 printable characters"},
		{"shop", "a\nb", ErrInvalid, "1 to 200 printable characters"},
		{"shop", strings.Repeat("a", 201), ErrInvalid, "1 to 200 printable characters"},
	} {
		_, err := s.CreateProject("acme", c.suffix, c.name)
		wantRefusal(t, err, c.kind, c.text)
	}
	s.store(ObjectKey{ObjectProject, ProjectsMax}, nil)
	_, err := s.CreateProject("acme", "shop", "Shop")
	wantRefusal(t, err, ErrConflict, "has had 65535 projects")
}

func TestProjectSettingsAreKept(t *testing.T) {
	s := newServer(t)
	id := s.addProject("lab")
	want := *s.project(id)
	want.Name, want.NewDevicesMax, want.Validation.Domains = "Lab", 5, []string{"example.com"}
	want.Disabled, want.DeviceLabels, want.NoBorrowing, want.RevisionMark = true, true, true, LabelsMark
	want.Allow, want.IdleSeconds, want.ShowHolders, want.Receipt = AllowList{"anna@*"}, 600, true, "paid"
	expect := func(when string) {
		t.Helper()
		want.Revision = s.writes
		if got := *s.project(id); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", when, got, want)
		}
	}
	s.edit(id, ProjectEdit{
		Name: new("Lab"), NewDevicesMax: new(uint64(5)), Validation: &want.Validation,
		Disabled: new(true), DeviceLabels: new(true), Borrowing: new(false),
		Allow: []string{"Anna@*", "anna@*"}, IdleSeconds: new(int64(600)), ShowHolders: new(true), Receipt: new("paid"),
	})
	expect("after the edit")
	s.edit(id, ProjectEdit{})
	expect("after an edit without fields")
	s.restart()
	expect("after a restart")
}

func TestRefusedEditWritesNothing(t *testing.T) { // [PRJ-1], [PRJ-3], [PRJ-7], [USER-3]
	const seats, domain, outside, foreign, unknown = 1, 2, 3, 4, 99 // ordinals of items
	s := newServer(t)
	id := s.buy("L", "", "ChargeWay: domain; Domains: example.com")
	s.buy("M", "")
	file := s.file("N", "")
	file.OrganizationID = "other"
	s.importFile(file)
	s.edit(s.addProject("shop", seats), ProjectEdit{Shares: []Share{{Item: seats, Reserve: 4}}})
	shares := func(list ...Share) ProjectEdit { return ProjectEdit{Shares: list} }
	for _, c := range []struct {
		change ProjectEdit
		kind   error
		text   string
	}{
		{ProjectEdit{Name: new("")}, ErrInvalid, "1 to 200 printable characters"},
		{ProjectEdit{Receipt: new(strings.Repeat("a", 1001))}, ErrInvalid, "at most 1000 bytes"},
		{ProjectEdit{Password: new(strings.Repeat("a", 129))}, ErrInvalid, "129 bytes: at most 128"},
		{ProjectEdit{Password: new("a"), PasswordGrace: -1}, ErrInvalid, "grace of -1 seconds"},
		{ProjectEdit{Default: new(false)}, ErrInvalid, "make another one the default"},
		{ProjectEdit{Archived: new(true)}, ErrConflict, "make another one the default"},
		{ProjectEdit{IdleSeconds: new(int64(599))}, ErrInvalid, "from 10 minutes to 24 hours"},
		{ProjectEdit{IdleSeconds: new(int64(day + 1))}, ErrInvalid, "from 10 minutes to 24 hours"},
		{ProjectEdit{Allow: []string{"anna"}}, ErrConflict, "an allow list needs the labels"},
		{ProjectEdit{Allow: slices.Repeat([]string{"a"}, AllowMax+1)}, ErrInvalid, "has 10001 entries"},
		{ProjectEdit{Validation: &Validation{Processes: []string{"a\nb"}}}, ErrInvalid, "in one line"},
		{ProjectEdit{Validation: &Validation{Domains: slices.Repeat([]string{"a"}, 1001)}}, ErrInvalid, "1001 domains"},
		{ProjectEdit{Items: make([]uint32, ProjectItemsMax+1)}, ErrInvalid, "a project has at most 1000"},
		{ProjectEdit{Items: []uint32{unknown}}, ErrNotFound, "no item 99"},
		{ProjectEdit{Items: []uint32{seats, seats}}, ErrInvalid, "item L/a appears twice"},
		{ProjectEdit{Items: []uint32{foreign}}, ErrInvalid, "item N/a belongs to organization other"},
		{shares(Share{Item: unknown}), ErrNotFound, "no item 99"},
		{shares(Share{Item: outside}), ErrInvalid, "item M/a, which is not in project"},
		{shares(Share{Item: seats}, Share{Item: seats}), ErrInvalid, "item L/a has two shares"},
		{shares(Share{Item: domain, Reserve: 1}), ErrInvalid, "item L/b is charged by domain"},
		{shares(Share{seats, 3, new(uint64(2))}), ErrInvalid, "3 reserved is more than the cap of 2"},
		{shares(Share{Item: seats, Reserve: 7}), ErrConflict, "11 would be reserved in all projects, its quota is 10"},
		{shares(Share{Item: seats, Reserve: math.MaxUint64}), ErrConflict, "its quota is 10"},
	} {
		before := s.writes
		_, err := s.EditProject(id, c.change)
		wantRefusal(t, err, c.kind, c.text)
		if s.writes != before {
			t.Errorf("%s: %d objects were written, want none", c.text, s.writes-before)
		}
	}
	_, err := s.EditProject("acme-none", ProjectEdit{})
	wantRefusal(t, err, ErrNotFound, `no project "acme-none"`)
}

func TestPasswordGenerationsAreLimited(t *testing.T) {
	s := newServer(t)
	s.write(encode(ObjectProject, 1, projectObject{ID: "acme-lab", Generation: passwordsMax - 1}))
	s.edit("acme-lab", ProjectEdit{Password: new("a")})
	_, err := s.EditProject("acme-lab", ProjectEdit{Password: new("b")})
	wantRefusal(t, err, ErrConflict, "can't be changed any more")
}

func TestEndedPasswordsAreNotStored(t *testing.T) { // [PRJ-3]
	s := newServer(t)
	id := s.addProject("lab")
	s.edit(id, ProjectEdit{Password: new("a"), PasswordGrace: 60})
	s.now += 60
	got := s.edit(id, ProjectEdit{Password: new("b"), PasswordGrace: 60}).Old
	if want := []OldPassword{{"a", 2, s.now + 60}}; !slices.Equal(got, want) {
		t.Errorf("got the old passwords %v, want %v", got, want)
	}
}

func TestOrganizationHasOneDefaultProject(t *testing.T) { // [PRJ-1]
	s := newServer(t)
	first, second := s.addProject("first"), s.addProject("second")
	s.edit(second, ProjectEdit{Default: new(true)})
	s.edit(first, ProjectEdit{Default: new(false)})
	if p, _ := s.Current().DefaultProject("acme"); p != s.project(second) || s.project(first).Default {
		t.Errorf("got the default %+v beside %+v, want the second project alone", p, s.project(first))
	}
}

func TestOperatorSetsTheUsageOrder(t *testing.T) { // [PRJ-6]
	s := newServer(t)
	id := s.buy("L", "", "", "")
	wantItems(t, "own order", s.edit(id, ProjectEdit{Items: []uint32{3, 1, 2}}).Items, "L/c L/a L/b")
	s.importFile(s.revision(2, "L", "", "Quota: 20", ""))
	wantItems(t, "own order after a revision", s.project(id).Items, "L/c L/a L/b")
	wantItems(t, "default order", s.edit(id, ProjectEdit{DefaultOrder: true}).Items, "L/b L/a L/c")
	s.importFile(s.revision(3, "L", "", "Quota: 20", "Quota: 30"))
	wantItems(t, "default order after a revision", s.project(id).Items, "L/c L/b L/a")
}

func TestSharesOfAProject(t *testing.T) { // [PRJ-7]
	const unchanged = "[{2 4} {1 5}]"
	for name, c := range map[string]struct {
		change   ProjectEdit
		reserves string // project and amount
		cap      uint64
		shares   int
	}{
		"other edits keep them":      {ProjectEdit{Name: new("Lab")}, unchanged, 8, 1},
		"a reserve replaces the old": {ProjectEdit{Shares: []Share{{1, 6, nil}}}, "[{2 4} {1 6}]", math.MaxUint64, 1},
		"a cap reserves nothing":     {ProjectEdit{Shares: []Share{{1, 0, new(uint64(0))}}}, "[{2 4}]", 0, 1},
		"an empty share is dropped":  {ProjectEdit{Shares: []Share{{Item: 1}}}, "[{2 4}]", math.MaxUint64, 0},
		"an empty list removes them": {ProjectEdit{Shares: []Share{}}, "[{2 4}]", math.MaxUint64, 0},
		"they leave with their item": {ProjectEdit{Items: []uint32{}}, "[{2 4}]", math.MaxUint64, 0},
	} {
		s := newServer(t)
		id := s.buy("L", "")
		s.edit(s.addProject("shop", 1), ProjectEdit{Shares: []Share{{Item: 1, Reserve: 4}}})
		s.edit(id, ProjectEdit{Shares: []Share{{Item: 1, Reserve: 5, Cap: new(uint64(8))}}})
		p, item := s.edit(id, c.change), s.item("L/a")
		reserves := fmt.Sprint(s.Current().Reserves(item))
		if reserves != c.reserves || p.CapOf(item) != c.cap || len(p.Shares) != c.shares {
			t.Errorf("%s: got the reserves %s, a cap of %d and %d shares; want %s, %d and %d",
				name, reserves, p.CapOf(item), len(p.Shares), c.reserves, c.cap, c.shares)
		}
	}
}

func TestAddressesAndModulesKeepEachOther(t *testing.T) { // [PRJ-4]
	s := newServer(t)
	s.buy("L", "Modules: QR")
	s.SetAddresses([]string{"tcp://example.com:4808"})
	s.buy("M", "Modules: OCR")
	const want = `["tcp://example.com:4808"] ["" "QR" "OCR"]`
	if got := fmt.Sprintf("%q %q", s.Current().Addresses, s.Current().Modules); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// trustKey adds a vendor key, as an operator does with its file.
func (s *server) trustKey(key license.PrivateKey) (added bool) {
	s.t.Helper()
	text, err := key.Public().MarshalText()
	s.must(err)
	parsed, err := s.Current().ParseVendorKey(text)
	s.must(err)
	return s.AddVendorKey(parsed)
}

func (s *server) wantState(when, item, want string) {
	s.t.Helper()
	if got := s.item(item).State(s.now); got != want {
		s.t.Errorf("%s: item %s is %s, want %s", when, item, got, want)
	}
}

func TestRemovedVendorKeySuspendsItsLicenses(t *testing.T) { // [FILE-5]
	s := newServer(t)
	s.buy("L", "")
	s.vendor = s.newKey("Other")
	if first, again := s.trustKey(s.vendor), s.trustKey(s.vendor); !first || again {
		t.Errorf("the key is added: %t, and again: %t; want true and false", first, again)
	}
	s.buy("M", "")
	wantRefusal(t, s.RemoveVendorKey(s.vendor.ID, false), ErrConflict, "license files that are in use: M.")

	s.must(s.RemoveVendorKey(s.vendor.ID, true))
	s.wantState("without its key", "M/a", "suspended")
	s.restart()
	s.wantState("after a restart", "M/a", "suspended")
	s.wantState("with another key", "L/a", "active")
	why := s.item("M/a").License.Suspended
	if n := s.Current().Unverified(); n != 1 || !strings.Contains(why, "muster vendor-key add") {
		t.Errorf("%d files are unverified, because %q; want 1, and the remedy", n, why)
	}

	s.trustKey(s.vendor)
	s.wantState("with its key again", "M/a", "active")
}

func TestRemoveVendorKeyRefuses(t *testing.T) { // [FILE-5]
	s := newServer(t)
	s.buy("L", "")
	wantRefusal(t, s.RemoveVendorKey(s.vendor.ID, true), ErrConflict, "is named by --vendor-key")
	wantRefusal(t, s.RemoveVendorKey(s.newKey("Other").ID, true), ErrNotFound, "is not trusted")
}
