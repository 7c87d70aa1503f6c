package access

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"muster/admin/admintest"
	"muster/admin/audit"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
	"muster/internal/notices"
	"muster/internal/web"
)

// bed is a control over a real core.
type bed struct {
	*Control
	t      *testing.T
	server *admintest.Server
	log    *bytes.Buffer

	noLeader bool
}

func newBed(t *testing.T) *bed {
	b := &bed{t: t, server: admintest.New(t), log: &bytes.Buffer{}}
	b.restart()
	return b
}

// restart makes the control again, over the same server.
func (b *bed) restart() {
	log := slog.New(slog.NewTextHandler(b.log, nil))
	b.Control = New(Config{
		Store: objects.NewStore(b.server), Audit: audit.New(b.server), Leaderless: func() bool { return b.noLeader },
		Config: accounts.Config{
			Notices: notices.New(log), Now: b.server.Now, LocalToken: "the-machines-own",
			SetupCode: b.server.SetupCode, SetupDone: b.server.SetupDone,
		},
	})
}

const password = "correct horse"

// request is a request of the caller "test", with pairs of names and values in its path.
func (b *bed) request(path ...string) *http.Request {
	ctx := accounts.Caller{Name: "test"}.With(b.t.Context())
	r := httptest.NewRequestWithContext(ctx, "POST", "http://localhost:4880/", nil)
	r.RemoteAddr = "10.0.0.77:5555"
	for i := 0; i < len(path); i += 2 {
		r.SetPathValue(path[i], path[i+1])
	}
	return r
}

// within is a request within a session.
func (b *bed) within(s accounts.NewSession) *http.Request {
	b.t.Helper()
	who, err := b.by(ScopeRead, "", s.Secret)
	b.is(err, "")
	return b.request().WithContext(who.With(b.t.Context()))
}

func (b *bed) set(name string, in accounts.AccountChange) error {
	_, _, err := b.SetAccount(b.request("name", name), in)
	return err
}

func (b *bed) account(name string, role accounts.Role) {
	b.t.Helper()
	if err := b.set(name, accounts.AccountChange{Role: role, Password: password}); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bed) logIn(name string) accounts.NewSession {
	b.t.Helper()
	session, err := b.LogIn(b.request(), accounts.Login{Name: name, Password: password})
	if err != nil {
		b.t.Fatal(err)
	}
	return session
}

// by is who a token is, or a session's secret.
func (b *bed) by(wanted Scope, token, session string) (accounts.Caller, error) {
	r := httptest.NewRequest("GET", "http://10.0.0.5:48080/api/v1/items", nil)
	r.RemoteAddr = "10.0.0.77:5555"
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if session != "" {
		r.AddCookie(&http.Cookie{Name: SessionCookie, Value: session})
	}
	return b.Authorize(wanted, r)
}

// is checks the kind of a refusal, "" for none.
func (b *bed) is(err error, kind string) {
	b.t.Helper()
	if got := kindOf(err); got != kind {
		b.t.Errorf("refused with %q (%v), want %q", got, err, kind)
	}
}

func kindOf(err error) string {
	if p := (*web.Problem)(nil); errors.As(err, &p) {
		return p.Kind()
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// Each scope holds those before it, for tokens, the machine's own token and
// sessions of both roles.
func TestAuthorize(t *testing.T) { // [OPS-2]
	b := newBed(t)
	b.account("admin", RoleAdmin)
	b.account("viewer", RoleViewer)
	token := func(scope Scope) string {
		made, err := b.MakeToken(b.request(), accounts.NewToken{Name: string(scope), Scope: scope})
		if err != nil {
			t.Fatal(err)
		}
		return made.Secret
	}
	for _, c := range []struct {
		name, token, session   string
		metrics, reads, writes string
	}{
		{"anonymous", "", "", "unauthorized", "unauthorized", "unauthorized"},
		{"unknown", "mustertoken_x", "", "unauthorized", "unauthorized", "unauthorized"},
		{"metrics", token(ScopeMetrics), "", "", "forbidden", "forbidden"},
		{"read", token(ScopeRead), "", "", "", "forbidden"},
		{"write", token(ScopeWrite), "", "", "", ""},
		{"local", "the-machines-own", "", "", "", ""},
		{"viewer", "", b.logIn("viewer").Secret, "", "", "forbidden"},
		{"admin", "", b.logIn("admin").Secret, "", "", ""},
		{"no session", "", "made-up", "unauthorized", "unauthorized", "unauthorized"},
	} {
		for scope, kind := range map[Scope]string{ScopeNone: "", ScopeMetrics: c.metrics, ScopeRead: c.reads, ScopeWrite: c.writes} {
			who, err := b.by(scope, c.token, c.session)
			b.is(err, kind)
			if kind == "" && scope != ScopeNone && (who.Name != c.name || (who.Session.ID != 0) != (c.session != "")) {
				t.Errorf("%s for %q: %+v", c.name, scope, who)
			}
		}
	}
}

// A changed account and the end of its sessions are one edit: there is no moment,
// and no crash, between them.
func TestSessionsEndWithTheAccountsChange(t *testing.T) {
	for name, change := range map[string]func(b *bed) error{
		"password": func(b *bed) error {
			return b.set("viewer", accounts.AccountChange{Password: "battery staple"})
		},
		"role": func(b *bed) error {
			return b.set("viewer", accounts.AccountChange{Role: RoleAdmin})
		},
		"removal": func(b *bed) error { return b.RemoveAccount(b.request("name", "viewer")) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			b.account("admin", RoleAdmin)
			b.account("viewer", RoleViewer)
			own, other := b.logIn("viewer"), b.logIn("admin")
			runs := b.server.Runs
			if err := change(b); err != nil {
				t.Fatal(err)
			}
			if b.server.Runs != runs+1 {
				t.Errorf("%d edits", b.server.Runs-runs)
			}
			_, err := b.by(ScopeRead, "", own.Secret)
			b.is(err, "unauthorized")
			_, err = b.by(ScopeRead, "", other.Secret)
			b.is(err, "")
		})
	}
}

// There is always an admin, and what is refused changes nothing.
func TestLastAdmin(t *testing.T) {
	b := newBed(t)
	b.is(b.set("first", accounts.AccountChange{Password: password}), "last-admin")
	b.account("admin", RoleAdmin)
	b.is(b.set("admin", accounts.AccountChange{Role: RoleViewer}), "last-admin")
	b.is(b.RemoveAccount(b.request("name", "admin")), "last-admin")
	list, err := b.Accounts(b.request())
	if err != nil || len(list.Accounts) != 1 || list.Accounts[0].Role != RoleAdmin {
		t.Errorf("%+v, %v", list, err)
	}
}

// Only hashes are stored, and no secret stands in the log or the audit.
func TestSecretsAreStoredHashed(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	session := b.logIn("admin")
	token, err := b.MakeToken(b.request(), accounts.NewToken{Name: "n", Scope: ScopeRead})
	if err != nil {
		t.Fatal(err)
	}
	err = b.server.Do(t.Context(), func(c *engine.Core) error {
		for _, kind := range []catalog.ObjectKind{catalog.ObjectAccount, catalog.ObjectSession, catalog.ObjectToken, catalog.ObjectAudit} {
			ids := c.ObjectIDs(kind)
			if len(ids) != 1 {
				t.Errorf("%d objects of kind %d", len(ids), kind)
			}
			for _, id := range ids {
				data := c.Object(catalog.ObjectKey{Kind: kind, ID: id})
				for _, secret := range []string{password, session.Secret, token.Secret[20:]} {
					if bytes.Contains(data, []byte(secret)) {
						t.Errorf("a secret is in %s", data)
					}
				}
			}
		}
		var stored accounts.StoredToken
		if err := json.Unmarshal(c.Object(catalog.ObjectKey{Kind: catalog.ObjectToken, ID: token.ID}), &stored); err != nil {
			return err
		}
		if hash := sha256.Sum256([]byte(token.Secret)); !bytes.Equal(stored.Hash, hash[:]) {
			t.Errorf("stored %+v", stored)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	if strings.Contains(b.log.String(), password) {
		t.Error("a secret is in the log")
	}
}

// A new token takes the place of an expired one when the list is full.
func TestExpiredTokenMakesRoom(t *testing.T) {
	b := newBed(t)
	b.is(b.store.Write(t.Context(), func(tx accounts.Tx) error {
		tokens := make([]accounts.StoredToken, accounts.TokensMax)
		tokens[7].Expires = b.Unix()
		for _, token := range tokens {
			if err := tx.Tokens.Put(&token); err != nil {
				return err
			}
		}
		return nil
	}), "")
	for _, want := range []string{"", "too-many-tokens"} {
		_, err := b.MakeToken(b.request(), accounts.NewToken{Name: "n", Scope: ScopeRead})
		b.is(err, want)
	}
}

// Lists that every request is compared with are bounded: of tokens further ones
// are refused, of sessions the oldest goes.
func TestBounds(t *testing.T) {
	b := newBed(t)
	err := b.store.tokens.kind.Edit(t.Context(), func(c *engine.Core, _ []objects.Object[accounts.StoredToken]) error {
		for range accounts.TokensMax {
			if _, err := b.store.tokens.kind.Add(c, &accounts.StoredToken{Name: "n", Scope: ScopeRead}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = b.MakeToken(b.request(), accounts.NewToken{Name: "n", Scope: ScopeRead})
	b.is(err, "too-many-tokens")
	b.account("admin", RoleAdmin)
	var first, last accounts.NewSession
	err = b.store.Write(t.Context(), func(tx accounts.Tx) (err error) {
		first, err = b.AddSession(tx, &accounts.StoredAccount{Name: "admin"}, time.Hour, false)
		for i := 0; i < accounts.SessionsMax && err == nil; i++ {
			last, err = b.AddSession(tx, &accounts.StoredAccount{Name: "admin"}, time.Hour, false)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if list, err := b.Sessions(b.request()); err != nil || len(list.Sessions) != accounts.SessionsMax {
		t.Errorf("%d sessions, %v", len(list.Sessions), err)
	}
	_, err = b.by(ScopeRead, "", first.Secret)
	b.is(err, "unauthorized")
	_, err = b.by(ScopeRead, "", last.Secret)
	b.is(err, "")
}

// A session is over after its time, and a number that ended is found no more.
func TestSessionLife(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	session := b.logIn("admin")
	b.server.Time = b.server.Time.Add(accounts.SessionLife - time.Second)
	_, err := b.by(ScopeRead, "", session.Secret)
	b.is(err, "")
	b.server.Time = b.server.Time.Add(time.Second)
	_, err = b.by(ScopeRead, "", session.Secret)
	b.is(err, "unauthorized")
	again := b.logIn("admin")
	b.is(b.EndSession(b.request("id", fmt.Sprint(again.Session.ID))), "")
	b.is(b.EndSession(b.request("id", fmt.Sprint(again.Session.ID))), "not-found")
}

// The code buys one thing, once; what could not use it up has bought nothing.
func TestSetupCode(t *testing.T) { // [OPS-2]
	b := newBed(t)
	for range 3 {
		_, err := b.SetUpToken(b.request(), "guess")
		b.is(err, "wrong-setup-code")
	}
	_, err := b.SetUpToken(b.request(), "open-sesame")
	b.is(err, "too-many-attempts")
	b.server.Time = b.server.Time.Add(time.Second)
	b.server.SetupFault = errors.New("read-only file system")
	setup := accounts.Setup{Code: "open-sesame", Name: AdminAccount, Password: password}
	_, forToken := b.SetUpToken(b.request(), setup.Code)
	_, forAccount := b.SetUp(b.request(), setup)
	byCommand := b.set("ann", accounts.AccountChange{Role: RoleAdmin, Password: password})
	for i, err := range []error{forToken, forAccount, byCommand} {
		if !errors.Is(err, b.server.SetupFault) {
			t.Errorf("way %d: %v", i, err)
		}
	}
	tokens, err := b.Tokens(b.request())
	people, err2 := b.Accounts(b.request())
	if err := errors.Join(err, err2); err != nil || len(tokens.Tokens) != 0 || len(people.Accounts) != 0 {
		t.Errorf("%+v, %+v, %v", tokens, people, err)
	}
	b.server.SetupFault = nil
	session, err := b.SetUp(b.request(), setup)
	if err != nil || session.Session.Account != AdminAccount || session.Session.Scope != ScopeWrite {
		t.Errorf("%+v, %v", session, err)
	}
	_, err = b.SetUpToken(b.request(), "")
	b.is(err, "setup-done")
	if state, _ := b.SetupState(b.request()); !state.Done {
		t.Error("the code is said to be good still")
	}
}

// What is stored is there after a restart, with who changed it in the audit.
func TestRestart(t *testing.T) {
	b := newBed(t)
	b.account("admin", RoleAdmin)
	session := b.logIn("admin")
	b.restart()
	who, err := b.by(ScopeWrite, "", session.Secret)
	if err != nil || who.Name != "admin" {
		t.Errorf("%+v, %v", who, err)
	}
	page, err := audit.New(b.server).Page(t.Context(), 0, 10)
	if err != nil || len(page.Entries) != 1 || page.Entries[0].What != "account.set" || page.Entries[0].Who != "test" {
		t.Errorf("%+v, %v", page, err)
	}
	if got := accounts.CallerOf(who.With(context.Background())); got != who {
		t.Errorf("%+v, want %+v", got, who)
	}
}

// Two who have the code at the same time get one thing together.
func TestSetupCodeBuysOneThing(t *testing.T) { // [OPS-2]
	b := newBed(t)
	slower := b.overtaken(func() {
		_, err := b.SetUpToken(b.request(), "open-sesame")
		b.is(err, "")
	})
	_, err := slower.SetUpToken(b.request(), "open-sesame")
	b.is(err, "setup-done")
	if list, err := b.Tokens(b.request()); err != nil || len(list.Tokens) != 1 {
		t.Errorf("%+v, %v", list, err)
	}

	b = newBed(t)
	slower = b.overtaken(func() { b.account("ann", RoleAdmin) })
	_, err = slower.SetUp(b.request(), accounts.Setup{Code: "open-sesame", Name: AdminAccount, Password: password})
	b.is(err, "setup-done")
}

// overtaken is a control whose changes come just after another one: between its checks and its Write.
func (b *bed) overtaken(other func()) *accounts.Control { return b.Over(slowStore{b.store, other}) }

type slowStore struct {
	accounts.Store
	before func()
}

func (s slowStore) Write(ctx context.Context, f func(accounts.Tx) error) error {
	s.before()
	return s.Store.Write(ctx, f)
}

// Nodes pass callers on to a leader that may be of another release.
func TestCallerKeepsItsJSON(t *testing.T) {
	const released = `{"Name":"ann","Scope":"write","Session":{"id":7,"account":"ann","scope":"write",` +
		`"created":"2026-11-23T12:00:00Z","expires":"2026-11-24T00:00:00Z","zone":"UTC"},"Token":3}`
	var who accounts.Caller
	if err := json.Unmarshal([]byte(released), &who); err != nil || asJSON(t, who) != released {
		t.Errorf("%s, %v", asJSON(t, who), err)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
