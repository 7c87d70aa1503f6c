package api

import (
	"encoding/json"
	"io"
	"net/http"

	"muster/activation/access"
	"muster/activation/store"
	"muster/activation/tables"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

func (s *Server) importRoutes() []route {
	importing := func(path, summary string, t *tables.Kind) route {
		h := plain(func(x *apiRequest) error { return x.importTable(t) }, Imported{}).Taking(csvText)
		h.Repeatable = true
		return route{Method: "POST", Path: path, Needs: access.Issuer, Handler: h, BodyMax: ImportMax,
			Query:   importQuery,
			Summary: summary + ": all rows, or none"}
	}
	orders := importing("/api/v1/entitlement-import", "Make licenses from a table", &tables.Orders)
	orders.Query = importQuery.With(rest.Param("noMail", "With yes, no activation codes are emailed."))
	return []route{importing("/api/v1/customer-import", "Make or change customers from a table", &tables.Customers), orders}
}

// importTable plans all rows, then writes them in one transaction. Other changes wait only for the second step.
func (x *apiRequest) importTable(t *tables.Kind) (err error) {
	if err := web.CheckContentType(x.r, "text/csv"); err != nil {
		return err
	}
	noMail, err := x.isYes("noMail", "to send the emails")
	if err != nil {
		return err
	}
	if noMail {
		t = t.WithoutMail()
	}
	dry, err := x.isYes("dryRun", "to import the table")
	if err != nil {
		return err
	}
	if x.body, err = io.ReadAll(x.r.Body); err != nil {
		return err
	}
	if err := web.Reserve(x.r.Context()); err != nil {
		return err
	}
	table, err := t.Read(x.body, x.r.URL.Query())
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
	var p *tables.Plan
	err = x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
		p, err = tables.NewPlan(x.clerk(), tx, t, table)
		return err
	})
	if err != nil {
		return err
	}
	if dry {
		return web.WriteJSON(x.w, http.StatusOK, p.Preview())
	}
	if err := p.Refusal(); err != nil {
		return err
	}
	web.AnswerWithin(x.w, ImportTimeMax)
	return x.commit(key, func(tx *store.Tx) (any, error) { return p.Write(tx, t) })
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

// isYes reads a switch of an import. A value that is not known is refused, so that nothing is written.
func (x *apiRequest) isYes(name, otherwise string) (bool, error) {
	query := x.r.URL.Query()
	if !query.Has(name) {
		return false, nil
	}
	switch text := query.Get(name); text {
	case "yes", "true", "1":
		return true, nil
	default:
		return false, web.BadParameter(name, text, "yes; leave it out "+otherwise)
	}
}
