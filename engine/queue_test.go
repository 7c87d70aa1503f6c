package engine

import (
	"testing"
	"time"

	"muster/protocol"
)

func TestQueueIsBounded(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"})
	b.device(p).mustCheckIn()
	in := want("DBR")
	in.Wait = 60
	for position := uint32(1); position <= QueueMax; position++ {
		if a := b.device(p).checkIn(in); a.QueuePosition != position {
			t.Fatalf("waiter %d has position %d, code %v", position, a.QueuePosition, a.Code)
		}
	}
	if a := b.device(p).checkIn(in); a.Code != protocol.LimitExceeded || a.QueuePosition != 0 || b.core.QueueLength(1) != QueueMax {
		t.Errorf("one more is answered %v, position %d, of %d", a.Code, a.QueuePosition, b.core.QueueLength(1))
	}
}

// queue checks in, and demands a place in the queue.
func (d *unit) queue(in *protocol.CheckIn) protocol.Answer {
	d.b.t.Helper()
	in.Wait = 3600
	a := d.checkIn(in)
	if a.QueuePosition == 0 {
		d.b.t.Fatalf("check-in answered type %d code %v, want a place in the queue", a.Kind, a.Code)
	}
	return a
}

// position asks with the place of an earlier answer. 0 tells the device to check in.
func (d *unit) position(queued protocol.Answer) uint32 {
	return d.send(protocol.Request{Kind: protocol.KindWait, UUID: d.uuid, Position: queued.Place}).QueuePosition
}

func TestWaiterIsToldWhichItemItWaitsFor(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p := b.imported("1",
		[]string{"ChargeWay", "concurrent-instance", "Quota", "1", "OveruseBudget", "0", "Expiry", "2027-06-30"},
		[]string{"ChargeWay", "concurrent-instance", "Quota", "2", "OveruseBudget", "0"})
	b.device(p).granted(wantInstances(2))
	a := b.device(p).queue(wantInstances(2)) // more than the first item has at all
	equal(t, "the code", a.Code, protocol.LimitExceeded)
	equal(t, "the item", string(a.ItemName), "1/i2")
}

func TestWaiterLeavesTheQueueOfAnExpiredItem(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p := b.imported("1",
		[]string{"ChargeWay", "server", "Quota", "1", "Expiry", "2026-11-23T12:01:10Z", "Grace", "0s"},
		[]string{"ChargeWay", "server", "Quota", "1"})
	b.wantServed("++", b.device(p), b.device(p))
	waiter := b.device(p)
	queued := waiter.queue(want("DBR"))
	equal(t, "the position before the expiry", waiter.position(queued), 1)
	b.tick(10 * time.Second)
	equal(t, "the position after the expiry", waiter.position(queued), 0)

	queued = waiter.queue(want("DBR"))
	equal(t, "the waiters for the expired item", b.core.QueueLength(1), 0)
	equal(t, "the waiters for the other item", b.core.QueueLength(2), 1)
	equal(t, "the position after the check-in", waiter.position(queued), 1)
}

func TestWaiterKeepsItsPlaceWhileNoSeatIsFree(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p, holders := b.fullItem(serverSeats, 1)
	first, second := b.device(p), b.device(p)
	firstPlace, secondPlace := first.queue(want("DBR")), second.queue(want("DBR"))
	equal(t, "the first position", first.position(firstPlace), 1)
	equal(t, "the second position", second.position(secondPlace), 2)

	holders[0].release()
	equal(t, "the first position with a free seat", first.position(firstPlace), 0)
	b.wantServed("-+", b.device(p), first)
}

func TestHolderWaitsOnlyForItsFurtherInstances(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "6", "OveruseBudget", "0"})
	growing, leaving := b.device(p), b.device(p)
	growing.granted(wantInstances(3))
	leaving.granted(wantInstances(3))
	growing.queue(wantInstances(4))
	leaving.release()
	b.tick(time.Second)
	b.device(p).granted(wantInstances(2))
	b.device(p).refused(wantInstances(1), protocol.LimitExceeded)
	growing.granted(wantInstances(4))
}

func TestWaiterForTwoItemsKeepsOneSeat(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	one := []string{"ChargeWay", "server", "Quota", "1"}
	p := b.imported("1", one, one)
	holders, waiter := []*unit{b.device(p), b.device(p)}, b.device(p)
	b.wantServed("++", holders...)
	waiter.queue(want("DBR"))
	holders[0].release()
	holders[1].release()
	b.wantServed("+-+", b.device(p), b.device(p), waiter)
}

func TestQueueOutlastsARestart(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	p, holders := b.fullItem(serverSeats, 1)
	waiter := b.device(p)
	again := want("DBR")
	again.Place = waiter.queue(want("DBR")).Place
	b.recover()
	holders[0].release()
	b.wantServed("-", b.device(p)) // the seat is kept until the waiter has shown its place
	again.Wait = 60
	waiter.checkIn(again)
	waiter.granted(again)
}

func TestWaiterCountsInFullAfterItsSeatHasEnded(t *testing.T) { // [WAIT-1] [STAT-7]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "4", "OveruseBudget", "0"})
	growing := b.device(p)
	growing.granted(wantInstances(1))
	b.device(p).granted(wantInstances(3))
	queued := growing.queue(wantInstances(3))
	equal(t, "the seats that are wanted", b.core.queues.of(1).wanted, 2)
	growing.release()
	growing.position(queued)
	equal(t, "the seats that are wanted after the release", b.core.queues.of(1).wanted, 3)
}
