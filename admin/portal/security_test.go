package portal

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"muster/admin/access"
)

func TestOwnPassword(t *testing.T) { // [OPS-2]
	b := newBed(t)
	v := b.as(access.RoleViewer)
	v.page("/security").has("Your password")
	v.page("/items/vendors").has("Acme Inc")
	v.page("/security").lacks("API tokens", "Accounts", "Ticket keys")
	path := "/security/password"
	v.post(path, "old", "wrong", "new", "battery staple", "again", "battery staple").has("That is not your current password", `id="own-old-error"`)
	v.post(path, "old", password, "new", "short", "again", "short").has("10 to 256 characters", `id="own-new-error"`)
	v.post(path, "old", password, "new", "battery staple", "again", "another").has("The two passwords differ")
	const session = access.SessionCookie + "_48080"
	before := v.cookies[session]
	v.done(path, "old", password, "new", "battery staple", "again", "battery staple").has("Your password is changed")
	if v.cookies[session] == before {
		t.Error("the session is the old one")
	}
}

// Two servers on one host have the same cookies in a browser, and a login to one leaves that to the other as it is. Who was
// logged in with a release up to 0.3 stays so. [OPS-2]
func TestTwoServersOnOneHost(t *testing.T) {
	first, second := newBed(t).as(access.RoleAdmin), newBed(t)
	second.as(access.RoleAdmin)
	v := &visitor{second, first.cookies}
	r := httptest.NewRequest(http.MethodPost, "http://10.0.0.5:48082/login", strings.NewReader("name=admin&password="+url.QueryEscape(password)))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if g := v.send(r); g.status != http.StatusSeeOther {
		t.Fatalf("login to the second: %d", g.status)
	}
	first.page("/security")
	if g := v.send(httptest.NewRequest(http.MethodGet, "http://10.0.0.5:48082/security", nil)); g.status != http.StatusOK {
		t.Errorf("the second: %d", g.status)
	}
	first.cookies = map[string]string{access.SessionCookie: first.cookies[access.SessionCookie+"_48080"]}
	first.page("/security")
}

func TestAccounts(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	g := v.post("/security/accounts", "name", "No Good!", "role", "viewer", "password", "correct horse")
	if g.status != http.StatusUnprocessableEntity {
		t.Errorf("a bad name: %d", g.status)
	}
	g.has(`value="No Good!"`, `id="account-name-error"`, `hx-preserve="true"`)
	v.done("/security/accounts", "name", "Zoë  Miller", "role", "viewer", "password", "correct horse").has("The account zoe.miller is set")
	v.post("/security/accounts", "name", "", "role", "viewer", "password", "correct horse").has("Give the account a name")
	v.done("/security/accounts", "name", "eyes", "role", "viewer", "password", "correct horse").has("The account eyes is set")
	v.post("/security/accounts", "name", "eyes", "role", "viewer", "password", "another horse").has("The account eyes is there already")
	v.done("/security/accounts/eyes", "role", "admin", "password", "").has("The account eyes is changed")
	v.post("/security/accounts/eyes", "role", "admin", "password", "short").has(`id="account-eyes-password-error"`)
	v.done("/security/accounts/eyes/remove").has("The account eyes is removed")
	if g := v.post("/security/accounts/admin/remove"); g.status != http.StatusConflict {
		t.Errorf("the last admin: %d", g.status)
	} else {
		g.has("There would be no admin")
	}
}

// Who has an authenticator app needs its code too, until an admin sets a new password.
func TestAuthenticatorApp(t *testing.T) { // [PKG-5]
	b := newBed(t)
	v := b.as(access.RoleViewer)
	g := v.post("/security/app")
	g.has("Set up your authenticator app", "data:image/png")
	_, secret, _ := strings.Cut(g.body, `<code id="app-secret">`)
	secret, _, _ = strings.Cut(secret, "<")
	code := func() string {
		code, err := totp.GenerateCode(secret, b.Time)
		if err != nil {
			t.Fatal(err)
		}
		return code
	}
	confirm := func(code string) *got {
		return v.post("/security/app/confirm", "secret", secret, "url", "otpauth://totp/muster", "code", code)
	}
	confirm("000000").has(`id="app-code-error"`, secret)
	if g := confirm(code()); g.status != http.StatusSeeOther {
		t.Fatalf("the right code: %d %s", g.status, g.body)
	}
	v.page("/security").has("asked for at every login with your password")

	other := b.visitor()
	ticket := func() string {
		g := other.post("/login", "name", "viewer", "password", password, "next", "report")
		g.has("Enter the code", `name="next" value="report"`)
		g.lacks(password, `type="password"`, "field-error", "alert-danger")
		return hidden(t, g, "ticket")[0]
	}
	enter := func(ticket, code string) *got {
		return other.post("/login", "name", "viewer", "ticket", ticket, "code", code, "next", "report")
	}
	first := ticket()
	enter(first, code()).has("was used already", first)
	b.Time = b.Time.Add(6 * time.Minute)
	enter(first, code()).has("This login has expired", `type="password"`)
	second := ticket()
	end, mac, _ := strings.Cut(second, ".")
	enter(end+"0."+mac, code()).has("This login has expired")
	other.post("/login", "name", "admin", "ticket", second, "code", code()).has("This login has expired")
	if g := enter(second, code()); g.header.Get("Location") != "./report" {
		t.Fatalf("ticket and code: %d %s", g.status, g.body)
	}
	b.Time = b.Time.Add(time.Minute)
	if g := other.post("/login", "name", "viewer", "password", password, "code", code()); g.status != http.StatusSeeOther {
		t.Fatalf("password and code at once: %d %s", g.status, g.body)
	}
	guessed := ticket()
	for n := 0; enter(guessed, "000000").status != http.StatusTooManyRequests; n++ {
		if n == 30 {
			t.Fatal("codes can be guessed without a delay")
		}
	}
	v.done("/security/password", "old", password, "new", "battery staple", "again", "battery staple").has("asked for at every login with your password")
	b.as(access.RoleViewer) // which sets the password
}

// A login goes on to a page of the portal, and nowhere else.
func TestLoginGoesOn(t *testing.T) {
	b := newBed(t)
	v := b.visitor()
	v.page("/login?next=security").has(`value="security"`, `data-next="security"`)
	v.page("/login?next=https://muster.example").lacks("muster.example")
}

// How people log in by it is TestSingleSignOn of cmd/muster.
func TestSetSignOn(t *testing.T) { // [PKG-5]
	b := newBed(t)
	viewer, v := b.as(access.RoleViewer), b.as(access.RoleAdmin)
	path := "/security/sign-on"
	fields := []string{"issuer", "login.example.com", "client", "muster", "secret", "hunter2-hunter2", "admins", "license admins; it", "trust", "system"}
	v.post(path, fields...).has(`id="sign-on-issuer-error"`, `value="license admins; it"`)
	fields[1] = "https://login.example.com"
	v.done(path, fields...).has("People log in with https://login.example.com", "/login/return", `value="license admins; it"`)
	v.page("/settings/accounts").lacks("hunter2")
	if g := viewer.get("/settings/accounts"); g.status != http.StatusForbidden {
		t.Errorf("a viewer gets %d", g.status)
	}
	v.done(path + "/remove").has("People can log in with the OpenID Connect provider")
}

func TestSessionsOfOthers(t *testing.T) {
	b := newBed(t)
	other := b.as(access.RoleViewer)
	v := b.as(access.RoleAdmin)
	other.page("/").has("<small>viewer</small>")
	g := v.page("/settings/accounts")
	g.has("security/sessions/1/end", `<th scope="row">1</th><td>viewer</td><td>viewer</td>`, `<th scope="row">2</th><td>admin</td><td>admin</td>`)
	if own := strings.Index(g.body, "this session"); own < strings.Index(g.body, `<th scope="row">2</th>`) {
		t.Errorf("this session is not the second one: %d", own)
	}
	g.lacks("security/sessions/2/end")
	v.done("/security/sessions/1/end").has("The session has ended")
	if g := other.get("/"); g.status != http.StatusSeeOther {
		t.Errorf("the ended session: %d", g.status)
	}
	if g := v.post("/security/sessions/1/end"); g.status != http.StatusNotFound {
		t.Errorf("ended twice: %d", g.status)
	}
}

// A token is shown once, on the page that made it.
func TestTokens(t *testing.T) {
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	g := v.post("/security/tokens", "name", "monitor", "scope", "read", "expires", "soon")
	g.has(`value="monitor"`, `id="token-expires-error"`)
	g = v.post("/security/tokens", "name", "monitor", "scope", "read", "expires", "90d")
	if g.status != http.StatusCreated || !strings.Contains(g.body, "mustertoken_") {
		t.Fatalf("%d %s", g.status, g.body)
	}
	v.page("/settings/accounts").has("monitor", "in 3 months")
	v.page("/settings/accounts").lacks("mustertoken_")
	v.done("/security/tokens/1/revoke").has("The token is revoked")
	if g := v.post("/security/tokens/1/revoke"); g.status != http.StatusNotFound {
		t.Errorf("revoked twice: %d", g.status)
	}
}

func TestVendorKeys(t *testing.T) { // [FILE-5]
	b := newBed(t)
	v := b.as(access.RoleAdmin)
	public, err := newBed(t).Vendor.Public().MarshalText()
	if err != nil {
		t.Fatal(err)
	}
	v.post("/items/vendors/key", "key", "no key").has(`id="vendor-key-key-error"`, "id=\"vendor-key-key\"")
	key := strings.ReplaceAll(string(public), "\n", "\r\n") // as browsers send lines
	v.done("/items/vendors/key", "key", key).has("is trusted. License files")
	v.done("/items/vendors/key", "key", key).has("was trusted already")
	remove := regexp.MustCompile(`security/vendor-keys/[0-9a-f]+/remove`).FindString(v.page("/items/vendors").body)
	v.done("/" + remove).has("is not trusted any more")
	v.page("/items/vendors").lacks(remove)
}

func TestTicketKeys(t *testing.T) {
	v := newBed(t).as(access.RoleAdmin)
	v.done("/security/ticket-keys").has("There is a new ticket key.")
	v.done("/security/ticket-keys", "end", "yes").has("all sessions of devices have ended")
}
