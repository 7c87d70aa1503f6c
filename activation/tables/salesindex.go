package tables

import (
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/calendar"
	"muster/internal/input"
	"muster/internal/web"
)

// salesIndex keeps an import from selling twice. It knows the licenses that were sold before, and the earlier rows of
// the table.
//
// A row repeats a sale if their terms and their [rowDigest] are equal [ACT-4]. If only the terms are equal, the row is:
//
//	the row has            the sale has another digest   the sale has no digest
//	an order number        refused                       a repetition
//	days                   refused                       a repetition
//	neither, unused cells  sold                          refused
//	none of these          sold                          a repetition
//
// A sale has no digest if it came from no table, or was imported by 1.0.0 or earlier.
type salesIndex struct {
	tx        *store.Tx
	now       int64
	customers *sale.Directory

	read     map[*sale.Customer]bool         // whose licenses are in sold
	sold     map[saleKey][]string            // licenses, under each key that a row for them can have
	claimed  map[string]bool                 // licenses that an earlier row stands for
	orders   map[orderedArticle]soldSale     // of all customers, the newest
	bought   map[purchase]string             // licenses
	unmarked map[purchase][]*sale.Record     // sales with an order number and without a rowMark
	rows     map[saleKey]int                 // lines
	firsts   map[orderedArticle]plannedOrder // the first row that sells a position
	licenses map[string]int                  // lines, by the license id that they give
	dated    map[int]saleKey                 // new rows with days and without an order number, by line
}

// orderedArticle is a position of an order.
type orderedArticle struct{ order, template string }

// soldSale is the license that a position of an order became.
type soldSale struct{ license, organization string }

// purchase is a position of one customer's order: two customers may use the same order number.
type purchase struct {
	buyer *sale.Customer
	orderedArticle
}

// saleKey is what a row says of a sale. Days that it leaves to the article are "".
type saleKey struct {
	purchase
	quota, firstDay, lastDay string
	note                     string // only where there is no order number
	row                      string // a digest, "" or anyRow
}

// anyRow makes a key find the sales of all rows with its terms.
const anyRow = "*"

func (k saleKey) withRow(row string) saleKey {
	k.row = row
	return k
}

func (k saleKey) hasDays() bool { return k.firstDay != "" || k.lastDay != "" }

func keyOf(buyer *sale.Customer, e *sale.Record, hasFirstDay, hasLastDay bool) saleKey {
	key := saleKey{purchase: purchase{buyer, orderedArticle{e.Order, e.Template}}, quota: e.Items[0]["Quota"]}
	key.row = digestIn(e)
	if hasFirstDay {
		key.firstDay = e.Items[0]["Start"]
	}
	if hasLastDay {
		key.lastDay = sale.LastDay(e.Expires)
	}
	if e.Order == "" {
		key.note = e.Note
	}
	return key
}

// repeatWindow is how long a row without an order number and without days counts as a repetition of an equal sale.
// After that, it is the customer's next purchase.
const repeatWindow = 7 * calendar.DaySeconds

func newSalesIndex(tx *store.Tx, now int64, customers *sale.Directory) *salesIndex {
	return &salesIndex{
		tx: tx, now: now, customers: customers,
		read: map[*sale.Customer]bool{}, sold: map[saleKey][]string{}, claimed: map[string]bool{},
		bought: map[purchase]string{}, rows: map[saleKey]int{}, licenses: map[string]int{},
		firsts: map[orderedArticle]plannedOrder{}, dated: map[int]saleKey{}, unmarked: map[purchase][]*sale.Record{},
	}
}

// claim decides whether a row repeats an earlier sale, and refuses a row that may do so. e is what the row would sell.
// A row with a new license id is always a new sale. note is for the preview.
func (s *salesIndex) claim(
	row *input.Row, buyer *sale.Customer, in *sale.Order, e *sale.Record,
) (repeated bool, note string, err error) {
	if err := s.readSales(buyer); err != nil {
		return false, "", err
	}
	key := keyOf(buyer, e, row.Text("first day") != "", in.LastDay != "") // 1.0.0 did not read order dates
	if in.License != "" {
		return false, s.sellsMore(key.purchase), s.claimLicense(row.Line, in.License)
	}
	if err := s.checkNoCopy(row, key); err != nil {
		return false, "", err
	}
	license, err := s.repeatedSale(row, key)
	if err != nil {
		return false, "", err
	}
	if license == "" {
		license = s.changedSale(row, key, e)
	}
	if license != "" {
		s.claimed[license] = true
		return true, "sold already, as license " + license + "; a new order number sells one more", nil
	}
	if key.order == "" {
		return false, s.claimUnnumbered(row.Line, key), s.checkSharedAddress(key)
	}
	if err := s.checkUnsold(key.purchase); err != nil {
		return false, "", err
	}
	note, err = s.claimPosition(row.Line, key.purchase)
	return false, note, err
}

// checkNoCopy refuses a row of an order that the table has twice. Rows that differ in any cell are two positions.
func (s *salesIndex) checkNoCopy(row *input.Row, key saleKey) error {
	if key.order == "" {
		return nil
	}
	key = key.withRow(wholeRowDigest(row))
	if first := s.rows[key]; first > 0 {
		return web.Invalid("order", "line %d has order %s too, with the same cells; "+
			"remove one of the rows, or give them different notes to sell both", first, key.order)
	}
	s.rows[key] = row.Line
	return nil
}

// repeatedSale is the license that a row repeats, "" for none.
func (s *salesIndex) repeatedSale(row *input.Row, key saleKey) (license string, err error) {
	if license = s.unclaimed(key); license != "" {
		return license, nil
	}
	license = s.unclaimed(key.withRow(""))
	if license != "" && key.order == "" && !key.hasDays() && len(otherCells(row)) > 0 {
		return "", mayRepeat(license)
	}
	return license, nil
}

// claimUnnumbered notes a new row without an order number, and points out a sale with the same terms.
func (s *salesIndex) claimUnnumbered(line int, key saleKey) (note string) {
	if key.hasDays() {
		s.dated[line] = key
	}
	if license := s.unclaimed(key.withRow(anyRow)); license != "" {
		return "license " + license + " has the same terms, but its row had other cells; this sells one more"
	}
	return ""
}

// checkDated refuses a new row that has the terms and the days of a sale, unless another row stands for that sale. It
// may be the same row with a changed cell. Call it after all rows were claimed.
func (s *salesIndex) checkDated(line int) error {
	key, dated := s.dated[line]
	if !dated {
		return nil
	}
	if license := s.unclaimed(key.withRow(anyRow)); license != "" {
		return mayRepeat(license)
	}
	return nil
}

// checkSharedAddress refuses a row without numbers that makes a new customer, but may have been sold to one of the
// others with its address: by 1.0.0, which joined similar names, or while the address alone still found that customer.
func (s *salesIndex) checkSharedAddress(key saleKey) error {
	buyer := key.buyer
	if buyer.Organization != "" {
		return nil
	}
	for _, other := range s.customers.SharingMail(buyer) {
		if err := s.readSales(other); err != nil {
			return err
		}
		key.buyer = other
		license := s.unclaimed(key.withRow(""))
		if license == "" && !buyer.HasName() {
			license = s.unclaimed(key)
		}
		if license != "" {
			return web.Invalid("contacts", "customer %s has this address, and license %s with the same terms; "+
				"remove the row if it is that sale, or give it an order number to sell one more", other.Organization, license)
		}
	}
	return nil
}

func mayRepeat(license string) error {
	return web.Invalid("order", "license %s was sold to this customer with the same terms; "+
		"remove the row if it is that sale, or give it an order number to sell one more", license)
}

// claimPosition points out a second row for an article of an order. It refuses one that would make a second customer.
func (s *salesIndex) claimPosition(line int, p purchase) (note string, err error) {
	first, repeated := s.firsts[p.orderedArticle]
	switch {
	case !repeated:
		s.firsts[p.orderedArticle] = plannedOrder{line: line, buyer: p.buyer}
		return "", nil
	case first.buyer != p.buyer && (first.buyer.IsNew() || p.buyer.IsNew()):
		return "", web.Invalid("order", "line %d has order %s too, for %q; give each customer's order its own number",
			first.line, p.order, first.buyer.Name)
	}
	return fmt.Sprintf("line %d has this template of order %s too; both are sold", first.line, p.order), nil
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

// unclaimed finds a license that fits a key and that no earlier row stands for, "" for none.
func (s *salesIndex) unclaimed(key saleKey) string {
	for len(s.sold[key]) > 0 {
		if license := s.sold[key][0]; !s.claimed[license] {
			return license
		}
		s.sold[key] = s.sold[key][1:]
	}
	return ""
}

// checkUnsold refuses an order that was imported before its terms or its customer were corrected.
func (s *salesIndex) checkUnsold(p purchase) error {
	const remedy = "change that license and remove the row, " +
		"or give the row a new order number or license number to sell one more"
	if license := s.bought[p]; license != "" {
		return web.Invalid("order", "order %s was sold already with other terms or another note, as license %s; %s",
			p.order, license, remedy)
	}
	if !p.buyer.IsNew() {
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
func (s *salesIndex) readSales(buyer *sale.Customer) error {
	if s.read[buyer] || buyer.IsNew() {
		return nil
	}
	s.read[buyer] = true
	rows, err := sale.Records.All(s.tx, "organization = ? ORDER BY id", buyer.Organization)
	for i := range rows {
		s.addSale(buyer, &rows[i].V)
		s.addOrigin(buyer, &rows[i].V)
	}
	return err
}

func (s *salesIndex) addSale(buyer *sale.Customer, e *sale.Record) {
	undated := keyOf(buyer, e, false, false)
	keys := []saleKey{keyOf(buyer, e, true, true), keyOf(buyer, e, true, false), keyOf(buyer, e, false, true)}
	if e.Order != "" || e.Created > s.now-repeatWindow {
		keys = append(keys, undated)
	}
	for _, key := range keys {
		s.sold[key] = append(s.sold[key], e.License)
		if e.Order == "" {
			key = key.withRow(anyRow)
			s.sold[key] = append(s.sold[key], e.License)
		}
	}
}

// readOrders reads the order numbers of all customers, once.
func (s *salesIndex) readOrders() error {
	if s.orders != nil {
		return nil
	}
	s.orders = map[orderedArticle]soldSale{}
	const query = `SELECT doc ->> '$.order', coalesce(doc ->> '$.template', ''), doc ->> '$.first', license, organization
		FROM entitlements WHERE doc ->> '$.order' <> '' ORDER BY id`
	return s.tx.Each(query, nil, func(scan func(...any) error) error {
		var of orderedArticle
		var sold soldSale
		var first sql.NullString
		err := scan(&of.order, &of.template, &first, &sold.license, &sold.organization)
		s.orders[of] = sold
		if first.Valid {
			s.orders[orderedArticle{of.order, first.String}] = sold
		}
		return err
	})
}

// rowDigest stands for the cells that tell two rows with equal terms apart. Without an order number, any cell may be
// what identifies the sale. With one, unused cells don't count: a later export may show the order in another state.
func rowDigest(row *input.Row) string {
	if row.Text("order") != "" {
		return digestOf(row.Text("note"), strings.ToLower(row.Text(ForColumn)))
	}
	return wholeRowDigest(row)
}

// wholeRowDigest stands for all cells beside a row's terms, whatever the titles and the order of their columns.
func wholeRowDigest(row *input.Row) string {
	unused := otherCells(row)
	slices.Sort(unused)
	contacts := customerIn(row, "customer").ContactsKey()
	return digestOf(append(unused, row.Text("note"), strings.ToLower(row.Text(ForColumn)), contacts)...)
}

// otherCells are the values of a row that are neither terms nor about its customer.
func otherCells(row *input.Row) []string {
	cells := append(row.Unused(), row.Text(orderDayField), row.Text(statusField), row.Text(refundField))
	return slices.DeleteFunc(cells, func(cell string) bool { return cell == "" })
}

func digestOf(cells ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(cells, "\x00")))
	return hex.EncodeToString(sum[:16])
}
