package catalog

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"

	"muster/internal/calendar"
	"muster/license"
)

const day = calendar.DaySeconds

// today is the unix second at which a test's server starts: noon on 1 June 2026.
const today = 20605*day + day/2

// server holds a catalog and its objects, as the engine does.
type server struct {
	*Edit
	t          *testing.T
	now        int64
	vendor     license.PrivateKey // signs the license files
	configured *license.KeyRing
	identity   license.ServerIdentity
	objects    Objects
	writes     uint64
}

func newServer(t *testing.T) *server {
	t.Helper()
	s := &server{t: t, now: today, configured: &license.KeyRing{}}
	s.identity = license.ServerIdentity{Mode: license.BindKey, SigningKey: make([]byte, ed25519.PublicKeySize)}
	s.vendor = s.newKey("Acme")
	s.must(s.configured.Add(s.vendor.Public()))
	s.restart()
	return s
}

func (s *server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// restart builds the catalog from the stored objects.
func (s *server) restart() {
	s.t.Helper()
	usages := map[uint32]*Usage{}
	var err error
	s.Edit, err = NewEdit(Config{
		Server: s.identity, Trusted: s.configured, Objects: &s.objects, Put: s.store,
		Now: func() int64 { return s.now },
		Usage: func(item uint32) *Usage {
			usages[item] = cmp.Or(usages[item], &Usage{})
			return usages[item]
		},
	})
	s.must(err)
}

func (s *server) store(key ObjectKey, data []byte) {
	s.writes++
	o := Object{Key: key, Index: s.writes, Data: data}
	s.objects.Set(o)
	s.must(s.Apply(o))
}

func (s *server) newKey(vendor string) license.PrivateKey {
	s.t.Helper()
	key, err := license.GenerateKey(vendor, rand.Reader)
	s.must(err)
	return key
}

// fields reads a text such as "Quota: 5; Modules: QR, 1D". Of two fields with one name, the later one counts.
func fields(text string) (list []license.Field) {
	for field := range strings.SplitSeq(text, "; ") {
		if name, value, ok := strings.Cut(field, ": "); ok {
			list = slices.DeleteFunc(list, func(f license.Field) bool { return f.Name == name })
			list = append(list, license.Field{Name: name, Value: value})
		}
	}
	return list
}

// file is an unsigned license of the organization acme for this server. Its items are called a, b, c and so on. Each
// has ten seats of the product P in 2026, unless its terms say otherwise.
func (s *server) file(id string, terms ...string) *license.File {
	s.t.Helper()
	const usual = "Product: P; ChargeWay: device-yearly; Quota: 10; Start: 2026-01-01; Expiry: 2026-12-31"
	var items [][]license.Field
	for n, own := range terms {
		items = append(items, fields("ItemId: "+string(rune('a'+n))+"; "+usual+"; "+own))
	}
	draft, err := license.Draft(fields("LicenseId: "+id+"; OrganizationID: acme; Bindings: key"), items, s.now)
	s.must(err)
	file, err := license.Activate(draft, []license.UUID{s.identity.UUID()}, s.now)
	s.must(err)
	return file
}

func (s *server) revision(n uint32, id string, terms ...string) *license.File {
	s.t.Helper()
	file := s.file(id, terms...)
	file.Revision = n
	return file
}

func (s *server) sign(file *license.File) []byte {
	s.t.Helper()
	text, err := file.Sign(s.vendor)
	s.must(err)
	return text
}

func (s *server) tryImport(file *license.File, target ImportTarget) (*ImportResult, error) {
	s.t.Helper()
	parsed, err := s.Current().ParseLicense(s.sign(file))
	if err != nil {
		return nil, err
	}
	return s.ImportLicense(parsed, target)
}

func (s *server) importTo(target ImportTarget, file *license.File) *ImportResult {
	s.t.Helper()
	result, err := s.tryImport(file, target)
	s.must(err)
	return result
}

func (s *server) importFile(file *license.File) *ImportResult {
	s.t.Helper()
	return s.importTo(ImportTarget{}, file)
}

// buy imports a license into a new project, and returns the project's id.
func (s *server) buy(id string, terms ...string) string {
	s.t.Helper()
	return s.importFile(s.file(id, terms...)).Project.ID
}

// addProject makes the project acme-NAME with some items, and returns its id.
func (s *server) addProject(name string, items ...uint32) string {
	s.t.Helper()
	p, err := s.CreateProject("acme", name, name)
	s.must(err)
	return s.edit(p.ID, ProjectEdit{Items: items}).ID
}

func (s *server) edit(project string, change ProjectEdit) *Project {
	s.t.Helper()
	p, err := s.EditProject(project, change)
	s.must(err)
	return p
}

func (s *server) project(id string) *Project {
	s.t.Helper()
	p, err := s.Current().FindProject(id)
	s.must(err)
	return p
}

func (s *server) item(name string) *Item {
	s.t.Helper()
	item, err := s.Current().FindItem(name)
	s.must(err)
	return item
}

// names lists items in the form "L/a L/b".
func names(items []*Item) string {
	var list []string
	for _, i := range items {
		list = append(list, i.Name())
	}
	return strings.Join(list, " ")
}

func wantItems(t *testing.T, what string, items []*Item, want string) {
	t.Helper()
	if got := names(items); got != want {
		t.Errorf("%s: got the items %q, want %q", what, got, want)
	}
}

// wantRefusal checks the kind of an error, and a part of its text.
func wantRefusal(t *testing.T, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one of the kind %q with %q", err, kind, text)
	}
}
