package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// Imported is what an import did or, with dryRun, what it would do.
type Imported struct {
	Rows      int           `json:"rows"`
	New       int           `json:"new"`
	Changed   int           `json:"changed"`
	Unchanged int           `json:"unchanged"`
	Refused   int           `json:"refused,omitempty"` // with dryRun; otherwise nothing is imported then
	Unused    []string      `json:"unused,omitempty"`  // columns that mean nothing here
	Skipped   []TableLine   `json:"skipped,omitempty"` // totals and footers
	List      []ImportedRow `json:"list,omitempty"`    // with dryRun
	// Doubts are, with dryRun, columns that may have been misunderstood. The import then needs the parameter columns.
	Doubts []string `json:"doubts,omitempty"`

	// How the table was read, with dryRun. The parameters header and columns choose otherwise.
	Header  int              `json:"header,omitempty"` // line of the titles; missing: there is none
	Top     []TableLine      `json:"top,omitempty"`
	Columns []ImportedColumn `json:"columns,omitempty"`
}

// RowState is what an import does with a row.
type RowState string

// The states of a row.
const (
	RowNew       RowState = "new"
	RowChanged   RowState = "changed"
	RowUnchanged RowState = "unchanged"
	RowRefused   RowState = "refused"
)

// ImportedRow is a row of a table.
type ImportedRow struct {
	Line   int      `json:"line"` // in the file
	Name   string   `json:"name"` // of the customer
	State  RowState `json:"state"`
	Detail string   `json:"detail,omitempty"` // what changes, or why the row is refused
	Column string   `json:"column,omitempty"` // title of the column that is refused

	Organization string        `json:"organization,omitempty"` // missing: the import makes one
	Contacts     []string      `json:"contacts,omitempty"`     // of the customer
	Sale         *ImportedSale `json:"sale,omitempty"`         // in a table of orders

	problem *web.Problem
}

func (answer *Imported) add(row ImportedRow) {
	answer.List = append(answer.List, row)
	switch row.State {
	case RowNew:
		answer.New++
	case RowChanged:
		answer.Changed++
	case RowUnchanged:
		answer.Unchanged++
	case RowRefused:
		answer.Refused++
	}
}

func (s *Server) importRoutes() []route {
	importing := func(path, summary string, t *tableKind) route {
		h := plain(func(x *apiRequest) error { return x.importTable(t) }, Imported{}).Taking(csvText)
		h.Repeatable = true
		return route{Method: "POST", Path: path, Needs: access.Issuer, Handler: h, BodyMax: ImportMax,
			Query: []string{"dryRun", "header", "columns"},
			Summary: summary + ": all rows, or none. dryRun=yes says what would happen, row by row. " +
				"header is the line of the titles, or none; columns has the field of each column, with commas between"}
	}
	return []route{
		importing("/api/v1/customer-import", "Make or change customers from a table", &customerTable),
		importing("/api/v1/entitlement-import", "Make entitlements from a table", &entitlementTable),
	}
}

// tableKind is what rows become.
type tableKind struct {
	fields []input.Field
	row    func(*importPlan, *input.Row) (ImportedRow, error) // adds a row to the plan
}

var (
	customerTable    = tableKind{CustomerFields, (*importPlan).customerRow}
	entitlementTable = tableKind{OrderFields, (*importPlan).orderRow}
)

const (
	// ImportRowsMax bounds a table, and with it the time for which other changes wait.
	ImportRowsMax = 10_000
	// ImportTimeMax replaces the server's time limit for an answer.
	ImportTimeMax = 10 * time.Minute
)

// importTable plans all rows, then writes them in one transaction. Other changes wait only for the second step.
func (x *apiRequest) importTable(t *tableKind) (err error) {
	if err := web.CheckContentType(x.r, "text/csv"); err != nil {
		return err
	}
	dry, err := x.dryRun()
	if err != nil {
		return err
	}
	if x.body, err = io.ReadAll(x.r.Body); err != nil {
		return err
	}
	table, err := t.read(x.body, x.r.URL.Query())
	if err != nil {
		return err
	}
	key, err := x.key()
	if err != nil {
		return err
	}
	if key != "" && !dry {
		if answered, err := x.repeatImport(key); err != nil || answered {
			return err
		}
	}
	var p *importPlan
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
		p, err = plan(x.clerk(), tx, t, table)
		return err
	})
	if err != nil {
		return err
	}
	if dry {
		return web.WriteJSON(x.w, http.StatusOK, p.preview())
	}
	if err := p.refusal(); err != nil {
		return err
	}
	web.AnswerWithin(x.w, ImportTimeMax)
	return x.commit(key, func(tx *store.Tx) (any, error) { return p.writePlan(tx, t) })
}

// writePlan writes a plan. It plans again if the store has changed since, such as by an import of the same table.
func (p *importPlan) writePlan(tx *store.Tx, t *tableKind) (*Imported, error) {
	version, err := storeVersion(tx)
	if err == nil && version != p.version {
		p, err = plan(p.clerk, tx, t, p.table)
	}
	if err != nil {
		return nil, err
	}
	if err := p.refusal(); err != nil {
		return nil, err
	}
	p.answer.List = nil
	return &p.answer, p.write(tx)
}

// repeatImport answers an import that was made before under this key. It precedes the check of the rows,
// which could fail by now.
func (x *apiRequest) repeatImport(key string) (answered bool, err error) {
	var kept *reply
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		kept, err = x.keptAnswer(tx, key)
		return err
	})
	if err != nil || kept == nil {
		return false, err
	}
	if kept.status == http.StatusProcessing { // stored by 0.3.0-pre2, which wrote tables in pieces
		var rows struct{ Done int }
		if err := json.Unmarshal(kept.body, &rows); err != nil {
			return false, err
		}
		x.w.Header().Del(replayedHeader)
		return false, web.Conflict("an earlier version imported only the first %s of this table; "+
			"send the other rows with a new %s", words.Plural(rows.Done, "row", "rows"), rest.KeyHeader)
	}
	x.answer(kept)
	return true, nil
}

// dryRun reports whether the request asks what it would do. A value that is not known does not write.
func (x *apiRequest) dryRun() (bool, error) {
	query := x.r.URL.Query()
	if !query.Has("dryRun") {
		return false, nil
	}
	switch text := query.Get("dryRun"); text {
	case "yes", "true", "1":
		return true, nil
	default:
		return false, web.BadParameter("dryRun", text, "yes; leave it out to import the table")
	}
}

// refuse marks a row as refused, and finds the column that the error is about.
func (r *ImportedRow) refuse(table *input.Table, err error) {
	r.State, r.problem = RowRefused, problemOf(err)
	r.Detail = r.problem.Detail
	r.Column = cmp.Or(table.Title(r.problem.Field), table.Title(columnFields[r.problem.Field]))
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
