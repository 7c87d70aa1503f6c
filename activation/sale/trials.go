package sale

import (
	"cmp"
	"slices"
	"strings"

	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
)

// A visitor with a confirmed mail address can start a trial [SALE-6]. A purchase with that address continues it, so no
// shop has to know about trials.

// VisitorTrial marks a license that began as such a trial. It stays after the purchase.
type VisitorTrial struct {
	Mailbox  string `json:"mailbox"` // see mailboxOf
	Product  string `json:"product"`
	Customer string `json:"customer"` // number; the purchase may belong to another one
}

// DailyTrialsMax bounds [Template.DailyTrials].
const DailyTrialsMax = 1000

// mailboxOf is a digest that is equal for maria@example.org and Maria+2@example.org.
func mailboxOf(address string) string {
	local, domain, _ := strings.Cut(mailKey(address), "@")
	local, _, _ = strings.Cut(local, "+")
	return digestOf(local, domain)
}

func productsOf(items []signer.Terms) (codes []string) {
	for _, item := range items {
		codes = append(codes, item["Product"])
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// checkOffer refuses an offer that could start no trial, and warns of one that can't yet.
func (t *Template) checkOffer(tx *store.Tx) (warnings []string, err error) {
	switch {
	case t.DailyTrials == 0:
		return nil, nil
	case t.DailyTrials < 0 || t.DailyTrials > DailyTrialsMax:
		return nil, web.Invalid("dailyTrials", "%d trials a day: expected 0 to %d", t.DailyTrials, DailyTrialsMax)
	case !t.Trial || !t.Hosted || t.Days == 0 || t.MovesMax > 0 || len(productsOf(t.Items)) > 1:
		return nil, web.Invalid("dailyTrials", "visitors can start only a hosted trial of one product, with a number of "+
			"days and without moves; change the template, or set its trials per day to 0")
	}
	mail, err := outbox.MailOf(tx)
	if mail == nil {
		warnings = []string{"visitors can't start this trial until you set a mail server"}
	}
	return warnings, err
}

// TrialOffer is a trial that visitors can start.
type TrialOffer struct {
	Template string `json:"template"` // names the offer in a request
	Name     string `json:"name"`     // what is tried, for people
	Days     int    `json:"days"`     // how many days the trial lasts, from the confirmation

	daily   int
	product string
}

// TrialOffers are none without a mail server.
func TrialOffers(tx *store.Tx) ([]TrialOffer, error) {
	offers := []TrialOffer{}
	if mail, err := outbox.MailOf(tx); mail == nil {
		return offers, err
	}
	rows, err := Templates.All(tx, "doc ->> '$.dailyTrials' > 0 ORDER BY name")
	for _, row := range rows {
		t := &row.V
		named := Record{Template: t.Name, Entitlement: signer.Entitlement{Items: t.Items}}
		if err := named.name(tx); err != nil {
			return nil, err
		}
		product := t.Items[0]["Product"]
		offers = append(offers, TrialOffer{t.Name, cmp.Or(named.Alias, product), t.Days, t.DailyTrials, product})
	}
	return offers, err
}

// TrialOfferOf finds an offer by its template.
func TrialOfferOf(tx *store.Tx, template string) (TrialOffer, error) {
	offers, err := TrialOffers(tx)
	if err != nil {
		return TrialOffer{}, err
	}
	i := slices.IndexFunc(offers, func(o TrialOffer) bool { return o.Template == template })
	if i < 0 {
		return TrialOffer{}, web.Conflict("this trial is not offered; ask the vendor for one")
	}
	return offers[i], nil
}

// visitorTrials are the licenses that began as a mailbox's trial of one of some products.
func visitorTrials(tx *store.Tx, address string, products ...string) ([]store.Row[Record], error) {
	return Records.All(tx, "doc ->> '$.visitor.mailbox' = ? AND doc ->> '$.visitor.product'"+inList+" ORDER BY id",
		mailboxOf(address), store.List(products))
}

// mailsTo reports whether the license's mails go to exactly this address.
func (e *Record) mailsTo(tx *store.Tx, address string) (bool, error) {
	c, err := CustomerOf(tx, e.Organization)
	c.Contacts = e.Recipients(&c)
	return c.HasMail(address), err
}

// EarlierTrial is the license that an address has got from an offer for the same product, nil for none.
func (cl Clerk) EarlierTrial(tx *store.Tx, offer TrialOffer, address string) (*Entitlement, error) {
	rows, err := visitorTrials(tx, address, offer.product)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	switch own, err := rows[0].V.mailsTo(tx, address); {
	case err != nil:
		return nil, err
	case !own || !cl.canShowCode(rows[0].V.Code):
		return nil, web.Conflict("this mailbox has had its trial of %s; buy a license to go on", offer.Name)
	}
	earlier, err := cl.soldBefore(tx, &rows[0].V)
	return &earlier, err
}

// StartTrial sells an offer to a confirmed address that has no [Clerk.EarlierTrial].
func (cl Clerk) StartTrial(tx *store.Tx, offer TrialOffer, address string) (Entitlement, error) {
	return cl.sellToBuyer(tx, &Order{
		Template: offer.Template, Articles: 1, Customer: Customer{Contacts: []string{address}}, byVisitor: true,
	})
}

// isVisitorTrial is false after the purchase, and if the staff have stopped or moved the trial.
func (e *Record) isVisitorTrial() bool {
	return e.Visitor != nil && e.Trial != "" && e.IsHosted() && e.Moves == 0 && !e.stoppedByStaff()
}

// trialToContinue is the visitor's trial that a new license replaces, nil for none. The license's mails have to go to
// the trial's address [ACT-4].
func (e *Record) trialToContinue(tx *store.Tx, c *Customer, now int64) (*store.Row[Record], error) {
	if !e.IsHosted() || e.State == Draft || e.Trial != "" || e.OwnID || e.lost != nil {
		return nil, nil
	}
	for _, address := range e.Recipients(c) {
		rows, err := visitorTrials(tx, address, productsOf(e.Items)...)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if fits, err := e.continues(tx, &row.V, address, now); err != nil || fits {
				return &row, err
			}
		}
	}
	return nil, nil
}

// continues is true for a license that works at once. But if a restore has lost the trial's purchase, it is true only
// for that sale, even after a refund.
func (e *Record) continues(tx *store.Tx, trial *Record, address string, now int64) (bool, error) {
	if own, err := trial.mailsTo(tx, address); err != nil || !own || !trial.isVisitorTrial() {
		return false, err
	}
	lost, err := trial.NewerReceipt(tx)
	if lost != nil && lost.Sale != "" {
		return lost.Sale == e.saleDigest() && lost.isLineOf(e), err
	}
	return e.MailsCode(now) && SpanOf(e.Items).start <= now, err
}

func (cl Clerk) replaceTrial(tx *store.Tx, e *Record, trial *store.Row[Record]) error {
	if err := e.continueTrial(trial.V, cl.Unix()); err != nil {
		return err
	}
	if err := cl.DeliverChange(tx, e); err != nil {
		return err
	}
	return Records.Put(tx, &store.Row[Record]{ID: trial.ID, V: *e})
}

// continueTrial gives a new license the id, the code, the host and the seats of a trial.
func (e *Record) continueTrial(trial Record, now int64) error {
	if err := trial.become(e, now); err != nil {
		return err
	}
	trial.Hosting.Organization = trial.Project().Organization
	e.License, e.Visitor, e.Items, e.Retired = trial.License, trial.Visitor, trial.Items, trial.Retired
	e.Hosting, e.Revision, e.Floor, e.Activated = trial.Hosting, trial.Revision, trial.Floor, trial.Activated
	e.CodeHash, e.Code, e.OtherCodes = trial.CodeHash, trial.Code, trial.OtherCodes
	e.Note = cmp.Or(e.Note, trial.Note)
	return nil
}

// visitorOf is the customer without a name whom only trials have made for a buyer's addresses, nil for none.
func visitorOf(tx *store.Tx, candidates *Directory, buyer *Customer) (*Customer, error) {
	c := candidates.nameless[buyer.ContactsKey()]
	if c == nil {
		return nil, nil
	}
	onlyTrials, _, err := store.Value[bool](tx, "SELECT coalesce(min(doc -> '$.visitor' IS NOT NULL AND "+
		"doc -> '$.trial' IS NOT NULL), false) FROM entitlements WHERE organization = ?", c.Organization)
	if !onlyTrials {
		return nil, err
	}
	return c, err
}
