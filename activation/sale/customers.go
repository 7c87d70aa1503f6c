package sale

import (
	"fmt"
	netmail "net/mail"
	"regexp"
	"strings"
	"time"

	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
)

// Customer is a buyer of licenses.
type Customer struct {
	// The customer number, OrganizationID in license files: 1 to 32 of A-Z a-z 0-9 _ -. A sale without one finds the
	// customer by name and email address, or assigns a number. PUT takes it from the path.
	Organization string `json:"organization" api:"optional"`
	// The company or person, up to 200 bytes. A new customer needs it; in a sale, the default is the first email
	// address.
	Name     string    `json:"name" api:"optional"`
	Contacts []string  `json:"contacts,omitempty"` // up to 20 email addresses that get emails about licenses
	Note     string    `json:"note,omitempty"`     // a remark for the vendor's staff, up to 4,000 bytes
	Created  time.Time `json:"created,omitzero"`   // when the customer was added; read only
	Erased   time.Time `json:"erased,omitzero"`    // when the personal data was erased; read only
}

var (
	Customers         = store.Kind[Customer]{Table: "customers"}
	CustomersSearched = store.Kind[Customer]{Table: "customer_search CROSS JOIN customers ON id = customer_search.rowid"}
)

// CustomerOf is the customer with a number.
func CustomerOf(tx *store.Tx, organization string) (Customer, error) {
	row, found, err := Customers.One(tx, "organization = ?", organization)
	if err == nil && !found {
		err = web.NotFound("no customer %q; see the list of customers", organization)
	}
	return row.V, err
}

// PutCustomer checks and stores a customer.
func (cl Clerk) PutCustomer(tx *store.Tx, in Customer) (Customer, error) {
	if err := in.Check(); err != nil {
		return Customer{}, err
	}
	in.Created, in.Erased = words.UnixTime(cl.Unix()), time.Time{}
	old, found, err := Customers.One(tx, "organization = ?", in.Organization)
	if err != nil {
		return Customer{}, err
	}
	if found {
		in.Created, in.Erased = old.V.Created, old.V.erasedAfter(&in)
	}
	if err := dropContacts(tx, &old.V, &in); err != nil {
		return Customer{}, err
	}
	return put(cl, tx, Customers, "organization = ?", in.Organization, "customer", &in)
}

// PutNumbered is [Clerk.PutCustomer] for a customer who may need a new number.
func (cl Clerk) PutNumbered(tx *store.Tx, in Customer) (_ Customer, err error) {
	if in.Organization == "" {
		if in.Organization, err = newOrganization(tx); err != nil {
			return in, err
		}
	}
	return cl.PutCustomer(tx, in)
}

// NameByMail calls a customer without a name by the first mail address.
func (c *Customer) NameByMail() {
	if c.Name == "" && len(c.Contacts) > 0 {
		c.Name = c.Contacts[0]
	}
}

// IsNew reports whether the customer is not stored yet.
func (c *Customer) IsNew() bool { return c.Created.IsZero() }

var organizationID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,32}$`)

const (
	nameMax     = 200
	NoteMax     = 4000
	contactsMax = 20
)

// Check refuses what can't be stored, and gives name and addresses their usual form.
func (c *Customer) Check() error {
	if !organizationID.MatchString(c.Organization) {
		return web.Invalid("organization", "organization %q: expected 1 to 32 of A-Z a-z 0-9 _ -; it stands in the license files", c.Organization)
	}
	if c.Name = strings.TrimSpace(c.Name); c.Name == "" || len(c.Name) > nameMax {
		return web.Invalid("name", "a customer has a name of 1 to %d bytes", nameMax)
	}
	if len(c.Note) > NoteMax || len(c.Contacts) > contactsMax {
		return web.Invalid("contacts", "at most %d contacts, and a note of %d bytes", contactsMax, NoteMax)
	}
	for i, contact := range c.Contacts {
		address, err := netmail.ParseAddress(strings.TrimSpace(contact))
		if err != nil {
			return web.Invalid("contacts", "%q is no email address", contact)
		}
		c.Contacts[i] = address.Address
	}
	return nil
}

// newOrganization is an id for a customer whose order gives none.
func newOrganization(tx *store.Tx) (string, error) {
	var skipped int64
	if err := tx.Setting(skippedSetting, &skipped); err != nil {
		return "", err
	}
	last, _, err := store.Value[int64](tx, "SELECT coalesce(max(id), 0) + ? FROM customers", skipped)
	for err == nil {
		last++
		id := fmt.Sprintf("C%06d", last)
		var taken bool
		if _, taken, err = Customers.One(tx, "organization = ?", id); err == nil && !taken {
			return id, nil
		}
	}
	return "", err
}

// customerNumbersLost is how many customers may have been added after a backup.
const customerNumbersLost = 100_000

// skippedSetting is how many customer numbers restores have skipped. Hosts and license files have those numbers.
const skippedSetting = "customer-numbers-skipped"

// SkipCustomerNumbers is part of a restore.
func SkipCustomerNumbers(tx *store.Tx) error {
	var skipped int64
	if err := tx.Setting(skippedSetting, &skipped); err != nil {
		return err
	}
	return tx.Set(skippedSetting, skipped+customerNumbersLost)
}

// madeNumber is the form of the numbers that newOrganization makes.
var madeNumber = regexp.MustCompile(`^C[0-9]{6,}$`)

func isMadeNumber(organization string) bool { return madeNumber.MatchString(organization) }

func (c *Customer) isEmpty() bool {
	return c.Organization == "" && c.Name == "" && len(c.Contacts) == 0
}

// mailAsNumber moves an address from the number to the contacts. Many shops know their customers by that alone.
func (c *Customer) mailAsNumber() {
	if !strings.Contains(c.Organization, "@") {
		return
	}
	if !c.HasMail(c.Organization) {
		c.Contacts = append(c.Contacts, c.Organization)
	}
	c.Organization = ""
}

// sharingMailWith reads the customers who may have one of the given addresses.
func sharingMailWith(tx *store.Tx, given *Customer) (*Directory, error) {
	return DirectoryOf(tx, MailFilter(store.WholeWords, given.Contacts[:min(len(given.Contacts), contactsMax)]...))
}

// customerOfOrder returns the customer of an order. An existing one is not changed.
func (cl Clerk) customerOfOrder(tx *store.Tx, order *Order) (c Customer, warnings []string, err error) {
	in := &order.Customer
	if in.Organization == "" {
		return cl.customerByMail(tx, *in, order.byVisitor)
	}
	row, found, err := Customers.One(tx, "organization = ?", in.Organization)
	if err != nil {
		return c, nil, err
	}
	if found {
		return row.V, row.V.Ignored(in), row.V.CheckIs(in)
	}
	in.NameByMail()
	if in.Name == "" {
		return c, nil, web.Invalid("customer.name", "there is no customer %q yet; give a name to make one", in.Organization)
	}
	c, err = cl.PutCustomer(tx, *in)
	return c, nil, err
}

// customerByMail finds a customer without a number by name and mail address, or makes a new one.
// A visitor who starts a trial is never asked to choose among customers, and must not learn their names.
func (cl Clerk) customerByMail(tx *store.Tx, in Customer, isVisitor bool) (c Customer, warnings []string, err error) {
	candidates, err := sharingMailWith(tx, &in)
	if err != nil {
		return c, nil, err
	}
	if known := candidates.withMail(&in); known != nil {
		return *known, known.Ignored(&in), nil
	}
	if !isVisitor {
		if err := candidates.checkNotShared(&in, "customer.name"); err != nil {
			return c, nil, err
		}
	}
	switch visitor, err := visitorOf(tx, candidates, &in); {
	case err != nil:
		return c, nil, err
	case visitor != nil:
		visitor.Name = in.Name
		c, err = cl.PutCustomer(tx, *visitor)
		return c, nil, err
	}
	in.NameByMail()
	if hint := candidates.LookalikeOf(&in); hint != "" {
		warnings = append(warnings, hint)
	}
	c, err = cl.PutNumbered(tx, in)
	return c, warnings, err
}
