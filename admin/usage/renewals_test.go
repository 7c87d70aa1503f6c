package usage

import "testing"

// renewals lists the items whose renewal is due.
func (s *site) renewals() (names []string) {
	for _, r := range RenewalsOf(s.Catalog(), s.Catalog().Items, s.Time) {
		names = append(names, r.Item+" "+r.State)
	}
	return names
}

func TestRenewalIsDue(t *testing.T) {
	for terms, want := range map[string]string{
		"Expiry: 2027-01-22":             "[]",
		"Expiry: 2027-01-21":             "[L/a active]",
		"Expiry: 2026-11-22":             "[L/a in grace]",
		"Expiry: 2026-10-17":             "[L/a expired]",
		"Expiry: 2026-10-16":             "[]",
		endsSoon + "; Revoked: true":     "[]",
		endsSoon + "; Start: 2026-12-01": "[]",
	} {
		s := newSite(t)
		s.buy("L", terms)
		wantPrinted(t, terms, s.renewals(), want)
	}
}

func TestRenewalsAreSortedAndEndWithTheirSuccessor(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", seats, endsSoon)
	s.buy("M", "Expiry: 2026-11-30")
	wantPrinted(t, "without a successor", s.renewals(), "[M/a active L/a active]")
	s.buy("N", seats, nextYear)
	wantPrinted(t, "with a successor", s.renewals(), "[M/a active]")
}
