package usage

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"muster/admin/admintest"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
)

func TestReaderTakesTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newServer(t)
		before, computed := b.Runs, 0
		err := Read(t.Context(), b, b.Catalog(), b.Time.Unix(), func(r *Reader) {
			for range 100 {
				r.Do(func(*engine.Core) { time.Sleep(turnTime / 10) })
				r.AfterTurn(func() {
					if r.core == nil {
						computed++
					}
				})
			}
		})
		if turns := b.Runs - before; err != nil || turns != 10 || computed != 100 {
			t.Errorf("got %d turns, %d computations outside, %v; want 10 and 100", turns, computed, err)
		}
	})
}

func TestReaderOfStoppingServer(t *testing.T) {
	b := newServer(t)
	err := Read(t.Context(), b, b.Catalog(), b.Time.Unix(), func(r *Reader) {
		rows := reportRows{report: &Report{}, Period: Period{to: b.Time}}
		r.EndTurn()
		b.Refuse = objects.ErrUnavailable
		for _, item := range r.cat.Items[1:] {
			rows.read(r, item)
		}
		r.AfterTurn(func() { t.Error("void results are computed") })
	})
	if !errors.Is(err, objects.ErrUnavailable) {
		t.Errorf("got %v, want %v", err, objects.ErrUnavailable)
	}
}

func TestReaderEndsTurnAtPanic(t *testing.T) {
	b := newServer(t)
	defer func() {
		_ = recover()
		_ = b.Do(t.Context(), func(*engine.Core) error { return nil }) // it would wait forever for a turn that goes on
	}()
	_ = Read(t.Context(), b, b.Catalog(), b.Time.Unix(), func(*Reader) { panic("a bug") })
}

func TestSmallItemsShareTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newServer(t)
		before, computed := b.Runs, 0
		err := Read(t.Context(), b, b.Catalog(), b.Time.Unix(), func(r *Reader) {
			r.eachItem(slices.Repeat(r.cat.Items[1:], 50), func(*catalog.Item) {
				r.Do(func(*engine.Core) { time.Sleep(turnTime / 10) })
				r.AfterTurn(func() {
					if r.core == nil {
						computed++
					}
				})
			})
		})
		if turns := b.Runs - before - 1; err != nil || turns != 10 || computed != 100 {
			t.Errorf("got %d turns, %d computations outside, %v; want 10 and 100", turns, computed, err)
		}
	})
}

func TestOutlookIsKept(t *testing.T) {
	b := newServer(t)
	scans := b.Catalog().Items[1]
	var outlooks Outlooks
	var last any
	expect := func(when string, renewed bool) {
		err := Read(t.Context(), b, b.Catalog(), b.Time.Unix(), func(r *Reader) {
			outlooks.renew(r, scans, catalog.Cover{})
		})
		now, _ := outlooks.byItem.Load(scans.Ordinal)
		if err != nil || (now != last) != renewed {
			t.Errorf("%s: renewed is %v, want %v; %v", when, now != last, renewed, err)
		}
		last = now
	}
	expect("at first", true)
	expect("without a change", false)
	scans.Usage.Uses.Add(1)
	expect("after use", true)
	b.Time = b.Time.AddDate(0, 0, 1)
	expect("on the next day", true)
}

// newServer has a license for 100 scans and 100 devices.
func newServer(t *testing.T) *admintest.Server {
	t.Helper()
	b := admintest.New(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var items [][]license.Field
	for _, way := range []string{"scan", "device-yearly"} {
		items = append(items, []license.Field{
			{Name: "ItemId", Value: way}, {Name: "Product", Value: "DBR"}, {Name: "ChargeWay", Value: way},
			{Name: "Quota", Value: "100"}, {Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: "2027-12-31"},
		})
	}
	header := []license.Field{
		{Name: "LicenseId", Value: "1001"}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"},
	}
	file, err := license.Draft(header, items, b.Time.Unix())
	must(err)
	file, err = license.Activate(file, []license.UUID{b.Identity.UUID()}, b.Time.Unix())
	must(err)
	text, err := file.Sign(b.Vendor)
	must(err)
	must(b.Do(t.Context(), func(c *engine.Core) error {
		parsed, err := c.Edit.Current().ParseLicense(text)
		must(err)
		_, err = c.Edit.ImportLicense(parsed, catalog.ImportTarget{})
		return err
	}))
	return b
}
