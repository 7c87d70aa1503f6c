package api

import (
	"errors"
	"net/http"
	"slices"

	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
)

// importPlan is what an import will write. The preview and the import use the same plan.
type importPlan struct {
	clerk clerk
	tx    *store.Tx // only while the plan is made
	table *input.Table

	customers *directory
	ids       *knownIDs
	sales     *salesIndex
	claims    map[identity]plannedCustomer // the first row of each customer

	answer  Imported
	version int64 // of the store that was read, see storeVersion
	puts    []plannedCustomer
	orders  []plannedOrder
}

// plannedCustomer is a customer to store. A new one may get its number only then.
type plannedCustomer struct {
	line int
	*Customer
}

type plannedOrder struct {
	line  int
	buyer *Customer
	*Order
}

// storeVersion grows with every change of customers, articles and licenses.
func storeVersion(tx *store.Tx) (int64, error) {
	n, _, err := store.Value[int64](tx, "SELECT coalesce(max(number), 0) FROM audit")
	return n, err
}

// plan looks at all rows as they would be written. It writes nothing.
func plan(c clerk, tx *store.Tx, kind *tableKind, table *input.Table) (p *importPlan, err error) {
	p = &importPlan{clerk: c, tx: tx, table: table, claims: map[identity]plannedCustomer{}}
	if p.version, err = storeVersion(tx); err != nil {
		return nil, err
	}
	if p.customers, err = directoryOf(tx, filter{}); err != nil {
		return nil, err
	}
	if p.ids, err = knownIDsOf(tx); err != nil {
		return nil, err
	}
	p.sales = newSalesIndex(tx, c.unix(), p.customers)
	p.answer = Imported{Rows: len(table.Rows), Unused: unusedOf(table), Skipped: linesOf(table.Skipped)}
	p.answer.Doubts = p.doubts(kind)
	rows := make([]ImportedRow, len(table.Rows))
	for i := range rows {
		if rows[i], err = p.planRow(kind, &table.Rows[i]); err != nil {
			return nil, err
		}
	}
	for _, row := range rows {
		if err := p.sales.checkDated(row.Line); err != nil {
			row.refuse(table, err)
		}
		p.answer.add(row)
	}
	return p, nil
}

// planRow plans or refuses a row. Its error is a failure of the server.
func (p *importPlan) planRow(kind *tableKind, row *input.Row) (ImportedRow, error) {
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

// preview is what the import would do, and how the table was read.
func (p *importPlan) preview() Imported {
	p.answer.describe(p.table)
	return p.answer
}

// refusal says why the plan can't be written, nil if it can.
func (p *importPlan) refusal() error {
	if len(p.answer.Doubts) > 0 {
		return web.Invalid("columns", "%s, or choose the meaning of each column; nothing was imported", p.answer.Doubts[0])
	}
	if i := slices.IndexFunc(p.answer.List, func(r ImportedRow) bool { return r.State == RowRefused }); i >= 0 {
		return p.answer.List[i].refusal("nothing was imported")
	}
	return nil
}

// write stores the customers, and sells the orders.
func (p *importPlan) write(tx *store.Tx) error {
	// Customers with a number come first, so that no new number is that of a later row.
	numbered := slices.DeleteFunc(slices.Clone(p.puts), func(c plannedCustomer) bool { return c.Organization == "" })
	others := slices.DeleteFunc(p.puts, func(c plannedCustomer) bool { return c.Organization != "" })
	for _, c := range append(numbered, others...) {
		stored, err := p.clerk.putNumbered(tx, *c.Customer)
		if err != nil {
			return p.failedAt(c.line, err)
		}
		*c.Customer = stored
	}
	for _, o := range p.orders {
		if _, err := p.clerk.sell(tx, o.Order, o.buyer); err != nil {
			return p.failedAt(o.line, err)
		}
	}
	return nil
}

func (p *importPlan) failedAt(line int, err error) error {
	failed := ImportedRow{Line: line}
	failed.refuse(p.table, err)
	refusal := failed.refusal("no row was imported; mend this one, and send the table again")
	return errors.Join(refusal, err) // the log has the cause
}
