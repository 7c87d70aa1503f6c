package sale

import (
	"testing"

	"muster/activation/store"
)

// directory has two customers with one name, and one without an address.
func (s *shop) directory() *Directory {
	s.t.Helper()
	do(s, s.PutCustomer, `"organization": "1", "name": "Beta", "contacts": ["north@example.org"]`)
	do(s, s.PutCustomer, `"organization": "2", "name": "Beta", "contacts": ["south@example.org"]`)
	do(s, s.PutCustomer, `"organization": "3", "name": "Gamma"`)
	return get(s, func(tx *store.Tx) (*Directory, error) { return DirectoryOf(tx, store.Filter{}) })
}

// [ACT-4]
func TestRowOfATableFindsItsCustomer(t *testing.T) {
	s := newShop(t)
	d := s.directory()
	south, other := []string{"south@example.org"}, []string{"other@example.org"}
	for _, c := range []struct {
		rule string
		row  Customer
		want *Customer
	}{
		{"the number decides", Customer{Organization: "1", Name: "Beta", Contacts: south}, d.ByNumber["1"]},
		{"an unknown number is new", Customer{Organization: "9", Name: "Gamma"}, nil},
		{"name and address decide", Customer{Name: "beta", Contacts: south}, d.ByNumber["2"]},
		{"a known name with another address is new", Customer{Name: "Beta", Contacts: other}, nil},
		{"the name finds a customer without an address", Customer{Name: "Gamma", Contacts: other}, d.ByNumber["3"]},
	} {
		got, err := d.Find(&c.row)
		s.must(err)
		s.want(c.rule, got, c.want)
	}
	s.want("customers by number", len(d.ByNumber), 3)
	_, err := d.Find(&Customer{Name: "Beta"})
	wantRefusal(t, "a shared name alone", err, "give the customer number, such as 1 or 2")
}

func TestLookalikeIsOnlyPointedOutWithoutANumber(t *testing.T) {
	s := newShop(t)
	d := s.directory()
	s.want("a namesake", d.LookalikeOf(&Customer{Name: "beta"}),
		"customer 1 has the same name, but not this email address")
	s.want("a namesake with a number", d.LookalikeOf(&Customer{Organization: "9", Name: "Beta"}), "")
}
