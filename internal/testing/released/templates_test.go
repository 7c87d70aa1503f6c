package released

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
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

// withShop runs steps while the activation server of a release serves a directory.
func withShop(t *testing.T, r license.Release, dir string, steps func(*testing.T, shop)) {
	t.Helper()
	p, old := programsOf(t, r)
	if !old && r != license.Today {
		t.Skip("it needs git's history")
	}
	t.Run(r.String(), func(t *testing.T) { // the server ends with it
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
		s.must(t, "POST", "entitlements", fmt.Sprintf(common, testclock.FarYear, order), &sold)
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

// The templates of each release sell the same terms after the upgrade, and after the next deployment. [FILE-6]
func TestTemplatesSellTheSame(t *testing.T) {
	proof.Long(t)
	for release := license.Release2; release < license.Today; release++ {
		dir, want := t.TempDir(), ""
		withShop(t, release, dir, func(t *testing.T, s shop) {
			s.deploy(t)
			want = s.sell(t, shopOrders...)
		})
		withShop(t, license.Today, dir, func(t *testing.T, s shop) {
			for _, after := range []string{"the upgrade", "a deployment"} {
				if got := s.sell(t, shopOrders...); got != want {
					t.Errorf("after %s, templates of %s sell\n%swant\n%s", after, release, got, want)
				}
				s.deploy(t)
			}
			s.must(t, "PUT", "templates/new", shopTemplates["seats"], nil)
			s.checkBound(t, `"template": "new"`, release == license.Release3)
			s.checkBound(t, `"items": [`+yearlySeats+`]`, release == license.Release3)
		})
	}
}

// Templates of 0.3.0-pre2 bind again after an upgrade by way of 0.3.0. Those that were written under 0.3.0 stay
// unbound.
func TestTemplatesBindAgain(t *testing.T) {
	proof.Long(t)
	dir := t.TempDir()
	withShop(t, license.Release3, dir, func(t *testing.T, s shop) {
		s.deploy(t)
		s.must(t, "PUT", "templates/changed", shopTemplates["trial"], nil)
	})
	withShop(t, license.Release4, dir, func(t *testing.T, s shop) {
		s.deploy(t)
		s.must(t, "PUT", "templates/changed", shopTemplates["seats"], nil)
		s.must(t, "PUT", "templates/new", shopTemplates["seats"], nil)
	})
	withShop(t, license.Today, dir, func(t *testing.T, s shop) {
		s.checkBound(t, `"template": "seats"`, true)
		s.checkBound(t, `"items": [`+yearlySeats+`]`, true)
		s.checkBound(t, `"template": "changed"`, false)
		s.checkBound(t, `"template": "new"`, false)
	})
}

// OfflineFor without FreeCap had no effect in 0.3.0-pre2 alone. It gains none by a renewal or by the next sale, and
// keeps its effect for the other releases. [FILE-6]
func TestSoldOfflineTimeStays(t *testing.T) {
	proof.Long(t)
	const order = `"template": "seats", "terms": {"OfflineFor": "3d"},
		"items": [{"ItemId": "scans", "Product": "reader", "ChargeWay": "scan", "Quota": 9}]`
	for _, c := range []struct {
		releases      []license.Release
		renewed, sold int // items with the term; it always counts for the scans
	}{
		{[]license.Release{license.Release2}, 2, 2},
		{[]license.Release{license.Release3}, 1, 1},
		{[]license.Release{license.Release3, license.Release4}, 1, 1},
	} {
		dir := t.TempDir()
		for i, release := range c.releases {
			withShop(t, release, dir, func(t *testing.T, s shop) {
				s.deploy(t)
				s.sell(t, fmt.Sprintf(`"license": "L%d", %s`, i, order))
			})
		}
		withShop(t, license.Today, dir, func(t *testing.T, s shop) {
			_, renewal := s.try(t, "PATCH", "entitlements/L0", `{"months": 12}`)
			renewed, sold := strings.Count(string(renewal), "OfflineFor"), strings.Count(s.sell(t, order), "OfflineFor")
			if renewed != c.renewed || sold != c.sold {
				t.Errorf("after %v: OfflineFor in %d renewed and %d sold items, want %d and %d",
					c.releases, renewed, sold, c.renewed, c.sold)
			}
		})
	}
}

// Commands that bound new items in 0.3.0-pre2 say when they leave one unbound, and how to bind it.
func TestUnboundItemsAreNamed(t *testing.T) {
	p, dir := todays(t), t.TempDir()
	staff, _ := startActivation(t, p, dir)
	shop{staff.asMachine(t)}.deploy(t)
	p.must(t, dir, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", "vendor.key")
	write(t, filepath.Join(dir, "more.yaml"),
		[]byte("Items: [{ItemId: more, Product: reader, ChargeWay: scan, Quota: 5, Expiry: never}]\n"))
	const item = " --key vendor.key --organization 1 --product reader --charge-way device-yearly --quota 3"
	const sale = "entitlement create --data vendor --name Customer --template seats"
	for _, c := range []struct{ line, advice string }{
		{"draft --expiry never -o draft.lic" + item, "--machine bound"},
		{"revise --key vendor.key --add-from more.yaml draft.lic", "Machine: bound"},
		{"trial" + item, "--machine bound"},
		{"trial --machine any" + item, ""},
		{"trial --for 0.2.0" + item, ""},
		{sale, "--term Machine=bound"},
		{sale + " --term Machine=bound", ""},
	} {
		got := p.stderrOf(t, dir, "muster-vendor "+c.line)
		if strings.Contains(got, "not bound") != (c.advice != "") || !strings.Contains(got, c.advice) {
			t.Errorf("%s says %q, want the advice %q", c.line, got, c.advice)
		}
	}
}
