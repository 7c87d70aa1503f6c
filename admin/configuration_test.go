package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/license"
	"muster/protocol"
)

const configuration = "/api/v1/configuration"

func mustJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (b *bed) applied(query, format string, args ...any) (result ConfigurationResult) {
	b.t.Helper()
	b.call(localToken, "PUT", configuration+query, jsonBody(format, args...), http.StatusOK, &result)
	return result
}

func (b *bed) exported() (out Configuration) {
	b.t.Helper()
	b.call(localToken, "GET", configuration, noBody, http.StatusOK, &out)
	return out
}

func (b *bed) projectCalled(name string) (p Project) {
	b.t.Helper()
	b.call(localToken, "GET", "/api/v1/projects/"+name, noBody, http.StatusOK, &p)
	return p
}

// reapplyExport fails unless the server's own export changes nothing.
func (b *bed) reapplyExport() {
	b.t.Helper()
	var raw map[string]any
	b.call(localToken, "GET", configuration, noBody, http.StatusOK, &raw)
	if result := b.applied("?prune=true", "%s", mustJSON(b.t, raw)); len(result.Changes) > 0 {
		b.t.Errorf("the export changes %s", mustJSON(b.t, result.Changes))
	}
}

func TestPutProject(t *testing.T) { // [CFG-1]
	b := newBed(t)
	b.imported()
	const lab = "/api/v1/projects/Lab"
	b.refused(localToken, "PUT", lab, jsonBody(`{"items": ["1001/nope"]}`), http.StatusUnprocessableEntity, "unknown-item")
	b.refused(localToken, "GET", lab, noBody, http.StatusNotFound, "not-found")

	var created, replaced Project
	whole := `{"items": ["1001/scan"], "shares": [{"item": "1001/scan", "cap": 5}], "borrowing": false}`
	b.call(localToken, "PUT", lab, jsonBody("%s", whole), http.StatusCreated, &created)
	if created.Name != "Lab" || len(created.Shares) != 1 || created.Borrowing || created.Password == "" {
		t.Errorf("created %+v", created)
	}
	b.refused(localToken, "PUT", lab+"?new=true", jsonBody(`{}`), http.StatusConflict, "conflict")
	b.call(localToken, "PUT", lab, jsonBody(`{"showHolders": true}`), http.StatusOK, &replaced)
	if replaced.ID != created.ID || replaced.Password != created.Password || len(replaced.Items) > 0 ||
		!replaced.Borrowing || !replaced.ShowHolders {
		t.Errorf("replaced %+v by %+v", created, replaced)
	}

	b.call(localToken, "PUT", "/api/v1/projects/2001-qa", jsonBody(`{"name": "QA"}`), http.StatusCreated, &created)
	if created.ID != "2001-qa" {
		t.Errorf("the path gave the id %s", created.ID)
	}
	b.refused(localToken, "PUT", "/api/v1/projects/2001-unnamed", jsonBody(`{}`), http.StatusUnprocessableEntity, "invalid")
	b.refused(localToken, "PUT", "/api/v1/projects/Gone", jsonBody(`{"name": "Other"}`), http.StatusNotFound, "not-found")
	stale := request(localToken, "PUT", lab, jsonBody(`{}`))
	stale.Header.Set("If-Match", `"1"`)
	if p := b.problem(stale); p.Status != http.StatusPreconditionFailed {
		t.Errorf("a stale If-Match: %+v", p)
	}
	b.call(localToken, "DELETE", lab, noBody, http.StatusNoContent, nil)
	deleted := request(localToken, "PUT", lab, jsonBody(`{}`))
	deleted.Header.Set("If-Match", `"1"`)
	if p := b.problem(deleted); p.Status != http.StatusPreconditionFailed {
		t.Errorf("If-Match for a deleted project: %+v", p)
	}
}

// With a grace, the lack of a password would stay valid as the old one.
func TestNewProjectIsNeverOpen(t *testing.T) { // [PRJ-8]
	b := newBed(t)
	b.imported()
	b.applied("", `{"projects": [{"name": "Lab", "password": "secret", "passwordGraceSeconds": 3600}]}`)
	if p := b.projectCalled("Lab"); p.OpenToOthers || len(p.OldPasswords) > 0 || p.Password != "secret" {
		t.Errorf("%+v", p)
	}
}

func TestFaultyConfigurationChangesNothing(t *testing.T) { // [CFG-1]
	b := newBed(t)
	first := b.imported()
	before, entries := b.exported(), b.auditNumber()
	const scans = `"items": ["1001/scan"], "shares": [{"item": "1001/scan", "reserve": 60}]`
	for field, rest := range map[string]string{
		"projects.1.name":           `{"name": "a"}]`,
		"projects.1.id":             `{"id": "9-x", "name": "B"}]`,
		"projects.1.items":          `{"name": "B", "items": ["nope"]}]`,
		"projects.1.shares.reserve": `{"name": "B", ` + scans + `}]`,
		"projects.1.deviceLabels":   `{"name": "B", "allow": ["anna@*"]}]`,
		"projects.1.noPassword":     `{"name": "B", "password": "p", "noPassword": true}]`,
		"projects.1.default":        `{"id": "` + first + `", "default": true}, {"name": "C", "default": true}]`,
		"alerts.thresholds.seats":   `{"name": "B"}], "alerts": {"thresholds": {"seats": [0]}}`,
		"alerts.webhook.secret":     `{"name": "B"}], "alerts": {"portal": "https://a/", "webhook": {"url": "https://a/"}}`,
		"alerts.monthly.mail":       `{"name": "B"}], "alerts": {"monthly": true}`,
	} {
		p := b.problem(request(localToken, "PUT", configuration, jsonBody(`{"projects": [{"name": "A", %s}, %s}`, scans, rest)))
		if p.Field != field {
			t.Errorf("got the field %q, want %q: %s", p.Field, field, p.Detail)
		}
	}
	if diff := cmp.Diff(before, b.exported()); diff != "" || b.auditNumber() != entries {
		t.Errorf("the audit log went from %d to %d entries, and the export changed:\n%s", entries, b.auditNumber(), diff)
	}
}

func (b *bed) auditNumber() uint64 {
	var page chain.Page
	b.call(localToken, "GET", "/api/v1/audit?limit=1", noBody, http.StatusOK, &page)
	return page.Entries[0].Number
}

// Names and reserves move between projects in one file, whatever the order of its projects.
func TestProjectsSwapNamesAndReserves(t *testing.T) {
	b := newBed(t)
	b.imported()
	const project = `{"id": "2001-%s", "name": %q, "items": ["1001/scan"], "shares": [{"item": "1001/scan", "reserve": %d}]}`
	b.applied("", `{"projects": [`+project+`,`+project+`]}`, "a", "A", 10, "b", "B", 90)
	b.applied("", `{"projects": [`+project+`,`+project+`]}`, "a", "B", 90, "b", "A", 10)
	if p := b.projectCalled("B"); p.ID != "2001-a" || p.Shares[0].Reserve != 90 {
		t.Errorf("%+v", p)
	}
}

func TestPrune(t *testing.T) { // [CFG-1]
	b := newBed(t)
	first := b.imported()
	b.applied("", `{"projects": [{"name": "Unused"}, {"name": "Used", "items": ["1001/scan"]}],
		"alerts": {"webhook": {"url": "https://example.com/a", "secret": "sixteen letters!"}}}`)
	b.scans(b.projectCalled("Used").ID, 1)
	only := fmt.Sprintf(`{"projects": [{"id": %q}]}`, first)
	if result := b.applied("", "%s", only); len(result.Undeclared) != 3 || len(b.exported().Projects) != 3 {
		t.Errorf("without prune: %+v", result)
	}
	b.refused(localToken, "PUT", configuration+"?prune=true", jsonBody(`{}`), http.StatusConflict, "conflict")

	var preview ConfigurationResult
	b.call(localToken, "POST", configuration+"/preview?prune=true", jsonBody("%s", only), http.StatusOK, &preview)
	b.applied("", `{"projects": [{"name": "Later"}]}`)
	b.refused(localToken, "PUT", configuration+"?prune=true&losses="+preview.Losses, jsonBody("%s", only),
		http.StatusPreconditionFailed, "changed-meanwhile")

	b.applied("?prune=true", "%s", only)
	if left := b.exported(); len(left.Projects) != 1 || left.Alerts.Webhook != nil || !b.projectCalled("Used").Archived {
		t.Errorf("after prune: %s", mustJSON(t, left))
	}
	b.refused(localToken, "GET", "/api/v1/projects/Unused", noBody, http.StatusNotFound, "not-found")
	b.applied("", `{"projects": [{"name": "Used"}]}`)
	if p := b.projectCalled("Used"); p.Archived || p.Disabled {
		t.Errorf("a listed project stays in the archive: %+v", p)
	}
}

// interrupting runs a function before the nth edit.
type interrupting struct {
	LicenseServer
	edits  int
	before func()
}

func (s *interrupting) Do(ctx context.Context, f func(*engine.Core) error) error {
	s.edits--
	if s.edits == 0 {
		s.before()
	}
	return s.LicenseServer.Do(ctx, f)
}

// The plan is made outside the decider, while others go on.
func TestChangesDuringAPlan(t *testing.T) {
	b := newBed(t)
	first := b.imported()
	b.applied("", `{"projects": [{"name": "Lab", "items": ["1001/scan"]}]}`)
	lab := b.projectCalled("Lab").ID

	b.admin.LicenseServer = &interrupting{b, 2, func() { b.scans(lab, 1) }}
	b.applied("?prune=true", `{"projects": [{"id": %q}]}`, first)
	if !b.projectCalled("Lab").Archived {
		t.Error("a project that was used meanwhile is not archived")
	}

	b.admin.LicenseServer = &interrupting{b, 2, func() {
		b.call(localToken, "PUT", "/api/v1/projects/Theirs", jsonBody(`{}`), http.StatusCreated, nil)
	}}
	b.applied("", `{"projects": [{"name": "Mine"}]}`)
	if mine, theirs := b.projectCalled("Mine"), b.projectCalled("Theirs"); mine.ID == theirs.ID {
		t.Errorf("both projects have the id %s", mine.ID)
	}
}

func TestOlderFileKeepsARenewal(t *testing.T) { // [IMP-2]
	b := newBed(t)
	file := fmt.Sprintf(`{"projects": [{"id": %q, "items": ["1001/device-yearly"]}]}`, b.imported())
	b.applied("", "%s", file)
	renewal := b.licenseText("1002", "2001", func(f *license.File) {
		f.Items = f.Items[1:]
		f.Items[0].Start, f.Items[0].Expiry = f.Items[0].Expiry, f.Items[0].Expiry+365*86400
	})
	var joined ImportResult
	b.call(localToken, "POST", files, text(renewal), http.StatusCreated, &joined)
	result := b.applied("?prune=true", "%s", file)
	if len(result.Changes) > 0 || len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], "1002/device-yearly") {
		t.Errorf("the older file: %s", mustJSON(t, result))
	}
	b.applied("", `{"projects": [{"id": %q, "items": ["1001/scan"], "defaultOrder": true}]}`, joined.Project)
	b.reapplyExport()
}

// A stored project can break a rule that an edit checks.
func TestExportOfOverbookedReserves(t *testing.T) { // [CFG-1]
	b := newBed(t)
	file := fmt.Sprintf(`{"projects": [{"id": %q, "items": ["1001/scan"], "shares": [{"item": "1001/scan", "reserve": 90}]}]}`,
		b.imported())
	b.applied("", "%s", file)
	smaller := b.licenseText("1001", "2001", func(f *license.File) { f.Revision, f.Items[0].Quota = 2, 50 })
	b.call(localToken, "POST", files, text(smaller), http.StatusOK, nil)
	b.reapplyExport()
	if result := b.applied("", "%s", file); len(result.Changes) > 0 {
		t.Errorf("the unchanged file: %s", mustJSON(t, result))
	}
}

func TestGivenIDsComeFirst(t *testing.T) {
	b := newBed(t)
	b.imported()
	b.applied("", `{"projects": [{"name": "New"}, {"name": "Lab", "id": "2001-100002"}]}`)
	if id := b.projectCalled("Lab").ID; id != "2001-100002" {
		t.Errorf("Lab has the id %s", id)
	}
}

func TestOpenProjectIsClosedOnRequest(t *testing.T) { // [PRJ-8]
	b := newBed(t)
	b.imported()
	for i, step := range []struct {
		field             string
		changes, warnings int
		open              bool
	}{{`, "noPassword": true`, 1, 0, true}, {"", 0, 1, true}, {`, "noPassword": false`, 1, 1, false}, {`, "noPassword": false`, 0, 0, false}} {
		result := b.applied("", `{"projects": [{"name": "Lab"%s}]}`, step.field)
		open := b.projectCalled("Lab").OpenToOthers
		if len(result.Changes) != step.changes || len(result.Warnings) != step.warnings || open != step.open {
			t.Errorf("step %d: %s, and open is %v", i, mustJSON(t, result), open)
		}
	}
}

func TestMailPasswordIsNotLostSilently(t *testing.T) {
	b := newBed(t)
	const file = `{"alerts": {"mail": {"host": "example.com", "from": "a@example.com", "to": "b@example.com"%s}}}`
	b.applied("", file, `, "user": "a", "password": "hush"`)
	b.refused(localToken, "PUT", configuration, jsonBody(file, `, "user": "a", "port": 2525`), http.StatusUnprocessableEntity, "invalid")
	if result := b.applied("", file, ""); len(result.Changes[0].Losses) != 1 {
		t.Errorf("without the login: %s", mustJSON(t, result))
	}
}

// After a return to an earlier password, one entry of the list stands for it.
func TestOldPasswordIsListedOnce(t *testing.T) { // [PRJ-3]
	b := newBed(t)
	b.imported()
	for _, password := range []string{"a", "b", "a", "c"} {
		b.applied("", `{"projects": [{"name": "Lab", "password": %q, "passwordGraceSeconds": 3600}]}`, password)
	}
	if old := b.projectCalled("Lab").OldPasswords; len(old) != 2 {
		t.Errorf("old passwords: %+v, want those for a and b", old)
	}
}

func TestSecretsOfAlertsChangeOnce(t *testing.T) { // [CFG-1]
	b := newBed(t)
	const file = `{"alerts": {"thresholds": {"failureDevicesMin": 0},
		"webhook": {"url": "https://example.com/token", "secret": %q},
		"mail": {"host": "example.com", "from": "a@example.com", "to": "b@example.com", "user": "a", "password": %[1]q}}}`
	for i, step := range []struct {
		secret  string
		later   time.Duration
		changes int
	}{{"the first secret", 0, 3}, {"the second secret", 0, 2}, {"the second secret", time.Hour, 0}} {
		b.Time = b.Time.Add(step.later)
		if result := b.applied("", file, step.secret); len(result.Changes) != step.changes {
			t.Errorf("step %d: %s, want %d changes", i, mustJSON(t, result.Changes), step.changes)
		}
	}
	if out := mustJSON(t, b.exported()); strings.Contains(out, "second") || strings.Contains(out, "token") {
		t.Errorf("the export has a secret: %s", out)
	}
	b.reapplyExport()
}

func TestApplyDeletesLabels(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	const file = `{"projects": [{"id": %q, "items": ["1001/device-yearly"], "deviceLabels": %t}]}`
	b.applied("", file, project, true)
	uuid := license.UUID{7}
	b.device(project, protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: uuid, Tag: 1,
		CheckIn: &protocol.CheckIn{Product: []byte("DBR"), Label: []byte("anna-laptop")}})
	label := func() string {
		var d Device
		b.call(localToken, "GET", "/api/v1/devices/"+uuid.String(), noBody, http.StatusOK, &d)
		return d.OwnLabel
	}
	before, result := label(), b.applied("", file, project, false)
	if before != "anna-laptop" || label() != "" || len(result.Changes[0].Losses) != 1 {
		t.Errorf("the label went from %q to %q, with the losses %q", before, label(), result.Changes[0].Losses)
	}
}

// An entry above the journal's limit would end the server.
func TestTooLargeAnEditIsRefused(t *testing.T) {
	b := newBed(t)
	b.imported()
	allow := make([]string, catalog.AllowMax)
	for i := range allow {
		allow[i] = fmt.Sprintf("%090d", i)
	}
	var in Configuration
	for i := range 11 {
		in.Projects = append(in.Projects, ProjectSpec{ProjectChange: ProjectChange{
			Name: new(fmt.Sprint(i)), DeviceLabels: new(true), Allow: &allow,
		}})
	}
	b.refused(localToken, "PUT", configuration, jsonBody("%s", mustJSON(t, in)), http.StatusRequestEntityTooLarge, "too-large")
	in.Projects = slices.Delete(in.Projects, 0, 2)
	if result := b.applied("", "%s", mustJSON(t, in)); len(result.Changes) != 9 {
		t.Errorf("a part of the projects made %d changes", len(result.Changes))
	}
}

// A new setting of a project needs its export and its default, or a reason here.
func TestEachSettingIsDeclared(t *testing.T) {
	stays := []string{"Name", "Password", "PasswordGraceSeconds", "EndOldPassword", "AllowDevice", "Receipt", "Default"}
	in, err := (&ProjectSpec{}).change(&catalog.Project{})
	if err != nil {
		t.Fatal(err)
	}
	b := newBed(t)
	b.applied("", `{"projects": [{"id": %q, "items": ["1001/scan"], "defaultOrder": true, "disabled": true,
		"shares": [{"item": "1001/scan", "cap": 1}], "validation": {"processes": ["a"]}, "newDevicesMax": 1,
		"deviceLabels": true, "borrowing": false, "allow": ["a"], "idleSeconds": 600, "showHolders": true}]}`, b.imported())
	exported := reflect.ValueOf(b.exported().Projects[0].ProjectChange)
	for field, value := range reflect.ValueOf(in).Fields() {
		if slices.Contains(stays, field.Name) {
			continue
		}
		if value.IsNil() {
			t.Errorf("%s gets no default", field.Name)
		}
		if exported.FieldByIndex(field.Index).IsNil() && field.Name != "Archived" {
			t.Errorf("%s is not exported, or this test does not set it", field.Name)
		}
	}
}
