package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/activation/access"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// Imported is what an import did or, with dryRun, what it would do.
type Imported struct {
	Rows      int           `json:"rows"`
	New       int           `json:"new"`
	Changed   int           `json:"changed"`
	Unchanged int           `json:"unchanged"`
	Refused   int           `json:"refused,omitempty"` // with dryRun; otherwise nothing is imported then
	Unused    []string      `json:"unused,omitempty"`  // columns that mean nothing here
	List      []ImportedRow `json:"list,omitempty"`    // with dryRun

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

	Organization string   `json:"organization,omitempty"` // missing: the import makes one
	Contacts     []string `json:"contacts,omitempty"`     // of the customer

	problem *web.Problem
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

// tableKind is what rows become. check says what is to be done with one, and writes nothing;
// write does it.
type tableKind struct {
	fields []input.Field
	order  func([]input.Row) []input.Row // in which they are written
	check  func(x *apiRequest, tx *store.Tx, known *knownIDs, row *input.Row) (ImportedRow, error)
	write  func(x *apiRequest, tx *store.Tx, names nameIndex, row *input.Row) error
}

var (
	customerTable    = tableKind{CustomerFields, numberedFirst, checkCustomerRow, writeCustomerRow}
	entitlementTable = tableKind{OrderFields, slices.Clone[[]input.Row], checkEntitlementRow, writeEntitlementRow}
)

const (
	// ImportRowsMax bounds a table, and with it the time for which other changes wait.
	ImportRowsMax = 10_000
	// importTimeMax replaces the server's time limit for an answer.
	importTimeMax = 10 * time.Minute
)

// importTable checks all rows, then writes them in one transaction. Other changes wait only for the second step.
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
	answer, err := x.check(t, table.Rows)
	if err != nil {
		return err
	}
	answer.Unused = unusedOf(table)
	if dry {
		answer.describe(table)
		return web.WriteJSON(x.w, http.StatusOK, answer)
	}
	if i := slices.IndexFunc(answer.List, func(r ImportedRow) bool { return r.State == RowRefused }); i >= 0 {
		return answer.List[i].refusal("nothing was imported")
	}
	answer.List = nil
	web.AnswerWithin(x.w, importTimeMax)
	return x.commit(key, func(tx *store.Tx) (any, error) { return answer, x.write(tx, t, t.order(table.Rows)) })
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
		return false, conflict("an earlier version imported only the first %s of this table; "+
			"send the other rows with a new %s", web.Plural(rows.Done, "row", "rows"), rest.KeyHeader)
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

// refusal is the answer to an import that one row makes impossible.
func (r *ImportedRow) refusal(outcome string) *web.Problem {
	refused := *r.problem
	refused.Line, refused.Detail = r.Line, fmt.Sprintf("line %d: %s; %s", r.Line, r.problem.Detail, outcome)
	return &refused
}

// check looks at all rows as they would be written.
func (x *apiRequest) check(t *tableKind, rows []input.Row) (*Imported, error) {
	answer := &Imported{Rows: len(rows), List: []ImportedRow{}}
	count := map[RowState]*int{RowNew: &answer.New, RowChanged: &answer.Changed, RowUnchanged: &answer.Unchanged, RowRefused: &answer.Refused}
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) error {
		known, err := knownIDsOf(tx, rows)
		if err != nil {
			return err
		}
		ids := map[string]int{} // of licenses, by the line that has them
		for i := range rows {
			row, err := t.check(x, tx, known, &rows[i])
			if id, _ := rows[i].Cell("license"); err == nil && id != "" && row.State == RowNew {
				if line := ids[id]; line > 0 {
					err = conflict("line %d has the license id %q too; leave one out to have it made", line, id)
				}
				ids[id] = rows[i].Line
			}
			if err != nil {
				p := problemOf(err)
				if p.Status >= http.StatusInternalServerError {
					return err
				}
				row.State, row.Detail, row.problem = RowRefused, p.Detail, p
			}
			row.Line = rows[i].Line
			*count[row.State]++
			answer.List = append(answer.List, row)
		}
		return nil
	})
	return answer, err
}

// write writes all rows. One can fail although it was checked: the store may have changed since.
func (x *apiRequest) write(tx *store.Tx, t *tableKind, rows []input.Row) error {
	names, err := nameIndexOf(tx, rows)
	if err != nil {
		return err
	}
	for i := range rows {
		if err := t.write(x, tx, names, &rows[i]); err != nil {
			failed := ImportedRow{Line: rows[i].Line, problem: problemOf(err)}
			refusal := failed.refusal("no row was imported; mend this one, and send the table again")
			return errors.Join(refusal, err) // the log has the cause
		}
	}
	x.location = "" // that of the last row
	return nil
}

// orderOf is the order that a row stands for.
func orderOf(names nameIndex, row *input.Row) (*Order, error) {
	cell := func(name string) string {
		text, _ := row.Cell(name)
		return text
	}
	number, err := names.numberIn(row, "customer")
	if err != nil {
		return nil, err
	}
	if number == "" && cell("customer") == "" {
		return nil, invalid("organization", "the row has no customer; give a customer number or a name")
	}
	if number == "" {
		return nil, invalid("organization", "no customer is called %q; import the customers first", cell("customer"))
	}
	in := &Order{
		Customer: Customer{Organization: number}, Template: cell("template"),
		FirstDay: dayOf(cell("first day")), LastDay: dayOf(cell("last day")),
		Order: cell("order"), License: cell("license"), Note: cell("note"),
	}
	if in.Devices = strings.EqualFold(cell(forColumn), forDevices); !in.Devices && cell(forColumn) != "" {
		return nil, invalid(forColumn, "for: %q is not known; write devices, or leave it empty", cell(forColumn))
	}
	if quota := cell("quota"); quota != "" {
		n, err := input.Whole(quota)
		if err != nil {
			return nil, invalid("quota", "quota: %v", err)
		}
		in.Terms = signer.Terms{"Quota": strconv.FormatUint(n, 10)}
	}
	return in, nil
}

func checkEntitlementRow(x *apiRequest, tx *store.Tx, known *knownIDs, row *input.Row) (ImportedRow, error) {
	in, err := orderOf(known.names, row)
	if err != nil {
		name, _ := row.Cell("customer")
		return ImportedRow{Name: name}, err
	}
	shown := ImportedRow{Name: in.Customer.Organization, State: RowNew}
	customer, found, err := customers.One(tx, "organization = ?", in.Customer.Organization)
	switch {
	case err != nil:
		return shown, err
	case !found:
		if err := known.checkOrganization(in.Customer.Organization); err != nil {
			return shown, err
		}
		return shown, invalid("organization", "there is no customer %q; import the customers first", in.Customer.Organization)
	}
	shown.Name, shown.Organization, shown.Contacts = customer.V.Name, customer.V.Organization, customer.V.Contacts
	same, err := isThere(tx, in)
	if same {
		shown.State = RowUnchanged
	}
	if err != nil || same {
		return shown, err
	}
	e, err := x.ordered(tx, in, customer.V.Organization)
	if err != nil {
		return shown, err
	}
	notes := e.warnings(x.unix())
	if in.Order != "" {
		other, err := known.soldAs(tx, customer.V.Organization, in.Order)
		if err != nil {
			return shown, err
		}
		if other != "" {
			notes = append(notes, "order "+in.Order+" was sold already, as license "+other+"; this sells one more")
		}
	}
	shown.Detail = strings.Join(notes, "; ")
	return shown, known.checkLicense(in.License) // there is none with this very id
}

// isThere reports whether a row is an entitlement that was exported and did not change since.
func isThere(tx *store.Tx, in *Order) (bool, error) {
	if in.License == "" {
		return false, nil
	}
	row, found, err := entitlements.One(tx, "license = ?", in.License)
	if err != nil || !found {
		return false, err
	}
	e := row.V
	return e.Organization == in.Customer.Organization && e.Items[0]["Quota"] == in.Terms["Quota"] && lastDay(e.Expires) == in.LastDay &&
		(in.FirstDay == "" || dayOf(e.Items[0]["Start"]) == in.FirstDay) &&
		e.Template == in.Template && e.Order == in.Order && e.Note == in.Note, nil
}

func writeEntitlementRow(x *apiRequest, tx *store.Tx, names nameIndex, row *input.Row) error {
	in, err := orderOf(names, row)
	if err != nil {
		return err
	}
	if same, err := isThere(tx, in); err != nil || same {
		return err
	}
	_, err = x.order(tx, in)
	return err
}
