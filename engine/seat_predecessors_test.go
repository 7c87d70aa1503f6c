package engine

import (
	"testing"
	"time"

	"muster/protocol"
)

// retaken frees a device's seat, and lets the device take it again.
func (b *bed) retaken(d *unit) {
	b.t.Helper()
	b.freeSeatOf(d)
	d.granted(want("DBR"))
}

func TestSuccessorsStayWithinFreeCap(t *testing.T) { // [SEAT-2] [DEV-4]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 2)
	b.retaken(d[0])
	b.retaken(d[1])
	b.wantServed("+-", b.device(p), b.device(p))
	b.wantFreed(1)
}

func TestPredecessorGivesWayOnlyWithinTheActiveTime(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	p, d := b.fullItem([]string{"ChargeWay", "device-daily", "Tolerance", "0", "FreeCap", "1"}, 1)
	b.retaken(d[0])
	for range 2 {
		b.tick(13 * time.Hour)
		d[0].mustCheckIn()
	}
	b.wantServed("-+", b.device(p), d[0])
}

func TestPredecessorDoesNotGiveWayWhileOthersWait(t *testing.T) { // [SEAT-2] [WAIT-1]
	b := newBed(t)
	terms := []string{"ChargeWay", "concurrent-instance", "Quota", "3", "OveruseBudget", "0"}
	p := b.imported("1", terms)
	old := b.device(p)
	old.granted(wantInstances(1))
	b.device(p).granted(wantInstances(2))
	b.freeSeatOf(old)
	old.granted(wantInstances(1))
	b.device(p).queue(wantInstances(2))
	b.device(p).refused(wantInstances(1), protocol.LimitExceeded)
	old.granted(wantInstances(1))
}

func TestPredecessorKeepsABorrowedSeat(t *testing.T) { // [SEAT-2] [BORROW-1]
	b := newBed(t)
	p, d := b.fullItem([]string{"ChargeWay", "server", "Borrow", "14d"}, 1)
	b.retaken(d[0])
	d[0].granted(b.borrowing(want("DBR"), aDay))
	b.wantServed("-+", b.device(p), d[0])
}

func TestPredecessorMakesNoRoomForALoanBeyondTheQuota(t *testing.T) { // [SEAT-2] [BORROW-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "Borrow", "14d"})
	b.device(p).granted(b.borrowing(want("DBR"), aDay))
	old := b.device(p)
	old.granted(want("DBR")) // by the overuse budget
	b.retaken(old)
	b.device(p).refused(b.borrowing(want("DBR"), aDay), protocol.LimitExceeded)
}

func TestHolderIsNoSuccessor(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "3", "OveruseBudget", "0"})
	old, growing := b.device(p), b.device(p)
	old.granted(wantInstances(2))
	growing.granted(wantInstances(1))
	b.freeSeatOf(old)
	old.granted(wantInstances(2))
	growing.refused(wantInstances(2), protocol.LimitExceeded)
}

func TestDeviceThatReturnedItsSeatIsNoPredecessor(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	p, d := b.fullItem([]string{"ChargeWay", "device-yearly", "Tolerance", "0", "FreeCap", "5"}, 1)
	b.retaken(d[0])
	d[0].release()
	b.wantServed("+-+", d[0], b.device(p), d[0])
}
