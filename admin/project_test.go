package admin

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin/access"
	"muster/admin/admintest"
	"muster/protocol"
)

const projects = "/api/v1/projects"

// A project that was made by mistake is deleted; one that devices have used is archived, and
// its history stays.
func TestDeleteAndArchiveProjects(t *testing.T) {
	b := newBed(t)
	first := b.imported()
	var made, archived Project
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Mistake"}`), http.StatusCreated, &made)
	b.call(localToken, "DELETE", projects+"/"+made.ID, noBody, gone, nil)
	b.refused(localToken, "GET", projects+"/"+made.ID, noBody, 404, "not-found")

	b.call(localToken, "POST", projects, jsonBody(`{"name": "Yard"}`), http.StatusCreated, &made)
	b.call(localToken, "PATCH", projects+"/"+made.ID, jsonBody(`{"items": ["1001/device-yearly"], "shares": [{"item": "1001/device-yearly", "reserve": 5}]}`), ok, nil)
	b.seated(made.ID, 1)
	if p := b.refused(localToken, "DELETE", projects+"/"+made.ID, noBody, 409, "conflict"); !strings.Contains(p.Detail, "archive it instead") {
		t.Errorf("a project with a device: %q", p.Detail)
	}
	b.call(localToken, "PATCH", projects+"/"+made.ID, jsonBody(`{"archived": true}`), ok, &archived)
	if !archived.Archived || !archived.Disabled || len(archived.Shares) > 0 {
		t.Errorf("archived: %+v", archived)
	}
	if a := b.device(made.ID, yearly(1)); a.Code != protocol.ProjectDisabled {
		t.Errorf("a device of an archived project is answered %v", a.Code)
	}
	ids := func(query string) (ids []string) {
		var list ProjectList
		b.call(localToken, "GET", projects+query, noBody, ok, &list)
		for _, p := range list.Projects {
			ids = append(ids, p.ID)
		}
		return ids
	}
	if list, archive := ids(""), ids("?archived=true"); !slices.Equal(list, []string{first}) || !slices.Equal(archive, []string{made.ID}) {
		t.Errorf("listed %v, in the archive %v", list, archive)
	}
	b.call(localToken, "PATCH", projects+"/"+made.ID, jsonBody(`{"disabled": false}`), ok, nil)
	if list := ids(""); len(list) != 2 {
		t.Errorf("enabled again: %v", list)
	}
	for _, change := range []string{"DELETE", "PATCH"} {
		if p := b.refused(localToken, change, projects+"/"+first, jsonBody(`{"archived": true}`), 409, "conflict"); !strings.Contains(p.Detail, "another one the default first") {
			t.Errorf("the default project: %q", p.Detail)
		}
	}
}

// A license file goes to the archive when it no longer serves devices, with its items.
func TestArchiveLicenseFile(t *testing.T) {
	b := newBed(t)
	b.imported()
	const file = "/api/v1/license-files/1001"
	if p := b.refused(localToken, "PATCH", file, jsonBody(`{"archived": true}`), 409, "conflict"); !strings.Contains(p.Detail, "is active") {
		t.Errorf("a license in force: %q", p.Detail)
	}
	b.Time = b.Time.AddDate(5, 0, 0)
	count := func(query string) (files, items int) {
		var f LicenseFileList
		var i ItemList
		b.call(localToken, "GET", "/api/v1/license-files"+query, noBody, ok, &f)
		b.call(localToken, "GET", "/api/v1/items"+query, noBody, ok, &i)
		return len(f.LicenseFiles), len(i.Items)
	}
	for _, archive := range []bool{true, false} {
		var f LicenseFile
		b.call(localToken, "PATCH", file, jsonBody(`{"archived": %v}`, archive), ok, &f)
		files, items := count("")
		archivedFiles, archivedItems := count("?archived=true")
		if archive && (files+items > 0 || archivedFiles != 1 || archivedItems != 2) || !archive && (files != 1 || items != 2 || archivedFiles+archivedItems > 0) || f.Archived != archive {
			t.Errorf("archived %v: %d files and %d items are listed, %d and %d in the archive", archive, files, items, archivedFiles, archivedItems)
		}
	}
}

func TestCreateProject(t *testing.T) { // [PRJ-1]
	b := newBed(t)
	b.refused(localToken, "POST", projects, jsonBody(`{"name": "Docks"}`), 422, "invalid") // no organization yet
	b.imported()
	var p Project
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Docks", "suffix": "docks"}`), created, &p)
	if p.ID != "2001-docks" || p.Name != "Docks" || p.OrganizationID != "2001" || p.Default || len(p.Items) != 0 || !p.Created.Equal(admintest.Noon) {
		t.Errorf("project %+v", p)
	}
	if p := b.refused(localToken, "POST", projects, jsonBody(`{"name": "Docks", "suffix": "docks"}`), 409, "conflict"); p.Field != "suffix" {
		t.Errorf("an id that is taken: field %q", p.Field)
	}
	b.refused(localToken, "POST", projects, jsonBody(`{"name": " "}`), 422, "invalid")
	b.refused(localToken, "POST", projects, jsonBody(`{"name": "Docks", "suffix": "a b"}`), 422, "invalid")
	b.refused(localToken, "POST", projects, jsonBody(`{"name": "Docks", "organizationId": "4711"}`), 422, "invalid")
	b.call(localToken, "POST", files, text(b.licenseText("1002", "3001")), created, nil)
	problem := b.refused(localToken, "POST", projects, jsonBody(`{"name": "Docks"}`), 422, "invalid")
	if problem.Field != "organizationId" || !strings.Contains(problem.Detail, "2001 and 3001") {
		t.Errorf("problem %+v", problem)
	}
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Yard", "organizationId": "3001"}`), created, nil)
	var list ProjectList
	b.call(localToken, "GET", projects, noBody, ok, &list)
	if len(list.Projects) != 4 {
		t.Errorf("%d projects, want 4", len(list.Projects))
	}
}

func TestEditProject(t *testing.T) { // [PRJ-1] [PRJ-2] [PRJ-6]
	b := newBed(t)
	first := b.imported()
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Docks", "suffix": "docks"}`), created, nil)
	var p Project
	b.call(localToken, "PATCH", projects+"/2001-docks",
		jsonBody(`{"name": "Yard", "disabled": true, "default": true, "items": ["1001/scan", "1001/device-yearly"]}`), ok, &p)
	if p.Name != "Yard" || !p.Disabled || !p.Default || p.DefaultOrder || !slices.Equal(p.Items, []string{"1001/scan", "1001/device-yearly"}) {
		t.Errorf("project %+v", p)
	}
	var before Project
	b.call(localToken, "GET", projects+"/"+first, noBody, ok, &before)
	if before.Default || len(before.Items) != 2 {
		t.Errorf("the default before %+v", before)
	}
	b.call(localToken, "PATCH", projects+"/2001-docks", jsonBody(`{"defaultOrder": true}`), ok, &p)
	if !p.DefaultOrder || p.Items[0] != "1001/scan" { // it pins modules, the other does not
		t.Errorf("in default order %+v", p)
	}
	b.call(localToken, "PATCH", projects+"/2001-docks", jsonBody(`{"items": ["1001/device-yearly", "1001/scan"]}`), ok, &p)
	if p.Items[0] != "1001/device-yearly" || p.Name != "Yard" || !p.Disabled {
		t.Errorf("in the operator's order %+v", p)
	}
	b.call(localToken, "PATCH", projects+"/2001-docks", jsonBody(`{"items": [], "disabled": false}`), ok, &p)
	if len(p.Items) != 0 || p.Disabled {
		t.Errorf("emptied %+v", p)
	}
}

func TestEditProjectRefused(t *testing.T) {
	b := newBed(t)
	project := projects + "/" + b.imported()
	b.call(localToken, "POST", files, text(b.licenseText("1002", "3001")), created, nil)
	for _, c := range []struct {
		in, kind, field string
	}{
		{`{}`, "invalid", ""},
		{`{"name": ""}`, "invalid", "name"},
		{`{"default": false}`, "invalid", "default"},
		{`{"defaultOrder": false}`, "invalid", "defaultOrder"},
		{`{"passwordGraceSeconds": 60}`, "invalid", "passwordGraceSeconds"},
		{`{"password": "p", "passwordGraceSeconds": -1}`, "invalid", "passwordGraceSeconds"},
		{`{"password": "p", "passwordGraceSeconds": 9223372036854775807}`, "invalid", "passwordGraceSeconds"},
		{`{"password": "` + strings.Repeat("p", 129) + `"}`, "invalid", "password"},
		{`{"items": ["1001/none"]}`, "unknown-item", "items"},
		{`{"items": ["1001/scan", "1001/scan"]}`, "invalid", "items"},
		{`{"items": ["1002/scan"]}`, "invalid", "items"}, // of another organization
		{`{"name": "fine", "items": ["1001/none"]}`, "unknown-item", "items"},
	} {
		if p := b.refused(localToken, "PATCH", project, jsonBody("%s", c.in), 422, c.kind); p.Field != c.field {
			t.Errorf("%s: field %q, want %q", c.in, p.Field, c.field)
		}
	}
	b.refused(localToken, "PATCH", projects+"/2001-0", jsonBody(`{"name": "n"}`), 404, "not-found")
	b.refused(localToken, "GET", projects+"/2001-0", noBody, 404, "not-found")
}

// Only tokens that may write are shown the session password, as in the first release. The log
// never has it. [CLI-8]
func TestPassword(t *testing.T) { // [PRJ-3]
	b := newBed(t)
	id := b.imported()
	read := b.token(access.ScopeRead)
	var p Project
	b.call(localToken, "PATCH", projects+"/"+id, jsonBody(`{"password": "hush-hush"}`), ok, &p)
	if !p.PasswordSet || len(p.Warnings) != 1 {
		t.Errorf("project %+v", p)
	}
	b.call(localToken, "PATCH", projects+"/"+id, jsonBody(`{"password": "hush-hush"}`), ok, &p)
	b.call(localToken, "PATCH", projects+"/"+id, jsonBody(`{"password": "tiptoe", "passwordGraceSeconds": 3600}`), ok, &p)
	if want := b.Time.Add(time.Hour); !p.OldPasswordUntil.Equal(want) {
		t.Errorf("the old password is valid until %v, want %v", p.OldPasswordUntil, want)
	}
	for _, token := range []string{read, localToken} {
		for _, target := range []string{projects + "/" + id, projects, "/api/v1/audit"} {
			answer, err := io.ReadAll(b.send(request(token, "GET", target, noBody)).Body)
			if want := token == localToken && target != "/api/v1/audit"; err != nil || bytes.Contains(answer, []byte("tiptoe")) != want || bytes.Contains(answer, []byte("hush-hush")) {
				t.Errorf("%s, password expected: %v; %v: %s", target, want, err, answer)
			}
		}
	}
	if e := b.auditPage("?limit=1").Entries[0]; e.What != "project.key" || e.Target != id || e.Who != "local" {
		t.Errorf("who read the password is not in the audit log, but %+v", e)
	}
	var other Project
	b.call(localToken, "POST", projects, jsonBody(`{"name": "Gate"}`), created, &other)
	b.call(localToken, "PATCH", projects+"/"+other.ID, jsonBody(`{"password": "tiptoe"}`), ok, nil)
	before := len(b.auditPage("").Entries)
	for range 2 {
		b.call(localToken, "GET", projects, noBody, ok, nil)
	}
	if list := b.auditPage("").Entries; len(list) != before+1 || list[0].Target != "2 projects" {
		t.Errorf("two lists of two projects made %d entries, the last about %s", len(list)-before, list[0].Target)
	}
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	answer, err := io.ReadAll(b.send(browse(b.session("admin", "correct horse"), "GET", projects, noBody)).Body)
	if err != nil || bytes.Contains(answer, []byte("tiptoe")) {
		t.Errorf("a browser is shown the password, or %v", err)
	}
	b.Time = b.Time.Add(time.Hour)
	var after Project
	b.call(localToken, "GET", projects+"/"+id, noBody, ok, &after)
	if !after.OldPasswordUntil.IsZero() {
		t.Errorf("after the grace: %+v", after)
	}
	if log := b.log.String(); strings.Contains(log, "hush-hush") || strings.Contains(log, "tiptoe") || !strings.Contains(log, "PATCH") {
		t.Errorf("log %s", log)
	}
}

// Who edits what they looked at does not undo what somebody else did meanwhile.
func TestConcurrentEdits(t *testing.T) { // [OPS-3]
	b := newBed(t)
	path := "/api/v1/projects/" + b.imported()
	look := func() string { return b.send(request(localToken, "GET", path, noBody)).Header.Get("ETag") }
	edit := func(name, tag string) *http.Response {
		r := request(localToken, "PATCH", path, jsonBody(`{"name": %q}`, name))
		if tag != "" {
			r.Header.Set("If-Match", tag)
		}
		return b.send(r)
	}
	seen := look()
	answer := edit("mine", seen)
	if answer.StatusCode != ok || answer.Header.Get("ETag") != look() || look() == seen {
		t.Errorf("the first edit: %d, tag %s, now %s", answer.StatusCode, answer.Header.Get("ETag"), look())
	}
	if got := edit("theirs", seen).StatusCode; got != http.StatusPreconditionFailed {
		t.Errorf("an edit of what was: %d", got)
	}
	for _, row := range []struct {
		tag  string
		want int
	}{{look(), ok}, {"*", ok}, {"", ok}, {`"0"`, http.StatusPreconditionFailed}} {
		tag, want := row.tag, row.want
		if got := edit("name "+tag, tag).StatusCode; got != want {
			t.Errorf("If-Match %s: %d, want %d", tag, got, want)
		}
	}
}

func TestGraceOfPasswordsEnds(t *testing.T) { // [PRJ-3]
	for change, ends := range map[string]bool{
		`{"password": "third"}`:                             true,
		`{"passwordGraceSeconds": 0}`:                       true,
		`{"password": "second", "passwordGraceSeconds": 0}`: true,
		`{"password": "second"}`:                            false,
		`{"password": "third", "passwordGraceSeconds": 5}`:  false,
	} {
		b := newBed(t)
		id := b.imported()
		edits := []string{`{"password": "leaked"}`, `{"password": "second", "passwordGraceSeconds": 60}`, change}
		for _, edit := range edits {
			b.call(localToken, "PATCH", projects+"/"+id, jsonBody("%s", edit), ok, nil)
		}
		if code := b.Catalog().Admit(id, "2001", "leaked", b.Time.Unix()).Code; (code != 0) != ends {
			t.Errorf("after %s, the leaked password gets %v; want it refused: %v", change, code, ends)
		}
	}
}

func TestProjectByName(t *testing.T) {
	b := newBed(t)
	b.imported()
	var lab, found Project
	b.call(localToken, "POST", "/api/v1/projects", jsonBody(`{"name": "The Lab"}`), 201, &lab)
	for _, path := range []string{
		"projects/the%20lab/key", "items?project=The+Lab", "devices?project=The+Lab", "refused-devices?project=The+Lab",
		"statistics?measure=uses&project=The+Lab",
	} {
		b.call(localToken, "GET", "/api/v1/"+path, noBody, ok, nil)
	}
	var imported ImportResult
	file := text(b.licenseText("1002", "2001"))
	b.call(localToken, "POST", "/api/v1/license-files?project=The+Lab", file, 201, &imported)
	b.call(localToken, "PATCH", "/api/v1/projects/The%20Lab", jsonBody(`{"disabled": true}`), ok, &found)
	if imported.Project != lab.ID || found.ID != lab.ID {
		t.Errorf("imported into %s and edited %s, want %s", imported.Project, found.ID, lab.ID)
	}
	if p := b.refused(localToken, "POST", projects, jsonBody(`{"name": "the lab"}`), 409, "conflict"); p.Field != "name" {
		t.Errorf("a name that is taken: field %q", p.Field)
	}
}
