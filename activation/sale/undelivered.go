package sale

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/words"
)

// A paid order that is not delivered is a lasting problem, until it is delivered or the staff dismiss it [SALE-9].
// This file has the list of such orders. They enter and leave it in refusals.go and codemails.go.

// cause is why an order is not delivered.
type cause string

const (
	refusedSale    cause = "sale"      // the shop's order or facts were refused
	refusedRenewal cause = "renewal"   // likewise
	staysSuspended cause = "suspended" // a renewal was taken, but the buyer has nothing from it
	shopFailed     cause = "shop"      // the shop can't make facts of the order
	codeUnsent     cause = "mail"      // the mail with the code has not left
)

// undeliveredOrder is an entry of the list, as it is stored. Times are in unix seconds.
type undeliveredOrder struct {
	Cause   cause  `json:"cause"`
	Order   string `json:"order"`
	Line    string `json:"line"` // or else the template
	License string `json:"license"`
	Since   int64  `json:"since"`
	Reason  string `json:"reason"`          // "" while an email waits for its first attempt
	Facts   *Facts `json:"facts,omitempty"` // that the server tries again
	// Request is a digest of what was asked for. A dismissed order returns only with another one.
	Request   string `json:"request,omitempty"`
	Told      int64  `json:"told,omitempty"` // when the staff last got a message
	Dismissed int64  `json:"dismissed,omitempty"`
}

var undeliveredOrders = store.Kind[undeliveredOrder]{Table: "undelivered_orders"}

const (
	// undeliveredMax bounds the entries that refusals make. Beyond it, only the shop knows of further ones.
	undeliveredMax = 10_000
	reasonMax      = 500 // bytes
	// mailPatience is how long a mail may wait or fail before the staff get a message, in seconds.
	mailPatience = 600
	// dismissedKept is how long a dismissal is remembered, in seconds.
	dismissedKept = 90 * day
)

// isProblem is the condition in SQL for the entries that the staff see. Its argument is the time less mailPatience.
const isProblem = "doc -> '$.dismissed' IS NULL AND (doc ->> '$.reason' <> '' OR doc ->> '$.since' <= ?)"

// UndeliveredOrder is a paid order whose buyer has not got the license, the renewal or the code.
type UndeliveredOrder struct {
	ID      int64     `json:"id"`                // identifies the entry, to dismiss it
	Order   string    `json:"order,omitempty"`   // the number of the order in your shop
	License string    `json:"license,omitempty"` // the id of the license; missing if there is none yet
	Since   time.Time `json:"since"`             // when the delivery first failed
	Reason  string    `json:"reason"`            // why it is not delivered, and what to do
}

func viewOf(row *store.Row[undeliveredOrder]) UndeliveredOrder {
	v := UndeliveredOrder{row.ID, row.V.Order, row.V.License, words.UnixTime(row.V.Since), row.V.Reason}
	if v.Reason == "" {
		v.Reason = mailWaits
	}
	return v
}

// Name is the order, or else its license.
func (u UndeliveredOrder) Name() string {
	if u.Order == "" {
		return "license " + u.License
	}
	return "order " + u.Order
}

// UndeliveredOrders are the newest entries below an id.
func (o *Office) UndeliveredOrders(tx *store.Tx, before, limit uint64) ([]UndeliveredOrder, error) {
	rows, err := undeliveredOrders.All(tx, isProblem+" AND id < ? ORDER BY id DESC LIMIT ?",
		o.Unix()-mailPatience, before, limit)
	list := make([]UndeliveredOrder, len(rows))
	for i := range rows {
		list[i] = viewOf(&rows[i])
	}
	return list, err
}

// UndeliveredProblems is one problem for all undelivered orders, or none.
func (o *Office) UndeliveredProblems(tx *store.Tx) ([]problems.Lasting, error) {
	newest, found, err := undeliveredOrders.One(tx, isProblem+" ORDER BY id DESC", o.Unix()-mailPatience)
	if err != nil || !found {
		return nil, err
	}
	p, err := o.problemWith(tx, viewOf(&newest))
	return []problems.Lasting{p}, err
}

func (o *Office) problemWith(tx *store.Tx, example UndeliveredOrder) (problems.Lasting, error) {
	count, _, err := store.Value[int](tx, "SELECT count(*) FROM undelivered_orders WHERE "+isProblem,
		o.Unix()-mailPatience)
	text := example.Name() + " is paid, but not delivered"
	if count > 1 {
		text = fmt.Sprintf("%d paid orders are not delivered, such as %s", count, example.Name())
	}
	return problems.Lasting{
		Kind: problems.Orders, Urgent: true, Text: text,
		Advice: example.Reason + `. See the page Messages, or run "muster-vendor undelivered list"`,
	}, err
}

// TellUndelivered sends the staff a message about a new entry, at most one in mailPatience, and repeats it weekly.
// A mail that is tried again may still leave within that time.
func (o *Office) TellUndelivered(tx *store.Tx) error {
	now := o.Unix()
	_, recently, err := undeliveredOrders.One(tx, "doc ->> '$.told' > ?", now-mailPatience)
	if err != nil || recently {
		return err
	}
	const due = "doc -> '$.dismissed' IS NULL AND coalesce(doc ->> '$.told', 0) <= ? AND " +
		"(cause <> 'mail' OR doc ->> '$.since' <= ?)"
	row, found, err := undeliveredOrders.One(tx, due+" ORDER BY id DESC", now-7*day, now-mailPatience)
	if err != nil || !found {
		return err
	}
	p, err := o.problemWith(tx, viewOf(&row))
	if err != nil {
		return err
	}
	err = tx.Run("UPDATE undelivered_orders SET doc = json_set(doc, '$.told', ?) WHERE "+isProblem, now, now-mailPatience)
	if err != nil {
		return err
	}
	return o.TellStaff(tx, outbox.ServerWarning, p.String())
}

// Dismiss takes an order off the list, and ends the attempts to deliver it.
func (cl Clerk) Dismiss(tx *store.Tx, id string) error {
	row, found, err := undeliveredOrders.One(tx, "id = ? AND doc -> '$.dismissed' IS NULL", id)
	if err != nil {
		return err
	}
	if !found {
		return web.NotFound("no undelivered order has the id %q; it may have been delivered, see the list", id)
	}
	if err := cl.Audit(tx, "order.dismiss", viewOf(&row).Name(), nil, nil); err != nil {
		return err
	}
	if row.V.Cause == codeUnsent {
		if err := outbox.GiveUpMails(tx, row.V.License); err != nil {
			return err
		}
	}
	row.V.Dismissed, row.V.Facts, row.V.Reason, row.V.Told = cl.Unix(), nil, "", 0
	return undeliveredOrders.Put(tx, &row)
}

// ForgetDismissed removes the entries that were dismissed long ago.
func ForgetDismissed(tx *store.Tx, now int64) error {
	return undeliveredOrders.Remove(tx, "doc ->> '$.dismissed' < ?", now-dismissedKept)
}

// sameEntry is the condition in SQL for the entry with the same [undeliveredOrder.key].
const sameEntry = "cause = ? AND sale = ? AND doc ->> '$.line' = ? AND license = ?"

func (u *undeliveredOrder) key() []any { return []any{u.Cause, u.Order, u.Line, u.License} }

// noteUndelivered adds an entry, or brings it up to date.
func (o *Office) noteUndelivered(tx *store.Tx, u undeliveredOrder) error {
	row, found, err := undeliveredOrders.One(tx, sameEntry, u.key()...)
	if err != nil {
		return err
	}
	u.Since, u.Reason = o.Unix(), oneLine(u.Reason)
	switch was := &row.V; {
	case !found:
		count, _, err := store.Value[int](tx, "SELECT count(*) FROM undelivered_orders WHERE cause <> 'mail'")
		if err != nil || count >= undeliveredMax {
			return err
		}
		_, err = undeliveredOrders.Add(tx, &u)
		return err
	case was.Dismissed != 0 && u.Request != "" && u.Request == was.Request:
		return nil
	case was.Facts != nil && (u.Facts == nil || u.Facts.isOlderThan(was.Facts)):
		return nil
	case was.Dismissed == 0:
		u.Since, u.Told = was.Since, was.Told
	}
	row.V = u
	return undeliveredOrders.Put(tx, &row)
}

func oneLine(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	return strings.ToValidUTF8(text[:min(len(text), reasonMax)], "")
}

// eraseUndelivered removes the entries of a buyer's licenses and of their orders, and facts with one of his addresses.
// Another customer may have the same order number.
func eraseUndelivered(tx *store.Tx, c *Customer) error {
	rows, err := Records.All(tx, "organization = ?", c.Organization)
	if err != nil {
		return err
	}
	const ofLicense = "license = ?1 OR sale = ?2 AND cause = 'sale' AND doc ->> '$.line' IN (?3, ?4, ?5) AND " +
		"coalesce(doc ->> '$.facts.customer.organization', '') IN ('', ?6)"
	addresses := slices.Clone(c.Contacts)
	for _, row := range rows {
		e := &row.V
		addresses = append(addresses, e.Contacts...)
		err := undeliveredOrders.Remove(tx, ofLicense, e.License, e.Order, e.Line, e.Template, e.OrderedAs(), c.Organization)
		if err != nil {
			return err
		}
	}
	return undeliveredOrders.Remove(tx, "doc ->> '$.facts.customer.organization' = ? OR EXISTS (SELECT 1 FROM "+
		"json_each(doc, '$.facts.customer.contacts') WHERE value COLLATE NOCASE"+inList+")",
		c.Organization, store.List(addresses))
}
