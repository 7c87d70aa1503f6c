package api

import (
	"fmt"

	"muster/activation/store"
	"muster/internal/web"
)

// salesIndex keeps an import from selling twice. It knows the licenses that were sold before, and the earlier rows of
// the table.
type salesIndex struct {
	tx  *store.Tx
	now int64

	read     map[*Customer]bool              // whose licenses are in sold
	sold     map[saleKey][]string            // licenses, under each key that a row for them can have
	claimed  map[string]bool                 // licenses that an earlier row stands for
	orders   map[orderedArticle]soldSale     // of all customers, the newest
	bought   map[purchase]string             // licenses
	rows     map[saleKey]int                 // lines
	firsts   map[orderedArticle]plannedOrder // the first row that sells a position
	licenses map[string]int                  // lines, by the license id that they give
}

// orderedArticle is a position of an order.
type orderedArticle struct{ order, template string }

// soldSale is the license that a position of an order became.
type soldSale struct{ license, organization string }

// purchase is a position of one customer's order: two customers may use the same order number.
type purchase struct {
	buyer *Customer
	orderedArticle
}

// saleKey is what a row says of a sale. Days that it leaves to the article are "".
type saleKey struct {
	purchase
	quota, firstDay, lastDay string
	note                     string // only where there is no order number
}

func keyOf(buyer *Customer, e *entitlement, hasFirstDay, hasLastDay bool) saleKey {
	key := saleKey{purchase: purchase{buyer, orderedArticle{e.Order, e.Template}}, quota: e.Items[0]["Quota"]}
	if hasFirstDay {
		key.firstDay = e.Items[0]["Start"]
	}
	if hasLastDay {
		key.lastDay = lastDay(e.Expires)
	}
	if e.Order == "" {
		key.note = e.Note
	}
	return key
}

// repeatWindow is how long a row without an order number and without days counts as a repetition of an equal sale.
// After that, it is the customer's next purchase.
const repeatWindow = 7 * day

func newSalesIndex(tx *store.Tx, now int64) *salesIndex {
	return &salesIndex{
		tx: tx, now: now, read: map[*Customer]bool{}, sold: map[saleKey][]string{}, claimed: map[string]bool{},
		bought: map[purchase]string{}, rows: map[saleKey]int{}, licenses: map[string]int{},
		firsts: map[orderedArticle]plannedOrder{},
	}
}

// claim decides whether a row repeats an earlier sale, and refuses a row that may do so. e is what the row would sell.
// A row with a new license id is always a new sale. note is for the preview.
func (s *salesIndex) claim(
	line int, buyer *Customer, in *Order, e *entitlement,
) (repeated bool, note string, err error) {
	if err := s.readSales(buyer); err != nil {
		return false, "", err
	}
	key := keyOf(buyer, e, in.FirstDay != "", in.LastDay != "")
	if in.License != "" {
		return false, s.sellsMore(key.purchase), s.claimLicense(line, in.License)
	}
	if first := s.rows[key]; first > 0 && in.Order != "" {
		return false, "", web.Invalid("order", "line %d has order %s too, with the same terms; "+
			"remove one of the rows, or give each its own order number", first, in.Order)
	}
	s.rows[key] = line
	if license := s.take(key); license != "" {
		return true, "sold already, as license " + license + "; a new order number sells one more", nil
	}
	if err := s.checkUnsold(key.purchase); err != nil {
		return false, "", err
	}
	note, err = s.claimPosition(line, key.purchase)
	return false, note, err
}

// claimPosition points out a second row for an article of an order. It refuses one that would make a second customer.
func (s *salesIndex) claimPosition(line int, p purchase) (note string, err error) {
	first, repeated := s.firsts[p.orderedArticle]
	switch {
	case !repeated || p.order == "":
		s.firsts[p.orderedArticle] = plannedOrder{line: line, buyer: p.buyer}
		return "", nil
	case first.buyer != p.buyer && (first.buyer.isNew() || p.buyer.isNew()):
		return "", web.Invalid("order", "line %d has order %s too, for %q; give each customer's order its own number",
			first.line, p.order, first.buyer.Name)
	}
	return fmt.Sprintf("line %d has this article of order %s too; both are sold", first.line, p.order), nil
}

func (s *salesIndex) claimLicense(line int, id string) error {
	if first := s.licenses[id]; first > 0 {
		return web.Conflict("line %d has the license id %q too; leave one out to have it made", first, id)
	}
	s.licenses[id] = line
	return nil
}

func (s *salesIndex) sellsMore(p purchase) string {
	if s.bought[p] == "" {
		return ""
	}
	return fmt.Sprintf("order %s was sold already, as license %s; this sells one more", p.order, s.bought[p])
}

// take finds a license that fits a row and that no earlier row stands for, "" for none.
func (s *salesIndex) take(key saleKey) string {
	for len(s.sold[key]) > 0 {
		license := s.sold[key][0]
		s.sold[key] = s.sold[key][1:]
		if !s.claimed[license] {
			s.claimed[license] = true
			return license
		}
	}
	return ""
}

// checkUnsold refuses an order that was imported before its terms or its customer were corrected.
func (s *salesIndex) checkUnsold(p purchase) error {
	const remedy = "change that license, or give the row a new order number or license number"
	if license := s.bought[p]; license != "" {
		return web.Invalid("order", "order %s was sold already with other terms, as license %s; %s",
			p.order, license, remedy)
	}
	if p.order == "" || !p.buyer.isNew() {
		return nil
	}
	if err := s.readOrders(); err != nil {
		return err
	}
	if other, sold := s.orders[p.orderedArticle]; sold {
		return web.Invalid("order", "order %s was sold already to customer %s, as license %s; %s",
			p.order, other.organization, other.license, remedy)
	}
	return nil
}

// readSales reads the licenses of a customer, once.
func (s *salesIndex) readSales(buyer *Customer) error {
	if s.read[buyer] || buyer.isNew() {
		return nil
	}
	s.read[buyer] = true
	rows, err := entitlements.All(s.tx, "organization = ? ORDER BY id", buyer.Organization)
	for i := range rows {
		s.addSale(buyer, &rows[i].V)
	}
	return err
}

func (s *salesIndex) addSale(buyer *Customer, e *entitlement) {
	undated := keyOf(buyer, e, false, false)
	keys := []saleKey{keyOf(buyer, e, true, true), keyOf(buyer, e, true, false), keyOf(buyer, e, false, true)}
	if e.Order != "" || e.Created > s.now-repeatWindow {
		keys = append(keys, undated)
	}
	for _, key := range keys {
		s.sold[key] = append(s.sold[key], e.License)
	}
	if e.Order != "" {
		s.bought[undated.purchase] = e.License
	}
}

// readOrders reads the order numbers of all customers, once.
func (s *salesIndex) readOrders() error {
	if s.orders != nil {
		return nil
	}
	s.orders = map[orderedArticle]soldSale{}
	const query = `SELECT doc ->> '$.order', coalesce(doc ->> '$.template', ''), license, organization
		FROM entitlements WHERE doc ->> '$.order' <> '' ORDER BY id`
	return s.tx.Each(query, nil, func(scan func(...any) error) error {
		var of orderedArticle
		var sold soldSale
		err := scan(&of.order, &of.template, &sold.license, &sold.organization)
		s.orders[of] = sold
		return err
	})
}
