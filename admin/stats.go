package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/admin/usage"
	"muster/internal/web/rest"
)

// statisticAPI is what was used, over time.
type statisticAPI struct{ *shared }

func (a *statisticAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/statistics", Needs: access.ScopeRead,
			Handler: rest.Plain(a.showStatistics, Statistics{}),
			Query:   statisticsQuery,
			Costly:  true,
			Summary: "Show a measure over time"},
		{Method: "GET", Path: "/api/v1/totals", Needs: access.ScopeRead, Handler: rest.Gives(a.showTotals),
			Query:   rest.Query{projectParam, itemParam},
			Summary: "Show the sums of all history"},
		{Method: "GET", Path: "/api/v1/projects/{id}/records/{kind}", Needs: access.ScopeRead,
			Handler: rest.Plain(a.showRecords, RecordList{}), Query: recordsQuery,
			Summary: "Show the latest reports, check-ins or refusals of a day"},
	}
}

func (a *statisticAPI) showStatistics(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	query, err := usage.ParseQuery(cat, r.URL.Query(), a.now())
	if err != nil {
		return err
	}
	var answer *Statistics
	if err := a.read(r.Context(), cat, func(rd *usage.Reader) { answer = rd.Statistics(query) }); err != nil {
		return err
	}
	return answer.Write(w, r, cat)
}

func (a *statisticAPI) showTotals(r *http.Request) (answer Totals, err error) {
	cat, err := a.catalog()
	if err != nil {
		return answer, err
	}
	scope, err := usage.ScopeOf(cat, r.URL.Query())
	if err != nil {
		return answer, err
	}
	err = a.read(r.Context(), cat, func(rd *usage.Reader) { answer = rd.Totals(scope) })
	return answer, err
}
