package admin

import (
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"muster/internal/chain"
	"muster/internal/web"
)

func bodyOf(t *testing.T, answer *http.Response) string {
	t.Helper()
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestUndo makes each kind of change that can be undone, undoes it, and expects the state
// from before.
func TestUndo(t *testing.T) { // [OPS-1]
	b := newBed(t)
	project := b.imported()
	id, device := "/api/v1/projects/"+project, "/api/v1/devices/"+b.seated(project, 7)
	show := func(path string) string {
		t.Helper()
		answer := b.send(request(localToken, "GET", path, noBody))
		return answer.Status + " " + bodyOf(t, answer)
	}
	for _, step := range []struct {
		method, path string
		in           body
		status       int
		shows        string
	}{
		{"PATCH", id, jsonBody(`{"name": "Readers", "newDevicesMax": 7, "disabled": true}`), ok, id},
		{"PATCH", id, jsonBody(`{"validation": {"domains": ["example.com"]}}`), ok, id},
		{"PATCH", id, jsonBody(`{"items": ["1001/device-yearly"]}`), ok, id},
		{"PATCH", id, jsonBody(`{"shares": [{"item": "1001/scan", "reserve": 10}]}`), ok, id},
		{"POST", "/api/v1/projects", jsonBody(`{"name": "Gate"}`), created, "/api/v1/projects"},
		{"POST", device + "/block", noBody, ok, device},
		{"PUT", device + "/label", jsonBody(`{"label": "gate-5"}`), ok, device},
		{"PUT", "/api/v1/server/addresses", jsonBody(`{"addresses": ["tcp://a:1"]}`), ok, "/api/v1/server"},
		{"PUT", "/api/v1/server/zone", jsonBody(`{"zone": "Europe/Berlin"}`), ok, "/api/v1/server/zone"},
		{"PUT", "/api/v1/alerts/thresholds", jsonBody(`{"seats": [50]}`), ok, "/api/v1/alerts"},
		{"PUT", "/api/v1/alerts/portal", jsonBody(`{"url": "https://licenses.example.com"}`), ok, "/api/v1/alerts"},
	} {
		before := show(step.shows)
		answer := b.send(request(localToken, step.method, step.path, step.in))
		number := answer.Header.Get(web.UndoHeader)
		if answer.StatusCode != step.status || number == "" {
			t.Errorf("%s %s: %s, undone by entry %q", step.method, step.path, answer.Status, number)
			continue
		}
		if show(step.shows) == before {
			t.Errorf("%s %s changes nothing", step.method, step.path)
		}
		undone := b.send(request(localToken, "POST", "/api/v1/audit/"+number+"/undo", noBody))
		if undone.StatusCode >= 300 {
			t.Errorf("%s %s: undo answers %s %s", step.method, step.path, undone.Status, bodyOf(t, undone))
		}
		if after := show(step.shows); after != before {
			t.Errorf("%s %s undone:\n%s\nbefore:\n%s", step.method, step.path, after, before)
		}
	}
}

// A new setting of a project needs a case in projectBefore, or a reason here.
func TestEachSettingOfAProjectCanBeUndone(t *testing.T) {
	final := map[string]string{
		"password": "the audit log keeps no secret", "passwordGraceSeconds": "it belongs to the password",
		"deviceLabels": "deleted labels are gone", "default": "it changes another project too",
		"allowDevice": "the audit log has it as allow", "defaultOrder": "the audit log has it with items",
		"receipt": "the activation server sets it", "endOldPassword": "the audit log keeps no secret",
	}
	for field := range reflect.TypeFor[ProjectChange]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		change := projectBefore(&chain.Entry{After: fmt.Appendf(nil, `{%q: null}`, name)})
		undone := change != nil && !reflect.ValueOf(*change).FieldByIndex(field.Index).IsNil()
		if _, excused := final[name]; undone == excused {
			t.Errorf("%s: can be undone is %v, want %v", name, undone, !excused)
		}
	}
}

// TestNoUndo: what the audit does not keep, what changed again and what is not there.
func TestNoUndo(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	edit := func(in string) string {
		t.Helper()
		return b.send(request(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody("%s", in))).Header.Get(web.UndoHeader)
	}
	if number := edit(`{"password": "of devices"}`); number != "" {
		t.Errorf("a password that is not kept can be undone by entry %s", number)
	}
	var p Project
	b.call(localToken, "GET", "/api/v1/projects/"+project, noBody, ok, &p)
	edit(`{"items": ["` + strings.Join(p.Items, `", "`) + `"]}`)
	if number := edit(`{"defaultOrder": true}`); number != "" {
		t.Errorf("the order that was set is not in entry %s, which can be undone", number)
	}
	edit(`{"password": "of others"}`)
	last := func() string {
		return "/api/v1/audit/" + fmt.Sprint(b.auditPage("?limit=1").Entries[0].Number) + "/undo"
	}
	b.refused(localToken, "POST", last(), noBody, http.StatusConflict, "not-undoable")
	first := edit(`{"name": "Readers"}`)
	if edit(`{"name": "Readers"}`) != "" {
		t.Error("a change of nothing can be undone")
	}
	edit(`{"newDevicesMax": 3}`) // another field
	second := edit(`{"name": "Scanners"}`)
	if p := b.refused(localToken, "POST", "/api/v1/audit/"+first+"/undo", noBody, http.StatusConflict, "changed-meanwhile"); !strings.Contains(p.Detail, "entry "+second) {
		t.Errorf("refused with %q", p.Detail)
	}
	for _, number := range []string{"0", "999", "x", "-1"} {
		b.refused(localToken, "POST", "/api/v1/audit/"+number+"/undo", noBody, http.StatusNotFound, "not-found")
	}
	b.refused(b.token("read"), "POST", "/api/v1/audit/"+second+"/undo", noBody, http.StatusForbidden, "forbidden")
}

// An import brings an item into a project after its order was changed: the old order would lose it.
func TestUndoKeepsWhatCameSince(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	answer := b.send(request(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody(`{"items": ["1001/device-yearly","1001/scan"]}`)))
	number := answer.Header.Get(web.UndoHeader)
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files?project="+project, text(b.licenseText("1002", "2001")), http.StatusCreated, &imported)
	undone := b.send(request(localToken, "POST", "/api/v1/audit/"+number+"/undo", noBody))
	if said := bodyOf(t, undone); undone.StatusCode != http.StatusConflict || !strings.Contains(said, "the field items of "+project) {
		t.Errorf("%s %s", undone.Status, said)
	}
}

// A change of shares can be undone after the item was used.
func TestUndoSharesInUse(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	b.scans(project, 1)
	answer := b.send(request(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody(`{"shares": [{"item": "1001/scan", "reserve": 10}]}`)))
	b.report(project, b.lastReport, 1)
	b.call(localToken, "POST", "/api/v1/audit/"+answer.Header.Get(web.UndoHeader)+"/undo", noBody, ok, nil)
	b.refused(localToken, "POST", "/api/v1/audit/999999/undo", noBody, 404, "not-found")
}
