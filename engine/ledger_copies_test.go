package engine

import (
	"slices"
	"testing"
	"time"

	"muster/protocol"
)

// [LEDG-3] Two copies of a server's data that serve at once are found by the first device that meets
// both, in either order. A server that moved to another machine is none.
func TestCopiesOfAServer(t *testing.T) {
	a := newBed(t)
	p := a.imported("1", []string{"Quota", "1000"})
	begin := func(b *bed, id uint32) { b.edit(func(c *Core) error { c.NoteStart(id); return nil }) }
	serve := func(b *bed, d *unit, told []byte) []byte {
		d.b = b
		in := want("DBR")
		in.Position = told
		answer := d.checkIn(in)
		if answer.Kind != protocol.KindGranted {
			t.Fatalf("answered type %d, code %v", answer.Kind, answer.Code)
		}
		return answer.Position
	}
	begin(a, 7)
	d := a.device(p)
	told := serve(a, d, nil)

	a.tick(24 * time.Hour) // it is stopped, and its data moves
	b := a.fork()
	begin(b, 3)
	told = serve(b, d, told)
	if copies := b.core.Copies(); len(copies) != 0 {
		t.Fatalf("a server that moved is taken for a copy: %+v", copies)
	}

	b.edit(func(c *Core) error { return c.SetBack(b.now.Add(-12 * time.Hour).UnixNano()) })
	b.now = b.now.Add(-12 * time.Hour)
	begin(b, 4) // with a clock that was set right
	if serve(b, b.device(p), told); len(b.core.Copies()) != 0 {
		t.Fatalf("a clock that was set back makes a copy of it: %+v", b.core.Copies())
	}
	b.tick(12 * time.Hour)

	a.tick(time.Hour) // and here it goes on
	b.tick(time.Hour)
	fromB := serve(b, d, told)
	other := a.device(p)
	fromA := serve(a, other, nil)
	serve(a, a.device(p), fromB)
	b.tick(time.Minute)
	serve(b, b.device(p), fromA)
	for name, bed := range map[string]*bed{"the original": a, "the copy": b} {
		copies := bed.core.Copies()
		if len(copies) != 1 || copies[0].Served < bed.now.Add(-time.Hour).Unix() {
			t.Errorf("%s knows of %+v", name, copies)
		}
		bed.recover()
		if s := bed.statement(); len(s.Copies) != 1 {
			t.Errorf("the statement of %s tells of %+v", name, s.Copies)
		}
	}
}

func TestCopyIsFoundOnlyByAGenuinePosition(t *testing.T) { // [LEDG-3]
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "1000"})
	b.batch(func() { b.core.NoteStart(1) })
	b.tick(time.Hour)
	other := b.fork()
	other.batch(func() { other.core.NoteStart(2) })
	b.tick(time.Hour)
	b.batch(func() { b.core.NoteStart(3) })
	b.tick(time.Hour)
	other.tick(2 * time.Hour)
	told := other.device(p).renew(nil)

	forged := slices.Clone(told)
	forged[len(forged)-1]++
	b.device(p).renew(forged)
	b.device(p).renew(b.device(p).renew(nil))
	equal(t, "the copies after a forged and an own position", len(b.core.Copies()), 0)
	b.device(p).renew(told)
	equal(t, "the copies after a genuine position", len(b.core.Copies()), 1)
}

func TestOwnPositionShowsNoCopy(t *testing.T) { // [LEDG-3]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	b.batch(func() { b.core.NoteStart(1) })
	b.tick(time.Hour)
	d.renew(d.renew(nil))
	equal(t, "the copies", len(b.core.Copies()), 0)
}

func TestPositionFromAClockAheadShowsNoCopy(t *testing.T) { // [LEDG-3]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	b.batch(func() { b.core.NoteStart(1) })
	b.tick(12 * time.Hour)
	told := d.renew(nil)
	b.batch(func() { b.core.NoteStart(2) })
	b.setBack(12 * time.Hour)
	b.batch(func() { b.core.NoteStart(3) })
	b.tick(13 * time.Hour)
	d.renew(told)
	equal(t, "the copies", len(b.core.Copies()), 0)
}
