package api

import (
	"net/http"
	"slices"
	"time"

	"muster/activation/access"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license"
	"muster/license/ledger"
)

// statement is the newest usage statement of a server, as it is stored [LEDG-2].
type statement struct {
	Server   license.UUID     `json:"server"`
	Received int64            `json:"received"` // unix seconds
	Text     string           `json:"text"`     // as the server signed it
	Findings []ledger.Finding `json:"findings"`
	Past     []PastFinding    `json:"past"`
}

var statements = store.Kind[statement]{Table: "statements"}

// StatementMax bounds a statement, bytes.
const StatementMax = ledger.SizeMax

// pastMax bounds what is remembered of earlier statements of a server; the oldest goes.
const pastMax = 100

// Statement is the newest usage statement of a server.
type Statement struct {
	Received  time.Time     `json:"received"`  // when the statement arrived
	Statement ledger.View   `json:"statement"` // the use that the server has stated
	Past      []PastFinding `json:"past"`      // faults of earlier statements, and restored backups
}

// PastFinding is a finding of an earlier statement.
type PastFinding struct {
	Received time.Time `json:"received"` // when that statement arrived
	Text     string    `json:"text"`     // the finding in words
}

// StatementList is the answer to GET statements.
type StatementList struct {
	Statements []Statement `json:"statements"` // the latest statement of each server, the newest first
}

func (s *Server) statementRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/entitlements/{license}/statements", Needs: access.Auditor,
			Handler: view(listStatements), Costly: true,
			Summary: "Show a license's usage, from the newest usage statements of its servers"},
		{Method: "POST", Path: "/api/v1/entitlements/{license}/statements", Needs: access.Support,
			Handler: finder(namedEntitlement).receiveStatement(), BodyMax: StatementMax,
			Summary: "Check a usage statement against the last one, and keep it"},
	}
}

// view shows a statement as it was found at its arrival. s is its parsed text.
func (st *statement) view(s *ledger.Statement) Statement {
	v := Statement{words.UnixTime(st.Received), *s.View(nil), st.Past}
	v.Statement.Findings = st.Findings
	return v
}

func listStatements(x *apiRequest, tx *store.Tx) (answer StatementList, err error) {
	answer = StatementList{Statements: []Statement{}}
	row, err := sale.RecordOf(tx, x.r.PathValue("license"))
	if err != nil {
		return answer, err
	}
	rows, err := statementsOf(tx, &row.V)
	for _, row := range rows {
		s, err := ledger.Parse([]byte(row.V.Text))
		if err != nil {
			return answer, err
		}
		answer.Statements = append(answer.Statements, row.V.view(s))
	}
	return answer, err
}

// statementsOf are the statements of an entitlement's servers, the newest first.
func statementsOf(tx *store.Tx, e *sale.Record) ([]store.Row[statement], error) {
	return statements.All(tx, "server IN (SELECT value FROM json_each((SELECT doc FROM entitlements WHERE license = ?), '$.servers')) ORDER BY doc ->> '$.received' DESC, id DESC", e.License)
}

// receiveStatement is the handler of a usage statement. It finds the license before it reads the large body.
func (find finder) receiveStatement() rest.Handler {
	h := changeAfter(readStatement, find.takeStatement).Taking(plainText)
	receive := h.Serve
	h.Serve = func(w http.ResponseWriter, r *http.Request) error {
		x := requestOf(r)
		err := x.Store.Read(r.Context(), func(tx *store.Tx) error {
			_, err := find(x, tx)
			return err
		})
		if err != nil {
			return err
		}
		return receive(w, r)
	}
	return h
}

// readStatement reads the body as a statement.
func readStatement(x *apiRequest) (err error) {
	if err := web.CheckContentType(x.r, "text/plain"); err != nil {
		return err
	}
	if err := web.Reserve(x.r.Context()); err != nil {
		return err
	}
	if x.statement, err = ledger.Parse(x.body); err != nil {
		return web.Invalid("statement", "%v", err)
	}
	x.outlook, err = x.readOutlook(x.r.Context(), x.statement)
	return err
}

// hasLargeStatement reports whether a customer has sent more than 100,000 numbers, which the answer repeats. That answer
// is neither indented nor kept for a repetition: a statement that is sent again changes nothing.
func (x *apiRequest) hasLargeStatement() bool {
	if x.statement == nil || !x.isCustomer() {
		return false
	}
	numbers := 0
	for _, item := range x.statement.Items {
		for _, use := range item.Uses {
			numbers += 1 + len(use.Days)
		}
	}
	return numbers > 100_000
}

func (find finder) takeStatement(x *apiRequest, tx *store.Tx) (Statement, error) {
	row, err := find(x, tx)
	if err != nil {
		return Statement{}, err
	}
	return x.takeStatement(tx, &row.V)
}

func (x *apiRequest) takeStatement(tx *store.Tx, e *sale.Record) (Statement, error) {
	s := x.statement
	server := s.Server.UUID()
	if e.IsHosted() {
		return Statement{}, web.Invalid("statement", "license %s is hosted by the vendor, so it needs no usage statement", e.License)
	}
	if !slices.Contains(e.Servers, server) {
		return Statement{}, web.Invalid("statement", "this is a statement of server %s, and license %s is activated for %s", server, e.License, sale.JoinServers(e.Servers))
	}
	rows, err := statementsOf(tx, e)
	if err != nil {
		return Statement{}, err
	}
	var own *store.Row[statement]
	if i := slices.IndexFunc(rows, func(row store.Row[statement]) bool { return row.V.Server == server }); i >= 0 {
		own = &rows[i]
	}
	if own != nil && own.V.Text == string(s.Text) { // sent again
		return own.V.view(s), nil
	}
	last, err := lastOf(rows, s)
	if err != nil {
		return Statement{}, err
	}
	findings := s.View(last).Findings
	if len(findings) > 0 && findings[0].Kind == ledger.KindOlder {
		return Statement{}, web.Conflict("%s Nothing was changed.", findings[0].Text)
	}
	next := statement{Server: server, Received: x.unix(), Text: string(s.Text), Findings: findings, Past: []PastFinding{}}
	if own == nil {
		_, err = statements.Add(tx, &next)
	} else {
		next.Past = own.V.past(findings)
		err = statements.Put(tx, &store.Row[statement]{ID: own.ID, V: next})
	}
	if err != nil {
		return Statement{}, err
	}
	if err := x.keepOutlook(tx, server, x.outlook); err != nil {
		return Statement{}, err
	}
	v := next.view(s)
	kept := struct {
		Made  time.Time `json:"made"`
		Wrong bool      `json:"wrong"`
	}{v.Statement.Made, v.Statement.Wrong()}
	if err := x.record(tx, "statement.keep", server.String(), nil, kept); err != nil {
		return Statement{}, err
	}
	return v, x.office.Tell(tx, outbox.Stated, e, "has a new usage statement")
}

// lastOf is the statement that a new one has to go on from: the newest of its server, or of
// another node of the same cluster; nil for none.
func lastOf(rows []store.Row[statement], s *ledger.Statement) (*ledger.Statement, error) {
	for _, row := range rows {
		before, err := ledger.Parse([]byte(row.V.Text))
		if err != nil {
			return nil, err
		}
		if row.V.Server == s.Server.UUID() || s.Since(before)[0].Kind == ledger.KindContinues {
			return before, nil
		}
	}
	return nil, nil
}

// past is what was wrong with a statement and those before it, the newest first. Backups that were
// restored are no fault, but many of them are a reason to ask. What the next statement still says
// is not past.
func (st *statement) past(next []ledger.Finding) []PastFinding {
	list := []PastFinding{}
	for _, f := range st.Findings {
		if f.Wrong || f.Kind == ledger.KindRestored {
			list = append(list, PastFinding{words.UnixTime(st.Received), f.Text})
		}
	}
	list = slices.DeleteFunc(append(list, st.Past...), func(p PastFinding) bool {
		return slices.ContainsFunc(next, func(f ledger.Finding) bool { return f.Text == p.Text })
	})
	return list[:min(len(list), pastMax)]
}
