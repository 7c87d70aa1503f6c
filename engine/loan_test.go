package engine

import (
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

// When the clock is set back, seats end earlier with it. A borrowed grant and a device license do not, so their seats stay.
func TestLoansOutlastAClockSetBack(t *testing.T) { // [BORROW-1] [ALONE-4]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "2", "Borrow", "14d"})
	until := b.now.Add(72 * time.Hour)
	in := want("DBR")
	in.BorrowUntil = uint64(until.Unix())
	if a := b.device(p).checkIn(in); a.Kind != protocol.KindGranted {
		t.Fatalf("answered %v", a.Code)
	}
	b.edit(func(c *Core) error {
		_, err := c.IssueDeviceLicense(DeviceLicense{Code: license.DeviceCode{Client: license.UUID{7}}, Project: p.Ordinal, Item: 1, Until: until.Unix()})
		return err
	})
	b.setBack(48 * time.Hour)
	b.recover()
	b.tick(until.Sub(b.now) - time.Second)
	b.device(p).refused(want("DBR"), protocol.LimitExceeded)
	b.tick(time.Second)
	if b.held(1) != 0 {
		t.Errorf("%d seats are held after their day", b.held(1))
	}
}

func TestBorrowedInstancesDoNotShrink(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "5", "Borrow", "14d"}))
	d.granted(b.borrowing(wantInstances(3), aDay))
	d.granted(wantInstances(1))
	equal(t, "the held seats, since the borrowed grant is still valid", b.held(1), 3)
}

func TestShortLoanCoversTheEarlierGrant(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "server", "Borrow", "14d"}))
	ordinary := d.grantOf(d.granted(wantWith(protocol.TermExtended)))
	g := d.grantOf(d.granted(b.borrowing(want("DBR"), time.Minute)))
	equal(t, "the end of the borrowed grant", g.ActiveUntil, ordinary.ActiveUntil)
	equal(t, "its flag", g.Flags&license.GrantBorrowed, license.GrantBorrowed)
}

func TestLoanIsNotTradedForAShorterOne(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	seats := []string{"ChargeWay", "server", "Borrow", "14d"}
	d := b.device(b.imported("1", seats))
	d.granted(b.borrowing(want("DBR"), 10*aDay))
	b.revise([]string{"ChargeWay", "server"}, seats) // the first item can no longer be borrowed
	equal(t, "the answer", d.checkIn(b.borrowing(want("DBR"), aDay)).Kind, protocol.KindRefused)
	equal(t, "the seats of the second item", b.held(2), 0)
}

func TestBorrowedSeatCountsInEverySlot(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Borrow", "14d"})
	b.device(p).granted(b.borrowing(want("DBR"), aDay))
	for range 3 {
		b.tick(protocol.SlotSeconds * time.Second)
		equal(t, "the seats in use", b.slotUse(1, b.slot()), 1)
	}
}

func TestBorrowedSeatMovesOnlyWhereItCouldBeBorrowed(t *testing.T) { // [SEAT-6] [BORROW-1]
	b := newBed(t)
	office := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "5", "Borrow", "14d"})
	lab, d := b.second(office), b.device(office)
	b.capAt(lab, 2)
	d.granted(b.borrowing(wantInstances(3), aDay))
	d.in(lab).granted(wantInstances(1))
	b.wantHeld(3, 0)
}

func TestBorrowedSeatCanBeFreedAfterItsDeviceLicense(t *testing.T) { // [BORROW-1] [ALONE-4]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "server", "Borrow", "14d"}))
	d.granted(b.borrowing(want("DBR"), 3*aDay))
	b.issue(DeviceLicense{Code: license.DeviceCode{Client: d.uuid}, Until: b.now.Add(aDay).Unix()})
	b.wantRefusal("has a device license", func(c *Core) error { return c.FreeSeat(d.uuid, 1) })
	b.tick(2 * aDay)
	b.freeSeatOf(d)
	equal(t, "the held seats", b.held(1), 0)
}

func TestBorrowingKeepsTheMachineOfADeviceLicense(t *testing.T) { // [ALONE-4]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"ChargeWay", "server", "Borrow", "14d"}))
	d.granted(want("DBR"))
	code := license.DeviceCode{Client: d.uuid, Machine: wantOn(1).Machine}
	b.issue(DeviceLicense{Code: code})
	d.granted(b.borrowing(want("DBR"), aDay))
	equal(t, "the machine of a renewal", b.issue(DeviceLicense{Code: code}).Code.Machine, code.Machine)

	b.tick(2 * aDay)
	equal(t, "the end of the loan after its day", d.view().Seats[0].Borrowed, 0)
}

func TestLoansMoveWithinTheQuota(t *testing.T) { // [SEAT-6] [BORROW-1]
	b := newBed(t)
	office := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "2", "Borrow", "14d"})
	lab, d := b.second(office), b.device(office)
	d.granted(b.borrowing(want("DBR"), aDay))
	b.device(lab).granted(b.borrowing(want("DBR"), aDay))
	third := b.second(office)
	b.reserve(third, 1)
	d.in(lab).granted(want("DBR")) // the overuse budget has room, but loans get nothing of it
	b.wantHeld(1, 1)
}

func TestTolerancePermitsNoFloatingLoan(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "Tolerance", "100", "Borrow", "14d"})
	b.device(p).granted(b.borrowing(want("DBR"), aDay))
	b.device(p).refused(b.borrowing(want("DBR"), aDay), protocol.LimitExceeded)
}
