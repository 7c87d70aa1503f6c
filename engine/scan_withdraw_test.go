package engine

import (
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// A report of many slots is rejected whole, also where something else was disputed before.
func TestWithdrawsManySlots(t *testing.T) {
	b := newBed(t)
	b.edit(func(c *Core) error { c.NoteStart(1); return nil })
	d := b.device(b.imported("1", []string{"Quota", "100000", "SlotCeiling", "100"}))
	d.mustCheckIn()
	d.report(101) // one is disputed
	b.tick(5 * time.Hour)
	r := d.reportRequest(90)
	for i := range uint32(9) {
		r.Lines = append(r.Lines, protocol.Line{Slot: r.Lines[0].Slot - i - 1, Count: 90})
	}
	if a := d.send(r); a.Kind != protocol.KindAccepted {
		t.Fatal(a)
	}
	b.edit(func(c *Core) error {
		_, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix() - 100, To: b.now.Unix() + 100})
		return err
	})
	if n := b.item(1).Usage.Withdrawn.Load(); n != 900 {
		t.Errorf("%d uses are rejected, want 900", n)
	}
}

// A report that took much of a quota can be rejected however many others have followed on its day, also after a
// restart. [SCAN-3]
func TestWithdrawsAfterManyOthers(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "50000"})
	absurd, honest := b.device(p), b.device(p)
	absurd.mustCheckIn()
	honest.mustCheckIn()
	absurd.report(6000)
	for range 2 {
		for range 3 * ringRecords / 2 {
			b.tick(time.Second)
			honest.report(1)
		}
		b.core.records.indexDetails()
	}
	b.edit(func(c *Core) error {
		_, err := c.Withdraw(Withdrawal{UUID: absurd.uuid, From: b.now.Unix() - 7200, To: b.now.Unix() + 100})
		return err
	})
	if n := b.item(1).Usage.Withdrawn.Load(); n != 6000 {
		t.Errorf("%d uses are rejected, want 6000", n)
	}
	if list := b.core.Records(ReportRecords, 1, b.core.day()); len(list) != ringRecords || list[0].Time != b.now.Unix() {
		t.Errorf("%d records, the newest of %d, want %d and %d", len(list), list[0].Time, ringRecords, b.now.Unix())
	}
}

func TestRejectionWithoutReportsSaysWhatStaysCharged(t *testing.T) { // [SCAN-3]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	d.report(7)
	b.tick(time.Hour)
	b.wantRefusal("7 uses of the device stay charged", func(c *Core) error {
		_, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix() - 60, To: b.now.Unix()})
		return err
	})
}

func TestUpgradedClusterRejectsAReportOfManySlots(t *testing.T) { // [SCAN-3] [HA-7]
	b := newBed(t)
	b.core.InEpoch(Epoch{})
	b.core.Agree(catalog.OwnLevel, b.now.Unix())
	d := b.device(b.imported("1", withCeiling))
	d.mustCheckIn()
	d.report(101)
	b.tick(time.Hour)
	r := d.reportRequest(90)
	r.Lines = append(r.Lines, protocol.Line{Slot: b.slot() - 1, Count: 90})
	d.send(r)
	b.edit(func(c *Core) error {
		_, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix(), To: b.now.Unix() + 1})
		return err
	})
	equal(t, "the rejected uses", b.item(1).Usage.Withdrawn.Load(), 180)
}
