package spool

import (
	"testing"

	"muster/license"
)

// How far a license sets the time back, after a leap of 100 days under serial number 5 of day 1000. [CLI-11]
func TestLeapsThatALicenseTakesBack(t *testing.T) {
	const day = 86400
	for name, c := range map[string]struct {
		id            string
		serial        uint32
		issued, wants int64 // days
	}{
		"the same license":                   {"A", 5, 1000, 0},
		"an older one":                       {"A", 4, 900, 0},
		"an older one of another license":    {"B", 9, 900, 0},
		"of the same second, another item":   {"A", 4, 1000, 0},
		"the next one":                       {"A", 6, 1010, 100},
		"the next one, in the same second":   {"A", 6, 1000, 100},
		"a later one of another license":     {"B", 1, 1010, 100},
		"a later one of a restored server":   {"A", 2, 1010, 100},
		"after the issuer's clock was ahead": {"A", 6, 300, 800},
		"the next one, years later":          {"A", 6, 3000, 100},
	} {
		l := leaps{"A", 5, 1000 * day, 100 * day * 1000}
		g := &license.Grant{LicenseID: c.id, Item: c.serial, Issued: c.issued * day}
		if back := l.adopt(g); back != uint64(c.wants)*day*1000 {
			t.Errorf("%s: %d days back, want %d", name, back/day/1000, c.wants)
		}
		if again := l.adopt(g); again != 0 {
			t.Errorf("%s: %d days back the second time", name, again/day/1000)
		}
	}
}
