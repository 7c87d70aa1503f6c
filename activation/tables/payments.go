package tables

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
)

// payment is what a table says of an order's money. If the cells of a row differ, the greatest counts.
type payment int

const (
	unknown payment = iota
	paid
	unpaid   // another attempt may have succeeded
	refunded // or canceled
)

// statuses have one meaning in all shops. "processing" is missing: it is paid in WooCommerce, and unpaid in Stripe.
var statuses = map[payment][]string{
	paid: titles("paid, completed, complete, succeeded, active, shipped, delivered, fulfilled, yes, true, " +
		"bezahlt, abgeschlossen"),
	unpaid: titles("unpaid, not paid, failed, pending, pending payment, on hold, draft, incomplete, past due, " +
		"declined, no, false, unbezahlt, fehlgeschlagen"),
	refunded: titles("refunded, chargeback, canceled, cancelled, void, voided, erstattet, storniert"),
}

var separators = strings.NewReplacer("_", " ", "-", " ")

func paymentOfStatus(text string) payment {
	word := sale.NameKey(separators.Replace(text))
	for meaning, list := range statuses {
		if slices.Contains(list, word) {
			return meaning
		}
	}
	return unknown
}

var (
	noRefund  = regexp.MustCompile(`(?i)^(no|false|nein|[-0.,\s\p{Sc}]*)$`)
	yesRefund = regexp.MustCompile(`(?i)^(yes|true|ja|1)$`)
)

// paymentOfRefund does not know an amount above zero, which may be a part of the price.
func paymentOfRefund(text string) payment {
	switch {
	case noRefund.MatchString(text):
		return paid
	case yesRefund.MatchString(text):
		return refunded
	}
	return unknown
}

// paymentColumns are the fields that say whether an order was paid.
var paymentColumns = []struct {
	field, values string
	read          func(string) payment
}{
	{statusField, "paid, unpaid or refunded", paymentOfStatus},
	{refundField, "yes or no", paymentOfRefund},
}

// paymentIn is paid in a table that says nothing about payments.
func (p *Plan) paymentIn(row *input.Row) (payment, error) {
	result := paid
	for _, c := range paymentColumns {
		if !p.hasValues(c.field) {
			continue
		}
		for text := range strings.SplitSeq(p.textOfOrder(row, c.field), "; ") {
			meaning := c.read(text)
			if meaning == unknown {
				return unknown, web.Invalid(c.field, "%.60q does not say whether the order is paid; "+
					"replace it with %s, or leave the column unused to sell every row", text, c.values)
			}
			result = max(result, meaning)
		}
	}
	return result, nil
}

func (p *Plan) hasValues(field string) bool {
	return slices.ContainsFunc(p.table.Columns, func(c input.Column) bool { return c.Field == field && c.Example != "" })
}

// textOfOrder is a cell about the whole order. Some shops fill it only in the order's first row.
func (p *Plan) textOfOrder(row *input.Row, field string) string {
	order := row.Text("order")
	if order == "" {
		return row.Text(field)
	}
	p.firstRows[order] = cmp.Or(p.firstRows[order], row)
	return cmp.Or(row.Text(field), p.firstRows[order].Text(field))
}

// unpaidRow sells nothing, and makes no customer.
func (p *Plan) unpaidRow(row *input.Row, status payment, shown ImportedRow) (ImportedRow, error) {
	shown.State, shown.Detail = RowUnpaid, "not sold: the order is not paid"
	license, err := p.activeLicense(row)
	switch {
	case err != nil:
		return shown, err
	case status == refunded && license != "":
		return shown, web.Invalid("rows", "the order is refunded or canceled, but license %s is active; "+
			"revoke that license, or remove the row to keep it", license)
	case status == refunded:
		shown.Detail = "not sold: the order is refunded or canceled"
		p.refunds[orderedArticle{row.Text("order"), row.Text("template")}] = row.Line
	case license != "":
		shown.Detail = "the order is not paid, but license " + license + " stays active"
	}
	return shown, nil
}

// checkExportedState refuses to sell a row of muster's own export whose license was stopped, as after a refund.
func (p *Plan) checkExportedState(row *input.Row) error {
	for i, c := range p.table.Columns {
		state := sale.State(row.At(i))
		if c.Title == "state" && (state == sale.Revoked || state == sale.Suspended) {
			return web.Invalid("rows", "the license has the state %s, and would become active; "+
				"remove the row, or replace its state with active", state)
		}
	}
	return nil
}

// activeLicense is one that a row may stand for, "" for none. A row without an article stands for its whole order.
func (p *Plan) activeLicense(row *input.Row) (string, error) {
	f, err := p.salesOfRow(row)
	if err != nil {
		return "", err
	}
	sales, err := sale.Records.All(p.tx, f.String(), f.Args...)
	for i := range sales {
		e := &sales[i].V
		fits := slices.Contains([]string{"", e.Template, e.OrderedAs()}, row.Text("template"))
		if fits && e.State == sale.Active && e.GraceEnd > p.clerk.Unix() {
			return e.License, nil
		}
	}
	return "", err
}

// salesOfRow selects by the license number, or else by the order number, or else by the customer.
func (p *Plan) salesOfRow(row *input.Row) (f store.Filter, err error) {
	switch license, order := row.Text("license"), row.Text("order"); {
	case license != "":
		f.And("license = ?", license)
	case order != "":
		f.And("doc ->> '$.order' = ?", order)
	default:
		var buyer *sale.Customer
		buyer, err = p.customers.Find(customerIn(row, "customer"))
		f.And("organization = ?", cmp.Or(buyer, &sale.Customer{}).Organization)
	}
	return f, err
}

// checkNotRefunded refuses a new sale whose refund has a row of its own. Call it after all rows were planned.
func (p *Plan) checkNotRefunded(row *ImportedRow) error {
	if row.State != RowNew || row.Sale == nil || row.Sale.Order == "" {
		return nil
	}
	order := row.Sale.Order
	line := cmp.Or(p.refunds[orderedArticle{order, row.Sale.Template}], p.refunds[orderedArticle{order, ""}])
	if line == 0 {
		return nil
	}
	return web.Invalid("order", "line %d says that order %s is refunded or canceled; remove the row that is outdated",
		line, order)
}
