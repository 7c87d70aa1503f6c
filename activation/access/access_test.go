package access

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/descope/virtualwebauthn"
	"github.com/pquerna/otp/totp"

	"muster/activation/store"
	"muster/activation/store/storetest"
	"muster/internal/accounts"
	"muster/internal/chain"
	"muster/internal/hashcost"
	"muster/internal/notices"
	"muster/internal/web"
)

func init() { hashcost.Lower() }

const password = "correct horse"

// bed is a control over a real store.
type bed struct {
	*accounts.Control
	t     *testing.T
	store *sqlStore
	log   bytes.Buffer
	now   time.Time
	code  string
}

func newBed(t *testing.T) *bed {
	s, err := storetest.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	b := &bed{t: t, now: time.Unix(1_798_000_000, 0), code: "open-sesame"}
	b.Control = New(s, accounts.Config{
		Notices: notices.New(slog.New(slog.NewTextHandler(&b.log, nil))), Now: func() int64 { return b.now.UnixNano() },
		LocalToken: "the-machines-own",
		SetupCode:  func() string { return b.code }, SetupDone: func() error { b.code = ""; return nil },
	})
	b.store = &sqlStore{s, b.Now}
	return b
}

// request is a request without a login.
func (b *bed) request() *http.Request {
	return httptest.NewRequestWithContext(b.t.Context(), "POST", "http://localhost:48090/", nil)
}

// as is a request with a session or a token.
func (b *bed) as(wanted Role, session, token string) (*http.Request, error) {
	r := b.request()
	if session != "" {
		r.AddCookie(&http.Cookie{Name: SessionCookie, Value: session})
	} else {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	who, err := b.Authorize(accounts.Scope(wanted), r)
	return r.WithContext(who.With(r.Context())), err
}

// with sets a value in the path of a request.
func with(r *http.Request, name string, value any) *http.Request {
	r.SetPathValue(name, fmt.Sprint(value))
	return r
}

// setUp makes the owner ann, and returns a request within her session.
func (b *bed) setUp() *http.Request {
	b.t.Helper()
	session, err := b.SetUp(b.request(), accounts.Setup{Code: "open-sesame", Name: "ann", Password: password})
	if err != nil {
		b.t.Fatal(err)
	}
	owner, err := b.as(Owner, session.Secret, "")
	b.is(err, "")
	return owner
}

// set changes an account with the machine's own token.
func (b *bed) set(name string, in accounts.AccountChange) error {
	r, err := b.as(Owner, "", "the-machines-own")
	b.is(err, "")
	_, _, err = b.SetAccount(with(r, "name", name), in)
	return err
}

func (b *bed) enter(name, code string) error {
	_, err := b.LogIn(b.request(), accounts.Login{Name: name, Password: password, Code: code})
	return err
}

func (b *bed) is(err error, kind string) {
	b.t.Helper()
	got := ""
	if p := (*web.Problem)(nil); errors.As(err, &p) {
		got = p.Kind()
	} else if err != nil {
		got = err.Error()
	}
	if got != kind {
		b.t.Errorf("%v, want %q", err, kind)
	}
}

func TestSetup(t *testing.T) { // [OPS-2]
	b := newBed(t)
	_, err := b.SetUp(b.request(), accounts.Setup{Code: "wrong", Name: "ann", Password: password})
	b.is(err, "wrong-setup-code")
	if !strings.Contains(b.log.String(), "wrong setup code") {
		t.Errorf("the log has %q", &b.log)
	}
	_, err = b.SetUp(b.request(), accounts.Setup{Code: "open-sesame", Name: "server", Password: password})
	b.is(err, "invalid") // the code is not used up by that
	b.setUp()
	_, err = b.SetUp(b.request(), accounts.Setup{Code: "open-sesame", Name: "bob", Password: password})
	b.is(err, "setup-done")
}

// Other accounts may be made before the first owner, who uses up the setup code.
func TestFirstOwner(t *testing.T) {
	b := newBed(t)
	b.is(b.set("bob", accounts.AccountChange{Role: "support", Password: password}), "")
	b.is(b.set("ann", accounts.AccountChange{Role: "owner", Password: password}), "")
	b.is(b.set("bob", accounts.AccountChange{Role: "support", Password: password}), "")
	b.is(b.set("ann", accounts.AccountChange{Role: "issuer"}), "last-owner")
	if b.code != "" {
		t.Error("the setup code still works")
	}
}

// Each role holds those before it; what ended is refused, also in a change under way.
func TestRolesAndEnds(t *testing.T) { // [VEND-6]
	b := newBed(t)
	owner := b.setUp()
	made, err := b.MakeToken(owner, accounts.NewToken{Name: "shop", Scope: "issuer", ExpiresIn: "1d"})
	b.is(err, "")
	for role, kind := range map[Role]string{Auditor: "", Support: "", Issuer: "", Owner: "forbidden"} {
		_, err := b.as(role, "", made.Secret)
		b.is(err, kind)
	}
	shop, _ := b.as(Issuer, "", made.Secret)
	_, err = b.OwnAccount(shop)
	b.is(err, "conflict")
	b.is(b.RevokeToken(with(owner, "id", made.ID)), "")
	_, err = b.as(Auditor, "", made.Secret)
	b.is(err, "unauthorized")
	_, err = b.MakeToken(shop, accounts.NewToken{Name: "more", Scope: "owner"})
	b.is(err, "unauthorized")
	b.is(b.RemoveAccount(with(owner, "name", "ann")), "last-owner")
	_, err = b.as(Owner, "", "the-machines-own")
	b.is(err, "")
	b.now = b.now.Add(13 * time.Hour)
	_, err = b.Authorize("auditor", owner)
	b.is(err, "unauthorized")
}

// Accounts and tokens have no limit here. A login beyond the limit of sessions ends an old one.
func TestLimits(t *testing.T) {
	b := newBed(t)
	owner := b.setUp()
	err := b.store.Write(t.Context(), func(tx accounts.Tx) error {
		ann, err := tx.Accounts.Find([]byte("ann"))
		for i := range accounts.TokensMax + 1 {
			name := fmt.Sprint("n", i)
			err = errors.Join(err, tx.Tokens.Put(&accounts.StoredToken{Scope: "issuer", Hash: accounts.HashOf(name)}))
			if i < accounts.AccountsMax {
				err = errors.Join(err, tx.Accounts.Put(&accounts.StoredAccount{Name: name, Password: ann.Password}))
			}
			if i < accounts.SessionsMax {
				session := accounts.StoredSession{Account: "n0", Hash: accounts.HashOf(name), Expires: b.Unix() + 60}
				err = errors.Join(err, tx.Sessions.Put(&session))
			}
		}
		return err
	})
	b.is(err, "")
	b.is(b.set("bob", accounts.AccountChange{Password: password}), "")
	b.is(b.set("n1", accounts.AccountChange{Role: "support"}), "")
	_, err = b.MakeToken(owner, accounts.NewToken{Name: "more", Scope: "owner"})
	b.is(err, "")
	_, err = b.as(Issuer, "", fmt.Sprint("n", accounts.TokensMax))
	b.is(err, "")
	b.is(b.enter("n0", ""), "")
	_, err = b.as(Auditor, "n0", "")
	b.is(err, "unauthorized") // the oldest session of that account
	_, err = b.Authorize("owner", owner)
	b.is(err, "")
}

// addApp gives the caller an app, and returns its codes.
func (b *bed) addApp(r *http.Request) (code func() string) {
	app, err := b.NewApp(r)
	b.is(err, "")
	code = func() string {
		code, err := totp.GenerateCode(app.Secret, b.now)
		b.is(err, "")
		return code
	}
	b.is(b.ConfirmApp(r, accounts.AppConfirmation{Secret: app.Secret, Code: "000000"}), "wrong-code")
	b.is(b.ConfirmApp(r, accounts.AppConfirmation{Secret: app.Secret, Code: code()}), "")
	return code
}

// An account with an authenticator app needs its code, and each code works once. A password that an owner sets
// removes the app.
func TestApp(t *testing.T) { // [VEND-6]
	b := newBed(t)
	code := b.addApp(b.setUp())
	b.is(b.enter("ann", ""), "code-needed")
	b.is(b.enter("ann", code()), "wrong-code") // it confirmed the app
	b.now = b.now.Add(time.Minute)
	used := code()
	b.is(b.enter("ann", used), "")
	b.is(b.enter("ann", used), "wrong-code")
	b.now = b.now.Add(time.Hour)
	b.is(b.set("ann", accounts.AccountChange{Role: "owner"}), "")
	b.is(b.enter("ann", ""), "code-needed")
	b.is(b.set("ann", accounts.AccountChange{Password: password}), "")
	b.is(b.enter("ann", ""), "")
}

// slowStore runs another change just before each of its own.
type slowStore struct {
	accounts.Store
	before func()
}

func (s slowStore) Write(ctx context.Context, f func(accounts.Tx) error) error {
	s.before()
	return s.Store.Write(ctx, f)
}

// A passkey logs in alone, and then the password alone does not. Only a reset removes it, also during
// a login.
func TestPasskey(t *testing.T) { // [VEND-6]
	b := newBed(t)
	owner := b.setUp()
	party := virtualwebauthn.RelyingParty{Name: "muster-vendor", ID: "localhost", Origin: "http://localhost:48090"}
	// RSA, because the library drops leading zeros of an EC key, and one key in 128 is then invalid.
	device, key := virtualwebauthn.NewAuthenticator(), virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeRSA)

	asked, err := b.BeginPasskey(owner)
	b.is(err, "")
	text, err := json.Marshal(asked)
	b.is(err, "")
	creation, err := virtualwebauthn.ParseAttestationOptions(string(text))
	b.is(err, "")
	made := virtualwebauthn.CreateAttestationResponse(party, device, key, *creation)
	answer := accounts.PasskeyAnswer{Name: "Laptop", Credential: json.RawMessage(made)}
	b.is(b.AddPasskey(owner, answer), "")
	b.is(b.AddPasskey(owner, answer), "wrong-passkey") // sent twice
	device.AddCredential(key)
	device.Options.UserHandle = []byte(creation.UserID)
	if list, err := b.Accounts(owner); err != nil || len(list.Accounts[0].Passkeys) != 1 {
		t.Fatal(list, err)
	}
	b.is(b.set("ann", accounts.AccountChange{Role: "owner"}), "")
	b.is(b.enter("ann", ""), "passkey-needed")

	enter := func(c *accounts.Control, party virtualwebauthn.RelyingParty) (accounts.NewSession, error) {
		asked, err := c.BeginPasskeyLogin(b.request())
		b.is(err, "")
		text, _ := json.Marshal(asked)
		options, err := virtualwebauthn.ParseAssertionOptions(string(text))
		b.is(err, "")
		used := virtualwebauthn.CreateAssertionResponse(party, device, key, *options)
		return c.PasskeyLogin(b.request(), accounts.PasskeyAnswer{Credential: json.RawMessage(used)})
	}
	session, err := enter(b.Control, party)
	b.is(err, "")
	_, err = b.as(Owner, session.Secret, "")
	b.is(err, "")
	elsewhere := party
	elsewhere.Origin = "https://localhost.evil.example"
	_, err = enter(b.Control, elsewhere)
	b.is(err, "wrong-passkey")
	_, err = b.BeginPasskeyLogin(httptest.NewRequest("POST", "http://127.0.0.1:48090/", nil))
	b.is(err, "no-passkeys-here")

	reset := func() { b.is(b.set("ann", accounts.AccountChange{Password: password}), "") }
	_, err = enter(b.Over(slowStore{b.store, reset}), party)
	b.is(err, "wrong-login")
	_, err = enter(b.Control, party)
	b.is(err, "wrong-passkey")
	b.is(b.enter("ann", ""), "")
}

func TestGuesses(t *testing.T) {
	b := newBed(t)
	b.setUp()
	b.is(b.enter(" ann ", ""), "")
	for _, kind := range []string{"wrong-login", "wrong-login", "wrong-login", "too-many-attempts"} {
		_, err := b.LogIn(b.request(), accounts.Login{Name: "ann", Password: "a wrong guess"})
		b.is(err, kind)
	}
	r := b.request()
	r.Header.Set("Authorization", "Basic YW5u")
	_, err := b.Authorize("auditor", r)
	b.is(err, "unauthorized")
	if !strings.Contains(b.log.String(), "an API token was refused") {
		t.Errorf("the log has %q", &b.log)
	}
}

// The database and the audit have the names that were released.
func TestReleasedNames(t *testing.T) {
	b := newBed(t)
	owner := b.setUp()
	b.addApp(owner)
	token, err := b.MakeToken(owner, accounts.NewToken{Name: "shop", Scope: "issuer"})
	b.is(err, "")
	b.is(b.set("bob", accounts.AccountChange{Password: password}), "")
	session, err := b.ChangePassword(owner, accounts.PasswordChange{Old: password, New: "battery staple"})
	b.is(err, "")
	values := func(query string) (list []string) {
		b.is(b.store.db.Read(t.Context(), func(tx *store.Tx) (err error) {
			list, err = store.Values[string](tx, query)
			return err
		}), "")
		return list
	}
	hash := func(secret string) string { return hex.EncodeToString(accounts.HashOf(secret)) }
	for query, want := range map[string]string{
		"SELECT key FROM accounts, json_each(doc) WHERE name = 'ann'": "name role password created totp used handle",
		"SELECT doc FROM tokens": `{"hash":"` + hash(token.Secret) +
			`","name":"shop","role":"issuer","created":1798000000}`,
		"SELECT doc FROM sessions": `{"hash":"` + hash(session.Secret) +
			`","account":"ann","created":1798000000,"expires":1798043200}`,
	} {
		if got := strings.Join(values(query), " "); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
	var got []string
	for _, line := range values("SELECT line FROM audit ORDER BY rowid") {
		e, err := chain.ReadLine([]byte(line))
		b.is(err, "")
		got = append(got, fmt.Sprintf("%s: %s %s %s", e.Who, e.What, e.Target, e.After))
	}
	const created = `{"created":"2026-12-23T04:26:40Z",`
	want := []string{
		`setup code: account.set ann ` + created + `"name":"ann","passkeys":[],"role":"owner","totp":false}`,
		`ann: account.login ann {"totp":true}`,
		`ann: token.create shop ` + created + `"id":1,"name":"shop","role":"issuer"}`,
		`local: account.set bob ` + created +
			`"name":"bob","newPassword":true,"passkeys":[],"role":"auditor","totp":false}`,
		`ann: account.password ann {"changed":true}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("the audit log has\n%s", strings.Join(got, "\n"))
	}
}
