package released

import (
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
)

// Today's activation server delivers a sale to a host of the last release. [HOST-1]
func TestHostOfLastRelease(t *testing.T) {
	proof.Long(t)
	older := lastPrograms(t)
	host, dir := scanServer(t, older), t.TempDir()
	token := older.must(t, dir, "muster", "token", "create", "--name", "v", "--scope", "write", "--data", host.DataDir())
	write(t, filepath.Join(dir, "token"), []byte(token))
	staff, _ := startActivation(t, todays(t), dir)
	todays(t).stderrOf(t, dir, "muster-vendor host add old --host-token-file token --data vendor --address "+host.URL)
	shop := staff.asMachine(t)
	shop.must(t, "PUT", "products/reader", "{}", nil)
	shop.must(t, "POST", "entitlements", `{"customer": {"name": "Buyer"}, "hosted": true, "license": "77",
				"lastDay": "never", "items": [{"ItemId": "a", "Product": "reader", "ChargeWay": "scan", "Quota": 5}]}`, nil)
	proof.Until(t, "the host has the sale", func() bool {
		status, _ := host.port(t).get(t, "/api/v1/items/77/a")
		return status == 200
	})
}
