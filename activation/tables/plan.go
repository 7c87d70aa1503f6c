package tables

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
)

// Plan is what an import will write. The preview and the import use the same plan.
type Plan struct {
	clerk   sale.Clerk
	tx      *store.Tx // only while the plan is made
	table   *input.Table
	noMail  bool // by the vendor's choice
	canMail bool // a mail server is set

	customers *sale.Directory
	ids       *knownIDs
	sales     *salesIndex
	claims    map[identity]plannedCustomer // the first row of each customer
	firstRows map[string]*input.Row        // by order number
	refunds   map[orderedArticle]int       // lines
	paidRows  []*input.Row

	answer  Imported
	version int64 // of the store that was read, see storeVersion
	puts    []plannedCustomer
	orders  []plannedOrder
}

// plannedCustomer is a customer to store. A new one may get its number only then.
type plannedCustomer struct {
	line int
	*sale.Customer
}

type plannedOrder struct {
	line  int
	row   *input.Row
	buyer *sale.Customer
	*sale.Order
}

// storeVersion grows with every change of customers, articles and licenses.
func storeVersion(tx *store.Tx) (int64, error) {
	n, _, err := store.Value[int64](tx, "SELECT coalesce(max(number), 0) FROM audit")
	return n, err
}

// NewPlan looks at all rows as they would be written. It writes nothing.
func NewPlan(c sale.Clerk, tx *store.Tx, kind *Kind, table *input.Table) (p *Plan, err error) {
	p = &Plan{clerk: c, tx: tx, table: table, claims: map[identity]plannedCustomer{}}
	p.firstRows, p.refunds = map[string]*input.Row{}, map[orderedArticle]int{}
	mailServer, err := outbox.MailOf(tx)
	if err != nil {
		return nil, err
	}
	p.noMail, p.canMail = kind.noMail, mailServer != nil
	if p.version, err = storeVersion(tx); err != nil {
		return nil, err
	}
	if p.customers, err = sale.DirectoryOf(tx, store.Filter{}); err != nil {
		return nil, err
	}
	if p.ids, err = knownIDsOf(tx); err != nil {
		return nil, err
	}
	p.sales = newSalesIndex(tx, c.Unix(), p.customers)
	p.answer = Imported{Rows: len(table.Rows), Unused: unusedOf(table), Skipped: linesOf(table.Skipped)}
	rows := make([]ImportedRow, len(table.Rows))
	for i := range rows {
		if rows[i], err = p.planRow(kind, &table.Rows[i]); err != nil {
			return nil, err
		}
	}
	p.answer.Doubts, p.answer.Warnings = p.doubts(kind), p.warnings()
	for _, row := range rows {
		if err := cmp.Or(p.sales.checkDated(row.Line), p.checkNotRefunded(&row)); err != nil {
			row.refuse(table, err)
		}
		p.answer.add(row)
	}
	return p, nil
}

// planRow plans or refuses a row. Its error is a failure of the server.
func (p *Plan) planRow(kind *Kind, row *input.Row) (ImportedRow, error) {
	shown, err := kind.row(p, row)
	if err != nil {
		shown.refuse(p.table, err)
		if shown.problem.Status >= http.StatusInternalServerError {
			return shown, err
		}
	}
	shown.Line = row.Line
	return shown, nil
}

// Preview is what the import would do, and how the table was read.
func (p *Plan) Preview() Imported {
	p.answer.describe(p.table)
	return p.answer
}

// Refusal says why the plan can't be written, nil if it can.
func (p *Plan) Refusal() error {
	if len(p.answer.Doubts) > 0 {
		return web.Invalid("columns", "%s, or choose the meaning of each column; nothing was imported", p.answer.Doubts[0])
	}
	if i := slices.IndexFunc(p.answer.List, func(r ImportedRow) bool { return r.State == RowRefused }); i >= 0 {
		return p.answer.List[i].refusal("nothing was imported")
	}
	return nil
}

// write stores the customers, and sells the orders.
func (p *Plan) write(tx *store.Tx) error {
	// Customers with a number come first, so that no new number is that of a later row.
	numbered := slices.DeleteFunc(slices.Clone(p.puts), func(c plannedCustomer) bool { return c.Organization == "" })
	others := slices.DeleteFunc(p.puts, func(c plannedCustomer) bool { return c.Organization != "" })
	for _, c := range append(numbered, others...) {
		stored, err := p.clerk.PutNumbered(tx, *c.Customer)
		if err != nil {
			return p.failedAt(c.line, err)
		}
		*c.Customer = stored
	}
	for _, o := range p.orders {
		if _, err := p.clerk.Sell(tx, o.Order, o.buyer); err != nil {
			return p.failedAt(o.line, err)
		}
	}
	return nil
}

func (p *Plan) failedAt(line int, err error) error {
	failed := ImportedRow{Line: line}
	failed.refuse(p.table, err)
	refusal := failed.refusal("no row was imported; mend this one, and send the table again")
	return errors.Join(refusal, err) // the log has the cause
}

// Write writes a plan. It plans again if the store has changed since, such as by an import of the same table.
func (p *Plan) Write(tx *store.Tx, t *Kind) (*Imported, error) {
	version, err := storeVersion(tx)
	if err == nil && version != p.version {
		p, err = NewPlan(p.clerk, tx, t, p.table)
	}
	if err != nil {
		return nil, err
	}
	if err := p.Refusal(); err != nil {
		return nil, err
	}
	p.answer.List = nil
	return &p.answer, p.write(tx)
}

// Kind is what rows become.
type Kind struct {
	fields []input.Field
	row    func(*Plan, *input.Row) (ImportedRow, error) // adds a row to the plan
	noMail bool
}

// WithoutMail is this kind for an import that sends no mail to customers.
func (t *Kind) WithoutMail() *Kind { return &Kind{fields: t.fields, row: t.row, noMail: true} }

var (
	Customers = Kind{fields: CustomerFields, row: (*Plan).customerRow}
	Orders    = Kind{fields: OrderFields, row: (*Plan).orderRow}
)
