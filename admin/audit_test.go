package admin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"muster/internal/accounts"
	"muster/internal/chain"
)

func (b *bed) export() []byte {
	b.t.Helper()
	answer := b.send(request(localToken, "GET", "/api/v1/audit/export", noBody))
	data, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != ok {
		b.t.Fatalf("export: %d, %v", answer.StatusCode, err)
	}
	return data
}

func (b *bed) auditPage(query string) (page chain.Page) {
	b.t.Helper()
	b.call(localToken, "GET", "/api/v1/audit"+query, noBody, ok, &page)
	return page
}

// compact is JSON without blanks.
func compact(t *testing.T, data []byte) string {
	t.Helper()
	if len(data) == 0 {
		return ""
	}
	var out bytes.Buffer
	if err := json.Compact(&out, data); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// Every change leaves an entry that says who, what, and the fields that changed,
// and no secret; what changes nothing leaves none.
func TestAudit(t *testing.T) { // [OPS-1]
	b := newBed(t)
	project := b.importedOpen()
	device := "/api/v1/devices/" + b.seated(project, 7)
	public, err := b.Vendor.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		method, target string
		in             body
		status         int
		want           string // "what target before after", "" for no entry
	}{
		{"POST", "/api/v1/license-files", text(b.licenseText("1001", "2001")), ok, ""},
		{"PATCH", "/api/v1/projects/" + project, jsonBody(`{"name": "Readers"}`), ok, `project.edit ` + project + ` {"name":"DBR"} {"name":"Readers"}`},
		{"PATCH", "/api/v1/projects/" + project, jsonBody(`{"name": "Readers"}`), ok, ""},
		{"PATCH", "/api/v1/projects/" + project, jsonBody(`{"password": "of devices"}`), ok, `project.edit ` + project + ` {"passwordGeneration":2,"passwordSet":false} {"passwordGeneration":3,"passwordSet":true}`},
		{"PATCH", "/api/v1/projects/" + project, jsonBody(`{"name": " "}`), 422, ""},
		{"PUT", "/api/v1/server/addresses", jsonBody(`{"addresses": ["tcp://a:1"]}`), ok, `server.addresses server {"addresses":null} {"addresses":["tcp://a:1"]}`},
		{"PUT", "/api/v1/server/addresses", jsonBody(`{"addresses": ["tcp://a:1"]}`), ok, ""},
		{"POST", "/api/v1/server/clock", noBody, ok, ""}, // it was right,
		{"POST", "/api/v1/server/ticket-keys", jsonBody(`{"endSessions": true}`), ok, `server.ticket-keys server  {"endSessions":true,"epoch":2}`},
		{"POST", "/api/v1/vendor-keys", text(public), ok, ""}, // it is configured
		{"POST", device + "/block", noBody, ok, `device.block ` + strings.TrimPrefix(device, "/api/v1/devices/") + ` {"blocked":false} {"blocked":true}`},
		{"GET", device, noBody, ok, ""},
		{"GET", "/api/v1/projects/" + project + "/key", noBody, ok, `project.key ` + project + `  {"read":true}`},
		{"GET", "/api/v1/projects/" + project + "/key", noBody, ok, ""}, // as the portal does each time
		{"PATCH", "/api/v1/projects/" + project, jsonBody(`{"password": "of others"}`), ok, `project.edit ` + project + ` {"passwordGeneration":3} {"passwordGeneration":4}`},
		{"GET", "/api/v1/projects/" + project + "/key", noBody, ok, `project.key ` + project + `  {"read":true}`},
		{"GET", "/api/v1/backup", noBody, ok, `server.backup server  {"read":true}`},
		{"GET", "/api/v1/backup", noBody, ok, `server.backup server  {"read":true}`},
	} {
		before := b.auditPage("?limit=1")
		b.call(localToken, step.method, step.target, step.in, step.status, nil)
		after := b.auditPage("?limit=1")
		got := ""
		if e := after.Entries[0]; e.Number != before.Entries[0].Number {
			got = fmt.Sprintf("%s %s %s %s", e.What, e.Target, compact(t, e.Before), compact(t, e.After))
			if e.Who != "local" || !e.Time.Equal(b.Time) || e.Previous != before.Head {
				t.Errorf("entry %+v", e)
			}
		}
		if got != step.want {
			t.Errorf("%s %s leaves %q, want %q", step.method, step.target, got, step.want)
		}
	}
	if bytes.Contains(b.export(), []byte("of devices")) {
		t.Error("a password is in the audit log")
	}
	if first := b.auditPage("?limit=1&before=2").Entries[0]; first.What != "license-file.import" || first.Target != "1001" || !strings.Contains(string(first.After), project) {
		t.Errorf("first entry %+v", first)
	}
}

// No token passes for an account, or for another token, whatever it is called; and
// whose session was ended by whom can be read later.
func TestAuditTellsCallersApart(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	cookie := b.session("admin", "correct horse")
	var made accounts.Token
	b.call(localToken, "POST", tokens, jsonBody(`{"name": "admin", "scope": "write"}`), created, &made)
	makes := func(r *http.Request) string {
		if got := b.status(r); got != created {
			t.Fatalf("status %d", got)
		}
		return b.auditPage("?limit=1").Entries[0].Who
	}
	in := jsonBody(`{"name": "n", "scope": "read"}`)
	if got := makes(browse(cookie, "POST", tokens, in)); got != "admin" {
		t.Errorf("an account is %q", got)
	}
	if got := makes(request(made.Secret, "POST", tokens, in)); got != "token 1 (admin)" {
		t.Errorf("a token with its name is %q", got)
	}
	for _, name := range []string{"local", "alerts", "anonymous"} {
		b.refused(localToken, "PUT", accountsPath+"/"+name, jsonBody(`{"password": "correct horse"}`), 422, "invalid")
	}
	b.call(localToken, "DELETE", sessions+"/1", noBody, gone, nil)
	if e := b.auditPage("?limit=1").Entries[0]; e.What != "session.end" || e.Target != "admin" || e.Who != "local" || compact(t, e.Before) != `{"session":1}` {
		t.Errorf("entry %+v", e)
	}
}

// Pages of the API give the whole chain, as the export has it.
func TestAuditChain(t *testing.T) {
	b := newBed(t)
	const changes = 120
	for i := range changes {
		b.call(localToken, "PUT", "/api/v1/server/addresses", jsonBody(`{"addresses": ["tcp://a:%d"]}`, i+1), ok, nil)
	}
	data := b.export()
	v, err := chain.Verify(data)
	if err != nil || v.Entries != changes || v.Last != changes || v.Head != b.auditPage("").Head {
		t.Errorf("%+v, %v", v, err)
	}
	var numbers []uint64
	for next := uint64(0); ; {
		query := "?limit=50"
		if next != 0 {
			query += fmt.Sprint("&before=", next)
		}
		page := b.auditPage(query)
		for _, e := range page.Entries {
			numbers = append(numbers, e.Number)
		}
		if next = page.Next; next == 0 {
			break
		}
	}
	if len(numbers) != changes || numbers[0] != changes || numbers[changes-1] != 1 {
		t.Errorf("%d entries in pages", len(numbers))
	}
	for _, query := range []string{"?limit=0", "?limit=1001", "?before=x", "?before=0"} {
		b.refused(localToken, "GET", "/api/v1/audit"+query, noBody, http.StatusBadRequest, "bad-parameter")
	}
}
