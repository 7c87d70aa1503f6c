package activation

import (
	"strings"
	"testing"
)

// A code goes only to the address that was typed, also if another customer has the buyer's name.
func TestNamesakes(t *testing.T) {
	b := newBed(t)
	v := b.owner()
	for _, c := range []struct {
		customer, contact string
		ticked            bool
		status            int
		want              string
	}{
		{"Maria Rossi", "maria@example.org", false, 200, "customers/C000001"},
		{"maria rossi", "MARIA@example.org", false, 200, "customers/C000001"},
		{"maria@example.org", "", false, 200, "customers/C000001"},
		{"Maria Rossi", "", false, 200, "customers/C000001"},
		{"Maria Rossi", "m.rossi@other.example", false, 422, `name="namesake"`},
		{"Maria Rossi (C000001)", "m.rossi@other.example", false, 422, "does not have this email address"},
		{"Maria Rossi", "m.rossi@other.example", true, 200, "customers/C000002"},
		{"Maria Rossi", "m.rossi@other.example", false, 200, "customers/C000002"},
		{"Maria Rossi", "", false, 422, "More than one customer"},
		{"li@example.org", "", false, 200, "customers/C000003"},
		{"M. Rossi", "maria@example.org", false, 200, "has the address maria@example.org too"},
		{"M. Rossi", "maria@example.org", false, 200, "customers/C000004"},
	} {
		form := []string{"customer", c.customer, "contact", c.contact, "template", "reader-pro", "quota", "1"}
		if c.ticked {
			form = append(form, "namesake", "yes")
		}
		page := v.sends("entitlements", c.status, form...)
		if !strings.Contains(strings.ToLower(page), strings.ToLower(c.want)) {
			t.Errorf("%q, %q: the page lacks %q", c.customer, c.contact, c.want)
		}
	}
}

func TestTermsAsTyped(t *testing.T) {
	v := newBed(t).owner()
	for terms, want := range map[string]string{
		"Values: MaxCores=16\r\nValues: Region=EU": "MaxCores=16, Region=EU",
		"Values=MaxCores=16;\u00a0Region=EU":       "MaxCores=16, Region=EU",
		"\ufeffValues: MaxCores=16":                "MaxCores=16",
		"Grace: 7d\r\nGrace: 14d":                  "given twice",
	} {
		status := 200
		if want == "given twice" {
			status = 422
		}
		page := v.sends("entitlements", status, "customer", "Li", "template", "reader-pro", "quota", "1", "terms", terms)
		if !strings.Contains(page, want) {
			t.Errorf("%q: the page lacks %q", terms, want)
		}
	}
}
