package api

import (
	"cmp"
	"fmt"
	netmail "net/mail"
	"slices"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
)

// directory finds customers. A number or a mail address identifies a customer. A name does not, for people share names.
type directory struct {
	byNumber map[string]*Customer
	byMail   map[string][]*Customer  // by mailKey, oldest first
	byName   map[string][]*Customer  // by nameKey
	byBoth   map[[2]string]*Customer // by mailKey and nameKey, the oldest
}

func nameKey(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), " ")) }

func mailKey(contact string) string {
	if address, err := netmail.ParseAddress(strings.TrimSpace(contact)); err == nil {
		contact = address.Address
	}
	return strings.ToLower(contact)
}

// directoryOf reads the customers that meet a condition.
func directoryOf(tx *store.Tx, f filter) (*directory, error) {
	d := &directory{
		byNumber: map[string]*Customer{}, byMail: map[string][]*Customer{}, byName: map[string][]*Customer{},
		byBoth: map[[2]string]*Customer{},
	}
	rows, err := customers.All(tx, f.String()+" ORDER BY id", f.args...)
	for i := range rows {
		c := &rows[i].V
		d.add(c)
		d.byName[nameKey(c.Name)] = append(d.byName[nameKey(c.Name)], c)
	}
	return d, err
}

// add makes a customer known by number and mail addresses.
func (d *directory) add(c *Customer) {
	if c.Organization != "" {
		d.byNumber[c.Organization] = c
	}
	for _, contact := range c.Contacts {
		mail := mailKey(contact)
		d.byMail[mail] = append(d.byMail[mail], c)
		both := [2]string{mail, nameKey(c.Name)}
		d.byBoth[both] = cmp.Or(d.byBoth[both], c)
	}
}

// ownersCompared bounds the customers of one address whose names are compared word by word.
const ownersCompared = 10

// withMail is the customer who has one of the given addresses, nil for none. A reseller gives one address for
// several companies, so a wholly different name means another customer.
func (d *directory) withMail(given *Customer) *Customer {
	var owners []*Customer
	for _, contact := range given.Contacts {
		mail := mailKey(contact)
		if c := d.byBoth[[2]string{mail, nameKey(given.Name)}]; c != nil {
			return c
		}
		owners = append(owners, d.byMail[mail][:min(len(d.byMail[mail]), ownersCompared)]...)
	}
	if i := slices.IndexFunc(owners, given.similarName); i >= 0 {
		return owners[i]
	}
	return nil
}

// find is the customer that a row of a table means, nil for a new one. The name decides only where the row or the
// customer has no mail address.
func (d *directory) find(given *Customer) (*Customer, error) {
	if given.Organization != "" {
		return d.byNumber[given.Organization], nil
	}
	if c := d.withMail(given); c != nil {
		return c, nil
	}
	switch namesakes := d.byName[nameKey(given.Name)]; {
	case len(namesakes) == 1 && (len(given.Contacts) == 0 || len(namesakes[0].Contacts) == 0):
		return namesakes[0], nil
	case len(namesakes) > 1 && len(given.Contacts) == 0:
		return nil, web.Invalid("name", "%d customers are called %q; give the customer number, such as %s or %s",
			len(namesakes), given.Name, namesakes[0].Organization, namesakes[1].Organization)
	}
	return nil, nil
}

func (c *Customer) sameName(other *Customer) bool { return nameKey(c.Name) == nameKey(other.Name) }

// legalForms are words that the names of different companies share.
var legalForms = strings.Fields("inc ltd llc llp plc corp co company limited group the and of " +
	"gmbh ag kg ug und sa sas sarl srl spa sl bv nv ab as oy pty")

// similarName reports whether two names may be those of one customer, as "M. Rossi" and "Maria Rossi" are: they
// share a word, or one of them is missing.
func (c *Customer) similarName(other *Customer) bool {
	if c.Name == "" || c.HasMail(c.Name) || other.HasMail(other.Name) || c.sameName(other) {
		return true
	}
	others := word.FindAllString(nameKey(other.Name), -1)
	return slices.ContainsFunc(word.FindAllString(nameKey(c.Name), -1), func(w string) bool {
		return len(w) > 1 && !slices.Contains(legalForms, w) && slices.Contains(others, w)
	})
}

// HasMail reports whether the customer has a mail address, in any case.
func (c *Customer) HasMail(address string) bool {
	return slices.ContainsFunc(c.Contacts, func(contact string) bool { return mailKey(contact) == mailKey(address) })
}

// ignored says what an order gives that its customer does not have: an order changes no customer.
func (c *Customer) ignored(given *Customer) (warnings []string) {
	if given.Name != "" && !c.sameName(given) {
		warnings = append(warnings, fmt.Sprintf("the customer is called %q, not %q", c.Name, given.Name))
	}
	if others := slices.DeleteFunc(slices.Clone(given.Contacts), c.HasMail); len(others) > 0 {
		warnings = append(warnings, "no mail goes to "+words.Joined(others, "or")+" until you add that to the customer")
	}
	return warnings
}

// mailFilter selects the customers with a mail address that contains one of the texts. search is [matching] or
// [wholeWords].
func mailFilter(search func(string) string, texts ...string) (f filter) {
	var conditions []string // a further "false OR" would make SQLite read all customers
	for _, text := range texts {
		if words := search(mailKey(text)); words != "" {
			conditions = append(conditions, "id IN (SELECT rowid FROM customer_search WHERE customer_search MATCH ?) "+
				"AND instr(lower(doc ->> '$.contacts'), lower(?))")
			f.args = append(f.args, words, mailKey(text))
		}
	}
	f.and("(" + cmp.Or(strings.Join(conditions, " OR "), "false") + ")")
	return f
}

// wholeWords is [matching] for a complete text. A search for words that begin with "com" would read most of the index.
func wholeWords(text string) string { return strings.TrimSuffix(matching(text), "*") }
