package released

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

const yearlySeats = `{"ItemId": "seats", "Product": "reader", "ChargeWay": "device-yearly", "Quota": 30}`

// shopTemplates are what a vendor's script stores at each deployment.
var shopTemplates = map[string]string{
	"seats": `{"days": 365, "items": [` + yearlySeats + `]}`,
	"trial": `{"days": 30, "trial": true, "items": [` + strings.Replace(yearlySeats, "30", "3", 1) + `]}`,
}

// shopOrders are the fields in which the vendor's orders differ.
var shopOrders = []string{
	`"template": "seats"`,
	`"template": "seats", "terms": {"Quota": 500}`,
	`"template": "seats", "terms": {"OfflineFor": "3d", "FreeCap": 5}`,
	`"template": "seats", "terms": {"Deployment": "browser"}`,
	`"template": "seats", "items": [{"ItemId": "scans", "Product": "reader", "ChargeWay": "scan", "Quota": 9}]`,
	`"template": "trial"`,
}

// shop is an activation server as the vendor's scripts use it.
type shop struct{ apiCaller }

// withShop runs steps while an activation server serves a directory.
func withShop(t *testing.T, p programs, dir string, steps func(*testing.T, shop)) {
	t.Helper()
	t.Run("serving", func(t *testing.T) { // the server ends with it
		staff, _ := startActivation(t, p, dir)
		steps(t, shop{staff.asMachine(t)})
	})
}

func (s shop) deploy(t *testing.T) {
	t.Helper()
	s.must(t, "PUT", "products/reader", "{}", nil)
	for name, template := range shopTemplates {
		s.must(t, "PUT", "templates/"+name, template, nil)
	}
}

// sell returns the terms that orders get, a line for each.
func (s shop) sell(t *testing.T, orders ...string) (terms string) {
	t.Helper()
	const common = `{"customer": {"name": "Customer"}, "firstDay": "%[1]s-01-01", "lastDay": "%[1]s-01-20", %[2]s}`
	for _, order := range orders {
		var sold struct{ Items []map[string]string }
		s.must(t, "POST", "entitlements", fmt.Sprintf(common, salesYear, order), &sold)
		terms += fmt.Sprintln(sold.Items)
	}
	return terms
}

func (s shop) checkBound(t *testing.T, order string, want bool) {
	t.Helper()
	if got := s.sell(t, order); strings.Contains(got, "Machine:bound") != want {
		t.Errorf("the order %s gets %swant bound to machines: %v", order, got, want)
	}
}

// checkTemplates wants stored templates to sell the recorded terms, also after the next deployment.
func (s shop) checkTemplates(t *testing.T, r release, want string) {
	t.Helper()
	for _, after := range []string{"the upgrade", "a deployment"} {
		if got := s.sell(t, shopOrders...); got != want {
			t.Errorf("after %s, the templates sell\n%swant\n%s", after, got, want)
		}
		s.deploy(t)
	}
	s.must(t, "PUT", "templates/new", shopTemplates["seats"], nil)
	s.checkBound(t, `"template": "new"`, true)
	s.checkBound(t, `"items": [`+yearlySeats+`]`, true)
}

// bindingRelease bound new items to machines by default. OfflineFor without FreeCap had no effect in it.
var bindingRelease = release{"0.3.0-pre2", "e7f8a17"}

const offlineOrder = `"template": "seats", "terms": {"OfflineFor": "3d"},
	"items": [{"ItemId": "scans", "Product": "reader", "ChargeWay": "scan", "Quota": 9}]`

// checkOfflineTime wants OfflineFor to keep its effect, or the lack of one, in a renewal and in the next sale.
func (s shop) checkOfflineTime(t *testing.T, r release) {
	t.Helper()
	want := 2 // items with the term
	if r == bindingRelease {
		want = 1 // the scans
	}
	var renewal struct {
		Entitlement struct{ Items json.RawMessage }
	}
	s.must(t, "PATCH", "entitlements/offline", `{"months": 12}`, &renewal)
	renewed := strings.Count(string(renewal.Entitlement.Items), "OfflineFor")
	sold := strings.Count(s.sell(t, offlineOrder), "OfflineFor")
	if renewed != want || sold != want {
		t.Errorf("OfflineFor is in %d renewed and %d sold items, want %d", renewed, sold, want)
	}
}

// Templates of 0.3.0-pre2 bind again after an upgrade by way of 0.3.0. The templates "changed" and "new" were written
// under 0.3.0, and stay unbound. [FILE-6]
func TestTemplatesBindAgain(t *testing.T) {
	dir := unpack(t, bindingRelease.file("shop-after-0.3.0.tar.gz"))
	withShop(t, shifted(t), dir, func(t *testing.T, s shop) {
		s.checkBound(t, `"template": "seats"`, true)
		s.checkBound(t, `"items": [`+yearlySeats+`]`, true)
		s.checkBound(t, `"template": "changed"`, false)
		s.checkBound(t, `"template": "new"`, false)
		s.checkOfflineTime(t, bindingRelease)
	})
}
