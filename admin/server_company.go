package admin

import (
	"context"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"

	"muster/admin/access"
	"muster/admin/objects"
	"muster/engine"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// companyAPI is the name of the operator's company, which reports show. License files have only a customer number.
type companyAPI struct {
	*shared
	kind *objects.Kind[Company]
}

func (a *companyAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/server/company", Needs: access.ScopeRead, Handler: rest.Gives(a.showCompany),
			Summary: "Show the company name that appears on reports"},
		{Method: "PUT", Path: "/api/v1/server/company", Needs: access.ScopeWrite, Handler: rest.JSON(a.setCompany),
			Summary: "Set the company name for reports; an empty name removes it"},
	}
}

// Company is who operates the server.
type Company struct {
	Name string `json:"name"` // the operator's company on reports, up to 100 characters; "" for none
}

const (
	companyID      = 1 // the number of the one object of its kind
	companyNameMax = 100
)

func (a *companyAPI) company(ctx context.Context) (Company, error) {
	list, err := a.kind.All(ctx)
	if err != nil || len(list) == 0 {
		return Company{}, err
	}
	return list[0].V, nil
}

func (a *companyAPI) showCompany(r *http.Request) (Company, error) { return a.company(r.Context()) }

func (a *companyAPI) setCompany(r *http.Request, in Company) (Company, error) {
	in.Name = strings.TrimSpace(in.Name)
	if utf8.RuneCountInString(in.Name) > companyNameMax || strings.ContainsFunc(in.Name, unicode.IsControl) {
		return Company{}, web.Invalid("name",
			"name: give one line of at most %d characters", companyNameMax)
	}
	return in, a.kind.Edit(r.Context(), func(c *engine.Core, stored []objects.Object[Company]) error {
		var before Company
		if len(stored) > 0 {
			before = stored[0].V
		}
		if err := a.kind.Put(c, companyID, &in); err != nil {
			return err
		}
		return a.record(c, r, "server.company", "server", before, in)
	})
}
