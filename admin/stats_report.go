package admin

import (
	"context"
	"net/http"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// reportAPI is what was used in a period, and what follows from it [PLAN-4].
type reportAPI struct {
	*shared
	company *companyAPI
}

func (a *reportAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/report", Needs: access.ScopeRead, Handler: rest.Plain(a.showReport, Report{}),
			Query:  reportQuery,
			Costly: true,
			Summary: "Report the usage of a month, a quarter, a year or the licenses' terms, with forecasts " +
				"and advice; item may be repeated"},
	}
}

func (a *reportAPI) showReport(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	items, err := namedItems(cat, r)
	if err != nil {
		return err
	}
	page, next, err := listPage(r, items)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	byProject, err := web.Flag(q, "byProject")
	if err != nil {
		return err
	}
	rows := q.Get("rows")
	if rows != "" && rows != "items" && rows != "projects" {
		return web.BadParameter("rows", rows, "items or projects")
	}
	report, err := a.readReport(r.Context(), cat, q.Get("period"), page, byProject || rows == "projects")
	if err != nil {
		return err
	}
	company, err := a.company.company(r.Context())
	if err != nil {
		return err
	}
	report.Company, report.Next = company.Name, next
	if q.Get("after") == "" {
		report.Renewals = usage.RenewalsOf(cat, items, report.Made)
	}
	if rows == "projects" {
		return web.WriteTable(w, r, report, "muster-report-by-project-"+report.Period, true, report.ProjectRows)
	}
	return web.WriteTable(w, r, report, "muster-report-"+report.Period, true, report.Rows)
}

// readReport is the report of a period, for some items.
func (a *shared) readReport(
	ctx context.Context, cat *catalog.Catalog, name string, items []*catalog.Item, byProject bool,
) (report *Report, err error) {
	period, err := usage.ParsePeriod(name, a.now())
	if err != nil {
		return nil, err
	}
	err = a.read(ctx, cat, func(r *usage.Reader) { report = r.Report(period, items, byProject) })
	return report, err
}
