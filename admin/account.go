package admin

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web/rest"
)

// accountAPI is the first visit, logging in and out, one's own account, and all accounts, sessions and tokens.
type accountAPI struct {
	access *access.Control
	zones  *zoneAPI
}

func (a *accountAPI) routes() []route {
	return slices.Concat(a.loginRoutes(), a.ownRoutes(), a.adminRoutes())
}

func (a *accountAPI) loginRoutes() []route {
	c := a.access
	return []route{
		{Method: "GET", Path: "/api/v1/setup", Handler: rest.Gives(c.SetupState),
			Summary: "Show whether the setup code was used"},
		{Method: "POST", Path: "/api/v1/setup", Handler: rest.JSON(a.setUp).Giving(eitherSetup), Status: 201,
			Summary: "Exchange the setup code for the admin's password and a session, or a first token"},
		{Method: "POST", Path: "/api/v1/session", Handler: rest.JSON(accounts.WithCookies(c.Control, c.LogIn)),
			Status: 201, Leaderless: true, Summary: "Log in: begin a session"},
		{Method: "POST", Path: "/api/v1/session/passkey-request", Handler: rest.Gives(c.BeginPasskeyLogin),
			ReadOnly: true, OnLeader: true, Leaderless: true, Summary: "Begin a login with a passkey"},
		{Method: "POST", Path: "/api/v1/session/passkey", Status: 201, Leaderless: true,
			Handler: rest.JSON(accounts.WithCookies(c.Control, c.PasskeyLogin)), Summary: "Log in with a passkey"},
		{Method: "DELETE", Path: "/api/v1/session", Needs: access.ScopeRead, Handler: rest.Does(c.LogOut),
			Leaderless: true, Summary: "Log out: end the session"},
	}
}

func (a *accountAPI) ownRoutes() []route {
	c := a.access
	return []route{
		{Method: "GET", Path: "/api/v1/session", Needs: access.ScopeRead, Handler: rest.Gives(a.showSession),
			Summary: "Show the caller's name and role"},
		{Method: "GET", Path: "/api/v1/session/account", Needs: access.ScopeRead, Handler: rest.Gives(c.OwnAccount),
			Summary: "Show your account"},
		{Method: "PUT", Path: "/api/v1/session/password", Needs: access.ScopeRead,
			Handler: rest.JSON(accounts.WithCookies(c.Control, c.ChangePassword)), Summary: "Change your password"},
		{Method: "PUT", Path: "/api/v1/session/zone", Needs: access.ScopeRead, Handler: rest.JSON(a.setZone),
			Summary: "Set your time zone; an empty value selects the server's zone"},
		{Method: "POST", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Gives(c.NewApp),
			ReadOnly: true, Summary: "Create a secret for an authenticator app"},
		{Method: "PUT", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Takes(c.ConfirmApp),
			Summary: "Require the authenticator app's code at every login"},
		{Method: "DELETE", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Does(c.RemoveApp),
			Summary: "Stop requiring the authenticator app"},
		{Method: "POST", Path: "/api/v1/passkey-request", Needs: access.ScopeRead, Handler: rest.Gives(c.BeginPasskey),
			Summary: "Begin to create a passkey for your account"},
		{Method: "POST", Path: "/api/v1/passkeys", Needs: access.ScopeRead, Handler: rest.Takes(c.AddPasskey),
			Summary: "Add a passkey to your account"},
		{Method: "DELETE", Path: "/api/v1/passkeys/{number}", Needs: access.ScopeRead,
			Handler: rest.Does(c.RemovePasskey), Summary: "Remove one of your passkeys; the first has the number 0"},
	}
}

func (a *accountAPI) adminRoutes() []route {
	c := a.access
	return []route{
		{Method: "GET", Path: "/api/v1/accounts", Needs: access.ScopeWrite, Handler: rest.Gives(c.Accounts),
			Summary: "List the accounts"},
		{Method: "PUT", Path: "/api/v1/accounts/{name}", Needs: access.ScopeWrite, Handler: rest.JSON(a.setAccount),
			MayCreate: true, Summary: "Create an account, or change its role or password"},
		{Method: "DELETE", Path: "/api/v1/accounts/{name}", Needs: access.ScopeWrite,
			Handler: rest.Does(c.RemoveAccount), Summary: "Remove an account and end its sessions"},
		{Method: "POST", Path: "/api/v1/accounts/{name}/login-link", Needs: access.ScopeWrite,
			Handler: rest.Gives(c.NewLink), Status: 201, Summary: "Create a link that logs in once, without a password"},
		{Method: "GET", Path: "/api/v1/sessions", Needs: access.ScopeWrite, Handler: rest.Gives(c.Sessions),
			Summary: "List the active sessions"},
		{Method: "DELETE", Path: "/api/v1/sessions/{id}", Needs: access.ScopeWrite, Handler: rest.Does(c.EndSession),
			Summary: "End a session"},
		{Method: "GET", Path: "/api/v1/tokens", Needs: access.ScopeWrite, Handler: rest.Gives(c.Tokens),
			Summary: "List the API tokens"},
		{Method: "POST", Path: "/api/v1/tokens", Needs: access.ScopeWrite, Handler: rest.JSON(c.MakeToken),
			Status: 201, Summary: "Create an API token; it is shown once"},
		{Method: "DELETE", Path: "/api/v1/tokens/{id}", Needs: access.ScopeWrite, Handler: rest.Does(c.RevokeToken),
			Summary: "Revoke an API token"},
	}
}

// NeedsSetup reports whether the server needs a setup code, because there is no way to log in.
func (a *Admin) NeedsSetup(ctx context.Context) (bool, error) { return a.access.NeedsSetup(ctx) }

func (a *accountAPI) setUp(r *http.Request, in access.Setup) (any, error) {
	if in.Password == "" {
		return a.access.SetUpToken(r, in.Code)
	}
	admin := accounts.Setup{Code: in.Code, Name: access.AdminAccount, Password: in.Password}
	return accounts.WithCookies(a.access.Control, a.access.SetUp)(r, admin)
}

func (a *accountAPI) showSession(r *http.Request) (accounts.Session, error) {
	who := accounts.CallerOf(r.Context())
	session := who.Session
	session.Account, session.Scope = who.Name, who.Scope // a token has these alone
	if session.Zone != "" {
		return session, nil
	}
	server, chosen, err := a.zones.chosenZone(r.Context())
	session.Zone, session.DefaultZone = server.Zone, !chosen
	return session, err
}

func (a *accountAPI) setZone(r *http.Request, in Zone) (Zone, error) {
	if in.Zone = strings.TrimSpace(in.Zone); in.Zone != "" {
		location, err := zoneIn(in)
		if err != nil {
			return Zone{}, err
		}
		in.Zone = location.String()
	}
	if err := a.access.SetZone(r, in.Zone); err != nil || in.Zone != "" {
		return in, err
	}
	return a.zones.zone(r.Context())
}

func (a *accountAPI) setAccount(r *http.Request, in access.AccountChange) (accounts.Account, error) {
	after, made, err := a.access.SetAccount(r, accounts.AccountChange{Role: in.Role, Password: in.Password})
	if made {
		rest.Created(r)
	}
	return after, err
}
