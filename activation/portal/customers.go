package portal

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/internal/web/pages"
)

var customerRoutes = map[string]handler{
	"GET /customers": listCustomers, "POST /customers": setCustomer, "GET /customers/{organization}": showCustomer,
	"POST /customers/{organization}": setCustomer, "POST /customers/{organization}/remove": removeCustomer,
	"POST /customers/{organization}/erase": eraseCustomer,
}

type customerList struct {
	api.CustomerList
	Search, Sort, More string
	Columns            []column
}

func listCustomers(x *pageRequest) error {
	q := x.R.URL.Query()
	data := customerList{Search: q.Get("search"), Sort: q.Get("sort"), Columns: customerColumns(q)}
	if err := x.api.Get("customers"+pages.Query("search", data.Search, "sort", data.Sort, "before", q.Get("before"), "limit", rowsShown), &data.CustomerList); err != nil {
		return err
	}
	if data.Next != 0 {
		data.More = pages.Query("search", data.Search, "sort", data.Sort, "before", strconv.FormatInt(data.Next, 10))
	}
	return x.Show("customers", "Customers", &data)
}

type customerPage struct {
	api.Customer
	Entitlements []api.Entitlement
	Erasure      *api.Erasure // nil unless the customer was erased
}

func showCustomer(x *pageRequest) error {
	var data customerPage
	var list api.EntitlementList
	organization := x.R.PathValue("organization")
	if err := x.api.Get(pages.At("customers", organization), &data.Customer); err != nil {
		return err
	}
	if err := x.api.Get("entitlements"+pages.Query("organization", organization, "limit", "1000"), &list); err != nil {
		return err
	}
	if !data.Erased.IsZero() {
		if err := x.api.Get(pages.At("customers", organization, "erasure"), &data.Erasure); err != nil {
			return err
		}
	}
	data.Entitlements = list.Entitlements
	return x.Show("customer", data.Name, &data)
}

// customerForm has every field of a customer that the page shows: an empty one is removed.
type customerForm struct {
	Name     *string   `json:"name"`
	Contacts *[]string `json:"contacts"`
	Note     *string   `json:"note"`
}

func setCustomer(x *pageRequest) error {
	organization, show := x.R.PathValue("organization"), showCustomer
	if organization == "" {
		show = listCustomers
	}
	return x.submit("customer", show, func() error {
		form := x.R.PostForm
		in := api.Customer{Name: form.Get("name"), Note: form.Get("note")} // empty fields are left out, and keep their values
		var sent any = &in
		if organization != "" {
			sent = &customerForm{&in.Name, &in.Contacts, &in.Note}
		}
		if organization == "" {
			organization = strings.TrimSpace(form.Get("organization"))
		}
		for contact := range strings.FieldsFuncSeq(form.Get("contacts"), func(r rune) bool { return strings.ContainsRune(";,\r\n", r) }) {
			if contact = strings.TrimSpace(contact); contact != "" {
				in.Contacts = append(in.Contacts, contact)
			}
		}
		if organization == "" {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "organization", "Give the customer a number. It stands in the license files.")
		}
		if x.R.PathValue("organization") == "" {
			var known api.Customer
			err := x.api.Get(pages.At("customers", organization), &known)
			if err == nil {
				return pages.Problem(http.StatusConflict, "conflict", "organization", fmt.Sprintf("%s has this number already. Change that customer on its page, or choose another number.", known.Name))
			}
			if p := pages.ProblemIn(err); p == nil || p.Status != http.StatusNotFound {
				return err
			}
		}
		if err := x.api.Change(http.MethodPut, pages.At("customers", organization), sent, nil); err != nil {
			return err
		}
		return x.Done(pages.At("customers", organization), in.Name+" is saved.")
	})
}

func removeCustomer(x *pageRequest) error {
	return x.submit("remove", showCustomer, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("customers", x.R.PathValue("organization")), nil, nil); err != nil {
			return err
		}
		return x.Done("customers", "The customer is removed.")
	})
}

func eraseCustomer(x *pageRequest) error {
	path := pages.At("customers", x.R.PathValue("organization"))
	return x.submit("erase", showCustomer, func() error {
		if err := x.api.Change(http.MethodPost, path+"/erasure", nil, nil); err != nil {
			return err
		}
		return x.Redirect(path)
	})
}

// column is the head of a column.
type column struct {
	Title string
	Link  string // sorts the list by it, or turns its order round; "": it can't be sorted by it
	Order string // ascending or descending, if the list is sorted by it
}

// sortableColumn is a column of a list, which a query asked for.
func sortableColumn(list, title, name string, query url.Values) column {
	c, to := column{Title: title}, maps.Clone(query)
	if sort := query.Get("sort"); strings.TrimPrefix(sort, "-") == name {
		c.Order = map[bool]string{false: "ascending", true: "descending"}[sort != name]
	}
	to.Del("before") // the first page
	to.Set("sort", map[bool]string{false: name, true: "-" + name}[c.Order == "ascending"])
	c.Link = list + "?" + to.Encode()
	return c
}

func customerColumns(query url.Values) []column {
	return []column{sortableColumn("customers", "Customer", "name", query), sortableColumn("customers", "Number", "organization", query), {Title: "Email addresses"}}
}

// entitlementColumns are the columns of a list of entitlements; nil: it can't be sorted.
func entitlementColumns(query url.Values) []column {
	list := []column{{Title: "License"}, {Title: "Customer"}, {Title: "State"}, {Title: "Valid until"}, {Title: "Activated"}}
	if query != nil {
		for i, name := range []string{"license", "customer", "state", "lastDay"} {
			list[i] = sortableColumn("entitlements", list[i].Title, name, query)
		}
	}
	return list
}
