package api

import (
	"cmp"
	"slices"
	"strings"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/itemwords"
	"muster/license"
	"muster/license/issue"
)

// ItemSummary is an item in words.
type ItemSummary struct {
	ID      string `json:"id"`
	Title   string `json:"title"`   // its description, or else the name of its product
	Allows  string `json:"allows"`  // such as "Barcode Reader with QR for 25 devices"
	Text    string `json:"text"`    // the same, beginning with the title
	LastDay string `json:"lastDay"` // such as "2027-12-31 UTC", or "never"
	// Sentence is for pages and mails, such as "PhotoFix for 1 device, until 25 Dec 2027".
	Sentence string `json:"sentence"`
}

// summary is what an entitlement allows, in words.
func (e *entitlement) summary(tx *store.Tx) (list []ItemSummary, err error) {
	f, err := e.Draft(e.Created)
	if err != nil {
		return nil, err
	}
	for _, it := range f.Items {
		s, err := summaryOf(tx, &it)
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

func summaryOf(tx *store.Tx, it *license.Item) (ItemSummary, error) {
	product, err := productName(tx, it.Product)
	return SummaryOf(it, product), err
}

// productName is the code itself for a product that was removed.
func productName(tx *store.Tx, code string) (string, error) {
	row, _, err := products.One(tx, "code = ?", code)
	return cmp.Or(row.V.Name, code), err
}

// SummaryOf describes an item, given the name of its product.
func SummaryOf(it *license.Item, product string) ItemSummary {
	title := cmp.Or(it.Description, product)
	name := title
	if !strings.Contains(strings.ToLower(title), strings.ToLower(product)) {
		name += " (" + product + ")"
	}
	more := ""
	if quotas := issue.Quotas(*it); quotas != "" {
		more = ", " + quotas
	}
	if it.UpdatesUntil != 0 {
		more += ", updates until " + license.DayBefore(it.UpdatesUntil)
	}
	return ItemSummary{
		ID: it.ID, Title: title, Allows: itemwords.Allows(product, it) + more, Text: itemwords.Allows(name, it) + more,
		LastDay: license.LastDay(it.Expiry), Sentence: itemwords.Sold(name, it),
	}
}

// name gives a new license and its items the name of their article, which the customer's server shows. Items that
// have a description keep it. Items of several products are named after those.
func (e *entitlement) name(tx *store.Tx) error {
	otherProduct := func(item signer.Terms) bool { return item["Product"] != e.Items[0]["Product"] }
	bundle := slices.ContainsFunc(e.Items, otherProduct)
	if isName(e.Template) && !isCode(e.Template) {
		e.Alias = e.Template
	}
	article := e.Alias
	for _, item := range e.Items {
		name, err := productName(tx, item["Product"])
		if err != nil {
			return err
		}
		if article != "" && !bundle {
			name = article
		}
		if !isName(name) {
			continue
		}
		e.Alias = cmp.Or(e.Alias, name)
		if item["Description"] == "" && (name == article || name != item["Product"]) {
			item["Description"] = name
		}
	}
	return nil
}

// isName reports whether a license file can hold a text as its alias, and so as a description.
func isName(text string) bool { return (&license.File{Status: license.New}).SetAlias(text) == nil }

// isCode reports whether the name of an article is meant for a shop, such as "reader-pro" or "SKU_17". Buyers then see
// the name of the product.
func isCode(name string) bool {
	return productCode.MatchString(name) && (name == strings.ToLower(name) || name == strings.ToUpper(name))
}

// changeLabels are the terms whose names in the license text are unclear to buyers.
var changeLabels = map[string]string{"Expiry": "Last day", "Start": "First day", "Quota": "Quantity"}

// InWords is the change for pages and mails, with dates as people write them.
func (c TermChange) InWords() TermChange {
	field := cmp.Or(changeLabels[c.Field], c.Field)
	return TermChange{c.Item, field, itemwords.Dates(c.Before), itemwords.Dates(c.After)}
}
