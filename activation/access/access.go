// Package access decides who may do what on a vendor's activation server. The rules are in package accounts. This
// package gives them the staff's roles and a store over the database, and has the types that this server's
// API shows under names of its own.
//
// A server has one control, made by [New]. It calls [CheckStill] in each change.
package access

import (
	"slices"
	"time"

	"muster/activation/store"
	"muster/internal/accounts"
)

// Role is what an account or a token may do. For package accounts it is both a role and its scope.
type Role string

// The roles. A route for Nobody is open.
const (
	Nobody  Role = ""
	Auditor Role = "auditor" // sees everything but secrets
	Support Role = "support" // changes customers and hands out codes
	Issuer  Role = "issuer"  // has licenses signed
	Owner   Role = "owner"   // decides about accounts, keys and settings
)

// Roles are all roles; each includes those before it.
var Roles = []Role{Auditor, Support, Issuer, Owner}

// Holds says whether a role includes another one.
func (r Role) Holds(wanted Role) bool { return slices.Index(Roles, r) >= slices.Index(Roles, wanted) }

// The cookies of a browser that has logged in.
const (
	SessionCookie = "muster_vendor_session"
	BrowserCookie = "muster_vendor_browser"
)

var policy = accounts.Policy{
	Scopes:      each(Roles, func(r Role) accounts.Scope { return accounts.Scope(r) }),
	Roles:       each(Roles, func(r Role) accounts.Role { return accounts.Role(r) }),
	ScopeOf:     func(r accounts.Role) accounts.Scope { return accounts.Scope(r) },
	Reserved:    []string{"customer", "server"},
	PasskeyOnly: true,
	Unlimited:   true,
	AnyOrder:    true, // released scripts may make the owner last

	Program: "muster-vendor", ResetCommand: "muster-vendor account set", ScopeWord: "role", NoSessionKind: "conflict",
	TokenPrefix: "mustervendor_", SessionCookie: SessionCookie, BrowserCookie: BrowserCookie,
}

// New makes the control of a server.
func New(s *store.Store, c accounts.Config) *accounts.Control {
	return accounts.New(policy, &sqlStore{s, c.Now}, c)
}

// Account is somebody of the staff.
type Account struct {
	Name     string             `json:"name"`     // the name to log in with
	Role     Role               `json:"role"`     // what the account may do
	Created  time.Time          `json:"created"`  // when the account was created
	TOTP     bool               `json:"totp"`     // the login also needs the code of an authenticator app
	Passkeys []accounts.Passkey `json:"passkeys"` // the passkeys that can log in to the account
}

// Session says who is logged in.
type Session struct {
	ID      int64     `json:"id,omitempty"`     // identifies the session; missing for a token
	Account string    `json:"account"`          // the name of the account or token
	Role    Role      `json:"role"`             // what the caller may do
	Created time.Time `json:"created,omitzero"` // when the session began
	Expires time.Time `json:"expires,omitzero"` // when the session ends
}

// Token is a token of the API. Only the answer that makes it has the Secret.
type Token struct {
	ID      int64     `json:"id"`               // the number by which the token is revoked
	Name    string    `json:"name"`             // what the token is for
	Role    Role      `json:"role"`             // what the token may do
	Created time.Time `json:"created"`          // when the token was created
	Expires time.Time `json:"expires,omitzero"` // when the token ends; missing: never
	Secret  string    `json:"token,omitempty"`  // the bearer token; only in the answer that creates it
}

// NewToken asks for a token.
type NewToken struct {
	Name      string `json:"name"`                // what the token is for, in 1 to 100 bytes
	Role      Role   `json:"role"`                // what the token may do
	ExpiresIn string `json:"expiresIn,omitempty"` // its lifetime, such as 90d or 12h; default: no end
}

// The answers to GET accounts, sessions and tokens.
type (
	AccountList struct {
		Accounts []Account `json:"accounts"` // the staff who may log in
	}
	SessionList struct {
		Sessions []Session `json:"sessions"` // the current logins
	}
	TokenList struct {
		Tokens []Token `json:"tokens"` // the API tokens, without their secrets
	}
)

// AccountOf is an account as this API shows it.
func AccountOf(a accounts.Account) Account {
	return Account{Name: a.Name, Role: Role(a.Role), Created: a.Created, TOTP: a.App, Passkeys: a.Passkeys}
}

// SessionOf is a session as this API shows it.
func SessionOf(s accounts.Session) Session {
	return Session{ID: int64(s.ID), Account: s.Account, Role: Role(s.Scope), Created: s.Created, Expires: s.Expires}
}

// TokenOf is a token as this API shows it.
func TokenOf(t accounts.Token) Token {
	return Token{
		ID: int64(t.ID), Name: t.Name, Role: Role(t.Scope), Created: t.Created, Expires: t.Expires, Secret: t.Secret,
	}
}

// AccountsOf is AccountOf for a list.
func AccountsOf(l accounts.AccountList) AccountList { return AccountList{each(l.Accounts, AccountOf)} }

// SessionsOf is SessionOf for a list.
func SessionsOf(l accounts.SessionList) SessionList { return SessionList{each(l.Sessions, SessionOf)} }

// TokensOf is TokenOf for a list.
func TokensOf(l accounts.TokenList) TokenList { return TokenList{each(l.Tokens, TokenOf)} }

// each converts a list. The result is never nil, which would be null in JSON.
func each[From, To any](list []From, convert func(From) To) []To {
	converted := make([]To, len(list))
	for i, v := range list {
		converted[i] = convert(v)
	}
	return converted
}
