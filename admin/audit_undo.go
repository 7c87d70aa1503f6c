package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"muster/admin/access"
	"muster/admin/alerts"
	"muster/engine"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// undoAPI undoes changes by what the audit has of them.
type undoAPI struct {
	*shared
	api func() http.Handler // serves all routes
}

func (a *undoAPI) routes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/audit/{number}/undo", Needs: access.ScopeWrite,
			Handler: rest.Plain(a.undo, chain.Entry{}),
			Summary: "Undo a change that is in the audit log; the answer is its entry"},
	}
}

// undo makes the opposite change, through the route that it belongs to.
func (a *undoAPI) undo(w http.ResponseWriter, r *http.Request) error {
	number, err := strconv.ParseUint(r.PathValue("number"), 10, 64)
	if err != nil {
		return web.NotFound("no entry %q: entries of the audit log are named by their numbers", r.PathValue("number"))
	}
	entry, err := a.audit.Entry(r.Context(), number)
	if err != nil {
		return err
	}
	if entry == nil {
		return web.NotFound("there is no entry %d in the audit log, or it is not kept any more", number)
	}
	back := opposite(entry)
	if back == nil {
		return web.Refuse(http.StatusConflict, "not-undoable", "entry %d (%s) can't be undone: the audit log does not have all that it takes", number, entry.What)
	}
	changedBy, err := a.audit.Later(r.Context(), []chain.Entry{*entry}, sameFields)
	if err != nil {
		return err
	}
	if later := changedBy[number]; later != nil {
		return web.Refuse(http.StatusConflict, "changed-meanwhile", "%s was changed again by %s, see entry %d: undo that first, or make the change manually", entry.Target, later.Who, later.Number)
	}
	state, err := a.leftAs(entry)
	if err != nil {
		return err
	}
	body, err := json.Marshal(back.body)
	if err != nil {
		return err
	}
	request := r.Clone(r.Context())
	request.Method, request.URL = back.method, &url.URL{Path: "/api/v1/" + back.path}
	request.RequestURI = request.URL.RequestURI()
	request.Body, request.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	request.Header.Set("Content-Type", "application/json")
	if request.Header.Del("If-Match"); state != "" {
		request.Header.Set("If-Match", state)
	}
	if back.body == nil {
		request.Body, request.ContentLength = http.NoBody, 0
		request.Header.Del("Content-Type")
	}
	answer := &refusals{ResponseWriter: w}
	if a.api().ServeHTTP(answer, request); answer.passed {
		return nil
	}
	w.Header().Del("ETag") // of what was changed
	return web.WriteJSON(w, http.StatusOK, entry)
}

// leftAs is the state of a project that is still as an entry left it, for If-Match. Other changes than
// edits reach projects too: an import brings items. "": the entry is about something else.
func (a *undoAPI) leftAs(e *chain.Entry) (state string, err error) {
	if e.What != "project.edit" {
		return "", nil
	}
	cat, err := a.catalog()
	if err != nil {
		return "", err
	}
	p, err := cat.FindProject(e.Target)
	if err != nil {
		return "", err
	}
	now, err := json.Marshal(a.audited(p))
	if err != nil {
		return "", err
	}
	is, left := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	decode(now, &is)
	decode(e.After, &left)
	for _, field := range fieldsOf(e) {
		if !bytes.Equal(is[field], left[field]) {
			return "", web.Refuse(http.StatusConflict, "changed-meanwhile", "the field %s of %s has changed since entry %d: make the change manually", field, e.Target, e.Number)
		}
	}
	return projectTag(p), nil
}

// refusals passes an answer on if it is a refusal.
type refusals struct {
	http.ResponseWriter
	passed bool
}

// WriteHeader implements http.ResponseWriter.
func (w *refusals) WriteHeader(status int) {
	if w.passed = status >= 300; w.passed {
		w.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (w *refusals) Write(p []byte) (int, error) {
	if w.passed {
		return w.ResponseWriter.Write(p)
	}
	return len(p), nil
}

// change is a request to the API.
type change struct {
	method, path string
	body         any // nil for none
}

// opposite is what undoes a change, nil if there is no such request.
func opposite(e *chain.Entry) *change {
	switch e.What {
	case "project.create":
		return &change{http.MethodDelete, "projects/" + e.Target, nil}
	case "project.edit":
		if before := projectBefore(e); before != nil {
			return &change{http.MethodPatch, "projects/" + e.Target, before}
		}
	case "license-file.edit":
		before := LicenseFileChange{}
		if decode(e.Before, &before) {
			return &change{http.MethodPatch, "license-files/" + e.Target, before}
		}
	case "device.block":
		return &change{http.MethodPost, "devices/" + e.Target + "/unblock", nil}
	case "device.unblock":
		return &change{http.MethodPost, "devices/" + e.Target + "/block", nil}
	case "device.label":
		before := DeviceLabel{}
		if decode(cmp.Or(string(e.Before), "{}"), &before) {
			return &change{http.MethodPut, "devices/" + e.Target + "/label", before}
		}
	case "alerts.thresholds":
		before := struct{ Thresholds *alerts.Thresholds }{}
		if decode(e.Before, &before) && before.Thresholds != nil {
			if before.Thresholds.RunsOutDays == nil { // the rule is newer than the entry
				before.Thresholds.RunsOutDays = alerts.Defaults().RunsOutDays
			}
			return &change{http.MethodPut, "alerts/thresholds", before.Thresholds}
		}
	case "alerts.portal":
		before := struct{ Portal *string }{}
		if decode(e.Before, &before) && before.Portal != nil {
			return &change{http.MethodPut, "alerts/portal", AlertPortal{*before.Portal}}
		}
	case "alerts.monthly":
		before := struct{ Monthly *bool }{}
		if decode(e.Before, &before) && before.Monthly != nil {
			return &change{http.MethodPut, "alerts/monthly", MonthlyReport{*before.Monthly}}
		}
	case "server.addresses":
		before := NewAddresses{}
		if decode(e.Before, &before) {
			return &change{http.MethodPut, "server/addresses", NewAddresses{append([]string{}, before.Addresses...)}}
		}
	case "server.company":
		var before Company
		if decode(e.Before, &before) {
			return &change{http.MethodPut, "server/company", before}
		}
	case "server.zone":
		before := Zone{}
		if decode(e.Before, &before) {
			return &change{http.MethodPut, "server/zone", before}
		}
	}
	return nil
}

// decode reads a view that the audit keeps; one that was too long to keep is none.
func decode[T ~string | ~[]byte](view T, into any) bool {
	return len(view) > 0 && !strings.Contains(string(view), `"longerThanKept"`) && json.Unmarshal([]byte(view), into) == nil
}

// projectBefore is the change that gives a project the values which it had before an entry;
// nil if the audit does not have them all.
func projectBefore(e *chain.Entry) *ProjectChange {
	var was Project
	if !decode(cmp.Or(string(e.Before), "{}"), &was) {
		return nil
	}
	in := &ProjectChange{}
	fields := fieldsOf(e)
	for _, field := range fields {
		switch field {
		case "name":
			in.Name = &was.Name
		case "validation":
			in.Validation = &was.Validation
		case "shares":
			in.Shares = &was.Shares
		case "disabled":
			in.Disabled = &was.Disabled
		case "archived":
			in.Archived = &was.Archived
		case "borrowing":
			in.Borrowing = &was.Borrowing
		case "allow":
			in.Allow = new(append([]string{}, was.Allow...))
		case "idleSeconds":
			in.IdleSeconds = &was.IdleSeconds
		case "showHolders":
			in.ShowHolders = &was.ShowHolders
		case "newDevicesMax":
			in.NewDevicesMax = &was.NewDevicesMax
		case "items":
			in.Items = &was.Items
		case "defaultOrder":
			if was.DefaultOrder {
				in.DefaultOrder = &was.DefaultOrder
			} else if !slices.Contains(fields, "items") { // an order of its own that was like the default one
				return nil
			}
		default: // a password, labels that are deleted, or a project that another one became the default for
			return nil
		}
	}
	return in
}

// fieldsOf are the names of the fields that an entry changed.
func fieldsOf(e *chain.Entry) (names []string) {
	for _, view := range []json.RawMessage{e.Before, e.After} {
		fields := map[string]json.RawMessage{}
		if decode(view, &fields) {
			for name := range fields {
				if !slices.Contains(names, name) {
					names = append(names, name)
				}
			}
		}
	}
	return names
}

// sameFields says whether a later entry changed what an earlier one did.
func sameFields(earlier, later *chain.Entry) bool {
	kind := func(e *chain.Entry) string { kind, _, _ := strings.Cut(e.What, "."); return kind }
	if later.Target != earlier.Target || kind(later) != kind(earlier) {
		return false
	}
	fields := fieldsOf(earlier)
	return slices.ContainsFunc(fieldsOf(later), func(name string) bool { return slices.Contains(fields, name) })
}

// undoable are the numbers of the entries that can be undone now: the audit has all that it takes, and no later entry
// has changed the same fields.
func (a *shared) undoable(ctx context.Context, entries []chain.Entry) (numbers []uint64, err error) {
	known := slices.DeleteFunc(slices.Clone(entries), func(e chain.Entry) bool { return opposite(&e) == nil })
	changedBy, err := a.audit.Later(ctx, known, sameFields)
	for _, e := range known {
		if changedBy[e.Number] == nil {
			numbers = append(numbers, e.Number)
		}
	}
	return numbers, err
}

// undoKey is that of the context in which [shared.record] leaves the number of an entry.
type undoKey struct{}

// tellsUndo is an answer that names the entry of the change, if that can be undone.
type tellsUndo struct {
	http.ResponseWriter
	entry *atomic.Uint64
}

// withUndo adds the header for an undo to the answer to a change.
func withUndo(w http.ResponseWriter, r *http.Request) (http.ResponseWriter, *http.Request) {
	entry := new(atomic.Uint64)
	return &tellsUndo{w, entry}, r.WithContext(context.WithValue(r.Context(), undoKey{}, entry))
}

// WriteHeader implements http.ResponseWriter.
func (w *tellsUndo) WriteHeader(status int) {
	if number := w.entry.Load(); number > 0 && status < 300 {
		w.Header().Set(web.UndoHeader, strconv.FormatUint(number, 10))
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap is for http.ResponseController.
func (w *tellsUndo) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// record writes an entry of the audit for a request, as part of an edit.
func (a *shared) record(c *engine.Core, r *http.Request, what, target string, before, after any) error {
	entry, err := a.audit.Write(c, callerName(r), what, target, before, after)
	if err != nil || entry == nil {
		return err
	}
	if made, ok := r.Context().Value(undoKey{}).(*atomic.Uint64); ok && opposite(entry) != nil {
		made.Store(entry.Number)
	}
	return nil
}
