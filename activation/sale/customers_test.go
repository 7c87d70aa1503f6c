package sale

import (
	"strings"
	"testing"

	"muster/activation/store"
)

func (s *shop) sellTo(customer string) Entitlement {
	s.t.Helper()
	return do(s, s.TakeOrder, `"template": "monthly", "customer": {`+customer+`}`)
}

func TestRefusedCustomers(t *testing.T) {
	s := newShop(t)
	for change, words := range map[string]string{
		`"organization": "7/1"`: "expected 1 to 32 of",
		`"name": " "`:           "a name of 1 to 200 bytes",
		`"contacts": ["beta"]`:  "is no email address",

		`"name": "` + strings.Repeat("x", 201) + `"`:                       "a name of 1 to 200 bytes",
		`"note": "` + strings.Repeat("x", NoteMax+1) + `"`:                 "a note of 4000 bytes",
		`"contacts": [` + strings.Repeat(`"a@b.org", `, 20) + `"a@b.org"]`: "at most 20 contacts",
	} {
		refuse(s, s.PutCustomer, `"organization": "7", "name": "Beta", `+change, words)
	}
	refuse(s, s.TakeOrder, `"template": "monthly", "customer": {"organization": "7"}`, "give a name to make one")
}

func TestChangedCustomerKeepsTheDayOfCreation(t *testing.T) {
	s := newShop(t)
	first := do(s, s.PutCustomer, `"organization": "7", "name": "Beta"`)
	s.pass(1)
	do(s, s.PutCustomer, `"organization": "7", "name": "Beta Ltd"`)
	stored := s.customer("7")
	s.want("the customer", spaced(stored.Name, stored.Created), spaced("Beta Ltd", first.Created))
}

// [ACT-4]
func TestOrderFindsItsCustomerByNumberOrByNameAndAddress(t *testing.T) {
	s := newShop(t)
	const reseller = `"contacts": ["reseller@example.org"]`
	for _, c := range []struct{ rule, customer, want string }{
		{"a new buyer gets a number", `"name": "Beta", ` + reseller, "C000001 Beta"},
		{"case and blanks do not matter", `"name": " BETA", "contacts": ["Reseller@example.org"]`, "C000001 Beta"},
		{"an address alone finds its only owner", reseller, "C000001 Beta"},
		{"a number alone finds its customer", `"organization": "C000001"`, "C000001 Beta"},
		{"another name is another customer", `"name": "Gamma", ` + reseller, "C000002 Gamma"},
		{"another address is another customer", `"name": "Beta", "contacts": ["b@example.org"]`, "C000003 Beta"},
		{"an address in place of a number is an address", `"organization": "b@example.org"`, "C000003 Beta"},
		{"an unknown number is a new customer", `"organization": "7", "name": "Beta", ` + reseller, "7 Beta"},
	} {
		e := s.sellTo(c.customer)
		s.want(c.rule, spaced(e.Organization, e.Customer), c.want)
	}
}

func TestAddressAsNumberAndContactGetsOneMail(t *testing.T) {
	s := newShop(t)
	e := s.sellTo(`"organization": "maria@example.org", "contacts": ["maria@example.org"]`)
	s.want("mails", s.mails(e), "entitlement.created maria")
}

func TestOrderWarnsOfDoubtsAboutItsCustomer(t *testing.T) {
	s := newShop(t)
	s.sellTo(`"organization": "7", "name": "Beta", "contacts": ["it@example.org"]`)
	e := s.sellTo(`"organization": "7", "name": "Beta Ltd", "contacts": ["it@example.org", "new@example.org"]`)
	s.warns(e, `is called "Beta", not "Beta Ltd"`, "does not have new@example.org")
	s.want("the stored customer", spaced(s.customer("7").Name, s.customer("7").Contacts), "Beta [it@example.org]")
	s.warns(s.sellTo(`"name": "Gamma", "contacts": ["it@example.org"]`), `"Beta" has the address it@example.org too`)
}

func TestRestoreSkipsCustomerNumbersThatMayBeLost(t *testing.T) {
	s := newShop(t)
	s.write(SkipCustomerNumbers)
	s.want("the next number", s.sellTo(`"name": "Beta"`).Organization, "C100001")
}

// [ACT-4]
func TestSharedAddressAloneIsRefused(t *testing.T) {
	s := newShop(t)
	const shared, advice = `"contacts": ["it@example.org"]`, "such as Beta (7) and Gamma (8); give the buyer's customer number"
	do(s, s.PutCustomer, `"organization": "7", "name": "Beta", `+shared)
	do(s, s.PutCustomer, `"organization": "8", "name": "Gamma", `+shared)
	refuse(s, s.TakeOrder, `"template": "monthly", "customer": {`+shared+`}`, advice)
	refuse(s, s.TakeOrder, `"template": "monthly", "customer": {"organization": "IT@example.org"}`, advice)
	table := get(s, func(tx *store.Tx) (*Directory, error) { return DirectoryOf(tx, store.Filter{}) })
	_, err := table.Find(&Customer{Contacts: []string{"it@example.org"}})
	wantRefusal(t, "a row of a table", err, advice)
	s.want("with a number", s.sellTo(`"organization": "8", `+shared).Customer, "Gamma")
	s.want("with a name", s.sellTo(`"name": "Beta", `+shared).Organization, "7")
	s.want("a visitor's trial", s.startTrial("it@example.org").Customer, "it@example.org")
}
