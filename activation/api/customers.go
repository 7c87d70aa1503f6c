package api

import (
	"strings"

	"muster/activation/access"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/activation/tables"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// CustomerList is the answer to GET customers, newest first unless it is sorted.
type CustomerList struct {
	Customers []Customer `json:"customers"` // one page of the matching customers
	// Send it as the parameter "before" for the next page; missing on the last page.
	Next int64 `json:"next,omitempty"`
	All  int   `json:"all"` // the number of all customers, whatever the filter
}

func (s *Server) customerListRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/customers", Needs: access.Auditor, Handler: plain(listCustomers, CustomerList{}),
			Query:   customersQuery,
			Costly:  true,
			Summary: "List or search customers, newest first"},
		{Method: "GET", Path: "/api/v1/customers/{organization}", Needs: access.Auditor, Handler: view(showCustomer),
			Summary: "Show a customer"},
		{Method: "PUT", Path: "/api/v1/customers/{organization}", Needs: access.Support,
			Handler: changeReading(setCustomer), Summary: "Create or change a customer"},
		{Method: "DELETE", Path: "/api/v1/customers/{organization}", Needs: access.Issuer,
			Handler: changeOnly(removeCustomer), Summary: "Remove a customer who has no licenses"},
	}
}

// customerRows are customers that a search finds, newest first.
func customerRows(tx *store.Tx, search string, before, limit uint64) ([]store.Row[Customer], error) {
	if search == "" {
		return sale.Customers.All(tx, "id < ? ORDER BY id DESC LIMIT ?", before, limit)
	}
	words := store.Matching(search)
	if words == "" {
		return nil, nil
	}
	return sale.CustomersSearched.All(tx, "customer_search MATCH ? AND customer_search.rowid < ? ORDER BY customer_search.rowid DESC LIMIT ?", words, before, limit)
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
		return csvOf(x, "customers", tables.CustomerColumns, read, func(c *Customer) []string {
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
			rows, answer.Next, err = sortedRows(tx, sale.Customers, "customer_search", search, store.Filter{}, page)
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
	return sale.CustomerOf(tx, x.r.PathValue("organization"))
}

func setCustomer(x *apiRequest, tx *store.Tx, read rest.Reader[Customer]) (Customer, error) {
	organization := x.r.PathValue("organization")
	old, _, err := sale.Customers.One(tx, "organization = ?", organization)
	if err != nil {
		return Customer{}, err
	}
	in := old.V // what is left out stays
	if err := read(&in); err != nil {
		return Customer{}, err
	}
	in.Organization = organization
	return x.clerk().PutCustomer(tx, in)
}

func removeCustomer(x *apiRequest, tx *store.Tx) error {
	organization := x.r.PathValue("organization")
	n, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements WHERE organization = ?", organization)
	if err != nil {
		return err
	}
	if n > 0 {
		return web.Conflict("customer %s has %s, whose history is kept; %s",
			organization, words.Plural(n, "license", "licenses"), eraseAdvice(organization))
	}
	return remove(x, tx, sale.Customers, "organization = ?", organization, "customer")
}
