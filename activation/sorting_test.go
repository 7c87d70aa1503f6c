package activation

import (
	"regexp"
	"strings"
	"testing"

	"muster/internal/testing/testclock"
)

// rowNames finds the customer or the license that a row leads to.
var rowNames = regexp.MustCompile(`class="row-name" href="\w+/([^"]*)"`)

// Lists are sorted by a click on the head of a column, and say how many there are.
func TestSortedLists(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	for license, order := range map[string][2]string{"L1": {"beta", "-03-31"}, "L2": {"Alpha", "-02-28"}, "L3": {"Gamma", "-01-31"}} {
		b.call("POST", "entitlements", `{"customer": {"organization": "`+order[0]+`", "name": "`+order[0]+`"}, "template": "reader-pro", "terms": {"Quota": 5}, "license": "`+license+`", "lastDay": "`+testclock.FarYear+order[1]+`"}`, nil)
	}
	for path, want := range map[string]string{
		"customers?sort=name":                         "Alpha beta Gamma",
		"customers?sort=-name":                        "Gamma beta Alpha",
		"customers?sort=-name&search=a":               "Alpha",
		"entitlements?sort=lastDay":                   "L3 L2 L1",
		"entitlements?sort=-license":                  "L3 L2 L1",
		"entitlements?sort=customer":                  "L2 L1 L3",
		"entitlements?sort=customer&state=active":     "L2 L1 L3",
		"entitlements?sort=customer&search=be&show=":  "L1",
		"entitlements?sort=state&state=revoked":       "",
		"entitlements?sort=lastDay&before=1&search=L": "L2 L1",
	} {
		page := v.opens(b.StaffURL + "/" + path)
		var names []string
		for _, found := range rowNames.FindAllStringSubmatch(page, -1) {
			names = append(names, found[1])
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
		if !strings.Contains(page, `<span class="tab-count">3</span></h1>`) {
			t.Errorf("%s does not say how many there are", path)
		}
	}
	if page := v.opens(b.StaffURL + "/customers?search=a&sort=name"); !strings.Contains(page, `aria-sort="ascending"><a href="customers?search=a&amp;sort=-name">`) {
		t.Error("a second click does not turn the order round")
	}
}
