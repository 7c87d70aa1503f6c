package sale

import (
	"cmp"
	"slices"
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

// Record is what a customer bought, as it is stored.
type Record struct {
	signer.Entitlement
	State          State           `json:"state"`
	Template       string          `json:"template,omitempty"`
	Order          string          `json:"order,omitempty"` // in the vendor's shop
	Note           string          `json:"note,omitempty"`
	Devices        bool            `json:"devices,omitempty"` // it is for device licenses; Revision then counts the changes of its terms
	Hosting        *HostState      `json:"hosting,omitempty"` // nil unless it is hosted, or was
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
	Line           string          `json:"line,omitempty"`           // the shop's name for the line of the order
	First          string          `json:"first,omitempty"`          // the template that was ordered, once it has changed
	Buyer          string          `json:"buyer,omitempty"`          // a digest of the order's name and addresses
	MailCheck      string          `json:"mailCheck,omitempty"`      // see [Order.mailCheck]
	Ordered        string          `json:"ordered,omitempty"`        // a digest of the order's terms
	OwnID          bool            `json:"ownId,omitempty"`          // the order gave the id of the license
	Articles       int             `json:"articles,omitempty"`       // how many were sold; 0 if the order did not say
	Retired        []signer.Terms  `json:"retired,omitempty"`        // items of former articles
	Recurring      bool            `json:"recurring,omitempty"`
	Canceled       bool            `json:"canceled,omitempty"`
	Facts          *keptFacts      `json:"facts,omitempty"`      // nil unless a shop has stated some
	Stated         bool            `json:"stated,omitempty"`     // they were the last change
	Contacts       []string        `json:"contacts,omitempty"`   // in place of the customer's
	CodeOwed       bool            `json:"codeOwed,omitempty"`   // it was over when it was sold, so no code was mailed
	OtherCodes     []string        `json:"otherCodes,omitempty"` // hashes of codes that a restore had lost
	Visitor        *VisitorTrial   `json:"visitor,omitempty"`    // nil unless a visitor has started it
	lost           *Receipt        // of this order, see lostSale
	// Row is the digest of the row from which an import sold this; "" if it is not known.
	Row string `json:"row,omitempty"`
	// Erased says that its buyer was erased, so its host keeps no names of devices [SALE-7].
	Erased bool `json:"erased,omitempty"`
	// Replaced are the terms that the end or the revocation of the license has changed, by ItemId.
	Replaced map[string]formerTerms `json:"replaced,omitempty"`
	// ServerVersion is the release of the customer's server; "" if it is not known.
	ServerVersion string   `json:"serverVersion,omitempty"`
	leftOut       []string // by this change, since the server does not know them
	unbound       []string // items of this order, see issue.Unbound
	ignored       []string // warnings about terms of this order that its template left out
}

var (
	Records         = store.Kind[Record]{Table: "entitlements"}
	RecordsSearched = store.Kind[Record]{Table: "entitlement_search CROSS JOIN entitlements ON id = entitlement_search.rowid"}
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
	// Line names the line of the order, if the template does not: by the shop's name, or by the first article.
	Line      string   `json:"line,omitempty"`
	Articles  int      `json:"articles,omitempty"`  // how many were sold, if the order said so
	Recurring bool     `json:"recurring,omitempty"` // LastDay is the paid day; it works a week longer unless it is canceled
	Canceled  bool     `json:"canceled,omitempty"`
	Contacts  []string `json:"contacts,omitempty"` // addresses that get its mails; missing: those of the customer
	Repeated  bool     `json:"repeated,omitempty"` // in the answer to an order that was sold before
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

// View is the entitlement as the API shows it, given the name of its customer.
func (e *Record) View(customer string) Entitlement {
	v := Entitlement{
		License: e.License, Organization: e.Organization, Customer: customer, State: e.State, Template: e.Template, Order: e.Order, Note: e.Note,
		Trial: e.Trial, Bindings: e.Bindings, Items: e.Items, ServersMax: e.ServersMax, MovesMax: e.MovesMax, Moves: e.Moves,
		Servers: e.Servers, Revision: e.Revision, Activated: words.UnixTime(e.Activated), Created: words.UnixTime(e.Created), LastDay: LastDay(e.Expires),
		Needs: issue.NeedsFor(newerTerms(e.Items, license.Release1)), ServerVersion: e.ServerVersion, LeftOut: e.leftOut,
		ServerContacts: e.ServerContacts, Devices: e.Devices, Hosted: e.IsHosted(), Hosting: e.hostingView(),
		Line: cmp.Or(e.Line, e.First), Articles: e.Articles, Recurring: e.Recurring, Canceled: e.Canceled, Contacts: e.Contacts,
	}
	if e.Devices || e.IsHosted() {
		v.Needs = nil
	}
	if v.Servers == nil {
		v.Servers = []license.UUID{}
	}
	if e.SupportEnd != 0 {
		v.SupportEnd = LastDay(e.SupportEnd)
	}
	return v
}

// Warnings are doubts about the items of an entitlement that goes on. Terms with faults have none: whoever signs
// them learns of the faults.
func (e *Record) Warnings(now int64) []string {
	f, err := e.Draft(e.Created)
	if err != nil || e.State == Revoked || e.State == Ended {
		return nil
	}
	return issue.DoubtsOfNamed(f, now, namedIn(e.Items))
}

// settle checks the terms, gives them their usual form, and finds out when the last item
// expires.
func (e *Record) settle(at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	e.adopt(f)
	return nil
}

// adopt takes the items of a license file over.
func (e *Record) adopt(f *license.File) {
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

// RecordOf is the entitlement of a license.
func RecordOf(tx *store.Tx, license string) (store.Row[Record], error) {
	row, found, err := Records.One(tx, "license = ?", license)
	if err == nil && !found {
		err = web.NotFound("no entitlement %q; see the list of entitlements", license)
	}
	return row, err
}

// WithCustomer is an entitlement with the name of its customer.
func WithCustomer(tx *store.Tx, e *Record) (Entitlement, error) {
	customer, err := CustomerOf(tx, e.Organization)
	return e.View(customer.Name), err
}
