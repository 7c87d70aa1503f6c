package released

import (
	"encoding/json"
	"fmt"
	"testing"

	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
)

// checkEmptyEdit demands that an edit without content changes, signs and sends nothing.
func (s shop) checkEmptyEdit(t *testing.T, id string) {
	t.Helper()
	traces := func() string {
		var messages, signatures, files json.RawMessage
		s.must(t, "GET", "messages", "", &messages)
		s.must(t, "GET", "signatures", "", &signatures)
		s.must(t, "GET", "entitlements/"+id+"/files", "", &files)
		return fmt.Sprintf("%s %s %s", messages, signatures, files)
	}
	before := traces()
	var edited struct{ Changes []map[string]string }
	s.must(t, "PATCH", "entitlements/"+id, "{}", &edited)
	if len(edited.Changes) > 0 || traces() != before {
		t.Errorf("an empty edit of license %s has changed %v, or has signed or sent something", id, edited.Changes)
	}
}

var chargeWays = []string{
	"scan", "page", "device-yearly", "device-monthly", "concurrent-device", "concurrent-instance", "server",
}

// Each release sells and activates a license of each charge way that it knows, and gives one an add-on. [SALE-8]
func TestSalesOfEachRelease(t *testing.T) {
	proof.Long(t)
	year := testclock.FarYear
	for release := license.Release2; release < license.Today; release++ {
		dir := t.TempDir()
		var sold []string
		withShop(t, release, dir, func(t *testing.T, s shop) {
			s.deploy(t)
			for _, way := range chargeWays {
				order := fmt.Sprintf(`{"customer": {"organization": "1", "name": "Customer"}, "license": %q, "lastDay": "%s-01-31",
					"items": [{"ItemId": "app", "Product": "reader", "ChargeWay": %[1]q, "Quota": 2}]}`, way, year)
				if status, _ := s.try(t, "POST", "entitlements", order); status == 201 {
					s.must(t, "POST", "entitlements/"+way+"/activation", `{"servers": "01234567-89AB-CDEF-0123-456789ABCDEF"}`, nil)
					sold = append(sold, way)
				}
			}
			s.sell(t, `"license": "seats", "template": "seats"`)
			s.must(t, "PATCH", "entitlements/seats", `{"items": [{"ItemId": "plug-in", "Product": "reader", "ChargeWay": "scan",
				"Quota": 9, "Start": "`+year+`-01-01", "Expiry": "`+year+`-12-31"}]}`, nil)
			s.must(t, "PUT", "templates/seats", shopTemplates["trial"], nil)
		})
		if len(sold) < len(chargeWays)-1 {
			t.Errorf("%s has sold only %v", release, sold)
		}
		withShop(t, license.Today, dir, func(t *testing.T, s shop) {
			for _, id := range append(sold, "seats") {
				s.checkEmptyEdit(t, id)
			}
			var renewed struct {
				Entitlement struct {
					Items []struct{ Quota, Expiry string }
				}
			}
			s.must(t, "PATCH", "entitlements/seats", `{"months": 1, "articles": 2}`, &renewed)
			got, want := fmt.Sprint(renewed.Entitlement.Items), fmt.Sprintf("[{60 %s-02-20} {9 %[1]s-12-31}]", year)
			if got != want {
				t.Errorf("a month and a second article give %s in a sale of %s, want %s", got, release, want)
			}
		})
	}
}
