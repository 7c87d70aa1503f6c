package released

import (
	"strings"
	"testing"

	"muster/internal/chain"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
)

// A hosted buyer whom 1.0.0 has stored leaves the activation server and the host. [SALE-7]
func TestErasureOfAnOlderBuyer(t *testing.T) {
	p, dir := shifted(t), unpack(t, release{version: "1.0.0"}.file("buyer.tar.gz"))
	host := serverOn(dir)
	host.start(t, p)
	staff, _ := startActivation(t, p, dir)
	wantZenobia(t, true, staff, host.port(t))
	p.stderrOf(t, dir, "muster-vendor host add old --host-token-file token --data vendor --address "+host.URL)
	p.must(t, dir, "muster-vendor", "customer", "erase", "Z", "--yes", "--data", "vendor")
	proof.Until(t, "the erasure is finished", func() bool {
		_, answer := staff.get(t, "/api/v1/customers/Z/erasure")
		return strings.Contains(string(answer), `"finished": true`)
	})
	wantZenobia(t, false, staff, host.port(t))
}

func wantZenobia(t *testing.T, want bool, servers ...port) {
	t.Helper()
	for _, s := range servers {
		status, backup := s.get(t, "/api/v1/backup")
		if got := traces.In(t, backup, "zenobia") != nil; got != want || status != 200 {
			t.Errorf("the backup of %s (status %d) names the buyer: %t, want %t", s.url, status, got, want)
		}
		_, audit := s.get(t, "/api/v1/audit/export")
		if _, err := chain.Verify(audit); err != nil {
			t.Error(err)
		}
	}
}
