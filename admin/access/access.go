// Package access decides who may do what on a license server. The rules are in package accounts. This package
// gives them the server's scopes and roles and a store over its objects, and adds what the license server
// alone has: single sign-on, login links, and sessions on a node that sees no leader.
//
// A server has one [Control], made by [New]. It calls [Control.Authorize] for each request, and
// [CheckStill] in each edit.
package access

import (
	"context"
	"net/http"

	"muster/admin/audit"
	"muster/admin/objects"
	"muster/internal/accounts"
	"muster/internal/web"
)

// Scope is what a caller may do.
type Scope = accounts.Scope

// The scopes; each includes those before it. A route with ScopeNone is open.
const (
	ScopeNone    Scope = ""
	ScopeMetrics Scope = "metrics"
	ScopeRead    Scope = "read"
	ScopeWrite   Scope = "write"
)

// The roles: a viewer has scope read, an admin scope write.
const (
	RoleViewer accounts.Role = "viewer"
	RoleAdmin  accounts.Role = "admin"
)

// The cookies of a browser that has logged in.
const (
	SessionCookie = "muster_session"
	BrowserCookie = "muster_browser"
)

// AdminAccount is the account that the first visit makes [OPS-2].
const AdminAccount = "admin"

var roleScopes = map[accounts.Role]Scope{RoleViewer: ScopeRead, RoleAdmin: ScopeWrite}

var policy = accounts.Policy{
	Scopes:   []Scope{ScopeMetrics, ScopeRead, ScopeWrite},
	Roles:    []accounts.Role{RoleViewer, RoleAdmin},
	ScopeOf:  func(role accounts.Role) Scope { return roleScopes[role] },
	Reserved: []string{signOnName, "alerts"},
	// A passkey works for one host name, and the nodes of a cluster have several. On the others people
	// need their password.
	PasskeyOnly: false,
	// This API has no other way to remove a lost app or passkey.

	Program: "muster", ResetCommand: "muster reset-admin", ScopeWord: "scope", NoSessionKind: "no-session",
	TokenPrefix: "mustertoken_", SessionCookie: SessionCookie, BrowserCookie: BrowserCookie,
}

// AccountChange is [accounts.AccountChange] as this API has it.
type AccountChange struct {
	// What the account may do: viewer (the default of a new account) or admin.
	Role     accounts.Role `json:"role,omitempty"`
	Password string        `json:"password,omitempty"` // the new password; required for a new account
}

// Setup exchanges the one-time code for the account "admin" and a session. Without a password, it is
// exchanged for a token [OPS-2].
type Setup struct {
	Code string `json:"code"` // the one-time code from the file setup-code in the data directory
	// The password for the account admin; without one, the answer is a token.
	Password string `json:"password,omitempty"`
}

// Config is what a control is made of.
type Config struct {
	accounts.Config
	Store      *objects.Store
	Audit      *audit.Log
	Leaderless func() bool // this node of a cluster sees no leader, so nothing can be stored
}

// Control decides who may do what.
type Control struct {
	*accounts.Control
	store      *objectStore
	alone      *aloneStore
	leaderless func() bool
}

// New makes a control.
func New(c Config) *Control {
	store := newObjectStore(c.Store, c.Audit)
	return &Control{
		Control: accounts.New(policy, store, c.Config), store: store,
		alone: &aloneStore{stored: store, steps: map[string]int64{}}, leaderless: c.Leaderless,
	}
}

// logins returns the control for what has to work without a leader too. With a leader, it ends the sessions
// that began without one: neither a new password nor the list of sessions would reach them.
func (c *Control) logins() *accounts.Control {
	if c.leaderless() {
		return c.Over(c.alone)
	}
	c.alone.endAll()
	return c.Control
}

type vouchedKey struct{}

// Vouch returns the context of a request from another node of the cluster, which has identified the caller. That
// counts only for the token of that node's machine, which no other node knows. This node checks all other
// credentials itself, because the other one may be older or behind. [HA-14]
func Vouch(ctx context.Context, who accounts.Caller) context.Context {
	isLocal := who.Name == accounts.Local && who.Scope == ScopeWrite && who.Token == 0 && who.Session.ID == 0
	if !isLocal {
		return ctx
	}
	return context.WithValue(ctx, vouchedKey{}, who)
}

// Authorize identifies the caller and checks the scope.
func (c *Control) Authorize(wanted Scope, r *http.Request) (accounts.Caller, error) {
	if who, ok := r.Context().Value(vouchedKey{}).(accounts.Caller); ok {
		web.NameCaller(r.Context(), string(who.Scope), who.Who())
		return who, nil
	}
	if _, err := r.Cookie(SessionCookie); err != nil {
		return c.Control.Authorize(wanted, r)
	}
	return c.logins().Authorize(wanted, r)
}

// LogIn begins a session for a password or a login link.
func (c *Control) LogIn(r *http.Request, in accounts.Login) (accounts.NewSession, error) {
	if in.Link != "" { // using it up needs a leader
		return c.Control.LogIn(r, in)
	}
	return c.logins().LogIn(r, in)
}

// PasskeyLogin begins a session for a passkey, also without a leader.
func (c *Control) PasskeyLogin(r *http.Request, in accounts.PasskeyAnswer) (accounts.NewSession, error) {
	return c.logins().PasskeyLogin(r, in)
}

// LogOut ends the caller's session, in the store that has it.
func (c *Control) LogOut(r *http.Request) error {
	if accounts.CallerOf(r.Context()).Session.ID > aloneID {
		return c.logins().LogOut(r)
	}
	return c.Control.LogOut(r)
}

// NeedsSetup reports whether the server needs a new setup code, because neither people nor programs can log
// in: it was restored from a backup of such a server. Release 0.2.0 kept the code when an account was made
// on the command line; that code ends here.
func (c *Control) NeedsSetup(ctx context.Context) (bool, error) {
	people, err := c.store.accounts.kind.All(ctx)
	if err == nil && len(people) > 0 {
		return false, c.SpendSetupCode()
	}
	if err != nil || c.SetupCode() != "" {
		return false, err
	}
	programs, err := c.store.tokens.kind.All(ctx)
	return len(programs) == 0, err
}
