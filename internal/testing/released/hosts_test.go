package released

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// Today's activation server delivers a sale to a host of the last release. A sale with a term that the host does
// not know waits, and holds up no other. [HOST-1] [FILE-7]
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
	const order = `{"customer": {"name": "Buyer"}, "hosted": true, "license": "%d", "lastDay": "never", "terms": {%s},
		"items": [{"ItemId": "a", "Product": "reader", "ChargeWay": "scan", "Quota": 5}]}`
	shop.must(t, "POST", "entitlements", fmt.Sprintf(order, 76, `"UpdatesUntil": "2030-12-31"`), nil)
	proof.Until(t, "the sale with a newer term names it", func() bool {
		var sale struct{ Hosting struct{ Error string } }
		shop.must(t, "GET", "entitlements/76", "", &sale)
		return strings.Contains(sale.Hosting.Error, "Undated")
	})
	shop.must(t, "POST", "entitlements", fmt.Sprintf(order, 77, ""), nil)
	proof.Until(t, "the host has the sale", func() bool {
		status, _ := host.port(t).get(t, "/api/v1/items/77/a")
		return status == 200
	})
}
