package admin

import (
	"net/http"
	"time"

	"muster/admin/usage"
	"muster/engine"
	"muster/internal/calendar"
	"muster/internal/web"
	"muster/internal/words"
)

func (a *deviceAPI) showRefused(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	scope, err := usage.ScopeOf(cat, r.URL.Query())
	if err != nil {
		return err
	}
	_, limit, err := web.PageOf(r, devicesPage, devicesPageMax)
	if err != nil {
		return err
	}
	var answer RefusedDevices
	search := r.URL.Query().Get("search")
	err = a.read(r.Context(), cat, func(rd *usage.Reader) { answer = rd.Refused(scope, search, int(limit)) })
	if err != nil {
		return err
	}
	return web.WriteTable(w, r, &answer, "muster-refused-devices", true, answer.Rows)
}

const recordsPage, recordsPageMax = 100, 2000

func (a *statisticAPI) showRecords(w http.ResponseWriter, r *http.Request) error {
	cat, p, err := a.project(r)
	if err != nil {
		return err
	}
	name := r.PathValue("kind")
	kind, ok := usage.RecordKinds[name]
	if !ok {
		return web.NotFound("there are no records %q; there are reports, authorizations and denials", name)
	}
	day := a.now() / calendar.DaySeconds * calendar.DaySeconds
	if text := r.URL.Query().Get("day"); text != "" {
		if day, err = usage.ParseDay("day", text); err != nil {
			return err
		}
	}
	scope, err := usage.ScopeOf(cat, r.URL.Query())
	if err != nil {
		return err
	}
	_, limit, err := web.PageOf(r, recordsPage, recordsPageMax)
	if err != nil {
		return err
	}
	var answer RecordList
	err = a.read(r.Context(), cat, func(rd *usage.Reader) {
		answer = rd.DayRecords(p, kind, engine.Day.At(day), scope.Item, int(limit))
	})
	if err != nil {
		return err
	}
	return web.WriteTable(w, r, &answer, "muster-"+name, true, answer.Rows)
}

// RecordsNote is a sentence, without its stop, about the field knownFrom of an answer; "" if that is missing.
func RecordsNote(knownFrom string) string {
	first, err := time.Parse(time.DateOnly, knownFrom)
	if err != nil {
		return ""
	}
	return "the server no longer has all single records of " + words.Day(first.AddDate(0, 0, -1)) +
		" and earlier days, so there may have been more"
}
