package api

import (
	"fmt"
	netmail "net/mail"
	"slices"
	"strings"

	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
)

// nameIndex finds the customers of rows that have no customer number.
type nameIndex struct {
	numbers map[string][]string // by nameKey
	lines   map[string]int      // by nameKey: the first row of the table without a number
}

func nameKey(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), " ")) }

func hasNumber(row input.Row) bool {
	number, _ := row.Cell("organization")
	return number != ""
}

// nameIndexOf reads the names of all customers, if a row needs them.
func nameIndexOf(tx *store.Tx, rows []input.Row) (nameIndex, error) {
	names := nameIndex{map[string][]string{}, map[string]int{}}
	if !slices.ContainsFunc(rows, func(row input.Row) bool { return !hasNumber(row) }) {
		return names, nil
	}
	const query = "SELECT organization, doc ->> '$.name' FROM customers ORDER BY id"
	return names, tx.Each(query, nil, func(scan func(...any) error) error {
		var number, name string
		err := scan(&number, &name)
		names.numbers[nameKey(name)] = append(names.numbers[nameKey(name)], number)
		return err
	})
}

// numberIn is the customer number in a row, or else that of the customer whom a column names, or else "".
func (n nameIndex) numberIn(row *input.Row, column string) (string, error) {
	if number, _ := row.Cell("organization"); number != "" {
		return number, nil
	}
	name, _ := row.Cell(column)
	switch numbers := n.numbers[nameKey(name)]; len(numbers) {
	case 0:
		return "", nil
	case 1:
		return numbers[0], nil
	default:
		return "", invalid("organization", "%d customers are called %q; give the customer number, such as %s",
			len(numbers), name, web.Joined(numbers[:2], "or"))
	}
}

// once refuses the second row of a name without a number: it is not clear whether that is another customer.
func (n nameIndex) once(row *input.Row, name string) error {
	if hasNumber(*row) {
		return nil
	}
	if line := n.lines[nameKey(name)]; line > 0 {
		return invalid("name", "line %d has %q too; remove one of them, or give each a customer number", line, name)
	}
	n.lines[nameKey(name)] = row.Line
	return nil
}

// customerOfRow is the customer as a row leaves it, and as it was; old is nil for a new one.
// A column that the table does not have changes nothing.
func customerOfRow(tx *store.Tx, names nameIndex, row *input.Row) (c Customer, old *Customer, err error) {
	number, err := names.numberIn(row, "name")
	if err != nil {
		return c, nil, err
	}
	stored, found, err := customers.One(tx, "organization = ?", number)
	if c = stored.V; found {
		old = &stored.V
	}
	c.Organization = number
	for name, to := range map[string]*string{"name": &c.Name, "note": &c.Note} {
		if text, given := row.Cell(name); given {
			*to = text
		}
	}
	if contacts, given := row.Cell("contacts"); given {
		c.Contacts = contactsIn(contacts)
	}
	return c, old, err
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

func checkCustomerRow(_ *apiRequest, tx *store.Tx, known *knownIDs, row *input.Row) (ImportedRow, error) {
	c, old, err := customerOfRow(tx, known.names, row)
	shown := ImportedRow{Name: c.Name, Organization: c.Organization, Contacts: c.Contacts, State: RowNew}
	if shown.Name == "" {
		shown.Name = c.Organization
	}
	if err == nil && old == nil {
		err = known.checkOrganization(c.Organization)
	}
	if c.Organization == "" {
		c.Organization = "new" // any valid one: the import makes the number
	}
	if err == nil {
		err = c.check()
	}
	if err != nil {
		return shown, err
	}
	if old != nil {
		if shown.Detail, shown.State = difference(old, &c), RowChanged; shown.Detail == "" {
			shown.State = RowUnchanged
		}
	}
	return shown, known.names.once(row, c.Name)
}

// difference says what changes of a customer.
func difference(old, c *Customer) string {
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

func writeCustomerRow(x *apiRequest, tx *store.Tx, names nameIndex, row *input.Row) error {
	c, old, err := customerOfRow(tx, names, row)
	if err == nil && c.Organization == "" {
		c.Organization, err = newOrganization(tx)
	}
	if err != nil || old != nil && difference(old, &c) == "" {
		return err
	}
	_, err = x.putCustomer(tx, c)
	return err
}

// numberedFirst puts the rows with a customer number first, so that no new number is that of a later row.
func numberedFirst(rows []input.Row) []input.Row {
	numbered := slices.DeleteFunc(slices.Clone(rows), func(row input.Row) bool { return !hasNumber(row) })
	return append(numbered, slices.DeleteFunc(slices.Clone(rows), hasNumber)...)
}
