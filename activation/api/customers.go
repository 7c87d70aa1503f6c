package api

import (
	"fmt"
	netmail "net/mail"
	"regexp"
	"strings"
	"time"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// Customer is a buyer of licenses.
type Customer struct {
	Organization string    `json:"organization"`       // OrganizationID in license files, 1 to 32 of A-Z a-z 0-9 _ -
	Name         string    `json:"name"`               // for people
	Contacts     []string  `json:"contacts,omitempty"` // mail addresses that get mails about licenses
	Note         string    `json:"note,omitempty"`     // for the vendor's staff
	Created      time.Time `json:"created,omitzero"`   // read only
}

// CustomerList is the answer to GET customers, newest first unless it is sorted.
type CustomerList struct {
	Customers []Customer `json:"customers"`
	Next      int64      `json:"next,omitempty"` // give it as "before" for the next page
	All       int        `json:"all"`            // customers, whatever was asked for
}

var (
	customers         = store.Kind[Customer]{Table: "customers"}
	customersSearched = store.Kind[Customer]{Table: "customer_search CROSS JOIN customers ON id = customer_search.rowid"}
)

func (s *Server) customerListRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/customers", Needs: access.Auditor, Handler: plain(listCustomers, CustomerList{}),
			Query:   []string{"search", "sort", "before", "limit", "format"},
			Summary: "List or search customers, newest first"},
		{Method: "GET", Path: "/api/v1/customers/{organization}", Needs: access.Auditor, Handler: view(showCustomer),
			Summary: "Show a customer"},
		{Method: "PUT", Path: "/api/v1/customers/{organization}", Needs: access.Support,
			Handler: changeReading(setCustomer), Summary: "Make or change a customer"},
		{Method: "DELETE", Path: "/api/v1/customers/{organization}", Needs: access.Issuer,
			Handler: changeOnly(removeCustomer), Summary: "Remove a customer who has no entitlements"},
	}
}

// customerRows are customers that a search finds, newest first.
func customerRows(tx *store.Tx, search string, before, limit uint64) ([]store.Row[Customer], error) {
	if search == "" {
		return customers.All(tx, "id < ? ORDER BY id DESC LIMIT ?", before, limit)
	}
	words := matching(search)
	if words == "" {
		return nil, nil
	}
	return customersSearched.All(tx, "customer_search MATCH ? AND customer_search.rowid < ? ORDER BY customer_search.rowid DESC LIMIT ?", words, before, limit)
}

func listCustomers(x *apiRequest) error {
	before, limit, err := x.pageOf()
	if err != nil {
		return err
	}
	search := x.r.URL.Query().Get("search")
	read := func(before, limit uint64) (rows []store.Row[Customer], err error) {
		err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
			rows, err = customerRows(tx, search, before, limit)
			return err
		})
		return rows, err
	}
	if x.asTable() {
		return csvOf(x, "customers", customerColumns, read, func(c *Customer) []string {
			return []string{c.Organization, c.Name, strings.Join(c.Contacts, "; "), c.Note}
		})
	}
	page, err := x.sortedBy(customerOrders)
	if err != nil {
		return err
	}
	answer := CustomerList{Customers: []Customer{}}
	return x.list(&answer, func(tx *store.Tx) (err error) {
		var rows []store.Row[Customer]
		if page.order != "" {
			rows, answer.Next, err = sortedRows(tx, customers, "customer_search", search, filter{}, page)
		} else {
			rows, err = customerRows(tx, search, before, limit)
			answer.Next = nextOf(rows, limit)
		}
		for _, row := range rows {
			answer.Customers = append(answer.Customers, row.V)
		}
		if err == nil {
			answer.All, _, err = store.Value[int](tx, "SELECT coalesce(sum(n), 0) FROM tallies WHERE name = 'customers'")
		}
		return err
	})
}

// nextOf is where the page after these rows begins, 0 if they are the last.
func nextOf[T any](rows []store.Row[T], limit uint64) int64 {
	if n := len(rows); n > 0 && uint64(n) == limit && rows[n-1].ID > 1 {
		return rows[n-1].ID
	}
	return 0
}

func showCustomer(x *apiRequest, tx *store.Tx) (Customer, error) {
	return customerOf(tx, x.r.PathValue("organization"))
}

func customerOf(tx *store.Tx, organization string) (Customer, error) {
	row, found, err := customers.One(tx, "organization = ?", organization)
	if err == nil && !found {
		err = web.NotFound("no customer %q; see the list of customers", organization)
	}
	return row.V, err
}

func setCustomer(x *apiRequest, tx *store.Tx, read rest.Reader[Customer]) (Customer, error) {
	organization := x.r.PathValue("organization")
	old, _, err := customers.One(tx, "organization = ?", organization)
	if err != nil {
		return Customer{}, err
	}
	in := old.V // what is left out stays
	if err := read(&in); err != nil {
		return Customer{}, err
	}
	in.Organization = organization
	return x.clerk().putCustomer(tx, in)
}

// putCustomer checks and stores a customer.
func (cl clerk) putCustomer(tx *store.Tx, in Customer) (Customer, error) {
	if err := in.check(); err != nil {
		return Customer{}, err
	}
	in.Created = words.UnixTime(cl.unix())
	if old, found, err := customers.One(tx, "organization = ?", in.Organization); err != nil {
		return Customer{}, err
	} else if found {
		in.Created = old.V.Created
	}
	return put(cl, tx, customers, "organization = ?", in.Organization, "customer", &in)
}

// putNumbered is [clerk.putCustomer] for a customer who may need a new number.
func (cl clerk) putNumbered(tx *store.Tx, in Customer) (_ Customer, err error) {
	if in.Organization == "" {
		if in.Organization, err = newOrganization(tx); err != nil {
			return in, err
		}
	}
	return cl.putCustomer(tx, in)
}

// nameByMail calls a customer without a name by the first mail address.
func (c *Customer) nameByMail() {
	if c.Name == "" && len(c.Contacts) > 0 {
		c.Name = c.Contacts[0]
	}
}

// isNew reports whether the customer is not stored yet.
func (c *Customer) isNew() bool { return c.Created.IsZero() }

func removeCustomer(x *apiRequest, tx *store.Tx) error {
	organization := x.r.PathValue("organization")
	n, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements WHERE organization = ?", organization)
	if err != nil {
		return err
	}
	if n > 0 {
		return web.Conflict("customer %s has %s, whose history is kept; end them instead", organization, words.Plural(n, "license", "licenses"))
	}
	return remove(x, tx, customers, "organization = ?", organization, "customer")
}

var organizationID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,32}$`)

const (
	nameMax     = 200
	noteMax     = 4000
	contactsMax = 20
)

func (c *Customer) check() error {
	if !organizationID.MatchString(c.Organization) {
		return web.Invalid("organization", "organization %q: expected 1 to 32 of A-Z a-z 0-9 _ -; it stands in the license files", c.Organization)
	}
	if c.Name = strings.TrimSpace(c.Name); c.Name == "" || len(c.Name) > nameMax {
		return web.Invalid("name", "a customer has a name of 1 to %d bytes", nameMax)
	}
	if len(c.Note) > noteMax || len(c.Contacts) > contactsMax {
		return web.Invalid("contacts", "at most %d contacts, and a note of %d bytes", contactsMax, noteMax)
	}
	for i, contact := range c.Contacts {
		address, err := netmail.ParseAddress(strings.TrimSpace(contact))
		if err != nil {
			return web.Invalid("contacts", "%q is no mail address", contact)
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
		if _, taken, err = customers.One(tx, "organization = ?", id); err == nil && !taken {
			return id, nil
		}
	}
	return "", err
}
