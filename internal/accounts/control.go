package accounts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"muster/internal/notices"
	"muster/internal/web"
	"muster/internal/words"
)

// Scope is what a caller may do. A route with the empty scope is open to everybody.
type Scope string

// Role gives an account its scope.
type Role string

// Policy is all that differs between the kinds of server.
type Policy struct {
	Scopes  []Scope          // each includes those before it
	Roles   []Role           // the first is the default, the last that of administrators
	ScopeOf func(Role) Scope // of the accounts with a role
	// Reserved are names that the server's audit has for something other than an account.
	Reserved []string
	// PasskeyOnly refuses the password of an account that has a passkey and no app.
	PasskeyOnly bool
	// Unlimited lifts AccountsMax and TokensMax, for a store that finds its records by an index.
	Unlimited bool
	// AnyOrder lets accounts be made before the first administrator.
	AnyOrder bool

	Program       string // its name in messages, apps and passkeys
	ResetCommand  string // sets a new password, on the server's machine
	ScopeWord     string // what its API calls a scope
	NoSessionKind string // of the problem when a token asks for its own account
	TokenPrefix   string // by which scanners for leaked secrets know a token
	SessionCookie string // carries the secret of a session
	BrowserCookie string // carries the mark of a browser that has logged in before
}

// Config is what a control needs of the running server.
type Config struct {
	Notices    *notices.Log
	Now        func() int64  // unix nanoseconds
	LocalToken string        // the machine's own token, with the highest scope; "" for none
	SetupCode  func() string // the one-time code, "" when it is used up
	SetupDone  func() error  // uses it up
}

// Control decides who may do what on one server.
type Control struct {
	Config
	policy     Policy
	store      Store
	hashing    hashing
	guesses    *guesses
	challenges *challenges
	ownChanges *allowance
	logins     *allowance
	ticketKey  string // see [Control.ticket]
}

// New makes a control.
func New(policy Policy, store Store, config Config) *Control {
	return &Control{
		Config: config, policy: policy, store: store, hashing: make(hashing, hashingMax),
		guesses:    &guesses{accounts: web.Backoff{Free: AccountFree, WaitMax: AccountWaitMax}},
		challenges: &challenges{open: map[string]challenge{}},
		ownChanges: &allowance{limit: OwnChangesMax, what: "changes of its password, app and passkeys"},
		logins:     &allowance{limit: LoginsMax, what: "logins"},
		ticketKey:  NewSecret(""),
	}
}

// Over returns the control over another store. The two share their delays and open passkey requests.
func (c *Control) Over(store Store) *Control {
	other := *c
	other.store = store
	return &other
}

// Unix is the time in unix seconds.
func (c *Control) Unix() int64 { return c.Now() / 1e9 }

func (p *Policy) adminRole() Role     { return p.Roles[len(p.Roles)-1] }
func (p *Policy) highestScope() Scope { return p.Scopes[len(p.Scopes)-1] }

// Caller is the sender of a request. Nodes of a cluster pass it on as JSON, also between releases.
type Caller struct {
	Name    string // of the token or account
	Scope   Scope
	Session Session // of a browser; ID 0 for a token
	Token   uint32  // ID; 0 for a session and for the machine's own token
}

// Names of callers without an account or a stored token.
const (
	Anonymous = "anonymous"
	Local     = "local" // has the machine's own token
)

// Who names the caller in the audit and the log. A token cannot pass for an account there.
func (c Caller) Who() string {
	if c.Token != 0 {
		return fmt.Sprintf("token %d (%s)", c.Token, c.Name)
	}
	return c.Name
}

// Ended is the refusal for a caller whose session or token has ended during the request.
func (c Caller) Ended() error {
	if c.Token != 0 {
		return unauthorized("the token %q was revoked; make a new one", c.Name)
	}
	return sessionOver()
}

type callerKey struct{}

// With returns a context that carries the caller.
func (c Caller) With(ctx context.Context) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf is the caller that a context carries.
func CallerOf(ctx context.Context) Caller {
	who, _ := ctx.Value(callerKey{}).(Caller)
	return who
}

// Authorize identifies the caller and checks the scope. [web.Guard] has checked before that a request
// with a cookie comes from a page of this server.
func (c *Control) Authorize(wanted Scope, r *http.Request) (Caller, error) {
	if wanted == "" {
		return Caller{Name: Anonymous}, nil
	}
	who, err := c.authenticate(r)
	if err != nil {
		return who, err
	}
	web.KnowCaller(r.Context())
	web.NameCaller(r.Context(), string(who.Scope), who.Who())
	if slices.Index(c.policy.Scopes, who.Scope) < slices.Index(c.policy.Scopes, wanted) {
		return who, web.Refuse(http.StatusForbidden, "forbidden", "%q has %s %s; this needs %s %s",
			who.Name, c.policy.ScopeWord, who.Scope, c.policy.ScopeWord, wanted)
	}
	return who, nil
}

func (c *Control) authenticate(r *http.Request) (Caller, error) {
	header := r.Header.Get("Authorization")
	if cookie, err := r.Cookie(c.policy.SessionCookie); err == nil && header == "" {
		return within(r.Context(), c.store.Read, func(tx Tx) (Caller, error) { return c.bySession(tx, cookie.Value) })
	}
	if header == "" && r.URL.Path == "/metrics" {
		return Caller{}, unauthorized(`the metrics need a token: run "%s token create --name prometheus --%s %s" on the server's machine, `+
			`save the token in a file, and name that file in Prometheus's scrape job as "authorization: {credentials_file: FILE}"`,
			c.policy.Program, c.policy.ScopeWord, c.policy.Scopes[0])
	}
	who, err := c.byHeader(r.Context(), header)
	if p, ok := errors.AsType[*web.Problem](err); ok && p.Status == http.StatusUnauthorized && header != "" {
		from := web.SourceOf(r).String()
		c.Notices.Tell(slog.LevelWarn, "token "+from, 1, "an API token was refused: "+p.Detail, "from", from)
	}
	return who, err
}

func (c *Control) byHeader(ctx context.Context, header string) (Caller, error) {
	scheme, token, _ := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return Caller{}, unauthorized(`send a token as "Authorization: Bearer …"; `+
			`"%s token create" on the server's machine makes one`, c.policy.Program)
	}
	if c.LocalToken != "" && sameSecret(token, c.LocalToken) {
		return Caller{Name: Local, Scope: c.policy.highestScope()}, nil
	}
	return within(ctx, c.store.Read, func(tx Tx) (Caller, error) { return c.byToken(tx, token) })
}

func sessionOver() error { return unauthorized("the session is over; log in again") }

func unauthorized(format string, args ...any) error {
	return web.Refuse(http.StatusUnauthorized, "unauthorized", format, args...)
}

// oneOf refuses a value of a field that is not in a list.
func oneOf[T ~string](field string, value T, list []T) error {
	if slices.Contains(list, value) {
		return nil
	}
	var names []string
	for _, name := range list {
		names = append(names, string(name))
	}
	return web.Invalid(field, "%s %q: expected %s", field, value, words.Joined(names, "or"))
}
