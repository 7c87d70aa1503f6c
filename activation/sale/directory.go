package sale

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

// Directory finds customers [ACT-4]. A number identifies a customer, and so does a name together with a mail address.
// People share names, and a reseller gives one address for many buyers.
type Directory struct {
	ByNumber map[string]*Customer
	byMail   map[string][]*Customer  // by mailKey, oldest first
	byName   map[string][]*Customer  // by nameKey
	byBoth   map[[2]string]*Customer // by mailKey and nameKey, the oldest
	nameless map[string]*Customer    // by contactsKey, the oldest
}

// NameKey is a name as it is compared.
func NameKey(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), " ")) }

func mailKey(contact string) string {
	if address, err := netmail.ParseAddress(strings.TrimSpace(contact)); err == nil {
		contact = address.Address
	}
	return strings.ToLower(contact)
}

// MailKeys are the customer's addresses, sorted and each once.
func (c *Customer) MailKeys() []string {
	keys := make([]string, len(c.Contacts))
	for i, contact := range c.Contacts {
		keys[i] = mailKey(contact)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// ContactsKey is equal for customers with the same addresses.
func (c *Customer) ContactsKey() string { return strings.Join(c.MailKeys(), "\n") }

// DirectoryOf reads the customers that meet a condition.
func DirectoryOf(tx *store.Tx, f store.Filter) (*Directory, error) {
	d := &Directory{
		ByNumber: map[string]*Customer{}, byMail: map[string][]*Customer{}, byName: map[string][]*Customer{},
		byBoth: map[[2]string]*Customer{}, nameless: map[string]*Customer{},
	}
	rows, err := Customers.All(tx, f.String()+" ORDER BY id", f.Args...)
	for i := range rows {
		c := &rows[i].V
		d.Add(c)
		d.byName[NameKey(c.Name)] = append(d.byName[NameKey(c.Name)], c)
	}
	return d, err
}

// Add makes a customer known by number and mail addresses.
func (d *Directory) Add(c *Customer) {
	if c.Organization != "" {
		d.ByNumber[c.Organization] = c
	}
	if !c.HasName() {
		key := c.ContactsKey()
		d.nameless[key] = cmp.Or(d.nameless[key], c)
	}
	for _, mail := range c.MailKeys() {
		d.byMail[mail] = append(d.byMail[mail], c)
		both := [2]string{mail, NameKey(c.Name)}
		d.byBoth[both] = cmp.Or(d.byBoth[both], c)
	}
}

// withMail is the customer who has the given name and one of the given addresses, nil for none.
func (d *Directory) withMail(given *Customer) *Customer {
	if !given.HasName() {
		return d.withMailAlone(given)
	}
	for _, contact := range given.Contacts {
		if c := d.byBoth[[2]string{mailKey(contact), NameKey(given.Name)}]; c != nil {
			return c
		}
	}
	return nil
}

// withMailAlone finds a customer without the help of a name. That is the one who was created with just these
// addresses, or else one who has all of them and is the only owner of at least one.
func (d *Directory) withMailAlone(given *Customer) *Customer {
	if c := d.nameless[given.ContactsKey()]; c != nil {
		return c
	}
	for _, mail := range given.MailKeys() {
		if owners := d.byMail[mail]; len(owners) == 1 && len(owners[0].missingMails(given)) == 0 {
			return owners[0]
		}
	}
	return nil
}

// checkNotShared refuses a buyer without a name whose addresses belong to several customers. field is for the refusal.
func (d *Directory) checkNotShared(given *Customer, field string) error {
	if given.HasName() || len(given.Contacts) == 0 {
		return nil
	}
	rarest := slices.MinFunc(given.MailKeys(), func(a, b string) int { return len(d.byMail[a]) - len(d.byMail[b]) })
	var owners []string
	for _, c := range d.byMail[rarest] {
		if len(c.missingMails(given)) == 0 {
			owners = append(owners, fmt.Sprintf("%s (%s)", c.Name, cmp.Or(c.Organization, "new")))
		}
		if len(owners) == 2 {
			return web.Invalid(field, "several customers have the address %s, such as %s and %s; "+
				"give the buyer's customer number, or the name with the address", rarest, owners[0], owners[1])
		}
	}
	return nil
}

// sharersMax bounds the work for an address that many customers have. 1.0.0 joined only so many of them.
const sharersMax = 10

// SharingMail are the oldest other customers with one of a customer's addresses.
func (d *Directory) SharingMail(c *Customer) (others []*Customer) {
	for _, mail := range c.MailKeys() {
		owners := d.byMail[mail]
		others = append(others, owners[:min(len(owners), sharersMax)]...)
	}
	return slices.DeleteFunc(others, func(other *Customer) bool { return other == c })
}

// LookalikeOf points out that a new customer has the name or the mail address of a known one, "" if not.
func (d *Directory) LookalikeOf(c *Customer) string {
	if c.Organization != "" {
		return ""
	}
	for _, mail := range c.MailKeys() {
		if owners := d.byMail[mail]; len(owners) > 0 && owners[0] != c {
			return fmt.Sprintf("%q is a new customer, but %q has the address %s too", c.Name, owners[0].Name, mail)
		}
	}
	if namesakes := d.byName[NameKey(c.Name)]; len(namesakes) > 0 {
		return "customer " + namesakes[0].Organization + " has the same name, but not this email address"
	}
	return ""
}

// Find is the customer that a row of a table means, nil for a new one. The name decides only where the row or the
// customer has no mail address.
func (d *Directory) Find(given *Customer) (*Customer, error) {
	if given.Organization != "" {
		return d.ByNumber[given.Organization], nil
	}
	if c := d.withMail(given); c != nil {
		return c, nil
	}
	switch namesakes := d.byName[NameKey(given.Name)]; {
	case len(namesakes) == 1 && (len(given.Contacts) == 0 || len(namesakes[0].Contacts) == 0):
		return namesakes[0], nil
	case len(namesakes) > 1 && len(given.Contacts) == 0:
		return nil, web.Invalid("name", "%d customers are called %q; give the customer number, such as %s or %s",
			len(namesakes), given.Name, namesakes[0].Organization, namesakes[1].Organization)
	}
	return nil, d.checkNotShared(given, "name")
}

// SameName compares names without regard to case and blanks.
func (c *Customer) SameName(other *Customer) bool { return NameKey(c.Name) == NameKey(other.Name) }

// HasName is false also for a customer who is called by a mail address; see [Customer.NameByMail].
func (c *Customer) HasName() bool { return c.Name != "" && !c.HasMail(c.Name) }

// HasMail reports whether the customer has a mail address, in any case.
func (c *Customer) HasMail(address string) bool {
	return slices.ContainsFunc(c.Contacts, func(contact string) bool { return mailKey(contact) == mailKey(address) })
}

// missingMails are the given addresses that the customer does not have.
func (c *Customer) missingMails(given *Customer) []string {
	return slices.DeleteFunc(slices.Clone(given.Contacts), c.HasMail)
}

// Ignored says what an order gives that its customer does not have: an order changes no customer.
func (c *Customer) Ignored(given *Customer) (warnings []string) {
	if given.Name != "" && !c.SameName(given) {
		warnings = append(warnings, fmt.Sprintf("the customer is called %q, not %q", c.Name, given.Name))
	}
	if others := c.missingMails(given); len(others) > 0 {
		warnings = append(warnings, "the customer does not have "+words.Joined(others, "or")+
			"; the emails about this license go to the addresses of the order")
	}
	return warnings
}

// MailFilter selects the customers with a mail address that contains one of the texts. search is
// [store.Matching] or [store.WholeWords].
func MailFilter(search func(string) string, texts ...string) (f store.Filter) {
	var conditions []string // a further "false OR" would make SQLite read all customers
	for _, text := range texts {
		if words := search(mailKey(text)); words != "" {
			conditions = append(conditions, "id IN (SELECT rowid FROM customer_search WHERE customer_search MATCH ?) "+
				"AND instr(lower(doc ->> '$.contacts'), lower(?))")
			f.Args = append(f.Args, words, mailKey(text))
		}
	}
	f.And("(" + cmp.Or(strings.Join(conditions, " OR "), "false") + ")")
	return f
}
