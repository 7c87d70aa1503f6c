package sale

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
	ID      string `json:"id"`      // the ItemId, which is unique within the license
	Title   string `json:"title"`   // its description, or else the name of its product
	Allows  string `json:"allows"`  // what it permits, such as "Barcode Reader with QR for 25 devices"
	Text    string `json:"text"`    // what it permits, beginning with the title
	LastDay string `json:"lastDay"` // its end in words, such as "2027-12-31 UTC" or "never"
	// The item for pages and emails, such as "PhotoFix for 1 device, until 25 Dec 2027".
	Sentence string `json:"sentence"`
	OwnEnd   bool   `json:"ownEnd,omitempty"` // it is an add-on that payments do not renew
}

// Summary is what an entitlement allows, in words.
func (e *Record) Summary(tx *store.Tx) (list []ItemSummary, err error) {
	f, err := e.Draft(e.Created)
	if err != nil {
		return nil, err
	}
	for _, it := range f.Items {
		s, err := SummaryIn(tx, &it)
		if err != nil {
			return nil, err
		}
		s.OwnEnd = !hasItem(e.paidItems(), it.ID)
		list = append(list, s)
	}
	return list, nil
}

// SummaryIn is [SummaryOf] with the product's stored name.
func SummaryIn(tx *store.Tx, it *license.Item) (ItemSummary, error) {
	product, err := productName(tx, it.Product)
	return SummaryOf(it, product), err
}

// productName is the code itself for a product that was removed.
func productName(tx *store.Tx, code string) (string, error) {
	row, _, err := Products.One(tx, "code = ?", code)
	return cmp.Or(row.V.Name, code), err
}

// SummaryOf describes an item, given the name of its product.
func SummaryOf(it *license.Item, product string) ItemSummary {
	title := cmp.Or(it.Description, product)
	name := title
	if !strings.Contains(strings.ToLower(title), strings.ToLower(product)) {
		name += " (" + product + ")"
	}
	sold := name
	if it.Edition != "" && !strings.Contains(strings.ToLower(name), strings.ToLower(it.Edition)) {
		sold = name + " " + it.Edition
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
		LastDay: license.LastDay(it.Expiry), Sentence: itemwords.Sold(sold, it),
	}
}

// name gives a new license and its items the name of their article, which the customer's server shows. Items that
// have a description keep it. Items of several products are named after those.
func (e *Record) name(tx *store.Tx) error {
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
	return ProductCode.MatchString(name) && (name == strings.ToLower(name) || name == strings.ToUpper(name))
}

// changeLabels are the terms whose names in the license text are unclear to buyers.
var changeLabels = map[string]string{
	"Expiry": "Valid until", "Start": "Valid from", "Quota": "Quantity", "Undated": "Versions without a day of release",
}

// InWords is the change for pages and mails, with dates as people write them.
func (c TermChange) InWords() TermChange {
	field := cmp.Or(changeLabels[c.Field], c.Field)
	return TermChange{c.Item, field, ValueInWords(c.Field, c.Before), ValueInWords(c.Field, c.After)}
}

// ValueInWords is the value of a term for pages and emails.
func ValueInWords(field, value string) string {
	if field == "Modules" || field == "Tokens" {
		return license.ModulesInWords(value)
	}
	return itemwords.Dates(value)
}

// Standing is how a whole license stands today, in the words that buyers and staff read.
type Standing struct {
	Text string `json:"text"` // one of active, not started, in grace, ended, revoked, suspended and draft
	Tone string `json:"tone"` // the color of the text: good, near, bad or idle
	// Notice says why the license is not simply active, such as "The license ended on 25 Dec 2027."
	Notice  string `json:"notice,omitempty"`
	LastDay string `json:"lastDay"`         // its end in words, such as "25 Dec 2027" or "no end date"
	Grace   string `json:"grace,omitempty"` // the time after the end, such as "keeps working until 1 Jan 2028"
	// The license has ended, but an add-on with a later last day is still valid.
	AddOnsOnly bool `json:"addOnsOnly,omitempty"`
}

// Standing describes the entitlement at a Unix second.
func (e Entitlement) Standing(now int64) Standing {
	s := standingOf(e.State, e.Trial != "", SpanOf(paidItems(e.Items, e.OwnEnds)), now)
	switch {
	case e.Recurring && s.Text == itemwords.InGrace:
		s.Notice = "The license was paid until " + s.LastDay + ". Without the next payment, it " + s.Grace + "."
	case s.Text == string(Ended) && e.State == Active && now < SpanOf(e.Items).end:
		s.Text, s.Tone, s.AddOnsOnly = itemwords.Active, itemwords.ToneOf(itemwords.InGrace), true
		s.Notice = "The license ended on " + s.LastDay + ". Only its add-ons go on."
	}
	return s
}

// span is the time from the first start of a license's items to their last expiry and the end of their last grace.
type span struct {
	start, Expiry, end int64
	revoked            bool // all items are
}

// SpanOf leaves out revoked items, unless all are revoked.
func SpanOf(items []signer.Terms) span {
	spans := map[bool]span{}
	for _, terms := range items {
		it, _ := license.ParseItem(terms.Fields()) // stored items were checked
		s, known := spans[it.Revoked]
		if !known {
			s.start = it.Start
		}
		spans[it.Revoked] = span{min(s.start, it.Start), max(s.Expiry, it.Expiry), max(s.end, it.End()), it.Revoked}
	}
	if s, serves := spans[false]; serves {
		return s
	}
	return spans[true]
}

func spanOfItem(item signer.Terms) span { return SpanOf([]signer.Terms{item}) }

// standingOf describes a license like one item that lasts for its whole span.
func standingOf(state State, trial bool, t span, now int64) Standing {
	whole := &license.Item{Start: t.start, Expiry: t.Expiry, Grace: t.end - t.Expiry, Revoked: t.revoked}
	facts := itemwords.Facts{State: StateOf(state, whole, now), Trial: trial}
	s := Standing{Text: facts.State, Tone: itemwords.ToneOf(facts.State), LastDay: itemwords.LastDay(t.Expiry)}
	if facts.State != itemwords.Active {
		s.Notice = itemwords.TimeOf(whole, facts)
	}
	if whole.Grace > 0 && facts.State != itemwords.Expired && facts.State != itemwords.Revoked {
		s.Grace = itemwords.KeepsWorking(t.end)
	}
	switch {
	case state == Draft:
		s.Text, s.Tone, s.Notice = string(Draft), itemwords.Idle, ""
	case facts.State == itemwords.Expired && now < t.end:
		s.Text, s.Notice = string(Ended), "The license was ended early."
	case facts.State == itemwords.Expired:
		s.Text = string(Ended)
	case facts.State == itemwords.Revoked:
		s.Notice = "The vendor has revoked the license."
	case facts.State == itemwords.NotYet:
		s.Text = "not started"
	}
	return s
}

// StateOf is the state of an item, in the terms of package itemwords, given that of its license. The license's state
// may be an hour behind its end.
func StateOf(state State, it *license.Item, now int64) string {
	switch {
	case state == Revoked:
		return itemwords.Revoked
	case state == Ended || now >= it.End():
		return itemwords.Expired
	case state == Suspended:
		return itemwords.Suspended
	}
	return itemwords.StateAt(it, now)
}

// IsForOneSeat reports whether each item is for a single device or person. Colleagues can share a floating seat.
func (e *Record) IsForOneSeat() bool {
	return !slices.ContainsFunc(e.Items, func(item signer.Terms) bool {
		way, _ := license.ParseChargeWay(item["ChargeWay"]) // the items were checked
		return item["Revoked"] == "" && (item["Quota"] != "1" || way.Period() == 0)
	})
}
