package tables

import (
	"cmp"
	"fmt"
	"time"

	"muster/activation/sale"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/words"
)

// Imported is what an import did or, with dryRun, what it would do.
type Imported struct {
	Rows      int `json:"rows"`      // how many rows were read
	New       int `json:"new"`       // how many rows add a customer or a sale
	Changed   int `json:"changed"`   // how many rows change a stored record
	Unchanged int `json:"unchanged"` // how many rows are stored already
	// With dryRun: how many rows have a fault. One such row refuses a real import.
	Refused int `json:"refused,omitempty"`
	Unpaid  int `json:"unpaid,omitempty"` // how many rows are not sold, since they are unpaid or refunded
	// How many emails with activation codes are sent, one for each sale and address.
	Mails   int           `json:"mails"`
	Unused  []string      `json:"unused,omitempty"`  // the titles of the columns that are ignored
	Skipped []TableLine   `json:"skipped,omitempty"` // the lines that are ignored as totals and footers
	List    []ImportedRow `json:"list,omitempty"`    // with dryRun: the result of each row
	// With dryRun: columns that may have been misunderstood. The import then needs the parameter columns.
	Doubts []string `json:"doubts,omitempty"`
	// Columns that the parameter columns leaves unused, and that may show unpaid or old orders.
	Warnings []string `json:"warnings,omitempty"`

	// With dryRun: the number of the line with the titles; missing if there is none.
	Header int `json:"header,omitempty"`
	// With dryRun: the first lines of the file, to choose a header from.
	Top     []TableLine      `json:"top,omitempty"`
	Columns []ImportedColumn `json:"columns,omitempty"` // with dryRun: how each column was read
}

// RowState is what an import does with a row.
type RowState string

// The states of a row.
const (
	RowNew       RowState = "new"
	RowChanged   RowState = "changed"
	RowUnchanged RowState = "unchanged"
	RowRefused   RowState = "refused"
	RowUnpaid    RowState = "unpaid"
)

// ImportedRow is a row of a table.
type ImportedRow struct {
	Line   int      `json:"line"`             // its number in the file, from 1
	Name   string   `json:"name"`             // the name of the buyer
	State  RowState `json:"state"`            // what the import does with the row
	Detail string   `json:"detail,omitempty"` // what changes, or why the row is refused
	Column string   `json:"column,omitempty"` // title of the column that is refused

	Organization string        `json:"organization,omitempty"` // the customer number; missing if the import assigns one
	Contacts     []string      `json:"contacts,omitempty"`     // the email addresses of the customer, or of a new sale
	Mails        int           `json:"mails,omitempty"`        // how many emails the import sends for this row
	Sale         *ImportedSale `json:"sale,omitempty"`         // what the row sells; only in a table of orders

	problem *web.Problem
}

func (answer *Imported) add(row ImportedRow) {
	answer.List = append(answer.List, row)
	switch row.State {
	case RowNew:
		answer.New++
		answer.Mails += row.Mails
	case RowUnpaid:
		answer.Unpaid++
	case RowChanged:
		answer.Changed++
	case RowUnchanged:
		answer.Unchanged++
	case RowRefused:
		answer.Refused++
	}
}

// MailNote says how many mails go out, as a part of a sentence.
func (answer *Imported) MailNote() string {
	if answer.Mails == 0 {
		return "no email will go out"
	}
	return words.Plural(answer.Mails, "email", "emails") + " with an activation code will go out"
}

// refuse marks a row as refused, and finds the column that the error is about.
func (r *ImportedRow) refuse(table *input.Table, err error) {
	r.State, r.problem = RowRefused, sale.ProblemOf(err)
	r.Detail = r.problem.Detail
	r.Column = cmp.Or(table.Title(r.problem.Field), table.Title(columnFields[r.problem.Field]))
	if r.Column == "" && r.problem.Field == "Quota" {
		r.Column = table.Title(QuantityField)
	}
}

// refusal is the answer to an import that one row makes impossible.
func (r *ImportedRow) refusal(outcome string) *web.Problem {
	refused := *r.problem
	refused.Line, refused.Detail = r.Line, fmt.Sprintf("line %d: %s; %s", r.Line, r.Reason(), outcome)
	return &refused
}

// Reason is the detail of a row, with the column that it is about.
func (r ImportedRow) Reason() string {
	if r.Column == "" {
		return r.Detail
	}
	return fmt.Sprintf("column %q: %s", r.Column, r.Detail)
}

const (
	// ImportRowsMax bounds a table, and with it the time for which other changes wait.
	ImportRowsMax = 10_000
	// ImportTimeMax replaces the server's time limit for an answer.
	ImportTimeMax = 10 * time.Minute
)
