package sale

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
)

// Order and article identify a sale [SALE-1]. The shop's name for the line of the order can stand for the article.
// Companies bring their own order numbers, so two customers may have the same one.

// OrderedAs is the article that was ordered first.
func (e *Record) OrderedAs() string { return cmp.Or(e.First, e.Template) }

// linesMax is how many licenses of one order number are searched, the newest first.
const linesMax = 1000

// salesOf are the licenses of an order's line. An order without a line also finds a license by its first or present
// article. Facts with a line also find a sale of their article that was entered without.
func salesOf(tx *store.Tx, in *Order) (found []store.Row[Record], err error) {
	if in.Order == "" {
		return nil, nil
	}
	rows, err := Records.All(tx, "doc ->> '$.order' = ? AND ? IN ('', license) ORDER BY id DESC LIMIT ?",
		in.Order, in.License, linesMax)
	var byArticle []store.Row[Record]
	for _, row := range rows {
		switch e := &row.V; {
		case cmp.Or(e.Line, e.OrderedAs()) == cmp.Or(in.Line, in.Template):
			found = append(found, row)
		case e.hasArticle(in.Template) && (in.Line == "" || in.facts != nil && e.Line == ""):
			byArticle = append(byArticle, row)
		}
	}
	if len(found) == 0 {
		return byArticle, err
	}
	return found, err
}

func (e *Record) hasArticle(name string) bool { return name == e.Template || name == e.OrderedAs() }

// earlierSales are the licenses that an order's line has given to its buyer. It refuses an order that may be the
// sale of another customer, sent again with a corrected name or address.
func earlierSales(tx *store.Tx, in *Order) (own []store.Row[Record], err error) {
	rows, err := salesOf(tx, in)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	for _, row := range rows {
		same, err := row.V.isSoldTo(tx, in)
		if err != nil {
			return nil, err
		}
		if same {
			own = append(own, row)
		}
	}
	if len(own) > 0 || in.Customer.Organization != "" {
		return own, nil
	}
	return nil, checkOtherBuyer(tx, in, rows)
}

// isSoldTo reports whether an order names the license's customer: by number, or by name and address [ACT-4]. A shop
// that has stated a sale before need not name its customer as it did then.
func (e *Record) isSoldTo(tx *store.Tx, in *Order) (bool, error) {
	given := &in.Customer
	otherNumber := given.Organization != "" && given.Organization != e.Organization && !isMadeNumber(e.Organization)
	if otherNumber && in.facts != nil && e.Facts != nil {
		return false, web.Conflict("this line of order %s belongs to customer %s; correct the customer number, "+
			"or give another buyer's sale another line", e.Order, e.Organization)
	}
	if given.Organization == e.Organization || in.facts != nil && (e.Facts != nil || given.isEmpty()) {
		return true, nil
	}
	if otherNumber {
		return false, nil
	}
	asOrdered := e.Buyer == in.buyerDigest() || e.Erased && e.MailCheck == in.mailCheck()
	if given.Organization == "" && asOrdered {
		return true, nil
	}
	known, err := e.buyer(tx)
	named := !given.HasName() || !known.HasName() || known.SameName(given)
	return named && slices.ContainsFunc(given.Contacts, known.HasMail), err
}

// buyer is the license's customer, with the license's own addresses too.
func (e *Record) buyer(tx *store.Tx) (Customer, error) {
	c, err := CustomerOf(tx, e.Organization)
	c.Contacts = append(c.Contacts, e.Contacts...)
	return c, err
}

// buyerDigest finds an order again after its customer's name and addresses have changed.
func (in *Order) buyerDigest() string {
	return digestOf(NameKey(in.Customer.Name), in.Customer.ContactsKey())
}

// mailCheck distinguishes buyers with the same order number, on a host and after an erasure. Many addresses share its
// 16 bits.
func (in *Order) mailCheck() string {
	return digestOf(cmp.Or(in.Customer.ContactsKey(), NameKey(in.Customer.Name)))[:4]
}

// checkOtherBuyer refuses a new customer who has the name or an address of an earlier buyer of this order.
func checkOtherBuyer(tx *store.Tx, in *Order, earlier []store.Row[Record]) error {
	given := &in.Customer
	candidates, err := sharingMailWith(tx, given)
	if err != nil || candidates.withMail(given) != nil {
		return err
	}
	for _, row := range earlier {
		known, err := row.V.buyer(tx)
		if err != nil {
			return err
		}
		if row.V.Erased || !given.HasName() || known.SameName(given) || slices.ContainsFunc(given.Contacts, known.HasMail) {
			return web.RefuseField(http.StatusConflict, "conflict", "order", "order %s was sold already to customer %s, "+
				"as license %s; for another buyer, give another order number or that buyer's customer number",
				in.Order, known.Organization, row.V.License)
		}
	}
	return nil
}

// checkNewLine refuses a new line that may be a change of article for a sale that was entered without a line.
func checkNewLine(tx *store.Tx, in *Order) error {
	if in.Line == "" {
		return nil
	}
	rows, err := Records.All(tx, "doc ->> '$.order' = ? AND doc ->> '$.line' IS NULL AND "+
		"doc ->> '$.template' IS NOT NULL AND state <> 'revoked' LIMIT ?", in.Order, linesMax)
	for _, row := range rows {
		same, err := row.V.isSoldTo(tx, in)
		if err != nil {
			return err
		}
		if same {
			return web.Conflict("order %s has license %s without a line, and these facts may be its upgrade; "+
				"state the facts of its template %s with their line first", in.Order, row.V.License, row.V.Template)
		}
	}
	return err
}

// repeatedSale is the license that an order has made before, nil for none.
func repeatedSale(tx *store.Tx, in *Order) (*Record, error) {
	rows, err := earlierSales(tx, in)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	article, _, err := Templates.One(tx, "name = ?", in.Template)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(rows, func(row store.Row[Record]) bool {
		return row.V.fulfills(in) && row.V.isDeliveredAs(in, &article.V)
	})
	switch {
	case i < 0 && in.Template == "" && in.Line == "": // other items are another article
		return nil, nil
	case i < 0:
		return nil, web.RefuseField(http.StatusConflict, "conflict", "order", "order %s was sold already with other "+
			"terms, as license %s; change that license, or give another order number or line to sell one more",
			in.Order, rows[0].V.License)
	case rows[i].V.State == Draft && !in.Draft:
		return nil, web.Conflict("order %s is license %s, which is a draft; hand it out", in.Order, rows[i].V.License)
	}
	return &rows[i].V, nil
}

// fulfills reports whether the license was ordered with these terms, or has all of them now.
func (e *Record) fulfills(in *Order) bool {
	if e.Ordered == in.digest() {
		return true
	}
	firstDay, _, _ := strings.Cut(e.Items[0]["Start"], "T")
	fits := func(asked, sold string) bool { return asked == "" || DayOf(asked) == sold }
	asked := e.Items
	if in.Articles == 0 && in.Template == e.Template && e.First == "" && e.Ordered != "" { // 1.0.0 kept no digest
		asked = e.asOneArticle()
	}
	return e.hasArticle(in.Template) && (in.Articles == 0 || in.Articles == max(e.Articles, 1)) &&
		fits(in.FirstDay, firstDay) && fits(in.LastDay, LastDay(e.Expires)) &&
		slices.EqualFunc(inTodaysForm(merged(asked, in.Items, in.Terms)), inTodaysForm(e.Items), maps.Equal)
}

// isDeliveredAs reports whether the license was ordered for the same servers or devices as an order, or is for them now.
func (e *Record) isDeliveredAs(in *Order, t *Template) bool {
	if e.OrderedFor == "" || e.OrderedFor == in.deliveryDigest() {
		return true
	}
	var asked Record
	return asked.changeDelivery(t.Devices, t.Hosted, in.devices(), in.Hosted) == nil &&
		asked.Delivery() == e.Delivery() && cmp.Or(in.ServersMax, t.ServersMax, 1) == e.ServersMax
}

// deliveryDigest stands for the servers or devices that an order asks for.
func (in *Order) deliveryDigest() string {
	return digestOf(fmt.Sprint(in.Devices, in.Hosted != nil, in.Hosted != nil && *in.Hosted, in.ServersMax))
}

// digest stands for what an order asks for.
func (in *Order) digest() string {
	return digestOf(in.Template, max(in.Articles, 1), in.Terms, in.Items, in.FirstDay, in.LastDay)
}

func digestOf(values ...any) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q", values)))
}

// soldBefore is the answer to an order that is sent again. It may also be a second purchase under the same number.
func (cl Clerk) soldBefore(tx *store.Tx, e *Record) (Entitlement, error) {
	sold, err := cl.withCode(tx, e)
	sold.Repeated = true
	sold.Warnings = append(sold.Warnings, fmt.Sprintf("order %s was sold before, on %s, and its license is %s; "+
		"nothing more was sold. To sell one more, give a line or another order number",
		e.Order, LastDay(e.Created+1), e.State))
	if err != nil {
		return sold, err
	}
	return sold, cl.Audit(tx, "entitlement.code", e.License, nil, map[string]bool{"shown": true})
}
