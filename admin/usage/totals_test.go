package usage

import (
	"testing"

	"muster/engine"
)

func TestTotals(t *testing.T) { // [STAT-1]
	s := busySite(t)
	var all, ofItem Totals
	s.read(func(r *Reader) {
		all = r.Totals(engine.Scope{})
		ofItem = r.Totals(engine.Scope{Item: s.item("L").Ordinal})
	})
	wantPrinted(t, "uses", all.Uses, "[{OCR  20} {QR  15} {(none)  4}]")
	wantPrinted(t, "denials", all.Denials, "[{120 limit exceeded 1}]")
	wantPrinted(t, "denials of the scans", ofItem.Denials, "[]")
	wantEqual(t, "devices and authorizations", [2]uint64{ofItem.Devices, ofItem.Authorizations}, [2]uint64{2, 3})
}
