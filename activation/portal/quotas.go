package portal

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/outlook"
	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

// quota is the field for the quota of an item, in the forms that sell and change licenses.
type quota struct {
	Name  string // of the field
	Item  string // id
	Sole  bool   // nothing else in the license has a quota
	Title string // of the item, for people
	What  string // what it counts
	Value string

	quantity string // Value with its unit
}

// unlimited reports whether a quota means nothing for an item.
func unlimited(item signer.Terms) bool { return item["ChargeWay"] == license.Domain.String() }

// quotasOf are the fields for items, given the names of products by their code. The only one that has a quota is called "quota", as links to the form name it.
func quotasOf(products map[string]string, items []signer.Terms) (list []quota) {
	for _, item := range items {
		if !unlimited(item) {
			id, it := item["ItemId"], countedItem(item)
			list = append(list, quota{
				Name: "quota-" + id, Item: id, Title: titleIn(products, items, id),
				What: unitOf(it), Value: item["Quota"], quantity: itemwords.Quantity(it),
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
	now := "Now " + q.quantity
	if q.Sole {
		return q.field(f, "Quantity", value, now)
	}
	return q.field(f, q.Title, value, now)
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
		names[i] = q.Title
	}
	return pages.Problem(http.StatusUnprocessableEntity, "invalid", "quota", "One quantity can’t be for several items. Give each its own: "+words.Joined(names, "and")+".")
}

// titleIn names an item for people: by its description, or else by its product. The id tells equal ones apart.
func titleIn(products map[string]string, items []signer.Terms, id string) string {
	titleOf := func(item signer.Terms) string {
		return cmp.Or(item["Description"], products[item["Product"]], item["Product"])
	}
	i := slices.IndexFunc(items, func(item signer.Terms) bool { return item["ItemId"] == id })
	if i < 0 {
		return id
	}
	title := titleOf(items[i])
	twin := func(item signer.Terms) bool { return item["ItemId"] != id && titleOf(item) == title }
	if slices.ContainsFunc(items, twin) {
		return title + " (" + id + ")"
	}
	return title
}

// articleItem says what an item of an article is, which may leave its quota to the order.
func articleItem(products []api.Product, item signer.Terms) string {
	text := item["Product"]
	if i := slices.IndexFunc(products, func(p api.Product) bool { return p.Code == text }); i >= 0 {
		text = products[i].Name
	}
	text = cmp.Or(item["Description"], text)
	it := countedItem(item)
	if item["Quota"] == "" && !unlimited(item) {
		return text + ": " + unitOf(it) + ", as ordered"
	}
	return itemwords.Allows(text, it)
}

// countedItem is an item of a license or an article, for its quantity. An article leaves out what the order gives.
func countedItem(item signer.Terms) *license.Item {
	whole := signer.Terms{"Quota": "2", "Start": "2026-01-01", "Expiry": "2026-01-02"}
	maps.Copy(whole, item)
	it, _ := license.ParseItem(whole.Fields()) // the API has checked it
	return &it
}

// unitOf is an item's quantity without the number, such as "devices at a time".
func unitOf(it *license.Item) string {
	several := *it
	several.Quota = 2
	return strings.TrimPrefix(itemwords.Quantity(&several), "2 ")
}

// counted is what a charge way counts, given its name. It is empty for a domain, which has no limit.
func counted(chargeWay string) string {
	way, err := license.ParseChargeWay(chargeWay)
	if err != nil || way == license.Domain {
		return ""
	}
	return unitOf(&license.Item{ChargeWay: way})
}

// itemSentence says what an item allows as its buyer reads it, given the names of products by their code.
func itemSentence(products map[string]string, item signer.Terms) string {
	it := countedItem(item)
	text := api.SummaryOf(it, cmp.Or(products[it.Product], it.Product)).Sentence
	if quotas := issue.Quotas(*it); quotas != "" && !it.Revoked {
		text += " (" + quotas + ")"
	}
	return text
}

var usageRoutes = map[string]handler{"GET /usage": showUsage}

// usagePage is how licenses fit what is used, of one fit or of all.
type usagePage struct {
	api.UsageList
	Products map[string]string // names by code
	Tabs     []fitTab
	All      int
	More     int // rows that are not shown
}

type fitTab struct {
	Title, Query string
	Count        int
	Here         bool
}

func showUsage(x *pageRequest) error {
	chosen, data := outlook.Fit(x.R.URL.Query().Get("fit")), usagePage{}
	if err := x.api.Get("usage"+pages.Query("fit", string(chosen)), &data.UsageList); err != nil {
		return err
	}
	var err error
	if data.Products, err = x.productNames(); err != nil {
		return err
	}
	titles := map[outlook.Fit]string{outlook.Full: "Quota reached", outlook.Outgrows: "Outgrows it", outlook.Unused: "Hardly used", outlook.Fits: "Fits", outlook.Unknown: "Not known yet"}
	for _, c := range data.Counts {
		data.All += c.Count
		if c.Count > 0 || c.Fit == chosen {
			data.Tabs = append(data.Tabs, fitTab{titles[c.Fit], pages.Query("fit", string(c.Fit)), c.Count, c.Fit == chosen})
		}
	}
	data.Tabs = append([]fitTab{{"All", "", data.All, chosen == ""}}, data.Tabs...)
	for _, t := range data.Tabs {
		if t.Here {
			data.More = t.Count - len(data.Usage)
		}
	}
	return x.Show("usage", "Usage", &data)
}

// fitBadge is a fit in words.
func fitBadge(f outlook.Fit) badge {
	return map[outlook.Fit]badge{
		outlook.Full: {"bad", "quota reached"}, outlook.Outgrows: {"near", "outgrows it"}, outlook.Unused: {"idle", "hardly used"},
		outlook.Fits: {"good", "fits"}, outlook.Unknown: {"idle", "not known yet"},
	}[f]
}

// renewalDraft leads to the form that renews the license of a row, with what its items will need filled in.
func renewalDraft(u *api.Usage) string {
	fields := []string{"lastDay", u.RenewedUntil}
	if u.Sole {
		fields = append(fields, "quota", strconv.FormatUint(u.Renewal, 10))
	} else {
		for item, n := range u.Renewals {
			fields = append(fields, "quota-"+item, strconv.FormatUint(n, 10))
		}
	}
	return pages.At("entitlements", u.License) + pages.Query(fields...) + "#change-title"
}
