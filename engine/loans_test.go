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
