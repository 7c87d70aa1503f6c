package engine

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/license/ledger"
)

// manyItems imports more items than a step reads. Devices get the first one.
func (b *bed) manyItems() *unit {
	d := b.device(b.imported("1", []string{"Quota", "5000"}))
	b.imported("2", slices.Repeat([][]string{{"Product", "Other"}}, minuteStep)...)
	d.mustCheckIn()
	return d
}

// Totals that are read in several steps are those of the moment at which the statement is made. [SOLD-5]
func TestStatementOfManyItems(t *testing.T) {
	b := newBed(t)
	d, q, steps := b.manyItems(), StatementQuery{}, uint64(0)
	for done := false; !done; {
		d.report(1)
		if q.Made == 0 {
			steps++
		}
		b.edit(func(c *Core) (err error) {
			done, err = q.Step(c)
			return err
		})
	}
	s, err := ledger.Parse(q.Sign(func(message []byte) []byte { return ed25519.Sign(b.signing, message) }))
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Items[0].Totals.Uses; steps < 3 || got != steps || len(s.Items) != minuteStep+1 {
		t.Errorf("%d items and %d uses after %d steps with one use each", len(s.Items), got, steps)
	}
}

// What is counted while a minute is being closed goes into the next one. [SOLD-5]
func TestMinuteOfManyItems(t *testing.T) {
	b := newBed(t)
	d := b.manyItems()
	for _, st := range b.core.shares.items[1:] {
		st.settled = true
		b.core.noteUse(st)
	}
	b.now = b.now.Add(time.Minute)
	for want, step := range []func(){func() { d.report(1) }, func() { b.tick(0) }, func() { b.tick(time.Minute) }} {
		step()
		if got := b.core.Minutes(); got != int64(want) {
			t.Fatalf("%d minutes are closed, want %d", got, want)
		}
	}
}

// Statements for another vendor do not push out the last one, even if an older release made it. [LEDG-2]
func TestStatementAfterManyForOthers(t *testing.T) {
	for _, older := range []bool{false, true} {
		b := newBed(t)
		b.imported("1", []string{"Quota", "5000"})
		last := b.statement()
		b.tick(time.Minute)
		b.batch(func() {
			if older {
				b.core.PutObject(catalog.ObjectKey{Kind: catalog.ObjectLedger, ID: ledgerByVendor}, nil)
			}
			for range ledger.EarlierMax + 1 {
				(&StatementQuery{Vendor: "Other"}).closeMinute(b.core)
			}
		})
		if found := b.statement().Since(last); found[0].Kind != ledger.KindContinues {
			t.Errorf("older %v: %v", older, found)
		}
	}
}

func TestStatementNamesUnknownDays(t *testing.T) { // [SOLD-5]
	b := newBed(t)
	b.imported("1", []string{"Quota", "5000"}, []string{"ChargeWay", "device-daily", "Quota", "7"})
	if s := b.statement(); s.NotKnown != nil {
		t.Fatalf("a new server does not know %v", s.NotKnown)
	}
	b.batch(func() { b.core.counters.setMark(upgradeKey, upgradeFull, b.core.second-3*86400) })
	s, today := b.statement(), int64(b.core.day())
	v := s.View(nil)
	if !slices.Equal(s.NotKnown, ledger.Gaps{{First: today - 3, Last: today}}) || v.Wrong() ||
		len(v.Findings) != 1 || v.Items[0].UsedText() != "0" || v.Items[1].UsedText() != "not known" {
		t.Errorf("%v: %+v", s.NotKnown, v)
	}
	short := StatementQuery{Statement: *s, first: uint32(today - 6)}
	short.NotKnown = nil
	short.findGaps(History{})
	if want := (ledger.Gaps{{First: today - ledger.DaysMax + 1, Last: today - 7}}); !slices.Equal(short.NotKnown, want) {
		t.Errorf("a statement of a week does not know %v, want %v", short.NotKnown, want)
	}
}

func TestStatementHidesTheItemsOfOtherVendors(t *testing.T) { // [LEDG-2]
	b := newBed(t)
	acme := b.vendor.Public().Vendor
	p := b.imported("1", nil)
	var err error
	if b.vendor, err = license.GenerateKey("Other Ltd", rand.Reader); err != nil {
		t.Fatal(err)
	}
	b.batch(func() { b.core.Edit.AddVendorKey(&catalog.ParsedVendorKey{Key: b.vendor.Public()}) })
	b.imported("2", []string{"Product", "Secret"})
	d := b.device(p)
	d.granted(want("DBR"))
	d.report(3)

	items := b.statementFor(acme).Items
	if len(items) != 2 || items[0].Name != "1/i1" || items[1].Name != "" || items[1].Hidden == (ledger.Hash{}) {
		t.Fatalf("got %+v, want item 1/i1 and a hash", items)
	}
	if uses := items[0].Uses; len(uses) != 1 || uses[0].Project != p.ID || uses[0].Total != 3 {
		t.Errorf("got the uses %+v, want 3 in project %s", uses, p.ID)
	}
}

func TestStatementHasTheDaysOfEveryItem(t *testing.T) { // [LEDG-2]
	const count = 100 // their days take several steps
	b := newBed(t)
	var items [][]string
	for i := range count {
		items = append(items, []string{"Product", fmt.Sprint("P", i)})
	}
	p := b.imported("1", items...)
	for i := range count {
		d := b.device(p)
		d.granted(want(fmt.Sprint("P", i)))
		d.report(1)
	}
	for _, item := range b.statement().Items {
		equal(t, "the lines of item "+item.Name, len(item.Uses), 1)
	}
}
