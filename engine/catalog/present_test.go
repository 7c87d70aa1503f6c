package catalog

import "testing"

// wrongTime is the time of a server whose clock was once years ahead.
const wrongTime = today + 1000*day

// importAtWrongTime imports a revision of the license L that the vendor has issued at a unix second.
func (s *server) importAtWrongTime(issued int64) {
	s.now = issued
	file := s.revision(2, "L", "")
	s.now = wrongTime
	s.importFile(file)
}

func TestNewLicenseFileProvesThePresent(t *testing.T) {
	for name, c := range map[string]struct {
		issued, waited int64
		proven         bool
	}{
		"issued today":            {today, 0, true},
		"issued seven days ago":   {today - 7*day, 0, true},
		"issued earlier":          {today - 7*day - 1, 0, false},
		"issued after that time":  {today + 1, 0, false},
		"imported eight days ago": {today, 8 * day, false},
	} {
		s := newServer(t)
		s.importAtWrongTime(c.issued)
		s.now += c.waited
		if err := s.ProvePresent(today); (err == nil) != c.proven {
			t.Errorf("%s: got %v, want a proof: %t", name, err, c.proven)
		}
	}
}

func TestLicenseFileProvesThePresentOnce(t *testing.T) {
	s := newServer(t)
	s.importAtWrongTime(today)
	s.must(s.ProvePresent(today))
	wantRefusal(t, s.ProvePresent(today), ErrConflict, "ask Acme for a new revision of license L")
}

func TestEachKeyWithALicenseInForceMustProveThePresent(t *testing.T) {
	for terms, proven := range map[string]bool{"": false, "Expiry: 2026-03-31": true, "Revoked: true": true} {
		s := newServer(t)
		s.buy("M", terms)
		s.vendor = s.newKey("The operator")
		s.trustKey(s.vendor)
		s.importAtWrongTime(today)
		if err := s.ProvePresent(today); (err == nil) != proven {
			t.Errorf("beside a license with %q: got %v, want a proof: %t", terms, err, proven)
		}
	}
}
