package admin

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
)

const (
	accountsPath = "/api/v1/accounts"
	session      = "/api/v1/session"
	sessions     = "/api/v1/sessions"
)

// browse makes a request with a session's cookie.
func browse(cookie, method, target string, in body) *http.Request {
	r := request("", method, target, in)
	r.AddCookie(&http.Cookie{Name: access.SessionCookie, Value: cookie})
	return r
}

// status sends a request and returns the status of its answer.
func (b *bed) status(r *http.Request) int { return b.send(r).StatusCode }

// The first visit sets the admin's password with the setup code, and is logged in.
func TestFirstVisit(t *testing.T) { // [OPS-2]
	b := newBed(t)
	setup := func(code, password string) *http.Response {
		return b.send(request("", "POST", "/api/v1/setup", jsonBody(`{"code": %q, "password": %q}`, code, password)))
	}
	if answer := setup("open-sesame", "short"); answer.StatusCode != 422 {
		t.Errorf("a short password: %d", answer.StatusCode)
	}
	answer := setup("open-sesame", "correct horse")
	if answer.StatusCode != created {
		t.Fatalf("status %d", answer.StatusCode)
	}
	if got := b.status(browse(cookieOf(answer), "POST", tokens, jsonBody(`{"name": "n", "scope": "read"}`))); got != created {
		t.Errorf("the first session may not make a token: %d", got)
	}
	if answer := setup("open-sesame", "battery staple"); answer.StatusCode != 409 {
		t.Errorf("the code a second time: %d", answer.StatusCode)
	}
	b.session("admin", "correct horse")
}

func TestFirstVisitThatCantFinish(t *testing.T) { // [OPS-2]
	b := newBed(t)
	b.SetupFault = fmt.Errorf("read-only file system")
	if got := b.status(request("", "POST", "/api/v1/setup", jsonBody(`{"code": "open-sesame", "password": "correct horse"}`))); got != 500 {
		t.Errorf("status %d", got)
	}
	b.refused("", "POST", session, jsonBody(`{"name": "admin", "password": "correct horse"}`), 403, "wrong-login")
}

func TestSessionCookie(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	for _, secure := range []bool{false, true} {
		r := request("", "POST", session, jsonBody(`{"name": "admin", "password": "correct horse"}`))
		if secure {
			r.Header.Set("X-Forwarded-Proto", "https")
		}
		c := b.send(r).Cookies()[0]
		if !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || c.Secure != secure || c.MaxAge != 12*3600 || c.Path != "/" {
			t.Errorf("secure %v: cookie %v", secure, c)
		}
	}
}

// A session lasts twelve hours, and ends by logout, by the admin, and with its
// account's password, role or existence.
func TestSessionEnds(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	for name, end := range map[string]func(cookie string, id uint32){
		"time":   func(string, uint32) { b.Time = b.Time.Add(12 * time.Hour) },
		"logout": func(cookie string, _ uint32) { b.send(browse(cookie, "DELETE", session, noBody)) },
		"by the admin": func(_ string, id uint32) {
			b.call(localToken, "DELETE", fmt.Sprint(sessions, "/", id), noBody, gone, nil)
		},
		"new password": func(string, uint32) {
			b.call(localToken, "PUT", accountsPath+"/viewer", jsonBody(`{"password": "battery staple"}`), ok, nil)
		},
		"new role": func(string, uint32) {
			b.call(localToken, "PUT", accountsPath+"/viewer", jsonBody(`{"role": "admin"}`), ok, nil)
		},
		"no account": func(string, uint32) { b.call(localToken, "DELETE", accountsPath+"/viewer", noBody, gone, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			b.call(localToken, "PUT", accountsPath+"/viewer", jsonBody(`{"role": "viewer", "password": "correct horse"}`), b.either(accountsPath+"/viewer"), nil)
			cookie := b.session("viewer", "correct horse")
			var view accounts.Session
			b.answer(browse(cookie, "GET", session, noBody), &view)
			if view.Account != "viewer" || view.Scope != access.ScopeRead {
				t.Fatalf("session %+v", view)
			}
			end(cookie, view.ID)
			if got := b.status(browse(cookie, "GET", "/api/v1/items", noBody)); got != who {
				t.Errorf("after its end: %d", got)
			}
		})
	}
}

// either is the status of a PUT that makes an account or changes it.
func (b *bed) either(target string) int {
	var list accounts.AccountList
	b.call(localToken, "GET", accountsPath, noBody, ok, &list)
	for _, a := range list.Accounts {
		if accountsPath+"/"+a.Name == target {
			return ok
		}
	}
	return created
}

// After three failed logins a source waits, another one does not.
func TestLoginBackOff(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	wrong, right := jsonBody(`{"name": "admin", "password": "guess"}`), jsonBody(`{"name": "admin", "password": "correct horse"}`)
	for _, name := range []string{"admin", "nobody"} {
		b.refused("", "POST", session, jsonBody(`{"name": %q, "password": "guess"}`, name), 403, "wrong-login")
	}
	for _, wait := range []time.Duration{1, 2, 4, 8} {
		b.refused("", "POST", session, wrong, 403, "wrong-login")
		b.Time = b.Time.Add(wait*time.Second - time.Millisecond)
		b.refused("", "POST", session, right, 429, "too-many-attempts")
		other := request("", "POST", session, right)
		other.RemoteAddr = "10.0.0.78:5555"
		if got := b.status(other); got != created {
			t.Errorf("another source: %d", got)
		}
		b.Time = b.Time.Add(time.Millisecond)
	}
	b.call("", "POST", session, right, created, nil)
}

// Who is not a proxy that the operator named gets no further guesses by saying whom
// he speaks for.
func TestMadeUpClients(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	looked := 0
	for i := range 100 {
		r := request("", "POST", session, jsonBody(`{"name": "admin", "password": "guess"}`))
		r.RemoteAddr = "127.0.0.1:5555"
		r.Header.Set("X-Forwarded-For", fmt.Sprintf("10.1.%d.1", i))
		if b.status(r) == not {
			looked++
		}
	}
	if looked != 3 {
		t.Errorf("%d of 100 guesses were looked at, want 3", looked)
	}
}

// An admin's account is removed while a request of it makes another account: none is made.
func TestRemovedAdminMakesNothing(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	b.call(localToken, "PUT", accountsPath+"/mallory", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	token := b.token(access.ScopeWrite)
	for i, r := range []*http.Request{
		browse(b.session("mallory", "correct horse"), "PUT", accountsPath+"/again", jsonBody(`{"role": "admin", "password": "correct horse"}`)),
		request(token, "POST", tokens, jsonBody(`{"name": "again", "scope": "write"}`)),
	} {
		r.Body = &interrupted{r.Body, func() { // once he was let in
			b.call(localToken, "DELETE", []string{accountsPath + "/mallory", tokens + "/1"}[i], noBody, gone, nil)
		}}
		if got := b.status(r); got != who {
			t.Errorf("%s: %d", r.URL, got)
		}
	}
}

// interrupted is a body during which something else happens.
type interrupted struct {
	io.ReadCloser
	first func()
}

// Read implements io.Reader.
func (i *interrupted) Read(p []byte) (int, error) {
	if i.first != nil {
		i.first()
		i.first = nil
	}
	return i.ReadCloser.Read(p)
}

func TestOwnPassword(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/viewer", jsonBody(`{"password": "correct horse"}`), 409, nil) // no admin yet
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	b.call(localToken, "PUT", accountsPath+"/viewer", jsonBody(`{"password": "correct horse"}`), created, nil)
	mine, other := b.session("viewer", "correct horse"), b.session("viewer", "correct horse")
	change := func(old, fresh string) *http.Response {
		return b.send(browse(mine, "PUT", session+"/password", jsonBody(`{"old": %q, "new": %q}`, old, fresh)))
	}
	if got := change("wrong one", "battery staple").StatusCode; got != 403 {
		t.Errorf("with a wrong password: %d", got)
	}
	if got := change("correct horse", "short").StatusCode; got != 422 {
		t.Errorf("to a short one: %d", got)
	}
	answer := change("correct horse", "battery staple")
	if answer.StatusCode != ok {
		t.Fatalf("status %d", answer.StatusCode)
	}
	for cookie, want := range map[string]int{mine: who, other: who, cookieOf(answer): ok} {
		if got := b.status(browse(cookie, "GET", session, noBody)); got != want {
			t.Errorf("a session after the change: %d, want %d", got, want)
		}
	}
	b.session("viewer", "battery staple")
}

func TestAccountRefused(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	for target, in := range map[string]string{
		"/Upper": `{"password": "correct horse"}`, "/-a": `{"password": "correct horse"}`, "/a%20b": `{"password": "correct horse"}`,
		"/new": `{"role": "viewer"}`, "/other": `{"role": "owner", "password": "correct horse"}`,
	} {
		b.refused(localToken, "PUT", accountsPath+target, jsonBody("%s", in), 422, "invalid")
	}
	b.refused(localToken, "PUT", accountsPath+"/new", jsonBody(`{"password": "too short"}`), 422, "weak-password")
	b.refused(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "viewer"}`), 409, "last-admin")
	b.refused(localToken, "DELETE", accountsPath+"/admin", noBody, 409, "last-admin")
	b.refused(localToken, "DELETE", accountsPath+"/nobody", noBody, 404, "not-found")
	b.refused(localToken, "DELETE", sessions+"/7", noBody, 404, "not-found")
	b.refused(localToken, "DELETE", sessions+"/x", noBody, 404, "not-found")
}

// Neither passwords nor sessions can be read from what is stored.
func TestSecretsAreStoredHashed(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	cookie := b.session("admin", "correct horse")
	err := b.Do(context.Background(), func(c *engine.Core) error {
		for _, kind := range []catalog.ObjectKind{catalog.ObjectAccount, catalog.ObjectSession, catalog.ObjectAudit} {
			ids := c.ObjectIDs(kind)
			if len(ids) == 0 {
				t.Errorf("nothing of kind %d is stored", kind)
			}
			for _, id := range ids {
				data := c.Object(catalog.ObjectKey{Kind: kind, ID: id})
				if bytes.Contains(data, []byte("correct horse")) || bytes.Contains(data, []byte(cookie)) {
					t.Errorf("a secret is in %s", data)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(b.log.String(), "correct horse") || strings.Contains(b.log.String(), cookie) {
		t.Error("a secret is in the log")
	}
}

// Who is refused at the admin port is in the log: each cause and source once, with
// what to do.
func TestRefusalsAreLogged(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	b.Setup = "open-sesame" // which ended with the account
	b.log.Reset()
	for range 3 {
		b.refused("wrong-token", "GET", "/api/v1/items", noBody, who, "unauthorized")
		b.refused("", "GET", "/api/v1/items", noBody, who, "unauthorized") // nothing was tried
	}
	for range 2 {
		b.refused("", "POST", "/api/v1/session", jsonBody(`{"name": "admin", "password": "not this one"}`), not, "wrong-login")
	}
	b.refused("", "POST", "/api/v1/setup", jsonBody(`{"code": "guess"}`), not, "wrong-setup-code")
	r := request("", "GET", "/", noBody)
	r.Host = "evil.example"
	b.problem(r)
	for _, wanted := range []string{
		`level=WARN msg="an API token was refused: the token is not known here`,
		`level=WARN msg="failed login: if it was one of yours, \"muster reset-admin\"`,
		`level=WARN msg="wrong setup code: the right one is in the file`,
		`level=WARN msg="a request to the admin port was refused: this server is not known as \"evil.example\"`,
	} {
		if n := strings.Count(b.log.String(), wanted); n != 1 {
			t.Errorf("%d times %s in\n%s", n, wanted, b.log)
		}
	}
	if n := strings.Count(b.log.String(), "from=10.0.0.77/32"); n != 4 {
		t.Errorf("%d lines tell from where:\n%s", n, b.log)
	}
	if strings.Contains(b.log.String(), "wrong-token") || strings.Contains(b.log.String(), "not this one") || strings.Contains(b.log.String(), "guess") {
		t.Errorf("a secret is in the log:\n%s", b.log)
	}
}

// A server without an account needs a setup code, also after a restore. It needs none if
// an administrator was created on the machine.
func TestSetupIsNeeded(t *testing.T) {
	b := newBed(t)
	b.Setup = ""
	if needed, err := b.admin.NeedsSetup(t.Context()); !needed || err != nil {
		t.Errorf("without accounts: %v, %v", needed, err)
	}
	b.Setup = "open-sesame"
	b.call(localToken, "PUT", accountsPath+"/admin", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	if needed, err := b.admin.NeedsSetup(t.Context()); needed || err != nil || b.Setup != "" {
		t.Errorf("with an account: %v, %v, code %q", needed, err, b.Setup)
	}
	b.Setup = "left by release 0.2.0"
	if needed, err := b.admin.NeedsSetup(t.Context()); needed || err != nil || b.Setup != "" {
		t.Errorf("with an account and its code: %v, %v, code %q", needed, err, b.Setup)
	}
}
