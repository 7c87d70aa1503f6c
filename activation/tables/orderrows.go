package tables

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/license"
)

// ImportedSale is a row of orders as it will be sold.
type ImportedSale struct {
	Template    string `json:"template"`              // the name of the template that is sold
	Quantity    string `json:"quantity"`              // the quota of each item, such as "25 devices at a time"
	FirstDay    string `json:"firstDay"`              // the first valid day, as YYYY-MM-DD
	LastDay     string `json:"lastDay"`               // the last valid day, as YYYY-MM-DD
	Order       string `json:"order,omitempty"`       // the number of the order in your shop
	Devices     bool   `json:"devices,omitempty"`     // for single devices without a server
	Hosted      bool   `json:"hosted,omitempty"`      // a host of yours will serve it
	NewCustomer bool   `json:"newCustomer,omitempty"` // the import makes the customer
}

// orderRow plans a row of a table of orders.
func (p *Plan) orderRow(row *input.Row) (ImportedRow, error) {
	given := customerIn(row, "customer")
	shown := ImportedRow{Name: cmp.Or(given.Name, given.Organization, row.Text("contacts"))}
	status, err := p.paymentIn(row)
	if err != nil {
		return shown, err
	}
	if status != paid {
		return p.unpaidRow(row, status, shown)
	}
	p.paidRows = append(p.paidRows, row)
	return p.paidRow(row, given)
}

// paidRow sells a row, unless it was sold before.
func (p *Plan) paidRow(row *input.Row, given *sale.Customer) (ImportedRow, error) {
	buyer, err := p.buyer(row.Line, given)
	c := cmp.Or(buyer, given)
	shown := ImportedRow{Name: cmp.Or(c.Name, c.Organization), Organization: c.Organization, Contacts: c.Contacts}
	if err != nil {
		return shown, err
	}
	in, err := p.orderIn(row)
	if err != nil {
		return shown, err
	}
	shown.State = RowUnchanged
	if same, err := isThere(p.tx, in, buyer); err != nil || same {
		return shown, err
	}
	in.Row, in.Contacts, in.NoMail = rowMark(row, in), given.Contacts, p.noMail
	in.Customer = *given
	if err := p.checkArticle(in); err != nil {
		return shown, err
	}
	if err := p.startAtOrderDay(row, in); err != nil {
		return shown, err
	}
	e, err := p.clerk.Ordered(p.tx, in, cmp.Or(buyer.Organization, "new")) // any valid number
	if err != nil {
		return shown, err
	}
	shown.Sale = saleOf(&e, buyer)
	repeated, note, err := p.sales.claim(row, buyer, in, &e)
	if repeated {
		shown.Detail = note
		return shown, nil
	}
	if err := cmp.Or(p.checkExportedState(row), p.checkQuantity(row, in, &e), err, buyer.CheckIs(given)); err != nil {
		return shown, err
	}
	if err := p.planMails(&shown, &e, given.Contacts, buyer); err != nil {
		return shown, err
	}
	notes := append(buyer.Ignored(given), e.Warnings(p.clerk.Unix())...)
	if shown.Sale.NewCustomer {
		notes = append(notes, p.customers.LookalikeOf(buyer))
	}
	shown.State, shown.Detail = RowNew, joinNotes(append(notes, note))
	p.orders = append(p.orders, plannedOrder{row.Line, row, buyer, in})
	return shown, p.ids.checkLicense(in.License) // there is none with this very id
}

// planMails checks the addresses of a new sale, and shows who gets its code.
func (p *Plan) planMails(shown *ImportedRow, e *sale.Record, contacts []string, buyer *sale.Customer) error {
	numbered := *buyer
	numbered.Organization = e.Organization
	if err := e.SetContacts(contacts, &numbered); err != nil {
		return err
	}
	shown.Contacts = e.Recipients(buyer)
	if p.canMail && !p.noMail && e.MailsCode(p.clerk.Unix()) {
		shown.Mails = len(shown.Contacts)
	}
	return nil
}

func (p *Plan) checkArticle(in *sale.Order) error {
	switch {
	case in.Template != "":
		return nil
	case p.uses("template"):
		return web.Invalid("template", "the row has no template; give the name of one")
	}
	return web.Invalid("template", `no column has the template; choose that column, or call it "template"`)
}

// startAtOrderDay dates a row without days of its own. A day from today on changes nothing: the shop's time zone may
// be ahead, and its buyer must not wait.
func (p *Plan) startAtOrderDay(row *input.Row, in *sale.Order) error {
	text := p.textOfOrder(row, orderDayField)
	if text == "" || in.FirstDay != "" || in.LastDay != "" {
		return nil
	}
	day, err := p.table.Day(text)
	if err != nil {
		return web.Invalid(orderDayField, "%v", err)
	}
	if day < sale.LastDay(p.clerk.Unix()+1) {
		in.FirstDay = day
	}
	return nil
}

// buyer finds the customer of a row, or plans a new one. A name alone makes no customer: it may be a typing fault.
func (p *Plan) buyer(line int, given *sale.Customer) (*sale.Customer, error) {
	c, err := p.customers.Find(given)
	id := identity{field: "organization", text: given.Organization}
	switch first, planned := p.claims[id]; {
	case planned && given.Name != "" && first.HasName() && !given.SameName(first.Customer):
		return nil, repeatedCustomer(id, first)
	case c != nil && given.Organization == "" && len(given.Contacts) > 0 && len(c.Contacts) == 0:
		return nil, web.Invalid("name", "customer %s has this name, but no email address; "+
			"give that number for the same customer, or another number for a new one", c.Organization)
	case c != nil || err != nil:
		return c, err
	case given.Organization != "" && given.Name == "" && len(given.Contacts) == 0:
		return nil, cmp.Or(p.ids.checkOrganization(given.Organization),
			web.Invalid("organization", "there is no customer %q; give a name to make one", given.Organization))
	case given.Organization == "" && len(given.Contacts) == 0 && given.Name == "":
		return nil, web.Invalid("organization", "the row has no customer; give a customer number, an email address or a name")
	case given.Organization == "" && len(given.Contacts) == 0:
		return nil, web.Invalid("name", "no customer is called %q; give an email address or a number to make one", given.Name)
	}
	given.NameByMail()
	if err := p.checkCustomer(given); err != nil {
		return nil, err
	}
	p.customers.Add(given)
	p.puts = append(p.puts, plannedCustomer{line, given})
	_, err = p.claimCustomer(line, given)
	return given, err
}

// rounded is a long number whose last digits a spreadsheet has dropped.
var rounded = regexp.MustCompile(`^[0-9]([.,][0-9]+)?E\+[0-9]+$`)

// orderIn is the order in a row, without its customer.
func (p *Plan) orderIn(row *input.Row) (in *sale.Order, err error) {
	in = &sale.Order{
		Template: row.Text("template"), Order: row.Text("order"), License: row.Text("license"), Note: row.Text("note"),
	}
	switch sale.Delivery(strings.ToLower(row.Text(ForColumn))) {
	case "":
	case sale.ForDevices:
		in.Devices = true
	case sale.Hosted:
		in.Hosted = new(true)
	default:
		return nil, web.Invalid(ForColumn, "%q is not known; write devices or hosted, or leave it empty", row.Text(ForColumn))
	}
	if rounded.MatchString(in.Order) {
		return nil, web.Invalid("order", "a spreadsheet has rounded this to %s; give the column the format Text", in.Order)
	}
	if in.FirstDay, err = p.dayIn(row, "first day"); err != nil {
		return nil, err
	}
	if in.LastDay, err = p.dayIn(row, "last day"); err != nil {
		return nil, err
	}
	return in, readQuantities(row, in)
}

// dayIn is the day in a field, or a moment in the form of the license text, as an export has it.
func (p *Plan) dayIn(row *input.Row, field string) (string, error) {
	text := sale.DayOf(row.Text(field))
	if _, err := license.ParseTime(text, true); err == nil || text == "" {
		return text, nil
	}
	day, err := p.table.Day(text)
	if err != nil {
		return "", web.Invalid(field, "%v", err)
	}
	return day, nil
}

// isThere reports whether a row is an entitlement that was exported and did not change since.
// Empty cells stand for what the article says.
func isThere(tx *store.Tx, in *sale.Order, buyer *sale.Customer) (bool, error) {
	if in.License == "" {
		return false, nil
	}
	row, found, err := sale.Records.One(tx, "license = ?", in.License)
	if err != nil || !found {
		return false, err
	}
	e, first := row.V, row.V.Items[0]
	fits := func(cell, sold string) bool { return cell == "" || cell == sold }
	return e.Organization == buyer.Organization && fits(in.Terms["Quota"], first["Quota"]) &&
		fits(in.FirstDay, sale.DayOf(first["Start"])) && fits(in.LastDay, sale.LastDay(e.Expires)) &&
		e.Template == in.Template && e.Order == in.Order && e.Note == in.Note, nil
}

// quantityOf words the quota of each item.
func quantityOf(e *sale.Record) string {
	var quantities []string
	for _, item := range e.Items {
		it, _ := license.ParseItem(item.Fields()) // the order was checked
		quantities = append(quantities, itemwords.Quantity(&it))
	}
	return strings.Join(quantities, ", ")
}

// saleOf is an entitlement as a preview shows it.
func saleOf(e *sale.Record, buyer *sale.Customer) *ImportedSale {
	firstDay, _, _ := strings.Cut(e.Items[0]["Start"], "T")
	return &ImportedSale{
		Template: e.Template, Quantity: quantityOf(e), FirstDay: firstDay, LastDay: sale.LastDay(e.Expires),
		Order: e.Order, Devices: e.Devices, Hosted: e.IsHosted(), NewCustomer: buyer.IsNew(),
	}
}

func joinNotes(notes []string) string {
	return strings.Join(slices.DeleteFunc(notes, func(note string) bool { return note == "" }), "; ")
}
