package released

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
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

// salesYear has the first and last days of the recorded sales.
const salesYear = "2047"

// shopRecord holds the answers of an activation server from before its directory was packed.
type shopRecord struct {
	Calls    []call
	Licenses []string // the ids that recordShop has chosen
	Terms    string   // of the sales from shopOrders
}

// recordShop keeps the directory of an activation server with templates, an activated license of each charge way, and
// a sale with an add-on whose template has changed since.
func recordShop(t *testing.T, p programs, r release) {
	t.Helper()
	dir, recorded := t.TempDir(), shopRecord{Licenses: []string{"100001", "offline"}}
	withShop(t, p, dir, func(t *testing.T, s shop) {
		s.deploy(t)
		recorded.Terms = s.sell(t, shopOrders...)
		for i, way := range chargeWays {
			s.sell(t, fmt.Sprintf(`"license": %q, "items": [{"ItemId": "app", "Product": "reader", "ChargeWay": %[1]q, "Quota": 2}]`, way))
			s.must(t, "POST", "entitlements/"+way+"/activation", fmt.Sprintf(`{"servers": "01234567-89AB-CDEF-0123-%012d"}`, i), nil)
			recorded.Licenses = append(recorded.Licenses, way)
		}
		s.sell(t, `"license": "offline", `+offlineOrder)
		s.must(t, "PUT", "templates/changed", shopTemplates["seats"], nil)
		s.sell(t, `"license": "100001", "template": "changed"`)
		s.must(t, "POST", "entitlements/100001/activation", `{"servers": "01234567-89AB-CDEF-0123-100001000000"}`, nil)
		s.must(t, "PATCH", "entitlements/100001", `{"items": [{"ItemId": "plug-in", "Product": "reader", "ChargeWay": "scan",
			"Quota": 9, "Start": "`+salesYear+`-01-01", "Expiry": "`+salesYear+`-12-31"}]}`, nil)
		s.must(t, "PUT", "templates/changed", shopTemplates["trial"], nil)
		recorded.Calls = s.portOn(dir).numbers(t)
	})
	writeJSON(t, filepath.Join(dir, answersFile), recorded)
	pack(t, dir, r.file("shop.tar.gz"))
}

func (s shop) portOn(dir string) port {
	return port{s.url, filepath.Join(dir, "vendor", "local.token")}
}

// Today's activation server goes on with the sales and templates of each release. [SALE-8] [FILE-6]
func TestSalesOfEachRelease(t *testing.T) {
	withEach(t, "shop.tar.gz", func(t *testing.T, r release) {
		dir := unpack(t, r.file("shop.tar.gz"))
		staff, _ := startActivation(t, shifted(t), dir)
		recorded := readJSON[shopRecord](t, filepath.Join(dir, answersFile))
		staff.stillAnswers(t, r, recorded.Calls)
		shop{staff.asMachine(t)}.checkSales(t, r, recorded)
	})
}

// It also goes on with them after the last release has upgraded the directory, and gives that release's answers.
func TestSalesAfterLastRelease(t *testing.T) {
	proof.Long(t)
	last := lastPrograms(t)
	withEach(t, "shop.tar.gz", func(t *testing.T, r release) {
		dir := unpack(t, r.file("shop.tar.gz"))
		var shown []call
		withShop(t, last, dir, func(t *testing.T, s shop) { shown = s.portOn(dir).numbers(t) })
		staff, _ := startActivation(t, shifted(t), dir)
		staff.stillAnswers(t, lastRelease(t), shown)
		shop{staff.asMachine(t)}.checkSales(t, r, readJSON[shopRecord](t, filepath.Join(dir, answersFile)))
	})
}

// checkSales edits and renews the recorded sales, and sells with the recorded templates.
func (s shop) checkSales(t *testing.T, r release, recorded shopRecord) {
	t.Helper()
	for _, id := range recorded.Licenses {
		s.checkEmptyEdit(t, id)
	}
	s.checkRenewal(t)
	s.checkOfflineTime(t, r)
	s.checkTemplates(t, r, recorded.Terms)
}

// checkRenewal wants a renewal to go by what was sold, and to leave the add-on as it is.
func (s shop) checkRenewal(t *testing.T) {
	t.Helper()
	var renewed struct {
		Entitlement struct {
			Items []struct{ Quota, Expiry string }
		}
	}
	s.must(t, "PATCH", "entitlements/100001", `{"months": 1, "articles": 2}`, &renewed)
	got, want := fmt.Sprint(renewed.Entitlement.Items), fmt.Sprintf("[{60 %s-02-20} {9 %[1]s-12-31}]", salesYear)
	if got != want {
		t.Errorf("a month and a second article give %s, want %s", got, want)
	}
}

// The sale "old-server" has the serverVersion 0.2.0, which new sales can't get. A renewal signs its next revision.
func TestRenewalWithStoredServerVersion(t *testing.T) {
	for _, r := range []release{{version: "0.3.0"}, {version: "1.3.0"}} {
		withShop(t, shifted(t), unpack(t, r.file("shop.tar.gz")), func(t *testing.T, s shop) {
			var renewed struct {
				Entitlement struct{ LastDay string }
				File        struct{ Revision int }
			}
			s.must(t, "PATCH", "entitlements/old-server", `{"months": 1}`, &renewed)
			want := salesYear + "-02-20"
			if renewed.Entitlement.LastDay != want || renewed.File.Revision != 2 {
				t.Errorf("the sale of %s is renewed as %+v, want revision 2 until %s", r.version, renewed, want)
			}
		})
	}
}
