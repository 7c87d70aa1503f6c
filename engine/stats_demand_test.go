package engine

import (
	"slices"
	"testing"
	"time"

	"muster/protocol"
)

// demand is the peak of the current hour.
func (b *bed) demand(item uint32) uint64 { return b.core.notedPart(item, Hour) }

func TestRefusedDeviceAsksOnlyForItsFurtherInstances(t *testing.T) { // [STAT-7]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "4", "OveruseBudget", "0"})
	d := b.device(p)
	d.granted(wantInstances(2))
	b.device(p).granted(wantInstances(2))
	d.refused(wantInstances(3), protocol.LimitExceeded)
	equal(t, "the demand", b.demand(1), 5)
}

func TestRefusedFloatingDeviceCountsForMinutes(t *testing.T) { // [STAT-7]
	b := newBed(t)
	p, d := b.fullItem(floatingSeats, 1)
	b.device(p).refused(want("DBR"), protocol.LimitExceeded)
	equal(t, "the demand", b.demand(1), 2)
	b.tick(time.Hour)
	d[0].mustCheckIn()
	equal(t, "the demand an hour later", b.demand(1), 1)
}

func TestGrantForAnotherProductEndsNoDemand(t *testing.T) { // [STAT-7]
	b := newBed(t)
	p := b.imported("1", slices.Concat(nodeLocked, []string{"Quota", "1"}), []string{"Product", "DCV"})
	holder, refused := b.device(p), b.device(p)
	b.wantServed("+-", holder, refused)
	refused.granted(want("DCV"))
	b.wantServed("-", b.device(p))
	equal(t, "the demand", b.demand(1), 3)
}

func TestScansHaveNoDemand(t *testing.T) { // [STAT-7]
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "10"}, []string{"Quota", "10"})
	d := b.device(p)
	d.mustCheckIn()
	d.report(20)
	d.mustCheckIn()
	d.report(20)
	d.refused(want("DBR"), protocol.LimitExceeded)
	b.wantDaily("demand", Scope{Item: 1}, Demand, []int{0}, 0)
}
