package admin

import (
	"context"
	"crypto/ed25519"
	"net/http"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
	"muster/license/ledger"
)

// statementAPI makes usage statements for the vendor [LEDG-2].
type statementAPI struct{ *shared }

func (a *statementAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/statements", Needs: access.ScopeRead, Handler: rest.Gives(a.list),
			Summary: "List the usage statements made so far, and the events for the next statement"},
		{Method: "POST", Path: "/api/v1/statements", Needs: access.ScopeWrite, Handler: rest.Plain(a.export, plainText),
			Query: rest.Query{vendorParam}, Summary: "Create a usage statement for the vendor, signed by the server"},
		{Method: "POST", Path: "/api/v1/statement-preview", Needs: access.ScopeWrite, ReadOnly: true,
			Handler: rest.Plain(a.preview, plainText), Query: rest.Query{vendorParam},
			Summary: "Preview a usage statement, without a signature"},
	}
}

// StatementList is what there is to say about statements.
type StatementList struct {
	Vendors    []string     `json:"vendors"`    // the names of the vendors that statements can be made for
	Minutes    int64        `json:"minutes"`    // the number of minutes with use that the server has recorded
	Statements []Statement  `json:"statements"` // the statements that were made, the newest first; at most 100
	Rewinds    []RewindView `json:"rewinds"`    // when the server was put back to an older copy of its data
}

// Statement is one that was made.
type Statement struct {
	Made    time.Time `json:"made"`    // when the server made the statement
	Minutes int64     `json:"minutes"` // the number of minutes with use that it covers
}

// RewindView is a rewind in words [LEDG-3].
type RewindView struct {
	Found     time.Time `json:"found"`          // when the server learned of it from a device
	Text      string    `json:"text"`           // what happened, in words
	Explained bool      `json:"explained"`      // the server knows of the backup that was restored
	Copy      bool      `json:"copy,omitempty"` // it was not put back: another copy of its data serves at the same time
}

func (a *statementAPI) list(r *http.Request) (StatementList, error) {
	answer := StatementList{Statements: []Statement{}, Rewinds: []RewindView{}}
	var s ledger.Statement
	err := a.Do(r.Context(), func(c *engine.Core) error {
		answer.Minutes, s.Earlier, s.Rewinds, s.Restores = c.Minutes(), c.Statements(), c.Rewinds(), c.Restores()
		s.Copies = c.Copies()
		return nil
	})
	if err != nil {
		return StatementList{}, err
	}
	answer.Vendors = append([]string{}, engine.Vendors(a.Catalog())...)
	for i := range s.Earlier {
		e := &s.Earlier[len(s.Earlier)-1-i]
		answer.Statements = append(answer.Statements, Statement{words.UnixTime(e.Made), e.Minutes})
	}
	for i := range s.Rewinds {
		f := s.Explain(&s.Rewinds[i])
		answer.Rewinds = append(answer.Rewinds, RewindView{Found: words.UnixTime(s.Rewinds[i].Found), Text: f.Text, Explained: !f.Wrong})
	}
	for i := range s.Copies {
		answer.Rewinds = append(answer.Rewinds, RewindView{Found: words.UnixTime(s.Copies[i].Found), Text: s.Copies[i].Text(), Copy: true})
	}
	return answer, nil
}

func (a *statementAPI) export(w http.ResponseWriter, r *http.Request) error {
	q := engine.StatementQuery{Vendor: r.URL.Query().Get("vendor")}
	text, err := a.statement(r.Context(), &q, func(c *engine.Core) error {
		return a.record(c, r, "statement.export", "server", nil, Statement{words.UnixTime(q.Made), q.Minutes})
	})
	if err != nil {
		return err
	}
	name := "muster-statement-" + words.UnixTime(q.Made).Format("2006-01-02-1504") + ".txt"
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	return web.WriteText(w, http.StatusOK, text)
}

func (a *statementAPI) preview(w http.ResponseWriter, r *http.Request) error {
	q := engine.StatementQuery{Vendor: r.URL.Query().Get("vendor"), Preview: true}
	text, err := a.statement(r.Context(), &q, func(*engine.Core) error { return nil })
	if err != nil {
		return err
	}
	return web.WriteText(w, http.StatusOK, text)
}

// statement makes a statement. record runs with the step whose moment the statement describes. A preview
// has zeros for a signature: the ledger does not know it, so no vendor may take it.
func (a *shared) statement(
	ctx context.Context, q *engine.StatementQuery, record func(*engine.Core) error,
) ([]byte, error) {
	cat, err := a.catalog()
	if err != nil {
		return nil, err
	}
	if err := q.Choose(cat); err != nil {
		return nil, err
	}
	for done := false; !done; {
		err := a.Do(ctx, func(c *engine.Core) (err error) {
			before := q.Minutes
			done, err = q.Step(c)
			if err == nil && q.Minutes != before {
				err = record(c)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	sign := a.Sign
	if q.Preview {
		sign = func([]byte) []byte { return make([]byte, ed25519.SignatureSize) }
	}
	text := q.Sign(sign)
	if len(text) > ledger.SizeMax {
		return nil, web.Refuse(http.StatusConflict, "too-large", "the statement would have %d bytes, and vendors read "+
			"up to %d: too many projects used too many modules", len(text), ledger.SizeMax)
	}
	return text, nil
}

// Restored is what the audit has of a backup that was restored.
type Restored struct {
	Restored time.Time `json:"restored"`
	Backup   time.Time `json:"backup"` // when it was made
	Reason   string    `json:"reason,omitempty"`
}

// RecordRestores notes in the ledger which backups the operator restored, and writes those
// that are new into the audit.
func (a *Admin) RecordRestores(ctx context.Context, list []ledger.Restore) error {
	if len(list) == 0 {
		return nil
	}
	return a.Do(ctx, func(c *engine.Core) error {
		for _, r := range list {
			if !c.NoteRestore(r) || r.Backup == 0 {
				continue // a loss has an entry of its own
			}
			entry := Restored{words.UnixTime(r.Time), words.UnixTime(r.Backup), r.Reason}
			if err := a.audit.Record(c, "local", "server.restore", "server", nil, entry); err != nil {
				return err
			}
		}
		return nil
	})
}
