package engine

import (
	"crypto/ed25519"
	"maps"
	"slices"
	"testing"
	"time"

	"muster/license/ledger"
	"muster/protocol"
)

// fork is the bed as a copy of its data directory has it.
func (b *bed) fork() *bed {
	c := *b
	c.journal, c.keys = slices.Clone(b.journal), maps.Clone(b.keys)
	c.recover()
	return &c
}

// statement makes a usage statement and reads it as the vendor does.
func (b *bed) statement() *ledger.Statement {
	b.t.Helper()
	return b.statementFor("")
}

func (b *bed) statementFor(vendor string) *ledger.Statement {
	b.t.Helper()
	q := StatementQuery{Vendor: vendor}
	for done := false; !done; {
		b.edit(func(c *Core) (err error) {
			done, err = q.Step(c)
			return err
		})
	}
	s, err := ledger.Parse(q.Sign(func(message []byte) []byte { return ed25519.Sign(b.signing, message) }))
	if err != nil {
		b.t.Fatal(err)
	}
	return s
}

// renew has the device check in again, with the position of the ledger that it was told before.
func (d *unit) renew(told []byte) (position []byte) {
	d.b.t.Helper()
	in := want("DBR")
	in.Position = told
	a := d.checkIn(in)
	if a.Kind != protocol.KindGranted && a.Kind != protocol.KindOutOfStep {
		d.b.t.Fatalf("check-in answered %d %v", a.Kind, a.Code)
	}
	return a.Position
}

// Every minute with use is closed, once, and quiet ones are not. [LEDG-1]
func TestMinutesAreClosed(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "5000"})
	d := b.device(p)
	d.mustCheckIn()
	if n := b.core.Minutes(); n != 0 {
		t.Fatalf("%d minutes are closed while the first lasts", n)
	}
	for n := range int64(600) { // beyond two blocks
		b.tick(time.Minute)
		if got := b.core.Minutes(); got != n+1 {
			t.Fatalf("%d minutes are closed, want %d", got, n+1)
		}
		b.tick(3 * time.Minute)
		d.report(1)
	}
	b.tick(time.Hour)
	b.tick(time.Hour)
	if got := b.core.Minutes(); got != 601 {
		t.Errorf("%d minutes are closed, want 601", got)
	}
	pages, held := b.state()
	b.recover()
	b.mustEqual(pages, held)
	if s := b.statement(); s.Minutes != 603 || // one more: who starts does not know whether something was left open
		s.Items[0].Totals.Uses != 600 || s.Items[0].Uses[0].Total != 600 {
		t.Errorf("%+v", s)
	}
}

// A statement has the counted usage, and continues the previous one, also after a restart. [LEDG-2]
func TestStatementContinues(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "5000", "Modules", "QR"}, []string{"Product", "DCV", "ChargeWay", "device-daily", "Quota", "7"})
	d := b.device(p)
	d.mustCheckIn()
	d.report(5)
	last := b.statement()
	b.recover()
	b.tick(25 * time.Hour)
	d.report(7)
	seat := b.device(p)
	seat.checkIn(want("DCV"))
	s := b.statement()
	if f := s.Since(last); len(f) != 1 || f[0].Kind != ledger.KindContinues {
		t.Errorf("%+v", f)
	}
	var scans []uint64
	for _, n := range s.Items[0].Uses[0].Days {
		if n != 0 {
			scans = append(scans, n)
		}
	}
	if !slices.Equal(scans, []uint64{5, 7}) || s.Items[0].Used() != 12 || s.Items[1].Used() != 1 {
		t.Errorf("scans %v, %d and %d used", scans, s.Items[0].Used(), s.Items[1].Used())
	}
}

// A server that was put back learns it from the first device that knows more, and can't take
// that out again. [LEDG-3]
func TestRewindIsWitnessed(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "5000"})
	d, other := b.device(p), b.device(p)
	d.mustCheckIn()
	other.mustCheckIn()
	b.tick(time.Minute)
	old := b.fork()
	common := b.now
	for range 10 {
		b.tick(5 * time.Minute)
		d.report(3)
	}
	b.tick(time.Minute)
	early := other.renew(nil)
	lost := b.now
	b.tick(5 * time.Minute)
	told := d.renew(nil)
	if len(told) == 0 {
		t.Fatal("the device was told nothing of the ledger")
	}
	if d.renew(told); len(b.core.Rewinds()) != 0 {
		t.Fatalf("the server knows its own minutes, and says %+v", b.core.Rewinds())
	}
	for _, minutes := range []int{0, 50} { // that the older copy served before the device came
		c := old.fork()
		c.now = b.now.Add(time.Hour)
		busy := c.device(p)
		busy.mustCheckIn()
		for range minutes {
			c.tick(time.Minute)
			busy.report(1)
		}
		made := slices.Clone(told)
		made[9]++
		witness := c.device(p)
		witness.renew(made)
		if r := c.core.Rewinds(); len(r) != 0 {
			t.Fatalf("a made-up position counts: %+v", r)
		}
		witness.renew(early)
		again := witness.renew(told)
		witness.renew(told)
		witness.renew(early)
		r := c.core.Rewinds()
		if len(r) != 1 || r[0].Found != c.now.Unix() || r[0].From > common.Unix() || r[0].From < common.Unix()-120 || r[0].To < lost.Unix() || r[0].To > b.now.Unix() || r[0].Minutes < 10 {
			t.Fatalf("after %d minutes: %+v, want one from %d to %d", minutes, r, common.Unix(), lost.Unix())
		}
		if notes := c.statement().Notes(); len(notes) != 1 || notes[0].Kind != ledger.KindUnexplained {
			t.Errorf("the statement says %+v", notes)
		}
		// Put back once more, the server hears it from the device that told it.
		c = old.fork()
		c.now = b.now.Add(2 * time.Hour)
		if c.device(p).renew(again); len(c.core.Rewinds()) != 1 {
			t.Error("a second rewind took the first one out")
		}
	}
}

// usedFor is a server with 1,000 items, used on each of so many days.
func usedFor(t testing.TB, days int) *bed {
	b := bigBed(t, 1000)
	for day := range days {
		b.now = start.AddDate(0, 0, day)
		b.batch(func() {
			for item := range uint32(1000) {
				cells := b.core.counters.lineCells(lineKey{project: 2 + item, item: 1 + item, slot: b.core.slot()})[0]
				for _, x := range []cell{{cells.quota, valueUses}, {cells.total, valueUses}, cells.day} {
					b.core.countCell(x, uint64(100+uint32(day%7)*item%997))
				}
			}
		})
	}
	return b
}

// BenchmarkMinute closes a minute in which 1,000 items were used.
func BenchmarkMinute(bench *testing.B) {
	b := usedFor(bench, 1)
	for bench.Loop() {
		b.core.Begin(b.now.UnixNano(), nil)
		b.core.shares.forgetSeats() // all were used
		b.core.Publish()
		b.core.putMinute(&ledger.Minute{Time: b.now.Unix()})
	}
}

// BenchmarkStatement makes and reads a statement of 1,000 items over 400 days.
func BenchmarkStatement(bench *testing.B) {
	b := usedFor(bench, 400)
	sign := func(message []byte) []byte { return ed25519.Sign(b.signing, message) }
	var text []byte
	bench.Run("make", func(bench *testing.B) {
		best := time.Hour // of the longest step: others work on the machine too
		for bench.Loop() {
			q, longest := StatementQuery{}, time.Duration(0)
			for done := false; !done; {
				b.edit(func(c *Core) (err error) {
					began := time.Now()
					done, err = q.Step(c)
					longest = max(longest, time.Since(began))
					return err
				})
			}
			text, best = q.Sign(sign), min(best, longest)
		}
		bench.ReportMetric(float64(len(text)), "bytes")
		bench.ReportMetric(float64(best.Microseconds()), "µs/longest-step")
	})
	bench.Run("read", func(bench *testing.B) {
		for bench.Loop() {
			if _, err := ledger.Parse(text); err != nil {
				bench.Fatal(err)
			}
		}
	})
}

func TestRestoreIsNotedOnce(t *testing.T) { // [LEDG-2]
	b := newBed(t)
	b.imported("1", nil)
	for _, want := range []bool{true, false} {
		b.batch(func() { equal(t, "the restore is new", b.core.NoteRestore(ledger.Restore{Reason: "a disk"}), want) })
	}
	equal(t, "the restores in the statement", len(b.statement().Restores), 1)
}

func TestStatementContinuesAcrossABlock(t *testing.T) { // [LEDG-2]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"Quota", "100000"}))
	d.mustCheckIn()
	last := b.statement()
	for range ledger.BlockMinutes + 1 {
		d.report(1)
		b.tick(time.Minute)
	}
	b.recover()
	if f := b.statement().Since(last); len(f) != 1 || f[0].Kind != ledger.KindContinues {
		t.Errorf("got the findings %+v, want that it continues", f)
	}
}

func TestMinuteWithoutUseIsNotClosed(t *testing.T) { // [LEDG-1]
	b := newBed(t)
	d := b.device(b.imported("1", serverSeats))
	d.mustCheckIn()
	b.tick(time.Minute)
	minutes := b.core.Minutes()
	d.release()
	b.tick(time.Minute)
	b.tick(time.Minute)
	equal(t, "the minutes", b.core.Minutes(), minutes)
}
