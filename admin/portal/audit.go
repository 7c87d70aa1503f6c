package portal

import (
	"net/http"
	"strings"

	"muster/admin/audit"
	"muster/internal/chain"
	"muster/internal/web/pages"
)

func (p *Portal) auditRoutes() []route {
	return []route{
		{pattern: "GET /audit", handle: showAudit},
		{pattern: "POST /audit/{number}/undo", handle: undo},
	}
}

func showAudit(x *pageRequest) error {
	return x.ShowAudit(&x.api, audit.Deeds, auditLink)
}

// undo undoes a change, and comes back to the page that offered it.
func undo(x *pageRequest) error {
	return x.submit("undo", showAudit, func() error {
		var undone chain.Entry
		if err := x.api.Change(http.MethodPost, pages.At("audit", x.R.PathValue("number"), "undo"), nil, &undone); err != nil {
			return err
		}
		to := x.R.PostForm.Get("to")
		if !x.R.PostForm.Has("to") {
			to = "audit"
		}
		if undone.What == "project.create" { // it is gone, and its page with it
			to = "projects"
		}
		return x.Done(pages.NextPage(to), "The change is undone.")
	})
}

// auditLink is the page of what an entry is about.
func auditLink(e *chain.Entry) string {
	switch kind, _, _ := strings.Cut(e.What, "."); kind {
	case "project":
		return pages.At("projects", e.Target)
	case "device":
		return pages.At("devices", e.Target)
	case "item":
		return itemPath(e.Target)
	case "alerts":
		return "alerts"
	case "license-file":
		return "items" + pages.Query("show", "all", "search", e.Target)
	}
	return ""
}
