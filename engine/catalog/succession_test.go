package catalog

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"muster/license"
)

// site is a catalog with the items a and b in one project. Each has ten seats from day 0; a expires on day 365.
type site struct {
	Catalog
	a, b *Item
	p    *Project
	now  int64
}

func newSite() *site {
	s := &site{now: 360 * day}
	s.Items, s.Projects, s.served, s.reserved = []*Item{nil}, []*Project{nil}, [][]uint32{nil}, [][]Reserve{nil}
	s.a, s.b = s.item("a", 365), s.item("b", 730)
	s.p = s.project(s.a, s.b)
	return s
}

func (s *site) item(id string, expiryDay int64) *Item {
	terms := license.Item{
		ID: id, Product: "P", ChargeWay: license.DeviceYearly, Quota: 10, Expiry: expiryDay * day, Grace: 7 * day,
	}
	i := &Item{
		Terms: &Terms{Item: terms}, Ordinal: uint32(len(s.Items)), Usage: &Usage{},
		License: &License{File: &license.File{LicenseID: "L"}},
	}
	s.Items, s.served, s.reserved = append(s.Items, i), append(s.served, nil), append(s.reserved, nil)
	return i
}

func (s *site) project(items ...*Item) *Project {
	p := &Project{Ordinal: uint32(len(s.Projects))}
	s.Projects = append(s.Projects, p)
	for _, i := range items {
		s.add(p, i)
	}
	return p
}

func (s *site) add(p *Project, i *Item) *Item {
	p.Items, s.served[i.Ordinal] = append(p.Items, i), append(s.served[i.Ordinal], p.Ordinal)
	return i
}

func (s *site) capB(most, held uint64) {
	s.p.Shares = []Share{{Item: s.b.Ordinal, Cap: &most}}
	s.b.Usage.Held.Store(held)
	s.b.Usage.AddShare(s.p.Ordinal).Held.Store(held)
}

func (s *site) reserveB(p *Project, n uint64) {
	p.Shares, s.reserved[s.b.Ordinal] = []Share{{Item: s.b.Ordinal, Reserve: n}}, []Reserve{{p.Ordinal, n}}
}

func (s *site) reserveBElsewhere(n uint64) { s.reserveB(s.project(s.b), n) }

// spentBudgets makes both items concurrent, with an overuse budget of 50 that is spent.
func (s *site) spentBudgets(heldOfB uint64) {
	for _, i := range []*Item{s.a, s.b} {
		i.ChargeWay, i.OveruseBudget = license.ConcurrentDevice, 50
		i.Usage.Overuse.Store(50)
	}
	s.b.Usage.Held.Store(heldOfB)
}

func (s *site) packs(usedOfA, usedOfB uint64) {
	s.a.ChargeWay, s.b.ChargeWay, s.b.Start = license.Scan, license.Scan, 0
	s.a.Usage.Uses.Store(usedOfA)
	s.b.Usage.Uses.Store(usedOfB)
}

func TestPoolAndCovers(t *testing.T) { // [STAT-8]
	network := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	for name, c := range map[string]struct {
		edit           func(*site)
		covers, pooled bool
	}{
		"equal":              {func(*site) {}, true, true},
		"revoked":            {func(s *site) { s.b.Revoked = true }, true, true},
		"more modules":       {func(s *site) { s.a.Modules = []string{"QR"} }, true, false},
		"more projects":      {func(s *site) { s.project(s.b) }, true, false},
		"another charge way": {func(s *site) { s.b.ChargeWay = license.Scan }, true, false},
		"another product":    {func(s *site) { s.b.Product = "Q" }, false, false},
		"another vendor":     {func(s *site) { s.b.License.File.Vendor = "V" }, false, false},
		"fewer versions":     {func(s *site) { s.a.Versions, s.b.Versions = []uint16{1, 2}, []uint16{2} }, false, false},
		"one edition":        {func(s *site) { s.b.Edition = "pro" }, false, false},
		"one deployment":     {func(s *site) { s.b.Deployment = "server" }, false, false},
		"one network":        {func(s *site) { s.b.Networks = network }, false, false},
	} {
		s := newSite()
		c.edit(s)
		covers, pooled := s.b.Covers(s.a), slices.Equal(s.Pool(s.a), s.Pool(s.b))
		if covers != c.covers || pooled != c.pooled {
			t.Errorf("%s: covers %v, pooled %v; want %v, %v", name, covers, pooled, c.covers, c.pooled)
		}
	}
}

func TestItemWithoutAProjectStandsAlone(t *testing.T) { // [STAT-8]
	s := newSite()
	c := s.item("c", 365)
	if pool, cover := s.Pool(c), s.SuccessionAt(s.now).Of(c); names(pool) != "L/c" || cover != (Cover{}) {
		t.Errorf("got the pool %q and the cover %+v, want the item alone", names(pool), cover)
	}
}

func TestCoverOfFullItem(t *testing.T) { // [STAT-8]
	const half = "10 of 20, led by b"
	for name, c := range map[string]struct {
		edit     func(*site)
		supply   string
		fallback bool
	}{
		"second purchase":     {func(*site) {}, half, true},
		"on tolerance":        {func(s *site) { s.a.Usage.Held.Store(11) }, half, true},
		"both full":           {func(s *site) { s.b.Usage.Held.Store(10) }, "20 of 20, led by b", false},
		"devices wait":        {func(s *site) { s.a.Usage.Waiting.Store(1) }, half, false},
		"more modules":        {func(s *site) { s.a.Modules = []string{"QR"} }, "10 of 20, led by a", true},
		"in grace":            {func(s *site) { s.now = 366 * day }, "0 of 10, led by b", true},
		"second pack":         {func(s *site) { s.packs(10, 2) }, "2 of 10, led by b", true},
		"both packs used up":  {func(s *site) { s.packs(10, 10) }, "20 of 20, led by b", false},
		"disabled project":    {func(s *site) { s.project(s.a).Disabled = true }, half, true},
		"project without it":  {func(s *site) { s.project(s.a) }, "", false},
		"fewer modules":       {func(s *site) { s.b.Modules = []string{"QR"} }, "", false},
		"fewer updates":       {func(s *site) { s.b.UpdatesUntil = day }, "", false},
		"no borrowing":        {func(s *site) { s.a.Borrow = day }, "", false},
		"not started":         {func(s *site) { s.b.Start = s.now + 1 }, "", false},
		"revoked":             {func(s *site) { s.b.Revoked = true }, "", false},
		"suspended":           {func(s *site) { s.b.License.Suspended = "moved" }, "", false},
		"missing requirement": {func(s *site) { s.b.DependsOn = "base" }, "", false},
		"below its cap":       {func(s *site) { s.capB(2, 1) }, "", true},
		"at its cap":          {func(s *site) { s.capB(2, 2) }, "", false},
		"partly reserved":     {func(s *site) { s.reserveBElsewhere(9) }, "", true},
		"all reserved":        {func(s *site) { s.reserveBElsewhere(10) }, "", false},
		"its own reserve":     {func(s *site) { s.reserveB(s.p, 10) }, half, true},
		"no budget, one seat": {func(s *site) { s.spentBudgets(9) }, "100 of 100, led by b", true},
		"no budget, no seat":  {func(s *site) { s.spentBudgets(10) }, "100 of 100, led by b", false},
	} {
		s := newSite()
		s.a.Usage.Held.Store(10)
		c.edit(s)
		succession := s.SuccessionAt(s.now)
		succession.Of(s.b) // its results must not change those of a
		cover, supply := succession.Of(s.a), ""
		if sum := cover.Supply; sum != nil {
			supply = fmt.Sprintf("%d of %d, led by %s", sum.Used, sum.Quota, sum.Lead.ID)
		}
		if fallback := cover.Fallback != nil; supply != c.supply || fallback != c.fallback {
			t.Errorf("%s: supply %q, fallback %v; want %q, %v", name, supply, fallback, c.supply, c.fallback)
		}
	}
}

func TestSuccessor(t *testing.T) { // [STAT-8]
	inTwoParts := func(s *site) {
		c := s.add(s.p, s.item("c", 730))
		c.Start, c.Quota, s.b.Quota = s.b.Start, 4, 6
	}
	inUse := func(bStartDay, today int64) func(*site) {
		return func(s *site) {
			s.b.Start, s.now = bStartDay*day, today*day
			s.b.Usage.Held.Store(2)
		}
	}
	nextPack := func(usedOfA, quota uint64, every license.Every) func(*site) {
		return func(s *site) {
			s.packs(usedOfA, 0)
			s.b.Quota, s.b.Every = quota, every
			s.b.Usage.Authorizations.Store(1)
		}
	}
	replacement := func(s *site) { s.a.Revoked, s.b.Start, s.b.Expiry = true, s.now, s.a.Expiry }
	besideRevoked := func(s *site) { s.add(s.project(s.b), s.item("c", 365)).Revoked = true }
	for name, c := range map[string]struct {
		edit            func(*site)
		follows, renews bool
	}{
		"renewal":                     {func(*site) {}, true, true},
		"starts in the grace":         {func(s *site) { s.b.Start = s.a.End() }, true, true},
		"devices have moved":          {inUse(365, 366), true, true},
		"after a past gap":            {inUse(380, 381), true, true},
		"in two parts":                {inTwoParts, true, true},
		"second pack":                 {func(s *site) { s.packs(5, 0) }, true, true},
		"pack in use":                 {nextPack(5, 10, 0), true, true},
		"any pack after an empty one": {nextPack(10, 1, 0), true, true},
		"monthly after an empty pack": {nextPack(10, 10, license.EveryMonth), true, true},
		"replaces a revoked item":     {replacement, true, true},
		"beside a revoked item":       {besideRevoked, true, true},
		"smaller pack":                {nextPack(5, 9, 0), true, false},
		"monthly after a pack":        {nextPack(5, 10, license.EveryMonth), true, false},
		"smaller":                     {func(s *site) { s.b.Quota = 9 }, true, false},
		"capped":                      {func(s *site) { s.capB(9, 0) }, true, false},
		"partly reserved":             {func(s *site) { s.reserveBElsewhere(1) }, true, false},
		"additional purchase":         {func(s *site) { s.b.Start = 100 * day }, true, false},
		"needed in addition":          {inUse(350, 360), true, false},
		"one for two":                 {func(s *site) { s.project(s.b, s.item("c", 365)) }, true, false},
		"an add-on needs a":           {func(s *site) { s.add(s.p, s.item("c", 730)).DependsOn = "a" }, true, false},
		"gap":                         {func(s *site) { s.b.Start = s.a.End() + 1 }, false, false},
		"depends on a":                {func(s *site) { s.b.DependsOn = "a" }, false, false},
		"revoked":                     {func(s *site) { s.b.Revoked = true }, false, false},
		"project without it":          {func(s *site) { s.project(s.a) }, false, false},
		"used-up pack":                {func(s *site) { s.packs(5, 10) }, false, false},
	} {
		s := newSite()
		s.b.Start = s.a.Expiry
		c.edit(s)
		cover := s.SuccessionAt(s.now).Of(s.a)
		if follows := cover.Successor != nil; follows != c.follows || cover.Renewed() != c.renews {
			t.Errorf("%s: follows %v, renews %v; want %v, %v", name, follows, cover.Renewed(), c.follows, c.renews)
		}
	}
}

func BenchmarkSuccession(b *testing.B) {
	for _, size := range []struct{ projects, items int }{{10_000, 1}, {10_000, 2}, {1, ProjectItemsMax}} {
		s := newSite()
		for range size.projects {
			p := s.project()
			for n := range size.items {
				s.add(p, s.item("x", int64(365+n))).Start = int64(300+n) * day
			}
		}
		b.Run(fmt.Sprintf("%dx%d", size.projects, size.items), func(b *testing.B) {
			for b.Loop() {
				succession := s.SuccessionAt(s.now)
				for i := range All(s.Items) {
					succession.Of(i)
				}
			}
		})
	}
}
