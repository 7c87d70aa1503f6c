package sale

import (
	"cmp"
	"slices"
	"time"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// Facts are what a shop knows about a line of an order at one moment [SALE-2]. The newest facts count, so they may come
// late, twice and in any order.
type Facts struct {
	Order string `json:"order"` // number of the order or the subscription in your shop
	// Identifies the line within the order, and stays when its template changes; default: the template identifies it.
	Line string `json:"line,omitempty"`
	// The buyer; always send it, since any call may arrive first. If its addresses change, the license's emails follow.
	Customer Customer `json:"customer,omitzero"`
	Template string   `json:"template"`           // the name of the current template
	Articles int      `json:"articles,omitempty"` // the number of copies; default: 1
	// The last paid day, as YYYY-MM-DD, or a moment in it (RFC 3339). For a perpetual template, it is the last day of
	// updates. A recurring template and a cancellation need it.
	PaidUntil string    `json:"paidUntil,omitempty"`
	State     Payment   `json:"state"` // the state of the payment
	AsOf      time.Time `json:"asOf"`  // when the shop knew this: the time of its event, not of the request
	// True keeps the staff's changes if state, paid day, template and number are those of the last facts. Set it when you
	// send facts without a new event.
	KeepChanges bool `json:"keepChanges,omitempty"`
}

// Payment is the state of a sale in the shop.
type Payment string

// The states of a payment.
const (
	Paid     Payment = "paid"
	Canceled Payment = "canceled" // it ends with the paid day
	Refunded Payment = "refunded" // it ends at once
)

// payments are in the order in which they replace each other within one moment.
var payments = []Payment{Paid, Canceled, Refunded}

// FactsTaken is the answer to [Facts].
type FactsTaken struct {
	// What happened: sold, changed, unchanged, or outdated (newer facts are known).
	Outcome     string      `json:"outcome"`
	Entitlement Entitlement `json:"entitlement"` // the license, with its activation code
}

// keptFacts are the newest facts of a sale.
type keptFacts struct {
	AsOf     time.Time `json:"asOf"`
	State    Payment   `json:"state"`
	PaidDay  string    `json:"paidDay,omitempty"`
	Template string    `json:"template"`
	Articles int       `json:"articles,omitempty"`
}

// compare orders all facts, also those of one moment: shops often count whole seconds.
func (f *keptFacts) compare(other *keptFacts) int {
	return cmp.Or(f.AsOf.Compare(other.AsOf), slices.Index(payments, f.State)-slices.Index(payments, other.State),
		cmp.Compare(f.PaidDay, other.PaidDay), f.Articles-other.Articles, cmp.Compare(f.Template, other.Template))
}

// repeats says whether facts differ from others, which may be nil, at most in their time.
func (f *keptFacts) repeats(other *keptFacts) bool {
	if other == nil {
		return false
	}
	same := *f
	same.AsOf = other.AsOf
	return same.compare(other) == 0
}

// shopAheadMax is how far a shop's clock may be ahead, in seconds. Facts of the future would outdate all true ones.
const shopAheadMax = 3600

func (in *Facts) checked(now int64) (*keptFacts, error) {
	switch {
	case in.Order == "":
		return nil, web.Invalid("order", "the facts have no order; give the number of the order or the subscription")
	case in.Template == "":
		return nil, web.Invalid("template", "the facts name no template; set the field template")
	case !slices.Contains(payments, in.State):
		return nil, web.Invalid("state", "state %q: expected paid, canceled or refunded", in.State)
	case in.AsOf.Unix() <= 0:
		return nil, web.Invalid("asOf", "the facts have no time; give that of the shop's event, such as 2027-03-31T10:41:00Z")
	case in.AsOf.Unix() > now+shopAheadMax:
		return nil, web.Invalid("asOf", "asOf %s is in the future; give the time of the shop's event, and check both clocks",
			in.AsOf.Format(time.RFC3339))
	}
	return in.kept()
}

func (in *Facts) kept() (*keptFacts, error) {
	paidDay, err := paidDayOf(in.PaidUntil)
	return &keptFacts{in.AsOf.UTC(), in.State, paidDay, in.Template, in.Articles}, err
}

func paidDayOf(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	if moment, err := time.Parse(time.RFC3339, text); err == nil {
		text = moment.UTC().Format(time.DateOnly)
	}
	end, err := ParseDay("paidUntil", text, true)
	return LastDay(end), err
}

// TakeFacts makes a license equal to the facts of its sale, and sells it if need be.
func (cl Clerk) TakeFacts(tx *store.Tx, in Facts) (FactsTaken, error) {
	f, err := in.checked(cl.Unix())
	if err != nil {
		return FactsTaken{}, err
	}
	if err := deliveredFacts(tx, &in); err != nil { // a refusal takes that back
		return FactsTaken{}, err
	}
	order := &Order{Order: in.Order, Line: in.Line, Customer: in.Customer, Template: in.Template, facts: f}
	order.keepChanges = in.KeepChanges
	order.Customer.mailAsNumber()
	switch rows, err := earlierSales(tx, order); {
	case err != nil:
		return FactsTaken{}, err
	case len(rows) > 1:
		return FactsTaken{}, web.Conflict("licenses %s and %s both have this template of order %s; give one of them "+
			"another order number, and send the facts again", rows[0].V.License, rows[1].V.License, in.Order)
	case len(rows) == 1:
		return cl.updateSale(tx, &rows[0], order)
	}
	if err := checkNewLine(tx, order); err != nil {
		return FactsTaken{}, err
	}
	if order.Customer.isEmpty() {
		return FactsTaken{}, web.Invalid("customer", "the facts of the new order %s name no buyer; send them with "+
			"the customer, or sell the license in the portal under this order number", in.Order)
	}
	order.Articles = cmp.Or(f.Articles, 1)
	sold, err := cl.sellToBuyer(tx, order)
	return FactsTaken{"sold", sold}, err
}

func (cl Clerk) updateSale(tx *store.Tx, row *store.Row[Record], in *Order) (taken FactsTaken, err error) {
	switch e, f := &row.V, in.facts; {
	case e.Facts == nil || f.compare(e.Facts) > 0:
		e.Line = cmp.Or(in.Line, e.Line)
		taken.Outcome, err = cl.takeNewer(tx, row, in)
	case f.compare(e.Facts) == 0:
		taken.Outcome = "unchanged"
	default:
		taken.Outcome = "outdated"
	}
	if err != nil {
		return taken, err
	}
	taken.Entitlement, err = cl.withCode(tx, &row.V)
	return taken, err
}

func (cl Clerk) takeNewer(tx *store.Tx, row *store.Row[Record], in *Order) (outcome string, err error) {
	e := &row.V
	before, err := e.beforeChange(tx)
	if err != nil {
		return "", err
	}
	if in.keepChanges && in.facts.repeats(e.Facts) {
		e.Facts = in.facts
	} else if err := e.follow(tx, in.facts, cl.Unix()); err != nil {
		return "", err
	}
	if err := e.followContacts(tx, in); err != nil {
		return "", err
	}
	if err := cl.catchUpHost(tx, e); err != nil {
		return "", err
	}
	same := e.State == before.State && e.Template == before.Template && slices.Equal(e.Contacts, before.Contacts)
	if same && len(termChanges(before.Items, e.Items)) == 0 {
		return "unchanged", Records.Put(tx, row)
	}
	_, err = cl.conclude(tx, row, before, &licenseEdit{})
	return "changed", err
}

// follow makes terms and state equal to the facts. A cancellation starts no license that the staff have stopped.
func (e *Record) follow(tx *store.Tx, f *keptFacts, at int64) error {
	stopped := e.stoppedByStaff()
	if stopped && f.State == Paid && e.State != Ended {
		return web.Conflict("your staff have made license %s %s, so its buyer would get nothing; make it active, "+
			"and send the facts again", e.License, e.State)
	}
	if e.Stopped && f.State == Paid {
		return web.Conflict("your staff had suspended license %s, and it has ended since; renew it manually, "+
			"and send the facts again", e.License)
	}
	e.Facts, e.Stated = f, !stopped || f.State != Canceled
	if f.State == Refunded {
		return e.refund(tx, f, at)
	}
	if !e.Stated && e.State == Ended {
		return nil
	}
	if err := e.followTerms(tx, f, at); err != nil {
		return err
	}
	switch {
	case !e.Stated && e.State == Revoked:
		return e.revoke(at)
	case !e.Stated:
	case e.GraceEnd <= at:
		e.State = Ended
	default:
		e.State = Active
	}
	return nil
}

// refund revokes the license, also if the other facts do not fit it.
func (e *Record) refund(tx *store.Tx, f *keptFacts, at int64) error {
	next := *e
	if next.followTerms(tx, f, at) == nil {
		*e = next
	} else if e.State == Revoked {
		return nil
	}
	return e.revoke(at)
}

func (e *Record) stoppedByStaff() bool {
	refunded := e.Facts != nil && e.Facts.State == Refunded
	endedEarly := e.State == Ended && e.Replaced != nil
	return e.Stopped || e.State == Draft || e.State == Suspended || e.State == Revoked && !refunded || endedEarly
}

func (e *Record) followTerms(tx *store.Tx, f *keptFacts, at int64) error {
	if e.State == Revoked {
		if err := e.revise(&licenseEdit{transition: reinstating}, at); err != nil {
			return err
		}
	}
	// A license that was sold by its quota keeps that, unless the facts have a number.
	article := Amendment{Template: f.Template, Articles: cmp.Or(f.Articles, min(e.Articles, 1))}
	if err := e.changeArticle(tx, &article, f.PaidDay, at); err != nil {
		return err
	}
	if err := e.followRecurring(tx); err != nil {
		return err
	}
	if err := e.payUntil(f, at); err != nil {
		return err
	}
	return e.setCanceled(f.State != Paid, at)
}

// payUntil sets the last day, or that of the updates.
func (e *Record) payUntil(f *keptFacts, at int64) error {
	endless := e.Expires == NoEnd
	switch {
	case f.PaidDay == "" && e.Recurring && f.State != Refunded:
		return web.Invalid("paidUntil", "template %s is recurring; say until which day it is paid", e.Template)
	case f.PaidDay == "" && f.State == Canceled && !endless:
		return web.Invalid("paidUntil", "a canceled sale ends with its paid day; say until which day it is paid")
	case f.PaidDay == "":
		return nil
	case endless && e.mainItem()["UpdatesUntil"] == "":
		return web.Invalid("paidUntil", "template %s has no end, and includes all updates; leave paidUntil out", e.Template)
	}
	var paid Amendment
	if !endless {
		paid.LastDay = f.PaidDay
	}
	for _, item := range slices.DeleteFunc(slices.Clone(e.paidItems()), isRevoked) {
		if endless {
			paid.Items = append(paid.Items, signer.Terms{"ItemId": item["ItemId"], "UpdatesUntil": f.PaidDay})
		} else if item["Start"] > f.PaidDay {
			paid.Items = append(paid.Items, signer.Terms{"ItemId": item["ItemId"], "Start": f.PaidDay})
		}
	}
	return e.revise(&licenseEdit{Amendment: paid, byFacts: true}, at)
}

func (e *Record) revoke(at int64) error {
	if err := e.keepTerms(at); err != nil {
		return err
	}
	e.State = Revoked
	return e.revise(&licenseEdit{transition: revoking}, at)
}

// dateByFacts lets a new sale begin when the shop made it, however late its facts come.
func (in *Order) dateByFacts(t *Template, now int64) {
	in.FirstDay = license.FormatTime(min(in.facts.AsOf.Unix(), now))
	if in.facts.PaidDay != "" && t.Model != issue.Perpetual {
		in.FirstDay, in.LastDay = min(in.FirstDay, in.facts.PaidDay), in.facts.PaidDay
	}
}
