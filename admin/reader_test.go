package admin

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"muster/engine"
)

func TestReaderTakesTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		before, computed := b.Runs, 0
		err := b.admin.read(t.Context(), b.Catalog(), func(r *reader) {
			for range 100 {
				r.do(func(*engine.Core) { time.Sleep(turnTime / 10) })
				r.afterTurn(func() {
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
	b := newBed(t)
	b.withOneSeat()
	err := b.admin.read(t.Context(), b.Catalog(), func(r *reader) {
		rows := reportRows{report: &Report{}, to: b.Time, refused: r.shortages([]uint32{1}, r.today())}
		r.endTurn()
		b.Refuse = ErrUnavailable
		for _, item := range r.cat.Items[1:] {
			rows.read(r, item)
		}
		r.afterTurn(func() { t.Error("void results are computed") })
	})
	if !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v, want %v", err, ErrUnavailable)
	}
}

func TestReaderEndsTurnAtPanic(t *testing.T) {
	b := newBed(t)
	defer func() {
		_ = recover()
		b.imported() // it needs the decider
	}()
	_ = b.admin.read(t.Context(), b.Catalog(), func(*reader) { panic("a bug") })
}

func TestOutlookIsKept(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	var last any
	expect := func(when string, renewed bool) {
		b.check()
		now, _ := b.admin.outlooks.Load(uint32(1))
		if (now != last) != renewed {
			t.Errorf("%s: renewed is %v, want %v", when, now != last, renewed)
		}
		last = now
	}
	expect("at first", true)
	expect("without a change", false)
	b.scans(project, 1)
	expect("after use", true)
	b.Time = b.Time.AddDate(0, 0, 1)
	expect("on the next day", true)
}
