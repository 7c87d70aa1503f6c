package portal

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
)

var customerRoutes = map[string]handler{
	"GET /customers": listCustomers, "POST /customers": setCustomer, "GET /customers/{organization}": showCustomer,
	"POST /customers/{organization}": setCustomer, "POST /customers/{organization}/remove": removeCustomer,
	"GET /tables": showTables, "POST /tables": importTable, "GET /tables/{table}": exportTable,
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
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "organization", "Give the customer an id. It stands in the license files.")
		}
		if x.R.PathValue("organization") == "" {
			var known api.Customer
			err := x.api.Get(pages.At("customers", organization), &known)
			if err == nil {
				return pages.Problem(http.StatusConflict, "conflict", "organization", fmt.Sprintf("%s has this id already. Change that customer on its page, or choose another id.", known.Name))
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

func showTables(x *pageRequest) error { return x.Show("tables", "Import and export", nil) }

// chosenFile is the file of a form, or the text that was pasted instead.
func chosenFile(x *pageRequest) ([]byte, error) {
	data, chosen, err := web.FormFile(x.R, api.ImportMax)
	if err == nil && !chosen {
		data = []byte(x.R.PostFormValue("text"))
	}
	return data, err
}

// importPage is a table that can be imported, and what that would do.
type importPage struct {
	api.Imported
	Table string // customers or entitlements
	Text  string
	Key   string // of the import: sent twice, it counts once
	More  int    // rows that are not shown
}

// previewRows is how many rows of each kind a preview shows.
const previewRows = 100

// importTable shows what a table would change, and imports it when that was seen.
func importTable(x *pageRequest) error {
	file, err := chosenFile(x)
	if x.Refuse("table", err) {
		return showTables(x)
	}
	if err != nil {
		return err
	}
	page := importPage{Table: "customers", Key: x.R.PostFormValue("key")}
	path := "customer-import"
	if x.R.PostFormValue("table") == "entitlements" {
		path, page.Table = "entitlement-import", "entitlements"
	}
	message := pages.Message{Method: http.MethodPost, Path: path, ContentType: "text/csv", Body: file, Key: page.Key}
	preview := page.Key == ""
	if preview {
		message.Path += "?dryRun=yes"
	}
	_, err = x.api.Send(message, &page.Imported)
	if x.Refuse("table", err) {
		return showTables(x)
	}
	if err != nil {
		return err
	}
	if !preview {
		return x.Done(page.Table, web.Plural(page.Rows, "row is", "rows are")+" imported.")
	}
	if page.Text, err = input.Prose(file); err != nil {
		return err
	}
	page.Key = rand.Text()
	page.shorten()
	return x.Show("tables", "Import and export", &page)
}

// shorten leaves out rows that do not change, and puts those first that are refused.
func (p *importPage) shorten() {
	var list []api.ImportedRow
	for _, state := range []api.RowState{api.RowRefused, api.RowChanged, api.RowNew} {
		shown := 0
		for _, row := range p.List {
			switch {
			case row.State != state:
			case shown == previewRows:
				p.More++
			default:
				list, shown = append(list, row), shown+1
			}
		}
	}
	p.List = list
}

func exportTable(x *pageRequest) error {
	table := x.R.PathValue("table")
	answer, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At(table) + "?format=spreadsheet"}, nil)
	if err != nil {
		return err
	}
	for _, name := range []string{"Content-Type", "Content-Disposition"} {
		x.W.Header().Set(name, answer.Header().Get(name))
	}
	part := struct{ io.Reader }{bytes.NewReader(answer.Body())} // by part, as [web.Patient] wants it
	_, _ = io.Copy(web.Patient(x.W), part)                      // an error: the reader went away
	return nil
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
	return []column{sortableColumn("customers", "Customer", "name", query), sortableColumn("customers", "Id", "organization", query), {Title: "Contacts"}}
}

// entitlementColumns are the columns of a list of entitlements; nil: it can't be sorted.
func entitlementColumns(query url.Values) []column {
	list := []column{{Title: "License"}, {Title: "Customer"}, {Title: "State"}, {Title: "Last day"}, {Title: "Activated"}}
	if query != nil {
		for i, name := range []string{"license", "customer", "state", "lastDay"} {
			list[i] = sortableColumn("entitlements", list[i].Title, name, query)
		}
	}
	return list
}
