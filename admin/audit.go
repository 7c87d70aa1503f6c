package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/admin/audit"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
)

const (
	auditPage    = 100
	auditPageMax = 1000
)

// auditAPI is who changed what.
type auditAPI struct{ log *audit.Log }

func (a *auditAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/audit", Needs: access.ScopeRead, Handler: rest.Gives(a.listAudit),
			Query: []string{"before", "limit"}, Summary: "Show who changed what, newest first"},
		{Method: "GET", Path: "/api/v1/audit/export", Needs: access.ScopeRead,
			Handler: rest.Plain(a.exportAudit, jsonLines),
			Summary: "Export the audit as it was written, oldest first, an entry a line"},
	}
}

func (a *auditAPI) listAudit(r *http.Request) (chain.Page, error) {
	below, limit, err := web.PageOf(r, auditPage, auditPageMax)
	if err != nil {
		return chain.Page{}, err
	}
	return a.log.Page(r.Context(), below, limit)
}

// exportAudit answers with the entries as they were written, oldest first, one a
// line: what [chain.Verify] reads.
func (a *auditAPI) exportAudit(w http.ResponseWriter, r *http.Request) error {
	parts, err := a.log.Export(r.Context())
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/jsonl")
	w.Header().Set("Content-Disposition", `attachment; filename="muster-audit.jsonl"`)
	for _, data := range parts {
		if _, err := w.Write(data); err != nil {
			return nil // the reader went away
		}
	}
	return nil
}
