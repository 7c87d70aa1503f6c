package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

// State is the stage of an entitlement's life.
type State string

// The states.
const (
	Draft     State = "draft"     // not handed out yet
	Active    State = "active"    // its code opens it
	Suspended State = "suspended" // no activation, until it is active again
	Revoked   State = "revoked"   // the newest license file revokes all items
	Ended     State = "ended"     // its time is over, or was ended early
)

// entitlement is what a customer bought, as it is stored.
type entitlement struct {
	signer.Entitlement
	State          State           `json:"state"`
	Template       string          `json:"template,omitempty"`
	Order          string          `json:"order,omitempty"` // in the vendor's shop
	Note           string          `json:"note,omitempty"`
	Devices        bool            `json:"devices,omitempty"` // it is for device licenses; Revision then counts the changes of its terms
	Hosting        *hosting        `json:"hosting,omitempty"` // nil unless it is hosted, or was
	ServersMax     int             `json:"serversMax"`
	MovesMax       int             `json:"movesMax"`
	Moves          int             `json:"moves"`
	SupportEnd     int64           `json:"supportEnd,omitempty"` // unix seconds, like all here
	Servers        []license.UUID  `json:"servers,omitempty"`
	Revision       uint32          `json:"revision"`        // of the newest license file; 0: not activated
	Floor          uint32          `json:"floor,omitempty"` // files up to this revision may have been lost with a restore
	Activated      int64           `json:"activated,omitempty"`
	Created        int64           `json:"created"`
	Expires        int64           `json:"expires"`  // the last item
	GraceEnd       int64           `json:"graceEnd"` // no item is served any more
	CodeHash       string          `json:"codeHash"`
	Code           []byte          `json:"code"`                     // sealed
	Warned         int             `json:"warned,omitempty"`         // days before the end of which the customer was told last
	CodeMailed     int64           `json:"codeMailed,omitempty"`     // when the customer asked for it last
	ServerContacts []ServerContact `json:"serverContacts,omitempty"` // newest first
	// Row is the digest of the row from which an import sold this, see [rowDigest]; "" if it is not known.
	Row string `json:"row,omitempty"`
	// Replaced are the terms that the end or the revocation of the license has changed, by ItemId.
	Replaced map[string]formerTerms `json:"replaced,omitempty"`
	// ServerVersion is the release of the customer's server; "" if it is not known.
	ServerVersion string   `json:"serverVersion,omitempty"`
	leftOut       []string // by this change, since the server does not know them
	unbound       []string // items of this order, see issue.Unbound
	ignored       []string // warnings about terms of this order that its template left out
}

var (
	entitlements         = store.Kind[entitlement]{Table: "entitlements"}
	entitlementsSearched = store.Kind[entitlement]{Table: "entitlement_search CROSS JOIN entitlements ON id = entitlement_search.rowid"}
)

// Entitlement is what a customer bought.
type Entitlement struct {
	License      string         `json:"license"` // id of the license, LicenseId in its files
	Organization string         `json:"organization"`
	Customer     string         `json:"customer,omitempty"` // name
	State        State          `json:"state"`              // draft, active, suspended, revoked or ended
	Template     string         `json:"template,omitempty"`
	Order        string         `json:"order,omitempty"`
	Note         string         `json:"note,omitempty"`
	Trial        string         `json:"trial,omitempty"` // first, or extended; missing for no trial
	Bindings     string         `json:"bindings,omitempty"`
	Items        []signer.Terms `json:"items"`             // terms under the names of the license text
	Devices      bool           `json:"devices,omitempty"` // it is for single devices, not for servers
	Hosted       bool           `json:"hosted,omitempty"`  // a host of the vendor serves it
	Hosting      *Hosting       `json:"hosting,omitempty"` // also after it has moved from there
	ServersMax   int            `json:"serversMax"`
	MovesMax     int            `json:"movesMax"`
	Moves        int            `json:"moves"` // to other servers, so far
	Servers      []license.UUID `json:"servers"`
	Revision     uint32         `json:"revision"` // of the newest license file; 0: not activated yet
	Activated    time.Time      `json:"activated,omitzero"`
	Created      time.Time      `json:"created"`
	LastDay      string         `json:"lastDay"`              // of the items, such as 2027-12-31
	SupportEnd   string         `json:"supportEnd,omitempty"` // last day of support
	Warnings     []string       `json:"warnings,omitempty"`   // what you hardly mean, such as a quota of 0; missing in lists
	// Needs says which servers read the license; missing if all do. ServerVersion is that of the customer's server, if
	// somebody gave it, and LeftOut the terms that an order or a change left out because that server does not know them.
	Needs          *issue.Needs    `json:"needs,omitempty"`
	ServerVersion  string          `json:"serverVersion,omitempty"`
	LeftOut        []string        `json:"leftOut,omitempty"`
	ServerContacts []ServerContact `json:"serverContacts,omitempty"` // servers that asked for newer revisions, the latest first
	// Unbound are, in the answer to an order, the items that are not bound to machines because nothing named Machine.
	Unbound []string `json:"unbound,omitempty"`
	// Code and the links are those of [ActivationCode]. They are there when an entitlement is made, and
	// where its code is asked for.
	Code    string `json:"code,omitempty"`
	Link    string `json:"link,omitempty"`
	KeyLink string `json:"keyLink,omitempty"`
}

// EntitlementList is the answer to GET entitlements, newest first unless it is sorted.
type EntitlementList struct {
	Entitlements []Entitlement `json:"entitlements"`
	Next         int64         `json:"next,omitempty"` // give it as "before" for the next page
	All          int           `json:"all"`            // entitlements, whatever was asked for
}

func (e *entitlement) view(customer string) Entitlement {
	v := Entitlement{
		License: e.License, Organization: e.Organization, Customer: customer, State: e.State, Template: e.Template, Order: e.Order, Note: e.Note,
		Trial: e.Trial, Bindings: e.Bindings, Items: e.Items, ServersMax: e.ServersMax, MovesMax: e.MovesMax, Moves: e.Moves,
		Servers: e.Servers, Revision: e.Revision, Activated: words.UnixTime(e.Activated), Created: words.UnixTime(e.Created), LastDay: lastDay(e.Expires),
		Needs: issue.NeedsFor(newerTerms(e.Items, license.Release1)), ServerVersion: e.ServerVersion, LeftOut: e.leftOut,
		ServerContacts: e.ServerContacts, Devices: e.Devices, Hosted: e.hosted(), Hosting: e.hostingView(),
	}
	if e.Devices || e.hosted() {
		v.Needs = nil
	}
	if v.Servers == nil {
		v.Servers = []license.UUID{}
	}
	if e.SupportEnd != 0 {
		v.SupportEnd = lastDay(e.SupportEnd)
	}
	return v
}

// warnings are doubts about the items of an entitlement that goes on. Terms with faults have none: whoever signs
// them learns of the faults.
func (e *entitlement) warnings(now int64) []string {
	f, err := e.Draft(e.Created)
	if err != nil || e.State == Revoked || e.State == Ended {
		return nil
	}
	return issue.DoubtsOfNamed(f, now, namedIn(e.Items))
}

// lastDay is the last day that begins before a moment.
func lastDay(end int64) string { return time.Unix(end-1, 0).UTC().Format(time.DateOnly) }

// settle checks the terms, gives them their usual form, and finds out when the last item
// expires.
func (e *entitlement) settle(at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	e.adopt(f)
	return nil
}

// adopt takes the items of a license file over.
func (e *entitlement) adopt(f *license.File) {
	e.Items, e.Expires, e.GraceEnd = nil, 0, 0
	revoked := !slices.ContainsFunc(f.Items, func(it license.Item) bool { return !it.Revoked })
	for _, it := range f.Items {
		e.Items = append(e.Items, signer.TermsOf(it))
		if !it.Revoked || revoked { // a revoked item keeps no license alive
			e.Expires, e.GraceEnd = max(e.Expires, it.Expiry), max(e.GraceEnd, it.End())
		}
	}
	e.Trial = ""
	if f.Trial != license.NotTrial {
		e.Trial = f.Trial.String()
	}
}

// entitlementOf is the entitlement of a license.
func entitlementOf(tx *store.Tx, license string) (store.Row[entitlement], error) {
	row, found, err := entitlements.One(tx, "license = ?", license)
	if err == nil && !found {
		err = web.NotFound("no entitlement %q; see the list of entitlements", license)
	}
	return row, err
}

// withCustomer is an entitlement with the name of its customer.
func withCustomer(tx *store.Tx, e *entitlement) (Entitlement, error) {
	customer, err := customerOf(tx, e.Organization)
	return e.view(customer.Name), err
}

const (
	daysMax   = 36500
	monthsMax = 1200

	// noEnd is when a license without an end expires: 9999-12-31T23:59:59Z, as package license has it.
	noEnd = 253402300799
)

// later is a moment so many months and days after another one, unix seconds. A month ends on
// the same day of the next one, or on its last day where that is shorter: a year is a year, also
// where it has a February 29.
func later(at int64, months, days int) int64 {
	t := time.Unix(at, 0).UTC()
	first := t.AddDate(0, months, 1-t.Day())
	last := first.AddDate(0, 1, -1).Day()
	return first.AddDate(0, 0, min(t.Day(), last)-1+days).Unix()
}

// laterEnd is [later] for the end of a license, at midnight behind its last day: neither the last day nor
// the one behind it loses by a shorter month. February 28 becomes February 28 in a year, or February 29. What has
// no end stays so.
func laterEnd(at int64, months, days int) int64 {
	if at == noEnd {
		return at
	}
	return min(max(later(at, months, days), later(at-day, months, days)+day), noEnd)
}

// checkLasting refuses a length that is out of bounds, or given twice.
func checkLasting(months, days int) error {
	if months < 0 || months > monthsMax {
		return web.Invalid("months", "months %d: expected 0 to %d", months, monthsMax)
	}
	if days < 0 || days > daysMax {
		return web.Invalid("days", "days %d: expected 0 to %d", days, daysMax)
	}
	if months > 0 && days > 0 {
		return web.Invalid("days", "%d months and %d days: give one of them, and 0 for the other", months, days)
	}
	return nil
}

// A license that was ended or revoked can go on: it is renewed, or made active again. Its items then get back the terms
// that the end or the revocation changed.

// formerTerms are what an item had before.
type formerTerms struct {
	Grace   string `json:"grace,omitempty"`
	Revoked string `json:"revoked,omitempty"`
	Over    bool   `json:"over,omitempty"` // it had ended before the license
}

func (e *entitlement) keepTerms(at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	e.Replaced = map[string]formerTerms{}
	for i, t := range e.Items {
		e.Replaced[t["ItemId"]] = formerTerms{t["Grace"], t["Revoked"], f.Items[i].End() <= at}
	}
	return nil
}

// isLeft reports whether an item was over before the rest of the license, and is not renewed with it. The license ends with
// the last item that is not revoked.
func (e *entitlement) isLeft(it *license.Item, licenseEnd, at int64) bool {
	if was, known := e.Replaced[it.ID]; known && e.State == Ended {
		return was.Over
	}
	return it.End() <= at && it.Expiry < licenseEnd
}

// resumes reports whether the license goes on by a change.
func (e *entitlement) resumes(a *licenseEdit) bool {
	extends := a.transition != ending && (a.LastDay != "" || a.Months+a.Days > 0)
	return a.transition == reinstating || e.State == Ended && extends
}

// restored are the terms that an item gets back by a change, unless that names others.
func (e *entitlement) restored(a *licenseEdit, it *license.Item) (fields []license.Field) {
	was, known := e.Replaced[it.ID]
	if !known || !e.resumes(a) {
		return nil
	}
	if it.Revoked {
		fields = append(fields, license.Field{Name: "Revoked", Value: was.Revoked})
	}
	if _, named := a.Terms["Grace"]; it.Grace == 0 && !named {
		fields = append(fields, license.Field{Name: "Grace", Value: was.Grace})
	}
	return fields
}

// The server of a customer may be older than this one. It refuses a license file with a term that it does not know. So an
// entitlement can say which version the server has; its license then has no such term.

// setServerVersion takes over what the customer's "muster --version" says; "" for any version.
func (e *entitlement) setServerVersion(text string) error {
	if e.ServerVersion = ""; strings.TrimSpace(text) == "" {
		return nil
	}
	release, err := license.ParseRelease(text)
	if err != nil {
		return web.Invalid("serverVersion", "%v", err)
	}
	if e.ServerVersion = release.String(); release == license.Today {
		e.ServerVersion = strings.Fields(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "muster "))[0]
	}
	return nil
}

// server is the release of the customer's server, as far as it is known.
func (e *entitlement) server() license.Release {
	release, err := license.ParseRelease(e.ServerVersion)
	if err != nil {
		return license.Today
	}
	return release
}

// fitServer leaves out the terms that the customer's server does not know. It refuses them if somebody asked for them now, in
// terms for all items or for some.
func (e *entitlement) fitServer(all signer.Terms, items []signer.Terms, at int64) error {
	server := e.server()
	newer := newerTerms(e.Items, server)
	if len(newer) == 0 {
		return nil
	}
	asked := slices.DeleteFunc(slices.Clone(newer), func(t license.NewerTerm) bool {
		return all[t.Field.Name] == "" && !slices.ContainsFunc(items, func(item signer.Terms) bool { return item["ItemId"] == t.Item && item[t.Field.Name] != "" })
	})
	if err := issue.CheckFor(server, asked); err != nil {
		return web.Invalid(asked[0].Field.Name, "%v; leave the term out, or have the customer upgrade to %s, and then give the new version", err, issue.NeedsFor(asked).Version())
	}
	for _, t := range newer {
		i := slices.IndexFunc(e.Items, func(item signer.Terms) bool { return item["ItemId"] == t.Item })
		delete(e.Items[i], t.Field.Name)
	}
	e.leftOut = issue.Named(newer)
	return e.settle(at)
}

// newerTerms are the terms of an entitlement's items that a release does not know.
func newerTerms(items []signer.Terms, than license.Release) (list []license.NewerTerm) {
	for _, item := range items {
		for name, value := range item {
			term := license.NewerTerm{Item: item["ItemId"], Field: license.Field{Name: name, Value: value}}
			term.ChargeWay, _ = license.ParseChargeWay(item["ChargeWay"]) // the items were checked
			if term.Since() > than {
				list = append(list, term)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b license.NewerTerm) int { return cmp.Compare(a.Field.Name, b.Field.Name) })
	return list
}
