package sale

import (
	"cmp"
	"fmt"
	"slices"

	"muster/activation/store"
	"muster/internal/web"
)

// A refused request of a shop changes nothing, so it enters the list of undelivered orders in a transaction of its own.
// The server tries facts again, since they may come late and twice. A single order or renewal is the shop's to repeat.

// NoteRefusedFacts keeps facts that [Clerk.TakeFacts] has refused. It leaves out a repetition of the facts of a
// license that the staff have stopped, since nothing new was paid.
func (o *Office) NoteRefusedFacts(tx *store.Tx, in Facts, refusal error) error {
	if in.Order == "" {
		return nil
	}
	u := in.entry()
	u.Reason = ProblemOf(refusal).Detail
	f, err := in.checked(o.Unix())
	if err != nil { // no attempt would mend them, and facts of the future must never count
		return o.noteUndelivered(tx, u)
	}
	sales, err := salesOf(tx, &Order{Order: in.Order, Line: in.Line, Template: in.Template, facts: f})
	if err != nil {
		return err
	}
	if len(sales) == 1 && sales[0].V.stoppedByStaff() && sales[0].V.Facts.content() == f.content() {
		return nil
	}
	if slices.ContainsFunc(sales, func(row store.Row[Record]) bool { return row.V.Erased }) {
		in.Customer = Customer{}
	}
	u.Facts, u.Request = &in, f.content()
	return o.noteUndelivered(tx, u)
}

func (in *Facts) entry() undeliveredOrder {
	return undeliveredOrder{Cause: refusedSale, Order: in.Order, Line: cmp.Or(in.Line, in.Template)}
}

// content stands for facts without their time. It is "" for none.
func (f *keptFacts) content() string {
	if f == nil {
		return ""
	}
	return digestOf(f.State, f.PaidDay, f.Template, fmt.Sprint(f.Articles))
}

// isOlderThan compares facts that [Facts.checked] has accepted.
func (in *Facts) isOlderThan(other *Facts) bool {
	own, _ := in.kept()
	others, _ := other.kept()
	return own.compare(others) < 0
}

// deliveredFacts ends the entry of an order whose facts were taken, unless that has newer facts.
func deliveredFacts(tx *store.Tx, in *Facts) error {
	u := in.entry()
	row, found, err := undeliveredOrders.One(tx, sameEntry, u.key()...)
	if err != nil || !found || row.V.Facts != nil && in.isOlderThan(row.V.Facts) {
		return err
	}
	return undeliveredOrders.Remove(tx, "id = ?", row.ID)
}

// RefusedFacts are the ids of the entries above an id that [Clerk.RetryFacts] can try again.
func RefusedFacts(tx *store.Tx, after int64, limit int) ([]int64, error) {
	return store.Values[int64](tx,
		"SELECT id FROM undelivered_orders WHERE id > ? AND doc -> '$.facts' IS NOT NULL ORDER BY id LIMIT ?",
		after, limit)
}

// RetryFacts takes the facts of an entry, if it still has some. Without a line, they start no further sale in an order:
// the shop may have corrected their article, and sold that one.
func (cl Clerk) RetryFacts(tx *store.Tx, id int64) error {
	row, _, err := undeliveredOrders.One(tx, "id = ?", id)
	if err != nil || row.V.Facts == nil {
		return err
	}
	in := row.V.Facts
	sold, err := Records.All(tx, "doc ->> '$.order' = ? LIMIT ?", in.Order, linesMax)
	if err != nil {
		return err
	}
	hasArticle := func(other store.Row[Record]) bool { return other.V.hasArticle(in.Template) }
	if in.Line == "" && len(sold) > 0 && !slices.ContainsFunc(sold, hasArticle) {
		return web.Conflict("template %s was refused, and the order has a license of another one; "+
			"if the buyer has paid for both, send the facts again, or else dismiss this", in.Template)
	}
	_, err = cl.TakeFacts(tx, *in)
	return err
}

// NoteRetry gives an entry the reason for which [Clerk.RetryFacts] has failed.
func NoteRetry(tx *store.Tx, id int64, refusal error) error {
	return tx.Run("UPDATE undelivered_orders SET doc = json_set(doc, '$.reason', ?1) "+
		"WHERE id = ?2 AND doc -> '$.facts' IS NOT NULL AND doc ->> '$.reason' <> ?1",
		oneLine(ProblemOf(refusal).Detail), id)
}

// NoteRefusedOrder is for an order that [Clerk.TakeOrder] has refused.
func (o *Office) NoteRefusedOrder(tx *store.Tx, in Order, refusal error) error {
	if in.Order == "" || in.Draft {
		return nil
	}
	u := in.entry()
	u.Reason = ProblemOf(refusal).Detail
	return o.noteUndelivered(tx, u)
}

func (in *Order) entry() undeliveredOrder {
	return undeliveredOrder{
		Cause: refusedSale, Order: in.Order, Line: cmp.Or(in.Line, in.Template),
		Request: digestOf(in.digest(), in.deliveryDigest()),
	}
}

// deliveredOrder ends the entry of an order. A repeated order ends only its own, not that of a refused second position.
func deliveredOrder(tx *store.Tx, in *Order, repeated bool) error {
	u := in.entry()
	return undeliveredOrders.Remove(tx, sameEntry+" AND doc -> '$.facts' IS NULL AND (NOT ? OR doc ->> '$.request' = ?)",
		append(u.key(), repeated, u.Request)...)
}

// NoteRenewal is for the result of a shop's [Clerk.Amend]. A payment is not delivered if it was refused, or if the
// license stays suspended.
func (o *Office) NoteRenewal(tx *store.Tx, license string, a *Amendment, refusal error) error {
	row, found, err := Records.One(tx, "license = ?", license)
	if err != nil || !found || a.Preview || a.Months+a.Days <= 0 && a.LastDay == "" && a.Template == "" {
		return err
	}
	u := undeliveredOrder{Order: row.V.Order, License: license}
	switch {
	case refusal != nil:
		u.Cause, u.Reason = refusedRenewal, ProblemOf(refusal).Detail
	case row.V.State == Suspended:
		u.Cause, u.Reason = staysSuspended, row.V.staysSuspended()
	default:
		return nil
	}
	return o.noteUndelivered(tx, u)
}

// deliveredChange ends the entries that a change of a license settles.
func (e *Record) deliveredChange(tx *store.Tx, soldMore bool) error {
	return undeliveredOrders.Remove(tx, "license = ? AND (cause = ? AND ? OR cause = ? AND ?)",
		e.License, refusedRenewal, soldMore, staysSuspended, e.State == Active || e.State == Revoked)
}

// ShopFailure is an order of which a shop can't state the facts.
type ShopFailure struct {
	Order string `json:"order"` // the number of the order or the subscription in your shop
	// Why it can't be delivered, and what the staff can do; the first 500 bytes are kept. Empty: the failure is over.
	Reason string `json:"reason" api:"optional"`
}

// NoteShopFailure adds or ends the entry of a failure.
func (o *Office) NoteShopFailure(tx *store.Tx, in ShopFailure) error {
	u := undeliveredOrder{Cause: shopFailed, Order: in.Order, Reason: oneLine(in.Reason), Request: digestOf(in.Reason)}
	switch {
	case in.Order == "":
		return web.Invalid("order", "the failure has no order; give the number of the order or the subscription")
	case u.Reason == "":
		return undeliveredOrders.Remove(tx, sameEntry, u.key()...)
	}
	return o.noteUndelivered(tx, u)
}
