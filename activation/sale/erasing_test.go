package sale

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/activation/store"
)

func (s *shop) erase(organization string) {
	s.t.Helper()
	s.write(func(tx *store.Tx) error { return s.Erase(tx, organization) })
}

// [SALE-7]
func TestErasureRemovesThePersonAndKeepsTheSale(t *testing.T) {
	s := newShop(t)
	e := s.activate(s.sell(ownServers+`, "order": "A-17", "note": "Maria pays late"`), serverA)
	s.amend(e, `"articles": 2, "contacts": ["maria@home.example"], "reason": "Maria has called"`)
	s.sellTo(`"name": "Eve", "contacts": ["eve@example.org"]`)
	s.erase(e.Organization)
	for table, kept := range map[string]string{
		"doc FROM customers": e.Organization, "doc FROM entitlements": "A-17", "doc FROM files": e.License,
		"doc FROM events": "A-17", "doc FROM deliveries": "eve@example.org", "line FROM audit": "A-17",
	} {
		stored := s.column("SELECT " + table)
		s.want("the buyer is in "+table, strings.Contains(strings.ToLower(stored), "maria"), false)
		s.want(kept+" is in "+table, strings.Contains(stored, kept), true)
	}
	s.want("the code opens", s.opens(e.Code), e.License)
}

func TestOnlyACustomerWhoExistedCanBeErased(t *testing.T) {
	s := newShop(t)
	err := s.Store.Write(t.Context(), func(tx *store.Tx) error { return s.Erase(tx, "7") })
	wantRefusal(t, "an unknown number", err, `no customer "7"`)
}

func TestNewNameEndsTheMarkOfAnErasure(t *testing.T) {
	s := newShop(t)
	do(s, s.PutCustomer, `"organization": "7", "name": "Beta"`)
	s.erase("7")
	s.want("after a note", do(s, s.PutCustomer, `"organization": "7", "name": "(erased)", "note": "x"`).Erased, s.now)
	s.want("after a new name", do(s, s.PutCustomer, `"organization": "7", "name": "Beta"`).Erased, time.Time{})
}

// [SALE-7]
func TestErasureIsListedOnceForEachLicenseOnAHost(t *testing.T) {
	s := newShop(t)
	e := s.deliver(s.sell(`"template": "monthly"`))
	s.sell(`"template": "monthly"`) // no host has it yet
	s.erase(e.Organization)
	want := []HostErasure{
		{Host: testHost, License: e.License, Organization: e.Organization, Customer: e.Organization, Since: s.Unix()},
	}
	s.pass(1)
	s.erase(e.Organization)
	got := get(s, func(tx *store.Tx) ([]HostErasure, error) { return HostErasures(tx, "") })
	s.want("the erasures on hosts", spaced(got), spaced(want))
}

func TestErasureIncludesTheBuyersTrialUnlessItsCustomerHasAName(t *testing.T) {
	s := newShop(t)
	for i, c := range []struct{ name, want string }{{"maria0@example.org", "(erased)"}, {"Beta", "Beta"}} {
		contacts := fmt.Sprintf(`"contacts": ["maria%d@example.org"]`, i)
		visitor := s.startTrial(fmt.Sprintf("maria%d@example.org", i)).Organization
		buyer := s.sellTo(fmt.Sprintf(`"organization": "%d", "name": "Maria", %s`, i, contacts)).Organization
		do(s, s.PutCustomer, fmt.Sprintf(`"organization": %q, "name": %q, %s`, visitor, c.name, contacts))
		s.erase(buyer)
		s.want("the trial's customer "+c.name, s.customer(visitor).Name, c.want)
	}
}
