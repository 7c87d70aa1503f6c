package license

import "testing"

// [PER-1]
func TestQuotaWithoutEveryNeverStartsAgain(t *testing.T) {
	it := itemWith(t, "scan")
	at := dayOf(t, "2026-06-01")
	for _, got := range []QuotaPeriod{it.PeriodAt(at), it.Every.PeriodAt(it.Start, at)} {
		if got != (QuotaPeriod{}) {
			t.Errorf("got the period %v, want the item's whole life", got)
		}
	}
	if got := it.Every.String(); got != "" {
		t.Errorf("the period is called %q, want no name", got)
	}
}
