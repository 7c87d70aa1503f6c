package portal

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

// The first visits lead to the setup, until the server has an admin
// [OPS-2]; later ones to the login.
func TestFirstVisit(t *testing.T) {
	b := newBed(t)
	v := b.visitor()
	if g := v.get("/"); g.status != http.StatusSeeOther || g.header.Get("Location") != "./setup" {
		t.Fatalf("%d to %q", g.status, g.header.Get("Location"))
	}
	v.page("/setup").has("Setup code", "admin")
	g := v.post("/setup", "code", "wrong", "password", password, "again", password)
	if g.status != http.StatusForbidden {
		t.Errorf("a wrong code: %d", g.status)
	}
	g.has("That is not the setup code", `value="wrong"`)
	g.lacks(password)
	b.Time = b.Time.Add(2e9) // the wait after a wrong code
	g = v.post("/setup", "code", "open-sesame", "password", password, "again", "another")
	g.has("The two passwords differ")
	g = v.post("/setup", "code", "open-sesame", "password", "short", "again", "short")
	g.has("10 to 256 characters", `id="setup-password-error"`)
	g = v.post("/setup", "code", "open-sesame", "password", "", "again", "")
	g.has("Choose a password")
	v.done("/setup", "code", "open-sesame", "password", password, "again", password).has("Getting started", b.Identity.UUID().String())
	if g := b.visitor().get("/"); g.header.Get("Location") != "./login" {
		t.Errorf("a browser without login is sent to %q", g.header.Get("Location"))
	}
	if g := b.visitor().get("/setup"); g.header.Get("Location") != "./login" {
		t.Errorf("setup sends to %q", g.header.Get("Location"))
	}
}

func TestLogin(t *testing.T) {
	b := newBed(t)
	b.Setup = ""
	b.as(access.RoleAdmin)
	v := b.visitor()
	if g := v.get("/audit?before=9"); g.header.Get("Location") != "./login?next=audit%3Fbefore%3D9" {
		t.Errorf("sent to %q", g.header.Get("Location"))
	}
	g := v.post("/login", "name", "admin", "password", "wrong wrong", "next", "audit")
	if g.status != http.StatusForbidden {
		t.Errorf("wrong password: %d", g.status)
	}
	g.has("That is not the name and password", `value="admin"`, `value="audit"`)
	if g := v.post("/login", "name", "admin", "password", password, "next", "audit?before=9"); g.header.Get("Location") != "./audit?before=9" {
		t.Errorf("login leads to %q", g.header.Get("Location"))
	}
	v.page("/").has("admin")
	var link accounts.LoginLink
	b.call(http.MethodPost, "accounts/admin/login-link", nil, &link)
	other := b.visitor()
	other.page("/" + link.Path).has("lets you in once")
	_, secret, _ := strings.Cut(link.Path, "link=")
	if g := other.post("/login/link", "link", secret); g.status != http.StatusSeeOther || other.get("/").status != http.StatusOK {
		t.Errorf("a login link: %d %s", g.status, g.header.Get("Location"))
	}
	if g := b.visitor().post("/login/link", "link", secret); g.status != http.StatusForbidden {
		t.Errorf("the same link again: %d", g.status)
	}
	if g := v.post("/logout"); g.header.Get("Location") != "./login" {
		t.Errorf("logout leads to %q", g.header.Get("Location"))
	}
	if g := v.get("/"); g.status != http.StatusSeeOther {
		t.Errorf("after the logout: %d", g.status)
	}
}

// A script that asks for a part of a page when the session is over has the page load again, which leads to the
// login and back.
func TestSessionIsOverForScripts(t *testing.T) {
	b := newBed(t)
	b.Setup = ""
	r := httptest.NewRequest(http.MethodGet, "http://10.0.0.5/items", nil)
	r.Header.Set("HX-Request", "true")
	if g := b.visitor().send(r); g.header.Get("HX-Refresh") != "true" {
		t.Errorf("%+v", g.header)
	}
}

// A link from another site comes without the session; the page asks again.
func TestLinkFromElsewhere(t *testing.T) {
	b := newBed(t)
	b.Setup = ""
	r := httptest.NewRequest(http.MethodGet, "http://10.0.0.5/items", nil)
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	b.visitor().send(r).has(`http-equiv="refresh"`)

	// Without TLS a browser does not say where it comes from: every first visit asks again,
	// and then it goes to the login.
	r = httptest.NewRequest(http.MethodGet, "http://10.0.0.5/items?search=a", nil)
	r.Header.Set("Upgrade-Insecure-Requests", "1")
	b.visitor().send(r).has(`content="0;url=./items?from-elsewhere=yes&amp;search=a"`)
	r = httptest.NewRequest(http.MethodGet, "http://10.0.0.5/items?from-elsewhere=yes&search=a", nil)
	r.Header.Set("Upgrade-Insecure-Requests", "1")
	if g := b.visitor().send(r); g.header.Get("Location") != "./login?next=items%3Fsearch%3Da" {
		t.Errorf("%d, Location %q", g.status, g.header.Get("Location"))
	}
}

// The checks of the API come before the portal.
func TestWalls(t *testing.T) {
	b := newBed(t)
	r := httptest.NewRequest(http.MethodGet, "http://evil.example/login", nil)
	if g := b.visitor().send(r); g.status != http.StatusMisdirectedRequest {
		t.Errorf("another host: %d", g.status)
	}
	r = httptest.NewRequest(http.MethodPost, "http://10.0.0.5/login", strings.NewReader("name=admin"))
	r.Header.Set("Origin", "http://evil.example")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if g := b.visitor().send(r); g.status != http.StatusForbidden {
		t.Errorf("another origin: %d", g.status)
	}
	g := b.visitor().page("/login")
	if got := g.header.Get("Content-Security-Policy"); got != pages.Policy {
		t.Errorf("policy %q", got)
	}
	if got := g.header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("Cache-Control %q", got)
	}
	g.lacks("style=", "<style", "onclick=", "javascript:")
}

func TestStarting(t *testing.T) {
	b := newBed(t)
	b.Recovering, b.Refuse = true, admin.ErrUnavailable
	v := b.visitor()
	v.cookies[access.SessionCookie] = "of-a-session-before"
	g := v.get("/items")
	if g.status != http.StatusServiceUnavailable || g.header.Get("Retry-After") == "" {
		t.Errorf("%d", g.status)
	}
	g.has("reloads automatically", `http-equiv="refresh"`)
}

func TestNoSuchPage(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleViewer)
	g := v.get("/nothing/here")
	if g.status != http.StatusNotFound {
		t.Errorf("%d", g.status)
	}
	g.has("There is no such page", `<base href="../">`)
}
