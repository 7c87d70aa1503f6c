package catalog

import (
	"slices"
	"testing"
)

func TestProjectsAwaitingARenewal(t *testing.T) {
	const nextYear = "Start: 2027-01-01; Expiry: 2027-12-31"
	for name, c := range map[string]struct {
		present, next string
		awaited       bool
	}{
		"the next year":                {"", nextYear, true},
		"a start 92 days early":        {"", nextYear + "; Start: 2026-10-01", true},
		"an earlier start is an order": {"", nextYear + "; Start: 2026-09-30", false},
		"no later end":                 {"", "Start: 2026-12-01", false},
		"another product":              {"", nextYear + "; Product: Q", false},
		"a revoked renewal":            {"", nextYear + "; Revoked: true", false},
		"a revoked predecessor":        {"Revoked: true", nextYear, false},
	} {
		s := newServer(t)
		id := s.buy("L", c.present)
		next := s.file("M", c.next)
		next.Vendor = s.vendor.Vendor
		if got := s.Current().ProjectsAwaiting(next); slices.Contains(got, id) != c.awaited {
			t.Errorf("%s: got %v, want the project listed: %t", name, got, c.awaited)
		}
	}
}

func TestOnlyEnabledProjectsOfTheOwnerAwaitARenewal(t *testing.T) {
	s := newServer(t)
	id := s.buy("L", "")
	s.edit(s.addProject("off", 1), ProjectEdit{Disabled: new(true)})
	for _, c := range []struct {
		vendor, organization string
		want                 []string
	}{{"Acme", "acme", []string{id}}, {"Other", "acme", nil}, {"Acme", "other", nil}} {
		next := s.file("M", "Start: 2027-01-01; Expiry: 2027-12-31")
		next.Vendor, next.OrganizationID = c.vendor, c.organization
		if got := s.Current().ProjectsAwaiting(next); !slices.Equal(got, c.want) {
			t.Errorf("from %s for %s: got %v, want %v", c.vendor, c.organization, got, c.want)
		}
	}
}
