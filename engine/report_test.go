package engine

import (
	"testing"
	"time"

	"muster/protocol"
)

func TestReceiptNamesWhatWasCounted(t *testing.T) { // [LEDG-4]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	r := d.reportRequest(7)
	r.Kind = protocol.KindReportReceipt
	a := d.send(r)
	if a.Kind != protocol.KindReceipt || len(a.Receipt) == 0 {
		t.Errorf("got type %d with a receipt of %d bytes, want a receipt", a.Kind, len(a.Receipt))
	}
	equal(t, "the uses", b.uses(1), 7)
}

func TestOnlyMeteredItemsHaveRemainingUses(t *testing.T) { // [VAL-1]
	for way, want := range map[string]uint64{"scan": 93, "device-yearly": 0} {
		b := newBed(t)
		d := b.device(b.imported("1", []string{"ChargeWay", way}))
		d.mustCheckIn()
		r := d.reportRequest(7)
		r.Terms = protocol.TermRemaining
		if a := d.send(r); a.HasRemaining != (want > 0) || a.Remaining != want {
			t.Errorf("%s: got %v and %d remaining, want %d", way, a.HasRemaining, a.Remaining, want)
		}
	}
}

func TestReportWithoutAnItemIsRefused(t *testing.T) { // [CLI-3]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	second := d.in(d.p)
	second.mustCheckIn() // its row has an empty place
	second.item = 0
	equal(t, "the code", second.send(second.reportRequest(1)).Code, protocol.InvalidItem)
}

func TestReportWithANewKeyCountsInTheGrantedProject(t *testing.T) { // [CLI-3]
	b := newBed(t)
	office := b.imported("1", nil)
	d := b.device(office)
	d.mustCheckIn()
	d.p = b.second(office)
	d.report(5)
	equal(t, "the uses of the office", b.core.Totals(Scope{Project: office.Ordinal}).Uses[0], 5)
}

func TestReportRefreshesTheSeatInAnotherProject(t *testing.T) { // [DEV-1] [SEAT-6]
	b := newBed(t)
	office, d := b.fullItem([]string{"ChargeWay", "device-daily"}, 1)
	d[0].in(b.second(office)).mustCheckIn() // the seat moves
	for range 3 {
		b.tick(20 * time.Hour)
		d[0].report(1)
	}
	b.wantHeld(0, 1)
}

func TestReportsOfABlockedDeviceKeepNoSeat(t *testing.T) { // [DEV-5]
	b := newBed(t)
	p, d := b.fullItem([]string{"ChargeWay", "device-daily"}, 1)
	second := d[0].in(p)
	second.mustCheckIn()
	b.block(d[0])
	for range 2 {
		b.tick(13 * time.Hour)
		second.reportBlocked(1)
	}
	equal(t, "the held seats", b.held(1), 0)
}
