package engine

import (
	"testing"

	"muster/protocol"
)

var withCeiling = []string{"Quota", "100000", "SlotCeiling", "100", "Modules", "1D, QR"}

func (b *bed) settle(accept bool) {
	b.t.Helper()
	b.edit(func(c *Core) error {
		_, err := c.SettleDisputed(1, accept)
		return err
	})
}

func TestDecidedDisputesAreNoLongerListed(t *testing.T) { // [SCAN-3]
	b := newBed(t)
	d := b.device(b.imported("1", withCeiling))
	d.mustCheckIn()
	d.report(130)
	b.settle(false)
	equal(t, "the uses after a rejection", b.uses(1), 100)
	b.tick(aDay)
	d.report(105)
	if got := b.core.DisputedReports(1, 1); len(got) != 1 || got[0].Count != 5 {
		t.Errorf("got %+v, want only the 5 undecided uses", got)
	}
	b.settle(true)
	equal(t, "the uses after an acceptance", b.uses(1), 205)
	b.wantDaily("uses", Scope{Item: 1}, Uses, []int{-1, 0}, 100, 105)
	equal(t, "the disputes", b.core.Disputes(Scope{Item: 1}), Disputes{Accepted: 5, Rejected: 30})
}

func TestDisputeOfSeveralModulesNamesNone(t *testing.T) { // [SCAN-3]
	b := newBed(t)
	d := b.device(b.imported("1", withCeiling))
	d.mustCheckIn()
	r := d.reportRequest(110)
	r.Lines[0].Module = 1
	r.Lines = append(r.Lines, protocol.Line{Slot: b.slot(), Module: 2, Count: 20})
	d.send(r)
	if got := b.core.DisputedReports(1, 1); len(got) != 1 || got[0].Count != 30 || got[0].Module != 0 {
		t.Errorf("got %+v, want 30 uses without a module", got)
	}
}
