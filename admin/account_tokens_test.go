package admin

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster/admin/access"
	"muster/admin/admintest"
	"muster/internal/accounts"
)

const tokens = "/api/v1/tokens"

func TestTokenLife(t *testing.T) {
	b := newBed(t)
	var made accounts.Token
	b.call(localToken, "POST", tokens, jsonBody(`{"name": "build server", "scope": "write", "expiresIn": "90d"}`), created, &made)
	if made.Name != "build server" || made.Scope != access.ScopeWrite || !made.Expires.Equal(admintest.Noon.AddDate(0, 0, 90)) || len(made.Secret) < 52 {
		t.Errorf("made %+v", made)
	}
	var list accounts.TokenList
	b.call(made.Secret, "GET", tokens, noBody, ok, &list)
	if len(list.Tokens) != 1 || list.Tokens[0].ID != made.ID || list.Tokens[0].Secret != "" {
		t.Errorf("list %+v", list)
	}
	b.Time = admintest.Noon.AddDate(0, 0, 90).Add(-time.Second)
	b.call(made.Secret, "GET", tokens, noBody, ok, nil)
	b.Time = admintest.Noon.AddDate(0, 0, 90)
	p := b.refused(made.Secret, "GET", tokens, noBody, who, "unauthorized")
	if !strings.Contains(p.Detail, "expired") {
		t.Errorf("problem %+v", p)
	}
	b.call(localToken, "GET", tokens, noBody, ok, &list)
	if !list.Tokens[0].Expired {
		t.Errorf("list %+v", list)
	}
}

// A revoked token is worth nothing from the answer on, also after a restart,
// and its number is not used again.
func TestTokenRevoke(t *testing.T) {
	b := newBed(t)
	first, second := b.token(access.ScopeRead), b.token(access.ScopeRead)
	b.call(localToken, "DELETE", tokens+"/2", noBody, gone, nil)
	b.refused(second, "GET", "/api/v1/items", noBody, who, "unauthorized")
	b.call(first, "GET", "/api/v1/items", noBody, ok, nil)
	b.handler = New(b.config()).Handler()
	b.refused(second, "GET", "/api/v1/items", noBody, who, "unauthorized")
	b.call(first, "GET", "/api/v1/items", noBody, ok, nil)
	b.refused(localToken, "DELETE", tokens+"/2", noBody, 404, "not-found")
	b.refused(localToken, "DELETE", tokens+"/first", noBody, 404, "not-found")
	var made accounts.Token
	b.call(localToken, "POST", tokens, jsonBody(`{"name": "n", "scope": "read"}`), created, &made)
	if made.ID != 3 {
		t.Errorf("number %d was used again", made.ID)
	}
}

// A change whose outcome is not known must not leave an old list behind.
func TestTokenListAfterFailure(t *testing.T) {
	b := newBed(t)
	read := b.token(access.ScopeRead)
	b.call(read, "GET", "/api/v1/items", noBody, ok, nil)
	b.Fail = errors.New("journal in doubt")
	b.call(localToken, "DELETE", tokens+"/1", noBody, 500, nil)
	b.refused(read, "GET", "/api/v1/items", noBody, 500, "internal")
	b.Fail = nil
	b.refused(read, "GET", "/api/v1/items", noBody, 401, "unauthorized")
}

func TestTokenRefused(t *testing.T) {
	b := newBed(t)
	for _, in := range []string{
		`{"scope": "read"}`, `{"name": " ", "scope": "read"}`, `{"name": "a\nb", "scope": "read"}`,
		`{"name": "` + strings.Repeat("n", 101) + `", "scope": "read"}`,
		`{"name": "n"}`, `{"name": "n", "scope": "admin"}`,
		`{"name": "n", "scope": "read", "expiresIn": "soon"}`, `{"name": "n", "scope": "read", "expiresIn": "0d"}`,
	} {
		b.refused(localToken, "POST", tokens, jsonBody("%s", in), 422, "invalid")
	}
}

func TestSetup(t *testing.T) { // [OPS-2]
	b := newBed(t)
	var made accounts.Token
	b.call("", "POST", "/api/v1/setup", jsonBody(`{"code": "open-sesame"}`), created, &made)
	b.call(made.Secret, "POST", tokens, jsonBody(`{"name": "n", "scope": "read"}`), created, nil)
	b.refused("", "POST", "/api/v1/setup", jsonBody(`{"code": "open-sesame"}`), 409, "setup-done")
	b.refused("", "POST", "/api/v1/setup", jsonBody(`{"code": ""}`), 409, "setup-done")
}

// A source of wrong codes has to wait, and other sources do not.
func TestSetupBackOff(t *testing.T) { // [OPS-2]
	b := newBed(t)
	wrong, right := jsonBody(`{"code": "guess"}`), jsonBody(`{"code": "open-sesame"}`)
	for range 3 {
		b.refused("", "POST", "/api/v1/setup", wrong, 403, "wrong-setup-code")
	}
	b.refused("", "POST", "/api/v1/setup", right, 429, "too-many-attempts")
	if got := b.send(request("", "POST", "/api/v1/setup", right)).Header.Get("Retry-After"); got != "1" {
		t.Errorf("Retry-After %q, want 1", got)
	}
	other := request("", "POST", "/api/v1/setup", right)
	other.RemoteAddr = "10.0.0.78:5555"
	if got := b.status(other); got != created {
		t.Errorf("another source: %d", got)
	}
}

// A code that could not be used up has bought nothing.
func TestSetupCodeStays(t *testing.T) { // [OPS-2]
	b := newBed(t)
	b.SetupFault = errors.New("read-only file system")
	p := b.problem(request("", "POST", "/api/v1/setup", jsonBody(`{"code": "open-sesame"}`)))
	if p.Status != 500 || strings.Contains(p.Detail, "read-only") {
		t.Errorf("problem %+v", p)
	}
	var list accounts.TokenList
	b.call(localToken, "GET", tokens, noBody, ok, &list)
	if len(list.Tokens) != 0 {
		t.Errorf("tokens %+v", list)
	}
	b.SetupFault = nil
	b.call("", "POST", "/api/v1/setup", jsonBody(`{"code": "open-sesame"}`), created, nil)
}
