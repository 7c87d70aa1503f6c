package portal

import (
	"net/http"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) statementRoutes() []route {
	return []route{
		{pattern: "GET /statements", handle: showStatements},
		{pattern: "POST /statements", handle: exportStatement},
	}
}

func showStatements(x *pageRequest) error {
	var data admin.StatementList
	if err := x.api.Get("statements", &data); err != nil {
		return err
	}
	return x.Show("statements", "Statements", &data)
}

// exportStatement makes a usage statement, which the browser saves as a file [LEDG-2].
func exportStatement(x *pageRequest) error {
	return x.submit("export", showStatements, func() error {
		text, err := x.api.Send(pages.Message{Method: http.MethodPost, Path: "statements" + pages.Query("vendor", x.R.PostForm.Get("vendor"))}, nil)
		if err != nil {
			return err
		}
		x.W.Header().Set("Content-Disposition", text.Header().Get("Content-Disposition"))
		return web.WriteText(x.W, http.StatusOK, text.Body())
	})
}
