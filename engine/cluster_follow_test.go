package engine

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/engine/table"
	"muster/internal/testing/proof"
)

// followed is what a core derives from rows and objects, in a form to compare.
type followed struct {
	Clients  map[[16]byte]uint32
	Counters counterIndex
	Aged     []map[uint32]uint32 // rows by bucket
	Totals   map[Scope][]uint32
	Slots    []any
	Labels   map[uint32]uint32
	Credits  map[uint32]uint32
	Rings    map[ringKey]ring
	Items    []followedItem
	Projects []string
	Uses     map[usePageOwner]uint32 // rows
	Refused  [2]int
}

type followedItem struct {
	held, disputed        uint64
	setAside, notReported uint64
	shares                []followedShare
}

type followedShare struct{ held, uses uint64 }

func (c *Core) followed(t *testing.T) followed {
	t.Helper()
	f := followed{
		Clients: map[[16]byte]uint32{}, Counters: c.counters.keys.rows, Totals: map[Scope][]uint32{}, Slots: []any{c.slotIndex.newest, c.slotIndex.older, c.slotIndex.ending}, Labels: c.labelRows, Credits: c.creditIndex.first,
		Rings: map[ringKey]ring{},
	}
	for n := range c.deviceTable.Rows() {
		if d := c.device(n); d.flags&flagSecondary == 0 {
			if at, ok := c.byUUID.Find(&d.uuid, &c.deviceTable); !ok || at != n {
				t.Fatalf("device %x of row %d is found at %d, %v", d.uuid, n, at, ok)
			}
			f.Clients[d.uuid] = n
		}
	}
	if int(c.Clients()) != len(f.Clients) {
		t.Fatalf("%d clients are indexed, there are %d", c.Clients(), len(f.Clients))
	}
	for _, a := range slices.Concat(c.counters.keys.aged[:], c.records.rings.pages[:]) {
		live := map[uint32]uint32{}
		for _, b := range a.buckets {
			live[b.number] = b.live
		}
		f.Aged = append(f.Aged, live)
	}
	for s, rows := range c.counters.keys.totals {
		f.Totals[s] = slices.Sorted(slices.Values(rows))
	}
	for k, r := range c.records.rings.all {
		f.Rings[k] = *r
	}
	f.Uses, f.Refused = c.followedUses(t), [2]int{len(c.refusals.byKey), len(c.shortages.byKey)}
	for _, st := range c.shares.items {
		item := followedItem{}
		if st != nil {
			item = followedItem{held: st.held, disputed: st.disputed, setAside: st.setAside, notReported: st.life.NotReported}
			for _, sh := range st.shares {
				if sh.held+sh.life.Counted > 0 {
					item.shares = append(item.shares, followedShare{sh.held, sh.life.Counted})
				}
			}
		}
		f.Items = append(f.Items, item)
	}
	for _, p := range c.Catalog().Projects {
		if p != nil {
			f.Projects = append(f.Projects, fmt.Sprint(p.ID, p.Name, len(p.Items)))
		}
	}
	return f
}

func (c *Core) followedUses(t *testing.T) map[usePageOwner]uint32 {
	rows := map[usePageOwner]uint32{}
	for n := range c.useTable.Rows() {
		if r := c.useRow(n); r.project != 0 {
			o := c.uses.owner(n / table.RowsPerPage)
			if at := c.uses.find(c.uses.of(o.period), &r.useKey, c.uses.hash(&r.useKey)); at != n {
				t.Fatalf("the use of row %d is found at %d", n, at)
			}
			rows[o] = c.uses.rowsOf(o.period, o.group)
		}
	}
	return rows
}

// A core that follows a journal has the same state as the one that writes it, derived
// state included, and can take over after any entry. [HA-1]
func TestFollowerTakesOverAfterAnyEntry(t *testing.T) {
	proof.Slow(t)
	for seed := range uint64(12) {
		b := newBed(t)
		b.limit(limitsOf(seed))
		r := rand.New(rand.NewPCG(seed, 2))
		follower := New(b.config())
		if err := follower.Follow(0); err != nil {
			t.Fatal(err)
		}
		seen := 0
		follow := func() {
			t.Helper()
			for _, e := range b.journal[seen:] {
				if err := follower.Replay(e.index, e.time, e.body); err != nil {
					t.Fatal(err)
				}
				follower.Publish()
			}
			seen = len(b.journal)
		}
		p := b.imported("1", []string{"ChargeWay", "device-daily", "Quota", "150"}, []string{"Product", "DLS", "Quota", "5000", "SlotCeiling", "5", "Credit", "300"}, []string{"Product", "DCV", "ChargeWay", "concurrent-device", "Quota", "2"})
		var devices []*unit
		for step := range 1500 {
			b.now = b.now.Add(time.Duration(r.IntN(120)) * time.Second)
			if r.IntN(100) == 0 { // rows and pages of records become old enough to be used again
				b.now = b.now.Add(time.Duration(r.IntN(40*24)) * time.Hour)
			}
			b.randomStep(r, p, &devices)
			switch r.IntN(120) {
			case 0:
				name := fmt.Sprint("renamed at ", step)
				b.edit(func(c *Core) error { _, err := c.EditProject(p.ID, catalog.ProjectEdit{Name: &name}); return err })
			case 1:
				b.batch(func() { _, _ = b.core.SettleDisputed(2, r.IntN(2) == 0) }) // there may be nothing to settle
			case 2:
				b.wantLabels(p, r.IntN(4) != 0)
			case 3:
				b.now = b.now.Add(-time.Duration(r.IntN(24)) * time.Hour)
				b.edit(func(c *Core) error { return c.SetBack(b.now.UnixNano()) })
			}
			if r.IntN(20) == 0 {
				follow()
			}
			if r.IntN(150) != 0 {
				continue
			}
			follow()
			follower.passTo(b.now)
			want, got := b.core.followed(t), follower.followed(t)
			mustFollow(t, fmt.Sprintf("seed %d, step %d", seed, step), want, got)
			pages, held := b.state()
			b.core, follower = follower, b.core
			b.mustEqual(pages, held)
			b.core.Lead()
			if err := follower.Follow(follower.Index()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func mustFollow(t *testing.T, when string, want, got followed) {
	t.Helper()
	check := func(what string, same bool, want, got any) {
		t.Helper()
		if !same {
			t.Fatalf("%s: %s of the follower are %v, of the leader %v", when, what, got, want)
		}
	}
	check("clients", maps.Equal(want.Clients, got.Clients), want.Clients, got.Clients)
	check("counters", maps.Equal(want.Counters.others, got.Counters.others), want.Counters.others, got.Counters.others)
	check("days", maps.Equal(want.Counters.days, got.Counters.days), want.Counters.days, got.Counters.days)
	check("aged rows", fmt.Sprint(want.Aged) == fmt.Sprint(got.Aged), want.Aged, got.Aged)
	check("totals", maps.EqualFunc(want.Totals, got.Totals, slices.Equal), want.Totals, got.Totals)
	check("slots", reflect.DeepEqual(want.Slots, got.Slots), want.Slots, got.Slots)
	check("labels", maps.Equal(want.Labels, got.Labels), want.Labels, got.Labels)
	check("credits", maps.Equal(want.Credits, got.Credits), want.Credits, got.Credits)
	check("uses", maps.Equal(want.Uses, got.Uses), want.Uses, got.Uses)
	check("refused devices", want.Refused == got.Refused, want.Refused, got.Refused)
	check("rings", maps.Equal(want.Rings, got.Rings), want.Rings, got.Rings)
	check("items", fmt.Sprint(want.Items) == fmt.Sprint(got.Items), want.Items, got.Items)
	check("projects", slices.Equal(want.Projects, got.Projects), want.Projects, got.Projects)
}
