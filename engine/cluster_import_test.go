package engine

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"muster/protocol"
)

// reports has a device report in a fork of its server, and go on from there.
func (d *unit) reports(in *bed, count uint32) protocol.Request {
	d.b.t.Helper()
	d.b = in
	r := d.reportRequest(count)
	yesterday := protocol.Line{Slot: r.Lines[0].Slot - 480, Count: count / 2}
	r.Lines[0].Count -= yesterday.Count
	r.Lines = append(r.Lines, yesterday)
	if a := d.send(r); a.Kind != protocol.KindAccepted {
		d.b.t.Fatalf("a report is answered %+v", a)
	}
	d.seq = r.Seq
	return r
}

// again sends a report to another fork whose answer was lost.
func (d *unit) again(in *bed, r protocol.Request) {
	d.b.t.Helper()
	d.b = in
	a := d.send(r)
	if a.Kind == protocol.KindOutOfStep { // with another number, and the same tag
		r.Seq = a.Seq
		a = d.send(r)
	}
	if a.Kind != protocol.KindAccepted {
		d.b.t.Fatalf("a report that is sent again is answered %+v", a)
	}
	d.seq = r.Seq
}

// A main goes on alone, and then its standby without it. What the main has counted alone is brought in: each
// report counts once, also those that devices sent to both, before and after that. [HA-10]
func TestUncountedIsBroughtIn(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000"})
	stays, unsure, late, new := b.device(p), b.device(p), b.device(p), b.device(p)
	for _, d := range []*unit{stays, unsure, late} {
		d.mustCheckIn()
		d.report(1)
	}
	b.tick(time.Minute)
	main, standby := b.fork(), b.fork()
	standby.edit(func(c *Core) error { return c.Separate(nil) })
	main.tick(time.Minute)
	standby.tick(time.Hour)

	stays.reports(main, 10)
	stays.reports(main, 10)
	unsure.reports(main, 100)
	toUnsure := unsure.reports(main, 100) // the answer is lost
	toLate := late.reports(main, 1000)    // here too
	new.b = main
	new.mustCheckIn()
	new.reports(main, 10_000)

	unsure.again(standby, toUnsure)
	unsure.reports(standby, 5)
	var file Uncounted
	main.edit(func(c *Core) error {
		text, err := json.Marshal(c.Uncounted(b.now.Unix()))
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &file)
	})
	if len(file.Last) != 4 {
		t.Errorf("%d streams were used, want 4", len(file.Last))
	}
	want := uint64(3 + 20 + 200 + 1000 + 10_000)
	if uses := main.uses(1); uses != want {
		t.Fatalf("the main counts %d uses, want %d", uses, want)
	}
	want += 5
	bring := func() (uses uint64) {
		t.Helper()
		standby.edit(func(c *Core) error { c.MergeLast(file.Last, 0); return nil })
		standby.edit(func(c *Core) error {
			if unknown := c.Unknown(file.Counts); len(unknown) > 0 || !c.CanMerge() {
				t.Errorf("%q are not known", unknown)
			}
			uses = c.Merge(file.Counts, 0)
			return nil
		})
		return uses
	}
	if uses := bring(); uses != 20+100+1000+10_000 {
		t.Errorf("%d uses are brought in", uses)
	}
	late.again(standby, toLate)
	if uses := standby.uses(1); uses != want {
		t.Errorf("the standby counts %d uses, %d were reported", uses, want)
	}
	if uses := bring(); uses != 0 {
		t.Errorf("the same again counts %d uses more", uses)
	}
	late.reports(standby, 7)
	again := standby.fork() // all of it is in the journal
	if uses := again.uses(1); uses != want+7 {
		t.Errorf("after a restart the standby counts %d uses, want %d", uses, want+7)
	}
	day := Day.At(b.now.Unix())
	got := [2]uint64{}
	for _, line := range again.core.Series(Scope{}, Uses, Day, day-1, day) {
		got[0], got[1] = got[0]+line.Values[0], got[1]+line.Values[1]
	}
	const yesterday = (20+200+1000+10_000)/2 + 5/2 + 7/2
	if got != [2]uint64{yesterday, want + 7 - yesterday} {
		t.Errorf("the days have %d uses of %d", got, want+7)
	}
	standby.edit(func(c *Core) error {
		strange := []Counted{{Item: "2/x", Project: p.ID, Uses: 1}, {Item: "1/i1", Project: p.ID, Module: "new", Uses: 1}}
		if unknown, uses := c.Unknown(strange), c.Merge(strange, 0); uses != 0 || len(unknown) != 2 {
			t.Errorf("of what is not known %d uses count, %q", uses, unknown)
		}
		return nil
	})
}

// What is noted of many projects and modules takes several entries of the journal.
func TestLeaveInParts(t *testing.T) {
	b := newBed(t)
	b.imported("1", []string{"Quota", "100000000"})
	c, today := b.core, Day.At(b.now.Unix())
	const projects, modules, days = 100, 30, 31
	for p := range uint32(projects) {
		b.batch(func() {
			for m := range uint16(modules) {
				c.count(counterKey{project: p + 1, item: 1, module: m}, valueUses, 10*days)
				for d := range uint32(days) {
					c.countCell(c.counters.series(p+1, 1, m, Uses, Day, today-d), 10)
				}
			}
		})
		b.journal = nil
	}
	entries, size := 1, 0
	end := func() {
		if n := len(c.Close()); n > BatchBytesMax+1000 {
			t.Errorf("an entry has %d bytes", n)
		} else {
			size += n
		}
	}
	c.Begin(b.now.UnixNano(), nil)
	if err := c.Separate(func() error { end(); c.Begin(b.now.UnixNano(), nil); entries++; return nil }); err != nil {
		t.Fatal(err)
	}
	if end(); entries < 2 || c.counters.value(counterKey{project: projects, item: 1, bucket: today, module: modules - 1, span: spanShared}, sharedUses) != 10 {
		t.Errorf("%d bytes in %d entries, and the last count is not noted", size, entries)
	}
}

// What first reports counted is noted for two months, and its rows are used again.
func TestNotesOfFirstReportsEnd(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "100000000"})
	var all []*unit
	for range 50 {
		d := b.device(p)
		d.mustCheckIn()
		d.report(1)
		all = append(all, d)
	}
	b.tick(time.Minute)
	b.edit(func(c *Core) error { return c.Separate(nil) })
	b.tick(time.Minute)
	for _, d := range all {
		r := d.reportRequest(1)
		for i := range uint32(9) {
			r.Lines = append(r.Lines, protocol.Line{Slot: r.Lines[0].Slot - i - 1, Count: 1})
		}
		if a := d.send(r); a.Kind != protocol.KindAccepted {
			t.Fatalf("a report is answered %+v", a)
		}
	}
	notes := func() (n int) {
		for k := range b.core.counters.keys.rows.others {
			if k.span == spanFirst {
				n++
			}
		}
		return n
	}
	if n := notes(); n < len(all) || n > 2*len(all) { // of today, and some of yesterday
		t.Errorf("%d notes of %d reports", n, len(all))
	}
	for range 3 {
		b.tick(30 * 24 * time.Hour)
	}
	b.recover()
	before := b.core.counterTable.Rows()
	b.edit(func(c *Core) error {
		if c.CanMerge() {
			t.Error("others can be brought in for ever")
		}
		for i := range uint32(100) {
			c.count(counterKey{project: 1, item: 1, module: uint16(i + 1)}, valueUses, 1)
		}
		return nil
	})
	if rows := b.core.counterTable.Rows(); notes() != 0 || rows > before+100-50 {
		t.Errorf("%d notes are left, %d of 100 new rows were made", notes(), rows-before)
	}
}

// bringIn imports what other nodes have counted, in two edits as a node does.
func (b *bed) bringIn(file Uncounted) {
	b.edit(func(c *Core) error { c.MergeLast(file.Last, file.Fork); return nil })
	b.edit(func(c *Core) error { c.Merge(file.Counts, file.Fork); return nil })
}

// A day that is too old for reports has the same uses after others are brought in.
func TestOldDaysAreNotBroughtIn(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000"})
	d, late := b.device(p), b.device(p)
	d.mustCheckIn()
	late.mustCheckIn()
	old := Day.At(b.now.Unix())
	d.report(100)
	b.tick(40 * 24 * time.Hour)
	late.mustCheckIn()
	others, b := b.fork(), b.fork()
	b.edit(func(c *Core) error { return c.Separate(nil) })
	late.b = others
	late.report(7)
	var file Uncounted
	others.edit(func(c *Core) error { file = c.Uncounted(0); return nil })
	b.bringIn(file)
	lines := b.core.Series(Scope{}, Uses, Day, old, old)
	if len(lines) != 1 || lines[0].Values[0] != 100 || b.uses(1) != 107 {
		t.Errorf("%d uses, and on the old day %v; want 107 and 100", b.uses(1), lines)
	}
}

// A report that both have, and a part of which is disputed, takes no more from what is brought in than was counted.
func TestDisputedUseTakesNothingFromOthers(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000", "SlotCeiling", "100"})
	both, other := b.device(p), b.device(p)
	both.mustCheckIn()
	other.mustCheckIn()
	b.tick(time.Hour)
	others, b := b.fork(), b.fork()
	b.edit(func(c *Core) error { return c.Separate(nil) })
	others.tick(time.Minute)
	b.tick(time.Minute)
	r := both.reportRequest(1000)
	for _, at := range []*bed{others, b} {
		sent := r
		sent.Lines = slices.Clone(r.Lines)
		if both.b = at; both.send(sent).Kind != protocol.KindAccepted {
			t.Fatal("the report is refused")
		}
	}
	other.b = others
	other.report(90)
	var file Uncounted
	others.edit(func(c *Core) error { file = c.Uncounted(b.now.Unix()); return nil })
	b.bringIn(file)
	if b.uses(1) != others.uses(1) {
		t.Errorf("%d uses, the others have %d", b.uses(1), others.uses(1))
	}
}

// What the log has behind the state is exported with it: the main may have acknowledged that.
func TestTailIsBroughtIn(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000"})
	known, unsure := b.device(p), b.device(p)
	known.mustCheckIn()
	unsure.mustCheckIn()
	main, standby := b.fork(), b.fork()
	standby.edit(func(c *Core) error { return c.Separate(nil) })
	behind := main.fork() // it does not get what follows
	from := len(main.journal)
	known.reports(main, 10)
	toUnsure := unsure.reports(main, 100) // the answer is lost
	new := main.device(p)
	new.mustCheckIn()
	new.reports(main, 1000)
	var tail [][]byte
	for _, e := range main.journal[from:] {
		tail = append(tail, e.body)
	}
	unsure.again(standby, toUnsure)
	var file Uncounted
	behind.edit(func(c *Core) error {
		file = c.Uncounted(b.now.Unix())
		return file.AddTail(c, slices.Values(tail))
	})
	standby.bringIn(file)
	if uses := standby.uses(1); uses != main.uses(1) {
		t.Errorf("%d uses, the main has %d", uses, main.uses(1))
	}
}

// After each of two restores, another node has uses that this one lacks. They count once, also after the notes of a
// separation have expired. [HA-12]
func TestUsesAfterFork(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000"})
	here, there := b.device(p), b.device(p)
	here.mustCheckIn()
	there.mustCheckIn()
	b.edit(func(c *Core) error { return c.Separate(nil) })
	var files []Uncounted
	for _, uses := range []uint32{200, 100} {
		here.reports(b, 1)
		other, file, device := b.fork(), Uncounted{Fork: b.core.Index()}, *there
		device.reports(other, uses)
		if err := file.AddTail(other.core, slices.Values([][]byte{other.journal[len(other.journal)-1].body})); err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	for round := range 3 {
		for _, file := range files {
			b.bringIn(file)
		}
		if uses := b.uses(1); uses != uint64(302+round) {
			t.Errorf("round %d: %d uses are counted, want %d", round, uses, 302+round)
		}
		b.tick(mergeSeconds * time.Second)
		here.reports(b, 1) // its new rows take those of expired notes
	}
}

// A device's last report was the first one after an earlier separation. Both sides have it in their shared totals, so
// an import after the next separation leaves nothing out for it. [HA-10]
func TestSecondSeparation(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "scan", "Quota", "100000"})
	idle, busy := b.device(p), b.device(p)
	idle.mustCheckIn()
	busy.mustCheckIn()
	b.tick(time.Minute)
	b.edit(func(c *Core) error { return c.Separate(nil) })
	idle.reports(b, 10)
	main, standby := b.fork(), b.fork()
	standby.edit(func(c *Core) error { return c.Separate(nil) })
	busy.reports(main, 100)
	var file Uncounted
	main.edit(func(c *Core) error { file = c.Uncounted(b.now.Unix()); return nil })
	standby.bringIn(file)
	if uses := standby.uses(1); uses != 110 {
		t.Errorf("%d uses are counted, want 110", uses)
	}
}

func TestDamagedTailIsRefused(t *testing.T) { // [HA-10]
	b := newBed(t)
	b.device(b.imported("1", nil)).mustCheckIn()
	for name, damaged := range damagedEntries(b.journal[len(b.journal)-1].body) {
		if err := new(Uncounted).AddTail(b.core, slices.Values([][]byte{damaged})); err == nil {
			t.Errorf("an entry with %s was read", name)
		}
	}
	if err := new(LastChange).UnmarshalText([]byte("00ff")); err == nil {
		t.Error("a last change of 2 bytes was read")
	}
}

func TestExportWithoutATimeCoversTheLateReports(t *testing.T) { // [HA-10]
	b := newBed(t)
	p := b.imported("1", nil)
	b.device(p).mustCheckIn()
	b.tick(LateSeconds*time.Second + aDay)
	b.device(p).mustCheckIn()
	equal(t, "the last changes", len(b.core.Uncounted(0).Last), 1)
}

func TestLastChangesAreMergedOnce(t *testing.T) { // [HA-10]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"Quota", "100000"}))
	d.mustCheckIn()
	b.tick(time.Minute)
	main, standby := b.fork(), b.fork()
	standby.edit(func(c *Core) error { return c.Separate(nil) })
	d.reports(main, 4)
	d.again(standby, d.reports(main, 10))
	file := main.core.Uncounted(b.now.Unix())
	standby.batch(func() {
		standby.core.MergeLast(file.Last, 0)
		standby.core.MergeLast(file.Last, 0) // the import was interrupted, and is repeated
		standby.core.Merge(file.Counts, 0)
	})
	equal(t, "the uses", standby.uses(1), 14)
}
