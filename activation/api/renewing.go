package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// Renewal renews many entitlements at once: all of them, or none.
type Renewal struct {
	// Renew the active licenses that end on or before this day, as YYYY-MM-DD.
	Until        string `json:"until"`
	Organization Filter `json:"organization,omitempty"` // renew only the licenses with this customer number
	Template     Filter `json:"template,omitempty"`     // renew only the licenses of this template
	// Renew only the licenses with these ids; default: all that match.
	Licenses []string `json:"licenses,omitzero"`
	Months   int      `json:"months,omitempty"`  // how many months to add; give either months or days
	Days     int      `json:"days,omitempty"`    // how many days to add; give either months or days
	Reason   string   `json:"reason,omitempty"`  // why it changes, for the customer and the history
	Preview  bool     `json:"preview,omitempty"` // say what would be renewed, and change nothing
}

// Filter limits a renewal. It may be missing, but not empty: an unset variable would renew all licenses [ACT-8].
type Filter string

// UnmarshalJSON refuses an empty text.
func (f *Filter) UnmarshalJSON(data []byte) error {
	if string(data) == `""` {
		return errors.New("organization or template is empty; give a value, or leave the field out to renew all")
	}
	return json.Unmarshal(data, (*string)(f))
}

// Renewed is what a renewal did, or would do.
type Renewed struct {
	Entitlements []RenewedEntitlement `json:"entitlements"` // the renewed licenses
	// The licenses that also end by that day, but are not renewed.
	LeftOut []NotRenewed `json:"leftOut"`
	// How many license files for customers' servers the renewal signs.
	Signatures int `json:"signatures"`
	// How many signatures the signer had left before the renewal; the last one stops it.
	Left int64 `json:"left"`
}

// RenewedEntitlement is one of them.
type RenewedEntitlement struct {
	License  string `json:"license"`            // the LicenseId in the license file
	Customer string `json:"customer"`           // the name of the buyer
	Template string `json:"template,omitempty"` // the name of the template that is sold
	Before   string `json:"before"`             // the old last day, as YYYY-MM-DD
	After    string `json:"after"`              // the new last day, as YYYY-MM-DD
	// Names the quotas of scans or pages and the add-ons that a later last day does not renew.
	Note string `json:"note,omitempty"`
}

// NotRenewed is an entitlement that a renewal leaves out.
type NotRenewed struct {
	License  string `json:"license"`  // the LicenseId in the license file
	Customer string `json:"customer"` // the name of the buyer
	LastDay  string `json:"lastDay"`  // the last valid day, as YYYY-MM-DD
	Why      string `json:"why"`      // the reason in words, such as "it is a trial"
}

// renewalsMax bounds what is signed in one transaction.
const renewalsMax = 1000

func (s *Server) renewalRoutes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/renewals", Needs: access.Issuer, Handler: change(renew),
			Summary: "Renew many licenses at once, or preview that renewal"},
	}
}

func renew(x *apiRequest, tx *store.Tx, in Renewal) (*Renewed, error) {
	if err := sale.CheckLasting(in.Months, in.Days); err != nil {
		return nil, err
	}
	if in.Months+in.Days == 0 {
		return nil, web.Invalid("months", "say how much longer they last, such as 12 months")
	}
	if in.Licenses != nil && len(in.Licenses) == 0 {
		return nil, web.Invalid("licenses", "no license is selected; select at least one")
	}
	rows, err := in.due(x, tx)
	if err != nil {
		return nil, err
	}
	limit, err := signer.LimitOf(tx, signer.General, x.unix())
	if err != nil {
		return nil, err
	}
	answer := &Renewed{Entitlements: []RenewedEntitlement{}, Left: int64(limit.Left)}
	if answer.LeftOut, err = in.leftOut(x, tx); err != nil {
		return nil, err
	}
	needed := signaturesFor(rows)
	answer.Signatures = needed[signer.General]
	if !in.Preview {
		if err := x.checkStocks(tx, needed); err != nil {
			return nil, err
		}
	}
	for i := range rows {
		before, err := sale.WithCustomer(tx, &rows[i].V)
		if err != nil {
			return nil, err
		}
		longer := Amendment{Months: in.Months, Days: in.Days, Reason: in.Reason, Preview: in.Preview}
		after, err := x.clerk().Amend(tx, before.License, longer)
		if err != nil {
			return nil, problemOfLicense(before.License, err)
		}
		answer.Entitlements = append(answer.Entitlements, RenewedEntitlement{
			before.License, before.Customer, before.Template, before.LastDay, after.Entitlement.LastDay,
			renewalNote(after),
		})
	}
	return answer, nil
}

// signaturesFor counts what the renewal of entitlements takes from each of the signer's stocks.
func signaturesFor(rows []store.Row[sale.Record]) map[signer.Stock]int {
	needed := map[signer.Stock]int{}
	for i := range rows {
		switch e := &rows[i].V; {
		case e.IsHosted():
			needed[e.BuyerStock()]++
		case e.Revision > 0 && !e.Devices:
			needed[signer.General]++
		}
	}
	return needed
}

// checkStocks refuses signatures that would stop the signer.
func (x *apiRequest) checkStocks(tx *store.Tx, needed map[signer.Stock]int) error {
	for stock, n := range needed {
		limit, err := signer.LimitOf(tx, stock, x.unix())
		if err != nil {
			return err
		}
		if n >= int(limit.Left) {
			return web.Conflict("this needs %s, and the signer has %d left now and stops at the last one; "+
				"renew fewer, or have an owner raise the limit on the page Signing key",
				words.Plural(n, "signature", "signatures"), int(limit.Left))
		}
	}
	return nil
}

// renewalNote names the quotas and the add-ons that a renewal leaves as they are.
func renewalNote(renewed *Amended) string {
	var notes []string
	if note := quotaNote(renewed.Entitlement.Items); note != "" {
		notes = append(notes, note)
	}
	kept := slices.DeleteFunc(slices.Clone(renewed.Entitlement.OwnEnds), func(id string) bool {
		return slices.ContainsFunc(renewed.Changes, func(c TermChange) bool { return c.Item == id })
	})
	if len(kept) > 0 {
		notes = append(notes, "add-ons keep their own last day: "+strings.Join(kept, ", "))
	}
	return strings.Join(notes, "; ")
}

// quotaNote says of which items a renewal leaves the quota as it is although it is used up over time.
func quotaNote(items []signer.Terms) string {
	var kept []string
	for _, t := range items {
		if way, err := license.ParseChargeWay(t["ChargeWay"]); err == nil && way.Metered() && t["Revoked"] == "" && t["Every"] == "" {
			kept = append(kept, cmp.Or(t["Description"], t["ItemId"])+" "+t["Quota"])
		}
	}
	if len(kept) == 0 {
		return ""
	}
	return "the quota stays, and what was used counts in it: " + strings.Join(kept, ", ")
}

// problemOfLicense says which of the licenses can't be renewed, so that none is.
func problemOfLicense(license string, err error) error {
	p := *sale.ProblemOf(err)
	p.Detail = fmt.Sprintf("license %s: %s; nothing was renewed", license, p.Detail)
	return errors.Join(&p, err) // the log has the cause
}

// due are the entitlements to renew.
func (in *Renewal) due(x *apiRequest, tx *store.Tx) ([]store.Row[sale.Record], error) {
	until, err := sale.ParseDay("until", in.Until, true)
	if err != nil {
		return nil, err
	}
	var f store.Filter
	in.choose(&f)
	f.And(expiringBetween, x.unix()-expiringSeconds, min(until, sale.NoEnd-1))
	f.And("coalesce(doc ->> '$.trial', '') = ''")
	rows, err := sale.Records.All(tx, f.String()+" ORDER BY expires, id LIMIT ?", append(f.Args, renewalsMax+1)...)
	if len(rows) > renewalsMax {
		return nil, web.Conflict("more than %d licenses expire until then; choose an earlier day, or one customer or template", renewalsMax)
	}
	return rows, err
}

// choose narrows a search down to the customer, the licenses and the template that a renewal is for.
func (in *Renewal) choose(f *store.Filter) {
	if in.Organization != "" {
		f.And("organization = ?", string(in.Organization))
	}
	if in.Licenses != nil {
		list, _ := json.Marshal(in.Licenses) // can't fail for texts
		f.And("license IN (SELECT value FROM json_each(?))", string(list))
	}
	if in.Template != "" {
		f.And("doc ->> '$.template' = ?", string(in.Template))
	}
}

func (in *Renewal) isNarrowed() bool { return in.Organization+in.Template != "" || in.Licenses != nil }

// leftOut are entitlements that end until then and are not renewed, with the reason: trials,
// suspended ones, drafts, those that ended in the last year, and those without an end. Recurring ones would fill the
// list, so only a narrowed renewal names them.
func (in *Renewal) leftOut(x *apiRequest, tx *store.Tx) ([]NotRenewed, error) {
	until, err := sale.ParseDay("until", in.Until, true)
	if err != nil {
		return nil, err
	}
	var f store.Filter
	in.choose(&f)
	f.And("expires BETWEEN ? AND ? AND state IN ('draft', 'active', 'suspended', 'ended')", x.unix()-365*day, until)
	f.And("(state != 'active' OR expires < ? OR expires = ? OR coalesce(doc ->> '$.trial', '') != '' OR "+
		"? AND NOT "+sale.NotRecurring+")", x.unix()-expiringSeconds, int64(sale.NoEnd), in.isNarrowed())
	rows, err := sale.Records.All(tx, f.String()+" ORDER BY expires, id LIMIT ?", append(f.Args, renewalsMax)...)
	list := []NotRenewed{}
	for i := range rows {
		e, err := sale.WithCustomer(tx, &rows[i].V)
		if err != nil {
			return nil, err
		}
		left := NotRenewed{e.License, e.Customer, e.LastDay, "it is " + string(e.State)}
		switch {
		case e.State == Active && rows[i].V.Expires == sale.NoEnd:
			left.Why = "it has no end"
		case e.State == Active && e.Recurring:
			left.Why = "its payments renew it"
		case e.State == Ended || e.State == Active && e.Trial == "":
			left.Why = "it has ended"
		case e.Trial != "":
			left.Why = "it is a trial"
		}
		list = append(list, left)
	}
	return list, err
}
