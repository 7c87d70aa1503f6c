package engine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

const aDay = 24 * time.Hour

// usesIn adds up an item's uses in the interval of a moment.
func (b *bed) usesIn(item uint32, g Grain, at time.Time) (n uint64) {
	for _, line := range b.core.Series(Scope{Item: item}, Uses, g, g.At(at.Unix()), g.At(at.Unix())) {
		n += line.Values[0]
	}
	return n
}

func (b *bed) inUse(limit string) uint64 {
	all := b.core.Limits()
	return all[slices.IndexFunc(all, func(l Limit) bool { return l.Name == limit })].Used
}

// worker is a new device with a grant.
func (b *bed) worker(p *catalog.Project) *unit {
	b.t.Helper()
	d := b.device(p)
	if a := d.checkIn(withAllTerms()); a.Kind != protocol.KindGranted {
		b.t.Fatalf("a check-in is answered %d %v", a.Kind, a.Code)
	}
	return d
}

func withAllTerms() *protocol.CheckIn {
	in := want("DBR")
	in.Terms = protocol.TermExtended
	return in
}

// useAt reports one use for each of some moments.
func (d *unit) useAt(moments ...time.Time) {
	d.b.t.Helper()
	r := d.reportRequest(0)
	r.Lines = nil
	for _, at := range moments {
		r.Lines = append(r.Lines, protocol.Line{Slot: Slot.At(at.Unix()), Count: 1})
	}
	if a := d.send(r); a.Kind != protocol.KindAccepted {
		d.b.t.Fatalf("a report is answered %+v", a)
	}
	d.seq++
}

var endless = []string{"Quota", "1000000", "Expiry", "2099-12-31"}

// [SOLD-5]
func TestFullCountersEnforce(t *testing.T) {
	b := newBed(t)
	b.limit(Config{CountersMax: 1})
	monthly := b.worker(b.imported("1", []string{"Every", "month", "Tolerance", "0"}))
	monthly.report(100)
	floating, three := b.imported("2", []string{"ChargeWay", "concurrent-device", "Quota", "1"}), uint64(3)
	b.edit(func(c *Core) error {
		_, err := c.EditProject(floating.ID, catalog.ProjectEdit{NewDevicesMax: &three})
		return err
	})
	b.worker(floating).report(1)
	b.worker(floating).report(1)
	late := b.worker(floating)
	if a := b.device(floating).checkIn(want("DBR")); a.Kind != protocol.KindBusy {
		t.Errorf("the fourth new device is answered %d", a.Kind)
	}
	b.tick(6 * aDay)
	late.report(1)
	b.recover()
	monthly.refused(withAllTerms(), protocol.LimitExceeded)
	late.useAt(start)
	if got := b.item(2).Usage.Overuse.Load(); got != 2 {
		t.Errorf("three devices on one seat drew %d of overuse, want 2", got)
	}
}

// The finest history goes first, the table stays at its limit, and every value is right or not known. [SOLD-5]
func TestHistoryIsGivenUpInOrder(t *testing.T) {
	for _, c := range []struct {
		limit uint32
		short []Grain
	}{{1000, nil}, {760, []Grain{Slot}}, {500, []Grain{Slot, Hour}}, {370, []Grain{Slot, Hour, Day}}} {
		b := newBed(t)
		b.limit(Config{CountersMax: c.limit + 2*1000/counterValues})
		d := b.worker(b.imported("1", endless))
		for range 1000 {
			b.tick(aDay)
			d.report(1)
		}
		b.recover()
		var short []Grain
		for g, usual := range []time.Duration{35, 400, 1000} {
			for back := range usual {
				at, g := b.now.Add(-back*aDay), Grain(g)
				if !b.core.History().Known(Uses, g, g.At(at.Unix())) {
					short = append(short, g)
				} else if got := b.usesIn(1, g, at); got != 1 {
					t.Fatalf("limit %d: grain %d has %d uses at %v, want 1", c.limit, g, got, at)
				}
			}
		}
		if short = slices.Compact(short); !slices.Equal(short, c.short) {
			t.Errorf("limit %d: grains %v are shortened, want %v", c.limit, short, c.short)
		}
		if rows := b.core.counterTable.Rows(); rows > b.limits.CountersMax {
			t.Errorf("%d rows, want at most %d", rows, b.limits.CountersMax)
		}
	}
}

func TestOldPeriodIsKept(t *testing.T) {
	b := newBed(t)
	b.limit(Config{CountersMax: 1})
	d := b.worker(b.imported("1", []string{"Every", "month", "Expiry", "2026-11-30", "Grace", "1000d"}))
	d.report(200)
	b.tick(900 * aDay)
	other := b.worker(b.imported("2", endless))
	for range 10 {
		b.tick(7 * aDay)
		other.report(1)
	}
	b.recover()
	d.refused(withAllTerms(), protocol.LimitExceeded)
}

// A late line must not count in a row that went to another key: in the same report, or in a replay.
func TestLateLineOfRowThatIsGivenUp(t *testing.T) {
	b := newBed(t)
	b.limit(Config{CountersMax: 1})
	d := b.worker(b.imported("1", endless))
	d.report(1)
	b.tick(3 * aDay)
	d.useAt(start, b.now)
	d.useAt(start)
	for range 2 {
		if now, then := b.usesIn(1, Slot, b.now), b.usesIn(1, Day, start); now != 1 || then != 3 {
			t.Errorf("%d uses in this slot and %d on the first day, want 1 and 3", now, then)
		}
		b.recover()
	}
}

func TestWrongClockShortensHistory(t *testing.T) {
	b := newBed(t)
	d := b.worker(b.imported("1", endless))
	d.report(1)
	for range 2 {
		b.tick(50 * aDay)
		d.report(1)
	}
	b.now = start.Add(time.Hour)
	b.edit(func(c *Core) error { return c.SetBack(b.now.UnixNano()) })
	h := b.core.History()
	if h.Known(Uses, Slot, Slot.At(start.Unix())) || !h.Known(Uses, Slot, Slot.At(b.now.Unix()+3600)) {
		t.Errorf("gaps %v, want one that ends now", h.Gaps(Uses, Slot, 0, 1<<30))
	}
}

// [SOLD-5]
func TestDenialsOutlastOtherRecords(t *testing.T) {
	b := newBed(t)
	b.limit(Config{RecordsMax: 5})
	d, first := b.worker(b.imported("1", endless)), Day.At(start.Unix())
	d.checkIn(want("other"))
	for range 10 {
		b.tick(aDay)
		d.report(1)
	}
	b.recover()
	h, denials := b.core.History(), b.core.Records(DenialRecords, d.p.Ordinal, first)
	if len(denials) != 1 || h.RecordsFrom(DenialRecords) > first {
		t.Errorf("%d denials on the first day, complete from %d", len(denials), h.RecordsFrom(DenialRecords))
	}
	if from := h.RecordsFrom(ReportRecords) - first; from != 7 || b.inUse("records") != 5 {
		t.Errorf("reports from day %d in %d pages, want 7 and 5", from, b.inUse("records"))
	}
	b.tick(401 * aDay)
	if b.inUse("records") != 0 || b.inUse("counters") > uint64(b.core.counterTable.Rows())-20 {
		t.Errorf("rows whose time is over count as used: %v", b.core.Limits())
	}
}

func TestRowsOfSlotsAreReused(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1"})
	var devices []*unit
	for day := range 200 {
		devices = append(devices, b.worker(p))
		devices[day].report(1)
		if day >= 30 {
			devices[day-30].useAt(b.now.Add(-30 * aDay)) // the same slot again
		}
		b.tick(aDay)
	}
	if rows, overuse := b.core.slotTable.Rows(), b.item(1).Usage.Overuse.Load(); rows != 31 || overuse != 0 {
		t.Errorf("%d rows and %d of overuse, want 31 and 0", rows, overuse)
	}
}

func TestFullTableOfRecordsKeepsToday(t *testing.T) { // [SOLD-5]
	b := newBed(t)
	b.limit(Config{RecordsMax: 3})
	d, first := b.worker(b.imported("1", endless)), Day.At(start.Unix())
	for range 4 {
		d.checkIn(want("other"))
		d.report(1)
		b.tick(aDay)
	}
	d.mustCheckIn()
	d.report(1)
	d.checkIn(want("other"))
	for kind := range recordKinds {
		equal(t, fmt.Sprint("today's records of kind ", kind), len(b.core.Records(kind, d.p.Ordinal, first+4)), 1)
		equal(t, fmt.Sprint("yesterday's records of kind ", kind), len(b.core.Records(kind, d.p.Ordinal, first+3)), 0)
	}
}
