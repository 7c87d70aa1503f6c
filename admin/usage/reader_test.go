package usage

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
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

func TestPanicInTheDeciderReachesTheReader(t *testing.T) {
	s := newServer(t)
	defer func() { wantEqual(t, "the panic", recover(), "a bug") }()
	s.read(func(r *Reader) { r.eachItem(r.cat.Items[1:], func(*catalog.Item) { panic("a bug") }) })
}

func TestLargeItemIsReadInSeveralTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		s.buy("L", "Modules: a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p")
		before := s.Runs
		s.read(func(r *Reader) {
			r.eachItem(r.cat.Items[1:], func(*catalog.Item) {
				for range 5 {
					r.Do(func(*engine.Core) { time.Sleep(turnTime) })
				}
			})
		})
		wantEqual(t, "turns", s.Runs-before, 5)
	})
}

func TestTitlesTellListedItemsApart(t *testing.T) {
	s := newSite(t)
	s.buy("L", "Description: Scanner")
	s.buy("M", "Description: Scanner; Revoked: true")
	wantEqual(t, "beside an item of that name", s.row("term", "L").Title, "Scanner (L/a)")
	s.archive("M")
	wantEqual(t, "beside an archived one", s.row("term", "L").Title, "Scanner")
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

// newServer has licenses for 100 scans and 100 devices.
func newServer(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	s.buy("L", "Quota: 100")
	s.buy("M", seats, "Quota: 100")
	return s
}
