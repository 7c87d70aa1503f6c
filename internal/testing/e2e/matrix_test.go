package e2e

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/activation"
	"muster/admin"
	"muster/internal/testing/proof"
)

// These tests take the routes and their roles from the OpenAPI documents that the servers publish.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type reply struct {
	status int
	header http.Header
	text   string
}

func (r reply) mustSucceed(t *testing.T) string {
	t.Helper()
	if r.status/100 != 2 {
		t.Fatalf("status %d: %s", r.status, r.text)
	}
	return r.text
}

// ask sends JSON on a new connection. Of a stream of events, it reads nothing.
func ask(t *testing.T, method, url string, header http.Header, body string) reply {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	must(t, err)
	r.Header.Set("Content-Type", "application/json")
	for name, values := range header {
		r.Header[name] = values
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	answer, err := transport.RoundTrip(r)
	if err != nil {
		return reply{text: err.Error()}
	}
	defer answer.Body.Close()
	got := reply{status: answer.StatusCode, header: answer.Header}
	if answer.Header.Get("Content-Type") != "text/event-stream" {
		text, _ := io.ReadAll(answer.Body)
		got.text = string(text)
	}
	return got
}

func bearer(token string) http.Header { return http.Header{"Authorization": {"Bearer " + token}} }

func cookieOf(t *testing.T, r reply) http.Header {
	t.Helper()
	r.mustSucceed(t)
	cookie, _, _ := strings.Cut(r.header.Get("Set-Cookie"), ";")
	return http.Header{"Cookie": {cookie}}
}

func logIn(t *testing.T, root api, name, role string) http.Header {
	t.Helper()
	const password = "purple river lantern"
	must(t, root.call(t.Context(), "PUT", "accounts/boss", map[string]string{"role": highestRole(t, root), "password": password}, nil))
	must(t, root.call(t.Context(), "PUT", "accounts/"+name, map[string]string{"role": role, "password": password}, nil))
	return cookieOf(t, ask(t, "POST", root.url+"/api/v1/session", nil, fmt.Sprintf(`{"name": %q, "password": %q}`, name, password)))
}

// highestRole tells the two kinds of server apart.
func highestRole(t *testing.T, root api) string {
	if root.call(t.Context(), "GET", "signer", nil, nil) == nil {
		return "owner"
	}
	return "admin"
}

func newToken(t *testing.T, root api, field, rank string) string {
	t.Helper()
	var made struct{ Token string }
	must(t, root.call(t.Context(), "POST", "tokens", map[string]string{"name": rank, field: rank}, &made))
	return made.Token
}

// operation is a route with the lowest scope or role that its description names, "" for none.
type operation struct{ method, path, needs string }

func operationsOf(t *testing.T, url string) (list []operation) {
	var document struct {
		Paths map[string]map[string]struct{ Description string }
	}
	must(t, json.Unmarshal([]byte(ask(t, "GET", url+"/api/v1/openapi.json", nil, "").mustSucceed(t)), &document))
	needs := regexp.MustCompile(`^(?:(?:Scope|Role) |For )(\w+)|`)
	for path, methods := range document.Paths {
		for method, about := range methods {
			list = append(list, operation{strings.ToUpper(method), path, needs.FindStringSubmatch(about.Description)[1]})
		}
	}
	slices.SortFunc(list, func(a, b operation) int { return cmp.Compare(a.path+a.method, b.path+b.method) })
	return list
}

func (op operation) at(values map[string]string) string {
	return regexp.MustCompile(`\{.*?\}`).ReplaceAllStringFunc(op.path, func(name string) string {
		return cmp.Or(values[strings.Trim(name, "{.}")], "1")
	})
}

// matrix is an API with all kinds of its callers.
type matrix struct {
	url     string
	ranks   []string               // each includes those before it
	callers map[string]http.Header // by a name that begins with the rank, if the caller has one
	values  map[string]string      // of the paths
	secrets []string               // that only the highest rank may see
}

// check calls each route as each caller. Those who may make a change are left out, so the callers stay as they are.
func (m *matrix) check(t *testing.T) {
	operations := operationsOf(t, m.url)
	if len(operations) < 20 {
		t.Fatalf("the document has %d operations", len(operations))
	}
	for _, op := range operations {
		if op.needs != "" && !slices.Contains(m.ranks, op.needs) {
			t.Errorf("%s %s needs %q, which is none of %q", op.method, op.path, op.needs, m.ranks)
		}
		for name, header := range m.callers {
			rank := slices.Index(m.ranks, strings.Fields(name)[0])
			may := rank >= slices.Index(m.ranks, op.needs)
			if may && op.method != "GET" {
				continue
			}
			got := ask(t, op.method, m.url+op.at(m.values), header, "")
			refused := got.status == 401 || got.status == 403 || strings.Contains(got.text, "problem:mistyped-code")
			if refused == may || got.status == 500 || got.status == 0 {
				t.Errorf("%s, %s %s: %d %.200s; want access: %v", name, op.method, op.path, got.status, got.text, may)
			}
			for _, secret := range m.secrets {
				if rank < len(m.ranks)-1 && strings.Contains(got.text, secret) {
					t.Errorf("%s, %s %s: the answer has the secret %q", name, op.method, op.path, secret)
				}
			}
		}
	}
}

// formerCallers had all rights once. field is what the API calls the rank of a token.
func formerCallers(t *testing.T, root api, field, rank string) map[string]http.Header {
	role := highestRole(t, root)
	callers := map[string]http.Header{
		"nobody": nil, "revoked token": bearer(newToken(t, root, field, rank)), "removed account": logIn(t, root, "removed", role),
		"old password": logIn(t, root, "reset", role), "logged out": logIn(t, root, "out", role),
	}
	must(t, root.call(t.Context(), "DELETE", "tokens/1", nil, nil))
	must(t, root.call(t.Context(), "DELETE", "accounts/removed", nil, nil))
	must(t, root.call(t.Context(), "PUT", "accounts/reset", map[string]string{"password": "quite another password"}, nil))
	ask(t, "DELETE", root.url+"/api/v1/session", callers["logged out"], "").mustSucceed(t)
	return callers
}

// plantSecrets sets a mail server and a webhook at unused addresses, and returns their secrets.
func plantSecrets(t *testing.T, root api, mail, webhook string) []string {
	must(t, root.call(t.Context(), "PUT", mail, map[string]any{
		"host": "127.0.0.1", "port": 1, "from": "a@example.org", "to": "b@example.org", "user": "u", "password": "SecretOfMail",
	}, nil))
	hook := map[string]string{"url": "http://127.0.0.1:1/SecretOfPath", "secret": "SecretOfWebhook012345"}
	must(t, root.call(t.Context(), "PUT", webhook, hook, nil))
	return []string{"SecretOfMail", "SecretOfPath", "SecretOfWebhook"}
}

func (w *world) root() api {
	return api{w.p.Plane.URL, strings.TrimSpace(readFile(w.t, filepath.Join(w.config.Data, admin.TokenFile)))}
}

func (v *vendorSite) root() api {
	return api{v.server.StaffURL, strings.TrimSpace(readFile(v.t, filepath.Join(v.config.Data, activation.TokenFile)))}
}

func TestMatrixOfALicenseServer(t *testing.T) {
	proof.Slow(t)
	c := newCLI(t)
	c.ok(words("import " + c.file))
	c.okWith("SecretOfProject", words("project edit 2001-100001 --password -"))
	root := c.root()
	m := matrix{
		url: root.url, ranks: []string{"metrics", "read", "write"}, callers: formerCallers(t, root, "scope", "write"),
		values:  map[string]string{"id": "2001-100001", "licenseId": "1001", "itemId": "seats", "kind": "reports"},
		secrets: append(plantSecrets(t, root, "alerts/mail", "alerts/webhook"), "SecretOfProject", "muster1"),
	}
	for _, scope := range m.ranks {
		m.callers[scope+" token"] = bearer(newToken(t, root, "scope", scope))
	}
	m.callers["read account"], m.callers["write account"] = logIn(t, root, "viewer", "viewer"), logIn(t, root, "ann", "admin")
	m.check(t)
}

func TestMatrixOfAnActivationServer(t *testing.T) {
	proof.Slow(t)
	v := newVendorSite(t)
	own, other, root := v.sell(), v.sell(), v.root()
	values := map[string]string{"license": own.License, "organization": "2001"}
	staff := matrix{
		url: root.url, ranks: []string{"auditor", "support", "issuer", "owner"}, callers: formerCallers(t, root, "role", "owner"),
		values: values, secrets: plantSecrets(t, root, "mail", "webhooks/shop"),
	}
	for _, role := range staff.ranks {
		staff.callers[role+" token"] = bearer(newToken(t, root, "role", role))
		staff.callers[role+" account"] = logIn(t, root, "the-"+role, role)
	}
	staff.callers["activation code"] = bearer(own.Code)
	staff.check(t)

	url := "http://" + v.config.Customers
	visit := func(code string) http.Header {
		return cookieOf(t, ask(t, "POST", url+"/api/v1/visit", nil, fmt.Sprintf(`{"code": %q}`, code)))
	}
	customers := matrix{url: url, ranks: []string{"customers"}, values: values, callers: map[string]http.Header{
		"nobody": nil, "staff": bearer(root.token), "replaced code": bearer(own.Code), "its browser": visit(own.Code),
	}}
	v.call("POST", "entitlements/"+own.License+"/code", nil, &own)
	customers.callers["customers with a code"], customers.callers["customers in a browser"] = bearer(own.Code), visit(own.Code)
	customers.check(t)
	for _, op := range operationsOf(t, url) {
		got := ask(t, op.method, url+op.at(values), bearer(other.Code), "{}")
		if strings.Contains(op.path, "{license}") && got.status != http.StatusNotFound {
			t.Errorf("another customer, %s %s: %d %.200s; want 404", op.method, op.path, got.status, got.text)
		}
	}
}
