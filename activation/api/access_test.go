package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"muster/activation/access"
	"muster/internal/accounts"
	"muster/internal/web"
	"muster/license/ledger/ledgertest"
)

// accessRow is a request to a route with the lowest role that may make it. What it answers
// to them is any status but those of access.
type accessRow struct {
	method, path string
	in           any
	lowest       access.Role
}

// accessTable has a line for every route of the staff.
func accessTable(license string) []accessRow {
	e := "entitlements/" + license
	return []accessRow{
		{"GET", "openapi.json", nil, access.Nobody}, {"GET", "setup", nil, access.Nobody}, {"POST", "setup", accounts.Setup{Code: "x"}, access.Nobody},
		{"POST", "session", accounts.Login{Name: "x", Password: "y"}, access.Nobody}, {"POST", "session/passkey-request", nil, access.Nobody},
		{"POST", "session/passkey", accounts.PasskeyAnswer{}, access.Nobody},
		{"GET", "session", nil, access.Auditor}, {"GET", "session/account", nil, access.Auditor}, {"PUT", "session/password", accounts.PasswordChange{}, access.Auditor}, {"DELETE", "session", nil, access.Auditor},
		{"POST", "session/app", nil, access.Auditor}, {"PUT", "session/app", accounts.AppConfirmation{}, access.Auditor}, {"DELETE", "session/app", nil, access.Auditor},
		{"POST", "passkey-request", nil, access.Auditor}, {"POST", "passkeys", accounts.PasskeyAnswer{}, access.Auditor}, {"DELETE", "passkeys/0", nil, access.Auditor},
		{"GET", "sales", nil, access.Auditor},
		{"GET", "summary", nil, access.Auditor}, {"GET", "usage", nil, access.Auditor}, {"GET", "audit", nil, access.Auditor}, {"GET", "audit/export", nil, access.Auditor},
		{"GET", "signer", nil, access.Auditor}, {"GET", "signer/key", nil, access.Auditor}, {"GET", "signatures", nil, access.Auditor}, {"GET", "signatures/export", nil, access.Auditor},
		{"GET", "messages", nil, access.Auditor}, {"GET", "webhooks", nil, access.Auditor}, {"GET", "mail", nil, access.Auditor},
		{"GET", "products", nil, access.Auditor}, {"GET", "templates", nil, access.Auditor}, {"GET", "customers", nil, access.Auditor}, {"GET", "customers/200001", nil, access.Auditor},
		{"GET", "entitlements", nil, access.Auditor}, {"GET", e, nil, access.Auditor}, {"GET", e + "/files", nil, access.Auditor},
		{"GET", e + "/statements", nil, access.Auditor}, {"POST", e + "/statements", "", access.Support}, {"GET", e + "/files/newest", nil, access.Support}, {"GET", e + "/code", nil, access.Support}, {"POST", e + "/code", nil, access.Support},
		{"POST", e + "/code-mail", nil, access.Support},
		{"GET", e + "/device-licenses", nil, access.Auditor}, {"GET", e + "/device-licenses/1", nil, access.Support}, {"POST", e + "/device-licenses", NewDeviceLicense{}, access.Issuer},
		{"PUT", "customers/200001", Customer{Name: "n"}, access.Support}, {"POST", e + "/activation-preview", `{"servers": "` + one + `"}`, access.Support},
		{"PUT", "products/DBR", Product{}, access.Issuer}, {"DELETE", "products/x", nil, access.Issuer},
		{"PUT", "templates/x", Template{}, access.Issuer}, {"DELETE", "templates/x", nil, access.Issuer}, {"DELETE", "customers/x", nil, access.Issuer},
		{"GET", "undelivered-orders", nil, access.Auditor}, {"POST", "undelivered-orders", ShopFailure{}, access.Issuer},
		{"DELETE", "undelivered-orders/1", nil, access.Issuer},
		{"POST", "entitlements", Order{}, access.Issuer}, {"PATCH", e, Amendment{}, access.Issuer}, {"POST", e + "/state", NewState{}, access.Issuer},
		{"POST", e + "/activation", `{"servers": "` + one + `"}`, access.Issuer}, {"POST", "renewals", Renewal{}, access.Issuer},
		{"POST", "sale-facts", Facts{}, access.Issuer},
		{"POST", "customer-import", "", access.Issuer}, {"POST", "entitlement-import", "", access.Issuer},
		{"POST", "signer/unlock", Passphrase{}, access.Owner}, {"PUT", "signer/limit", SignerLimit{}, access.Owner}, {"GET", "backup", nil, access.Owner},
		{"POST", "messages/test", nil, access.Owner}, {"PUT", "webhooks/x", `{}`, access.Owner}, {"DELETE", "webhooks/x", nil, access.Owner},
		{"PUT", "mail", `{}`, access.Owner}, {"DELETE", "mail", nil, access.Owner},
		{"GET", "mail-texts", nil, access.Auditor}, {"PUT", "mail-texts/license.issued", NewMailText{}, access.Owner}, {"DELETE", "mail-texts/license.issued", nil, access.Owner},
		{"GET", "hosts", nil, access.Auditor}, {"POST", "hosts/x/check", nil, access.Support},
		{"PUT", "hosts/x", NewHost{}, access.Owner}, {"PATCH", "hosts/x", HostChange{}, access.Owner},
		{"DELETE", "hosts/x", nil, access.Owner},
		{"GET", e + "/use", nil, access.Support}, {"GET", e + "/key", nil, access.Support},
		{"POST", e + "/free-seat", SeatToFree{}, access.Support}, {"POST", e + "/hosting", MoveToHost{}, access.Issuer},
		{"POST", "customers/x/erasure", nil, access.Owner}, {"GET", "customers/x/erasure", nil, access.Auditor},
		{"GET", "backups", nil, access.Auditor}, {"POST", "backups", nil, access.Owner}, {"GET", "backups/x", nil, access.Owner},
		{"PUT", "backup-schedule", `{}`, access.Owner}, {"POST", "go-live", nil, access.Owner},
		{"GET", "/healthz", nil, access.Nobody}, {"GET", "/readyz", nil, access.Nobody}, {"GET", "/metrics", nil, access.Auditor},
		{"GET", "links", nil, access.Auditor}, {"PATCH", "links", Links{}, access.Owner},
		{"GET", "brand", nil, access.Auditor}, {"GET", "logo", nil, access.Auditor},
		{"PUT", "logo", "", access.Owner}, {"DELETE", "logo", nil, access.Owner},
		{"GET", "accounts", nil, access.Owner}, {"PUT", "accounts/x", accounts.AccountChange{}, access.Owner}, {"DELETE", "accounts/x", nil, access.Owner},
		{"POST", "accounts/x/login-link", nil, access.Owner}, {"GET", "sessions", nil, access.Owner}, {"DELETE", "sessions/99", nil, access.Owner},
		{"GET", "tokens", nil, access.Owner}, {"POST", "tokens", access.NewToken{}, access.Owner}, {"DELETE", "tokens/99", nil, access.Owner},
	}
}

// Each role, a visitor without a login, and a customer with a code try every route of the staff. [VEND-6]
func TestAccess(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	callers := map[string]string{"nobody": "", "a made-up token": "mustervendor_x", "a customer": e.Code}
	for _, role := range access.Roles {
		callers[string(role)] = b.token(role)
	}
	table := accessTable(e.License)
	for name, token := range callers {
		for _, row := range table {
			r := request(row.method, row.path, row.in)
			if token != "" {
				r.Header.Set("Authorization", "Bearer "+token)
			}
			want := ""
			if row.lowest != access.Nobody {
				if role := access.Role(name); !slices.Contains(access.Roles, role) {
					want = "unauthorized"
				} else if !role.Holds(row.lowest) {
					want = "forbidden"
				}
			}
			w := b.send(b.staff, r)
			var p web.Problem
			_ = json.Unmarshal(w.Body.Bytes(), &p)
			got := p.Kind()
			if got != "unauthorized" && got != "forbidden" {
				got = ""
			}
			if got != want || w.Code >= 500 {
				t.Errorf("%s: %s %s: %d %q, want %q", name, row.method, row.path, w.Code, p.Detail, want)
			}
			if token == "" || name == "owner" {
				continue
			}
		}
	}
	b.covers(b.staffRoutes(), table)
}

// covers says which routes have no line in a table.
func (b *bed) covers(routes []route, table []accessRow) {
	b.t.Helper()
	mux, seen := http.NewServeMux(), map[string]bool{}
	for _, rt := range routes {
		mux.HandleFunc(rt.Method+" "+rt.Path, func(http.ResponseWriter, *http.Request) {})
	}
	for _, row := range table {
		_, pattern := mux.Handler(request(row.method, row.path, nil))
		seen[pattern] = true
	}
	for _, rt := range routes {
		if !seen[rt.Method+" "+rt.Path] {
			b.t.Errorf("%s %s has no line in the table", rt.Method, rt.Path)
		}
	}
}

// Every route of customers: each sees his own license and nothing else, whether he comes
// with a code or a browser that opened it. [VEND-6]
func TestCustomersAccess(t *testing.T) {
	b := newBed(t)
	server := ledgertest.New(t, 1)
	uuid, statement := server.Identity.UUID().String(), server.Sign(server.Statement())
	forServers := []accessRow{
		{"GET", "", nil, ""}, {"POST", "/activation-preview", `{"servers": "` + uuid + `"}`, ""}, {"POST", "/activation", `{"servers": "` + uuid + `"}`, ""},
		{"GET", "/files/newest", nil, ""}, {"GET", "/files/1", nil, ""},
		{"POST", "/statements", statement, ""},
		{"POST", "/server-contacts", ServerContact{Server: server.Identity.UUID()}, ""},
	}
	forDevices := []accessRow{
		{"POST", "/device-licenses", NewDeviceLicense{Code: deviceCode(1)}, ""}, {"GET", "/device-licenses", nil, ""}, {"GET", "/device-licenses/1", nil, ""},
	}
	b.onlyTheirOwn(b.sold("200001", ""), b.sold("200002", ""), forServers)
	b.onlyTheirOwn(b.sold("200001", `, "devices": true`), b.sold("200002", ""), forDevices)
	table := []accessRow{{"POST", "visit", nil, ""}, {"DELETE", "visit", nil, ""}, {"POST", "lost-code", LostCode{}, ""}, {"GET", "licenses", nil, ""}, {"GET", "openapi.json", nil, ""}}
	table = append(table, accessRow{method: "POST", path: "license-key"}, accessRow{method: "GET", path: "brand"},
		accessRow{method: "GET", path: "logo"}, accessRow{method: "GET", path: "/healthz"}, accessRow{method: "GET", path: "trials"},
		accessRow{method: "POST", path: "trials"}, accessRow{method: "POST", path: "trial-requests"})
	hosted := []accessRow{ // they need a host, see TestOtherCustomers in hostedtest
		{"GET", "/use", nil, ""}, {"GET", "/key", nil, ""}, {"POST", "/free-seat", nil, ""}, {"POST", "/hosting", nil, ""},
	}
	for _, row := range slices.Concat(forServers, forDevices, hosted) {
		table = append(table, accessRow{method: row.method, path: "licenses/x" + row.path})
	}
	b.covers(b.customerRoutes(), table)
}

// onlyTheirOwn makes requests below the path of one license, as its customer and as others.
func (b *bed) onlyTheirOwn(mine, other Entitlement, rows []accessRow) {
	t, cookies := b.t, map[string]*http.Cookie{}
	for _, e := range []Entitlement{mine, other} {
		w := b.send(b.customers, request("POST", "visit", Opening{e.Code}))
		cookies[e.License] = w.Result().Cookies()[0]
	}
	type caller struct {
		name  string
		enter func(*http.Request)
		want  int // for the license of customer 200001
	}
	callers := []caller{
		{"another code", func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+other.Code) }, 404},
		{"another browser", func(r *http.Request) { r.AddCookie(cookies[other.License]) }, 404},
		{"nobody", func(*http.Request) {}, 401},
		{"a made-up browser", func(r *http.Request) { r.AddCookie(&http.Cookie{Name: VisitCookie, Value: "x"}) }, 401},
		{"the staff's token", func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+localToken) }, 422},
		{"his code", func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+mine.Code) }, 200},
		{"his browser", func(r *http.Request) { r.AddCookie(cookies[mine.License]) }, 200},
	}
	for _, c := range callers {
		for _, row := range rows {
			r := request(row.method, "licenses/"+mine.License+row.path, row.in)
			c.enter(r)
			if w := b.send(b.customers, r); w.Code != c.want {
				t.Errorf("%s: %s %s: %d %s, want %d", c.name, row.method, row.path, w.Code, w.Body, c.want)
			}
		}
	}
	list := request("GET", "licenses", nil)
	list.AddCookie(cookies[other.License])
	if w := b.send(b.customers, list); strings.Contains(w.Body.String(), mine.License) || !strings.Contains(w.Body.String(), other.License) {
		t.Errorf("%s", w.Body)
	}
	end := request("DELETE", "visit", nil)
	end.AddCookie(cookies[mine.License])
	b.send(b.customers, end)
	r := request("GET", "licenses", nil)
	r.AddCookie(cookies[mine.License])
	if w := b.send(b.customers, r); w.Code != 401 {
		t.Errorf("a browser that closed its licenses: %d", w.Code)
	}
}
