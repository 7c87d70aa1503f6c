package engine

import (
	"slices"
	"testing"

	"muster/engine/catalog"
	"muster/protocol"
)

func TestRevisionRecallsAStreamOnce(t *testing.T) { // [SOLD-4]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	b.revise([]string{"Quota", "200"})
	equal(t, "the answer to the next report", d.send(d.reportRequest(1)).Kind, protocol.KindNoStream)

	checkedIn := b.device(d.p)
	checkedIn.mustCheckIn()
	checkedIn.report(1)
}

func TestRevisionRecallsNoStreamThatWouldBeRefused(t *testing.T) { // [SOLD-4]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	d.report(50)
	b.revise([]string{"Quota", "10"}, []string{"Product", "DCV"})
	d.report(1)

	moved := b.device(b.second(d.p))
	b.revise(nil)
	moved.mustCheckIn()
	b.revise([]string{"Quota", "200"}, []string{"Quota", "200"})
	b.editProject(moved.p, catalog.ProjectEdit{Items: []uint32{2}})
	moved.report(1)
}

func TestRefusalEndsGrantsThatARevisionNoLongerPermits(t *testing.T) { // [SOLD-4]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	b.revise([]string{"Edition", "server"})
	got := d.checkIn(wantWith(protocol.TermReasons)).Ended
	if want := []protocol.EndedGrant{{Item: 1, Revision: 2}}; !slices.Equal(got, want) {
		t.Errorf("got the ended grants %v, want %v", got, want)
	}
}

func TestRevocationIsNotToldToADeviceThatHasLeft(t *testing.T) { // [SOLD-4] [DEV-6]
	b := newBed(t)
	_, d := b.fullItem([]string{"ChargeWay", "device-yearly", "FreeCap", "0"}, 1)
	d[0].release() // the seat stays taken
	b.revise([]string{"ItemId", "other", "Product", "DCV"})
	d[0].report(1)
}
