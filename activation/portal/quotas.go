package portal

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/license"
)

// quota is the field for the quota of an item, in the forms that sell and change licenses.
type quota struct {
	Name  string // of the field
	Item  string // id
	Sole  bool   // nothing else in the license has a quota
	Title string // of the item, for people
	What  string // its product and charge way
	Value string
}

// unlimited reports whether a quota means nothing for an item.
func unlimited(item signer.Terms) bool { return item["ChargeWay"] == license.Domain.String() }

// quotasOf are the fields for items, given the names of products by their code. The only one that has a quota is called "quota", as links to the form name it.
func quotasOf(products map[string]string, items []signer.Terms) (list []quota) {
	for _, item := range items {
		if !unlimited(item) {
			id := item["ItemId"]
			list = append(list, quota{
				Name: "quota-" + id, Item: id, Title: cmp.Or(item["Description"], id),
				What: cmp.Or(products[item["Product"]], item["Product"]) + ", " + item["ChargeWay"], Value: item["Quota"],
			})
		}
	}
	if len(list) == 1 {
		list[0].Name, list[0].Sole = "quota", true
	}
	return list
}

// isQuota reports whether a field of a form is one of them.
func isQuota(name string) bool { return name == "quota" || strings.HasPrefix(name, "quota-") }

// productNames are the names of products by their code.
func (x *pageRequest) productNames() (map[string]string, error) {
	var catalog api.ProductList
	err := x.api.Get("products", &catalog)
	names := map[string]string{}
	for _, p := range catalog.Products {
		names[p.Code] = p.Name
	}
	return names, err
}

// field is the input of a form. A form that was refused before it had the field shows its first value.
func (q quota) field(f *pages.Form, label, value, hint string) pages.Field {
	in := f.Field(q.Name, label, value, "of", "Quota", "item", q.itemInProblems(), "inputmode", "numeric", "hint", hint)
	if !f.Asks(q.Name) {
		in.Value = value
	}
	return in
}

// itemInProblems is how a refusal names the item: not at all, if there is one field.
func (q quota) itemInProblems() string {
	if q.Sole {
		return ""
	}
	return q.Item
}

// soldQuota is the field where a license is sold.
func soldQuota(f *pages.Form, q quota) pages.Field {
	if q.Sole {
		return q.field(f, "Quantity", q.Value, q.Title+": "+q.What)
	}
	return q.field(f, q.Title, q.Value, q.What)
}

// changedQuota is the field where a license is changed; empty, the quota stays.
func changedQuota(f *pages.Form, q quota, draft url.Values) pages.Field {
	value := cmp.Or(draft.Get(q.Name), draft.Get("quota-"+q.Item))
	now := q.What + "; now " + web.Number(q.Value)
	if q.Sole {
		return q.field(f, "Quota", value, now)
	}
	return q.field(f, "Quota of "+q.Title, value, now)
}

// quotasIn are the changes of items that the quota fields of a form ask for.
func quotasIn(form url.Values, fields []quota) (changes []signer.Terms, err error) {
	if strings.TrimSpace(form.Get("quota")) != "" && len(fields) != 1 {
		return nil, severalItems(fields)
	}
	for _, q := range fields {
		text := strings.TrimSpace(form.Get(q.Name))
		if text == "" {
			continue
		}
		n, err := input.Whole(text)
		if err != nil {
			p := pages.Problem(http.StatusUnprocessableEntity, "invalid", "Quota", err.Error())
			p.Item = q.itemInProblems()
			return nil, p
		}
		changes = append(changes, signer.Terms{"ItemId": q.Item, "Quota": strconv.FormatUint(n, 10)})
	}
	return changes, nil
}

// severalItems refuses one quantity for items that count different things.
func severalItems(fields []quota) error {
	if len(fields) == 0 {
		return pages.Problem(http.StatusUnprocessableEntity, "invalid", "quota", "Nothing in this license has a quota: its use is unlimited.")
	}
	names := make([]string, len(fields))
	for i, q := range fields {
		names[i] = q.Title + " (" + q.What + ")"
	}
	return pages.Problem(http.StatusUnprocessableEntity, "invalid", "quota", "One quantity can’t be for several items. Give each its own: "+web.Joined(names, "and")+".")
}
