package engine

import (
	"testing"

	"muster/protocol"
)

// TestUsedUpIsTold: a report gets the flag as soon as a new device would be refused, also when it is sent again
// or asks for a receipt. [SCAN-2]
func TestUsedUpIsTold(t *testing.T) {
	for name, terms := range map[string][]string{"plain": nil, "credit": {"Credit", "6"}} {
		b := newBed(t)
		p := b.imported("1", append([]string{"ChargeWay", "page", "Quota", "10", "Tolerance", "0"}, terms...))
		d := b.device(p)
		d.mustCheckIn()
		for _, step := range []struct {
			kind  uint8
			count uint32
			want  protocol.ReportFlags
		}{
			{protocol.KindReport, 6, 0},
			{protocol.KindReport, 3, 0}, // with a credit, the last one is set aside for this device
			{protocol.KindReport, 1, protocol.QuotaUsedUp},
			{protocol.KindReportReceipt, 1, protocol.QuotaUsedUp},
		} {
			r := d.reportRequest(step.count)
			r.Kind = step.kind
			if first, again := d.send(r), d.send(r); first.Flags != step.want || again.Flags != step.want {
				t.Errorf("%s, at %d uses: flags %d and %d, want %d",
					name, b.uses(1), first.Flags, again.Flags, step.want)
			}
			d.seq++
		}
		b.device(p).refused(want("DBR"), protocol.LimitExceeded)
	}
}
