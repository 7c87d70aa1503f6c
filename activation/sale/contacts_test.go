package sale

import "testing"

func TestFactsWithFewerAddressesThanTheOrderRemoveNone(t *testing.T) {
	s := newShop(t)
	e := do(s, s.TakeOrder, `"order": "1", "template": "basic",
		"customer": {"name": "Maria", "contacts": ["maria@example.org", "it@example.org"]}`)
	paid := s.pay("12-01", "basic", "2027-02-28")
	s.want("the license", paid.License, e.License)
	customer := s.customer(e.Organization)
	s.want("its addresses", spaced(s.record(e).Recipients(&customer)), "[maria@example.org it@example.org]")
}
