package tables

import (
	"cmp"
	"fmt"
	netmail "net/mail"
	"strings"

	"muster/activation/sale"
	"muster/internal/input"
	"muster/internal/web"
)

// customerIn is what a row says of its customer. nameField is the field that has the name.
func customerIn(row *input.Row, nameField string) *sale.Customer {
	return &sale.Customer{
		Organization: row.Text("organization"), Name: row.Text(nameField), Contacts: contactsIn(row.Text("contacts")),
	}
}

// contactsIn splits mail addresses at semicolons, line ends and commas. A fault stays for [Customer.check].
func contactsIn(text string) (contacts []string) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		list, err := netmail.ParseAddressList(part)
		if part = strings.TrimSpace(part); err != nil && part != "" {
			contacts = append(contacts, part)
		}
		for _, address := range list {
			contacts = append(contacts, address.Address)
		}
	}
	return contacts
}

// customerRow plans a row of a table of customers.
func (p *Plan) customerRow(row *input.Row) (ImportedRow, error) {
	given := customerIn(row, "name")
	old, err := p.customers.Find(given)
	c := customerAfter(row, given, old)
	shown := ImportedRow{Name: cmp.Or(c.Name, c.Organization), Organization: c.Organization, Contacts: c.Contacts}
	if err != nil {
		return shown, err
	}
	if old != nil && !old.IsNew() && given.Organization == "" && !c.SameName(old) {
		return shown, web.Invalid("contacts", "customer %s, %q, has this address; "+
			"give that number to rename the customer, or another number for a new one", old.Organization, old.Name)
	}
	if err := p.checkCustomer(c); err != nil {
		return shown, err
	}
	repeated, err := p.claimCustomer(row.Line, c)
	switch {
	case err != nil:
		return shown, err
	case repeated || old != nil && difference(old, c) == "":
		shown.State = RowUnchanged
		return shown, nil
	case old != nil:
		shown.State, shown.Detail = RowChanged, difference(old, c)
	default:
		shown.State, shown.Detail = RowNew, p.customers.LookalikeOf(c)
		if c.Organization == "" {
			p.customers.Add(c) // for the hints of later rows
		}
	}
	p.puts = append(p.puts, plannedCustomer{row.Line, c})
	return shown, nil
}

// customerAfter is the customer as a row leaves it. A column that the table does not have changes nothing.
func customerAfter(row *input.Row, given, old *sale.Customer) *sale.Customer {
	c := *cmp.Or(old, given)
	for name, to := range map[string]*string{"name": &c.Name, "note": &c.Note} {
		if text, has := row.Cell(name); has {
			*to = text
		}
	}
	if _, has := row.Cell("contacts"); has {
		c.Contacts = given.Contacts
	}
	if c.Name == "" && old != nil && len(given.Contacts) > 0 {
		c.Name = old.Name
	}
	c.NameByMail()
	return &c
}

// checkCustomer checks a customer that is to be stored. It may still lack its number.
func (p *Plan) checkCustomer(c *sale.Customer) error {
	if p.customers.ByNumber[c.Organization] == nil {
		if err := p.ids.checkOrganization(c.Organization); err != nil {
			return err
		}
	}
	numbered := *c
	numbered.Organization = cmp.Or(c.Organization, "new") // any valid one
	return numbered.Check()
}

// identity is what makes two rows the same customer: a number, or else a mail address with a name, or else a name.
type identity struct{ field, text, name string }

func identitiesOf(c *sale.Customer) (list []identity) {
	switch {
	case c.Organization != "":
		return []identity{{field: "organization", text: c.Organization}}
	case len(c.Contacts) == 0:
		return []identity{{field: "name", text: sale.NameKey(c.Name)}}
	}
	name := sale.NameKey(c.Name)
	if !c.HasName() {
		name = c.ContactsKey()
	}
	for _, mail := range c.MailKeys() {
		list = append(list, identity{"contacts", mail, name})
	}
	return list
}

// claimCustomer refuses a second row for a customer, which would replace the first one. repeated is true for a
// harmless copy. Rows that have only a name may be two people, so they are no copies.
func (p *Plan) claimCustomer(line int, c *sale.Customer) (repeated bool, err error) {
	identities := identitiesOf(c)
	for _, id := range identities {
		first, claimed := p.claims[id]
		if !claimed {
			continue
		}
		if id.field != "name" && difference(first.Customer, c) == "" {
			return true, nil
		}
		return false, repeatedCustomer(id, first)
	}
	for _, id := range identities {
		p.claims[id] = plannedCustomer{line, c}
	}
	return false, nil
}

func repeatedCustomer(id identity, first plannedCustomer) error {
	return web.Invalid(id.field, "line %d has the customer %q too, as %q; "+
		"remove one of the rows, or give each its own customer number", first.line, id.text, first.Name)
}

// difference says what changes of a customer.
func difference(old, c *sale.Customer) string {
	var changes []string
	for _, f := range [][3]string{
		{"name", old.Name, c.Name}, {"contacts", strings.Join(old.Contacts, "; "), strings.Join(c.Contacts, "; ")},
		{"note", old.Note, c.Note},
	} {
		if f[1] != f[2] {
			changes = append(changes, fmt.Sprintf("%s: %q becomes %q", f[0], f[1], f[2]))
		}
	}
	return strings.Join(changes, ", ")
}
