package engine

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"muster/engine/catalog"
	"muster/internal/testing/proof"
	"muster/license"
)

// plain is what a catalog says, a line for each of its parts.
func plain(c *catalog.Catalog) (lines []string) {
	line := func(format string, a ...any) { lines = append(lines, fmt.Sprintf(format, a...)) }
	terms := func(i *catalog.Item) string {
		text, err := json.Marshal(&i.Terms.Item)
		if err != nil {
			panic(err)
		}
		return string(text)
	}
	for i := range catalog.All(c.Items) {
		found, _ := c.ItemByName(i.Name())
		line("item %d %s, found %v, of license %d, removed %v, terms %s, modules %v", i.Ordinal, i.Name(), found == i, i.License.Ordinal, i.Removed, terms(i), i.GrantModules)
		if !i.Removed {
			line("item %d proof %x, span %d", i.Ordinal, i.ProofFor(0).ID, i.Span)
		}
		reserved := slices.SortedFunc(slices.Values(c.Reserves(i)), func(a, b catalog.Reserve) int { return int(a.Project) - int(b.Project) })
		line("item %d serves %v, reserved %v", i.Ordinal, c.ItemProjects(i), reserved)
	}
	for l := range catalog.All(c.Licenses) {
		found, _ := c.License(l.File.LicenseID)
		line("license %d %s revision %d imported %d, suspended %q, archived %v, found %v, items %v", l.Ordinal, l.File.LicenseID, l.File.Revision, l.Imported, l.Suspended, l.Archived, found == l, c.LicenseItems(l))
	}
	for p := range catalog.All(c.Projects) {
		var items []string
		for _, i := range p.Items {
			if i != c.Items[i.Ordinal] {
				items = append(items, "of an older catalog:")
			}
			items = append(items, i.Name())
		}
		found, _ := c.Project(p.ID)
		first, _ := c.DefaultProject(p.Organization)
		shown := *p
		shown.Items = nil
		line("project %+v, found %v, default %v, items %v", shown, found == p, first == p, items)
	}
	line("modules %q", c.Modules)
	line("addresses %v, keys %v, %v", c.Addresses, c.VendorKeys, c.Trusted.List())
	return lines
}

// differ returns the first lines in which two catalogs differ.
func differ(a, b []string) string {
	for i := range max(len(a), len(b)) {
		x, y := "nothing", "nothing"
		if i < len(a) {
			x = a[i]
		}
		if i < len(b) {
			y = b[i]
		}
		if x != y {
			return x + "\n" + y
		}
	}
	return ""
}

// An edit changes the catalog by what it touches, a start makes it of all objects:
// both come to the same. What readers hold of older ones never changes.
func TestEditsComeToWhatAStartMakes(t *testing.T) {
	proof.Slow(t)
	for seed := range uint64(30) {
		b, r := newBed(t), rand.New(rand.NewPCG(seed, 1))
		revision, other := map[string]uint32{}, newBed(t).vendor
		old, was := b.core.Catalog(), plain(b.core.Catalog())
		for range 40 {
			b.randomEdit(r, revision, other)
			if d := differ(was, plain(old)); d != "" {
				t.Fatalf("seed %d: a catalog changed after it was published:\n%s", seed, d)
			}
			old, was = b.core.Catalog(), plain(b.core.Catalog())
		}
		live := plain(b.core.Catalog())
		b.recover()
		if d := differ(live, plain(b.core.Catalog())); d != "" {
			t.Fatalf("seed %d: the edits and a start come to different catalogs:\n%s", seed, d)
		}
	}
}

// randomEdit does something that an operator may do; it may be refused. The other vendor is
// trusted at times.
func (b *bed) randomEdit(r *rand.Rand, revision map[string]uint32, other license.PrivateKey) {
	var projects []*catalog.Project
	var items []*catalog.Item
	for p := range catalog.All(b.core.Catalog().Projects) {
		projects = append(projects, p)
	}
	for i := range catalog.All(b.core.Catalog().Items) {
		items = append(items, i)
	}
	b.batch(func() {
		switch n := r.IntN(14); {
		case n < 4 || len(projects) == 0:
			b.randomImport(r, revision, other, projects)
		case n < 5:
			_, _ = b.core.Edit.CreateProject("2001", "", fmt.Sprint("project ", r.IntN(100)))
		case n < 9:
			_, _ = b.core.EditProject(projects[r.IntN(len(projects))].ID, randomProjectEdit(r, items))
		case n < 10:
			_ = b.core.DeleteProject(projects[r.IntN(len(projects))].ID)
		case n < 11:
			_, _ = b.core.Edit.ArchiveLicense(fmt.Sprint("L", r.IntN(4)), r.IntN(2) == 0)
		case n < 12:
			text, _ := other.Public().MarshalText()
			key, err := b.core.Edit.Current().ParseVendorKey(text)
			if err != nil {
				b.t.Fatal(err)
			}
			b.core.Edit.AddVendorKey(key)
		case n < 13:
			_ = b.core.Edit.RemoveVendorKey(other.ID, r.IntN(2) == 0)
		default:
			b.core.Edit.SetAddresses([]string{fmt.Sprint("tcp://muster:", r.IntN(1000))})
		}
	})
}

func (b *bed) randomImport(r *rand.Rand, revision map[string]uint32, other license.PrivateKey, projects []*catalog.Project) {
	id, vendor := fmt.Sprint("L", r.IntN(4)), b.vendor
	if id == "L3" {
		vendor = other
	}
	if _, trusted := b.core.Edit.Current().Trusted.Lookup(vendor.ID); !trusted {
		return
	}
	var items [][]string
	for n := range 6 {
		if r.IntN(2) == 0 {
			items = append(items, []string{
				"ItemId", fmt.Sprint("i", n), "Quota", fmt.Sprint(1 + r.IntN(500)), "Modules", fmt.Sprintf("M%d, M%d", r.IntN(5), 5+r.IntN(5)),
				"Expiry", fmt.Sprintf("2027-12-%d", 10+r.IntN(3)),
			})
		}
	}
	if len(items) == 0 {
		return
	}
	revision[id]++
	file := b.licenseOf(id, items...)
	file.Revision = revision[id]
	target := catalog.ImportTarget{}
	if len(projects) > 0 && r.IntN(2) == 0 {
		target.Project = projects[r.IntN(len(projects))].ID
	}
	text, err := file.Sign(vendor)
	if err == nil {
		_, err = importText(b.core, text, target)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

func randomProjectEdit(r *rand.Rand, items []*catalog.Item) catalog.ProjectEdit {
	edit := catalog.ProjectEdit{}
	switch r.IntN(5) {
	case 4:
		archived := r.IntN(2) == 0
		edit.Archived = &archived
	case 0:
		name := fmt.Sprint("name ", r.IntN(100))
		edit.Name = &name
	case 1:
		yes := true
		edit.Default = &yes
	case 2:
		edit.DefaultOrder = r.IntN(2) == 0
		edit.Items = []uint32{}
		for _, i := range r.Perm(len(items)) {
			if r.IntN(3) > 0 {
				edit.Items = append(edit.Items, items[i].Ordinal)
			}
		}
	case 3:
		edit.Shares = []catalog.Share{}
		for _, i := range items {
			if r.IntN(3) == 0 {
				edit.Shares = append(edit.Shares, catalog.Share{Item: i.Ordinal, Reserve: uint64(r.IntN(3))})
			}
		}
	}
	return edit
}

// A newer revision of a large license counts only its new items against what a
// project may have [FILE-3].
func TestLargeLicenseIsRenewed(t *testing.T) {
	b := newBed(t)
	items := make([][]string, catalog.ProjectItemsMax)
	p := b.imported("1001", items...)
	file := b.licenseOf("1001", items...)
	file.Revision = 2
	for i := range file.Items {
		file.Items[i].Quota = 200
	}
	text := b.sign(file)
	b.edit(func(c *Core) error {
		r, err := importText(c, text, catalog.ImportTarget{})
		if err == nil && (r.Outcome != catalog.Updated || len(r.Items) != catalog.ProjectItemsMax || len(r.Added) != 0) {
			err = fmt.Errorf("%s, %d items, %d added", r.Outcome, len(r.Items), len(r.Added))
		}
		return err
	})
	p = b.core.Catalog().Projects[p.Ordinal]
	if len(p.Items) != catalog.ProjectItemsMax || p.Items[7].Quota != 200 {
		t.Errorf("the project has %d items, one with quota %d", len(p.Items), p.Items[7].Quota)
	}
	other := b.sign(b.licenseOf("1002", nil))
	b.batch(func() {
		_, err := importText(b.core, other, catalog.ImportTarget{Project: p.ID})
		if !errors.Is(err, catalog.ErrInvalid) {
			t.Errorf("an item more than a project may have: %v", err)
		}
	})
}

// A project that is made without a suffix gets a number that none has [PRJ-1].
func TestNextSuffixIsFree(t *testing.T) {
	b := newBed(t)
	b.edit(func(c *Core) error {
		_, err := c.Edit.CreateProject("2001", "100002", "By choice")
		return err
	})
	b.edit(func(c *Core) error {
		p, err := c.Edit.CreateProject("2001", "", "By number")
		if err == nil && p.ID != "2001-100003" {
			err = fmt.Errorf("the project is %s", p.ID)
		}
		return err
	})
}

// bigBed has a server with n items in n projects.
func bigBed(t testing.TB, n int) *bed {
	b := newBed(t)
	items := make([][]string, 1000)
	for l := range n / len(items) {
		b.imported(fmt.Sprint(1001+l), items...)
	}
	b.batch(func() {
		for i := range n {
			p, err := b.core.Edit.CreateProject("2001", "", fmt.Sprint("project ", i))
			if err == nil {
				_, err = b.core.EditProject(p.ID, catalog.ProjectEdit{Items: []uint32{uint32(1 + i)}})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	})
	return b
}

// BenchmarkBatch times an empty batch, with few and with many items.
func BenchmarkBatch(bench *testing.B) {
	for _, items := range []int{1000, 10_000} {
		bench.Run(fmt.Sprint(items), func(bench *testing.B) {
			b := bigBed(bench, items)
			for bench.Loop() {
				b.core.Begin(b.now.UnixNano(), nil)
				b.core.Close()
				b.core.Publish()
			}
		})
	}
}

// BenchmarkEdit is an edit of one project, or of an item's file, among 10,000 of each.
func BenchmarkEdit(bench *testing.B) {
	b := bigBed(bench, 10_000)
	bench.Run("rename", func(bench *testing.B) {
		for i := 0; bench.Loop(); i++ {
			name := fmt.Sprint("name ", i)
			b.batch(func() { _, _ = b.core.EditProject("2001-100100", catalog.ProjectEdit{Name: &name}) })
		}
	})
	bench.Run("create", func(bench *testing.B) {
		for bench.Loop() {
			b.batch(func() { _, _ = b.core.Edit.CreateProject("2001", "", "new") })
		}
	})
	bench.Run("import", func(bench *testing.B) {
		file := b.licenseOf("1005", make([][]string, 1000)...)
		for bench.Loop() {
			bench.StopTimer()
			file.Revision++
			parsed, err := b.core.Catalog().ParseLicense(b.sign(file))
			if err != nil {
				bench.Fatal(err)
			}
			bench.StartTimer()
			b.batch(func() {
				if _, err = b.core.Edit.ImportLicense(parsed, catalog.ImportTarget{}); err != nil {
					bench.Fatal(err)
				}
			})
		}
	})
}
