package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/descope/virtualwebauthn"
	"github.com/pquerna/otp/totp"

	"muster/internal/accounts"
	"muster/internal/testing/proof"
	"muster/internal/web/rest"
)

// enter tries a name and a password.
func (b *bed) enter(r *http.Request, name, password string) error {
	_, err := b.LogIn(r, accounts.Login{Name: name, Password: password})
	return err
}

func (b *bed) guess(r *http.Request, name string) error { return b.enter(r, name, "a wrong guess") }

// marked is a request of a browser that has had a session.
func (b *bed) marked(s accounts.NewSession) *http.Request {
	r := b.request()
	r.AddCookie(&http.Cookie{Name: BrowserCookie, Value: s.Browser})
	return r
}

// Guesses at the same time are charged like guesses one after the other.
func TestParallelGuesses(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	var looked atomic.Int32
	var flight sync.WaitGroup
	for range 200 {
		flight.Go(func() {
			if err := b.guess(b.request(), "admin"); kindOf(err) == "wrong-login" {
				looked.Add(1)
			}
		})
	}
	flight.Wait()
	if looked.Load() != 3 {
		t.Errorf("%d of 200 guesses were looked at, want 3", looked.Load())
	}
}

// An account that is guessed at from everywhere is protected, and so is its owner: a
// browser that has logged in before is not held back by anybody.
func TestAccountGuessedAtFromEverywhere(t *testing.T) {
	proof.Slow(t)
	b := newBed(t)
	b.account("admin", RoleAdmin)
	b.account("viewer", RoleViewer)
	owner := b.marked(b.logIn("admin"))
	looked := 0
	for i := range 4 * accounts.AccountFree {
		r := b.request()
		r.RemoteAddr = fmt.Sprintf("10.1.%d.1:5555", i)
		if kindOf(b.guess(r, "admin")) == "wrong-login" {
			looked++
		}
	}
	if looked != accounts.AccountFree+1 {
		t.Errorf("%d guesses from as many networks were looked at, want %d", looked, accounts.AccountFree+1)
	}
	b.is(b.enter(b.request(), "admin", password), "too-many-attempts")
	b.is(b.enter(b.request(), " admin ", password), "too-many-attempts")
	b.is(b.enter(owner, "admin", password), "")
	b.is(b.enter(b.request(), "viewer", password), "")
	link, err := b.NewLink(b.request("name", "admin"))
	if err != nil {
		t.Fatal(err)
	}
	_, secret, _ := strings.Cut(link.Path, "link=")
	follow := func(secret string) error {
		session, err := b.LogIn(b.request(), accounts.Login{Link: secret})
		if err == nil && session.Session.Account != "admin" {
			t.Errorf("the link logs %q in", session.Session.Account)
		}
		return err
	}
	_, err = b.by(ScopeRead, "", secret)
	b.is(err, "unauthorized") // a link is no session
	b.is(follow(b.logIn("viewer").Secret), "wrong-link")
	b.is(follow(secret+"x"), "wrong-link")
	b.is(follow(secret), "")
	b.is(follow(secret), "wrong-link")
	b.server.Time = b.server.Time.Add(accounts.AccountWaitMax)
	b.is(b.enter(b.request(), "admin", password), "")
}

// A browser's mark is for one account and one password, and gives no more guesses
// than others have.
func TestBrowserMark(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	b.account("viewer", RoleViewer)
	marked, unused := b.marked(b.logIn("viewer")), b.marked(b.logIn("viewer"))
	for range 3 {
		b.is(b.guess(marked, "viewer"), "wrong-login")
	}
	b.is(b.guess(marked, "viewer"), "too-many-attempts")
	b.is(b.guess(b.request(), "viewer"), "wrong-login") // its network has not failed yet
	b.is(b.guess(marked, "admin"), "wrong-login")
	b.is(b.guess(marked, "admin"), "wrong-login")
	b.is(b.guess(marked, "admin"), "too-many-attempts") // as one that is not known there
	b.is(b.guess(b.marked(accounts.NewSession{}), "viewer"), "too-many-attempts")
	b.is(b.enter(unused, "viewer", password), "")
	b.is(b.set("viewer", accounts.AccountChange{Password: "battery staple"}), "")
	b.is(b.enter(unused, "viewer", "battery staple"), "too-many-attempts")
}

// A login that is under way while the password changes begins no session.
func TestNoLoginOutlivesItsPassword(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	slow := b.overtaken(func() { b.is(b.set("admin", accounts.AccountChange{Password: "battery staple"}), "") })
	_, err := slow.LogIn(b.request(), accounts.Login{Name: "admin", Password: password})
	b.is(err, "wrong-login")
	if list, err := b.Sessions(b.request()); err != nil || len(list.Sessions) != 0 {
		t.Errorf("%+v, %v", list, err)
	}
}

// A change of the password does not bring back an account that was removed meanwhile.
func TestRemovedAccountStaysRemoved(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	b.account("viewer", RoleViewer)
	slow := b.overtaken(func() { b.is(b.RemoveAccount(b.request("name", "viewer")), "") })
	change := accounts.PasswordChange{Old: password, New: "battery staple"}
	_, err := slow.ChangePassword(b.within(b.logIn("viewer")), change)
	b.is(err, "wrong-login")
	if list, err := b.Accounts(b.request()); err != nil || len(list.Accounts) != 1 {
		t.Errorf("%+v, %v", list, err)
	}
}

// Without a leader, logins and logouts store nothing, and a code still works once. Such a session ends when there
// is a leader: neither a new password nor the list of sessions would reach it.
func TestSessionsWithoutALeader(t *testing.T) {
	b := newBed(t)
	b.account("ann", RoleAdmin)
	stored := b.logIn("ann")
	app, err := b.NewApp(b.within(stored))
	b.is(err, "")
	code := func() string {
		b.server.Time = b.server.Time.Add(time.Minute)
		code, err := totp.GenerateCode(app.Secret, b.server.Time)
		b.is(err, "")
		return code
	}
	b.is(b.ConfirmApp(b.within(stored), accounts.AppConfirmation{Secret: app.Secret, Code: code()}), "")
	lasts := func(s accounts.NewSession, kind string) {
		t.Helper()
		_, err := b.by(ScopeWrite, "", s.Secret)
		b.is(err, kind)
	}

	b.noLeader = true
	runs, in := b.server.Runs, accounts.Login{Name: "ann", Password: password, Code: code()}
	first, err := b.LogIn(b.request(), in)
	b.is(err, "")
	_, err = b.LogIn(b.request(), in)
	b.is(err, "wrong-code")
	in.Code = code()
	second, err := b.LogIn(b.request(), in)
	b.is(err, "")
	logOut := rest.Route[Scope]{Handler: rest.Does(b.LogOut)}
	b.is(logOut.Serve(httptest.NewRecorder(), b.within(second)), "")
	lasts(stored, "")
	lasts(first, "")
	lasts(second, "unauthorized")
	if b.server.Runs != runs {
		t.Errorf("%d edits without a leader", b.server.Runs-runs)
	}

	for _, b.noLeader = range []bool{false, true} {
		lasts(first, "unauthorized")
	}
}

// A passkey logs in alone, on a node without a leader too, until an admin sets a new password.
// The password works beside it.
func TestPasskey(t *testing.T) { // [PKG-5]
	b := newBed(t)
	b.account("admin", RoleAdmin)
	err := b.store.Write(t.Context(), func(tx accounts.Tx) error { // earlier releases made accounts without a handle
		account, _ := tx.Accounts.Find([]byte("admin"))
		account.Handle = nil
		return tx.Accounts.Put(account)
	})
	b.is(err, "")
	party := virtualwebauthn.RelyingParty{Name: "muster", ID: "localhost", Origin: "http://localhost:4880"}
	// RSA, because the library drops leading zeros of an EC key, and one key in 128 is then invalid.
	device, key := virtualwebauthn.NewAuthenticator(), virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeRSA)
	r := b.within(b.logIn("admin"))

	asked, err := b.BeginPasskey(r)
	b.is(err, "")
	creation, err := virtualwebauthn.ParseAttestationOptions(asJSON(t, asked))
	b.is(err, "")
	answer := extended(virtualwebauthn.CreateAttestationResponse(party, device, key, *creation))
	b.is(b.AddPasskey(r, answer), "")
	b.is(b.AddPasskey(r, answer), "wrong-passkey") // sent twice
	device.AddCredential(key)
	device.Options.UserHandle = []byte(creation.UserID)

	enter := func(party virtualwebauthn.RelyingParty) (accounts.NewSession, error) {
		asked, err := b.BeginPasskeyLogin(b.request())
		b.is(err, "")
		assertion, err := virtualwebauthn.ParseAssertionOptions(asJSON(t, asked))
		b.is(err, "")
		answer := extended(virtualwebauthn.CreateAssertionResponse(party, device, key, *assertion))
		return b.PasskeyLogin(b.request(), answer)
	}
	for _, b.noLeader = range []bool{true, false} {
		session, err := enter(party)
		b.is(err, "")
		if who, err := b.by(ScopeWrite, "", session.Secret); err != nil || who.Name != "admin" {
			t.Errorf("the session is of %q: %v", who.Name, err)
		}
	}
	b.logIn("admin")
	elsewhere := party
	elsewhere.Origin = "https://localhost.example.com"
	_, err = enter(elsewhere)
	b.is(err, "wrong-passkey")

	b.account("admin", RoleAdmin)
	_, err = enter(party)
	b.is(err, "wrong-passkey")
}

// extended adds the output of an extension to the answer of a browser. The server has not asked for it.
func extended(answer string) accounts.PasskeyAnswer {
	const output = `{"clientExtensionResults": {"credProps": {"rk": true}, "appid": false}, `
	return accounts.PasskeyAnswer{Name: "Laptop", Credential: json.RawMessage(strings.Replace(answer, "{", output, 1))}
}
