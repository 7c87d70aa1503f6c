package api

import (
	"net/http"

	"muster/activation/access"
	"muster/internal/accounts"
	"muster/internal/web/rest"
)

// enterRoutes are the first visit, logging in and out, and one's own account.
func (s *Server) enterRoutes() []route {
	c := s.access
	return []route{
		{Method: "GET", Path: "/api/v1/setup", Handler: rest.Gives(c.SetupState),
			Summary: "Show whether the setup code was used"},
		{Method: "POST", Path: "/api/v1/setup", Handler: beginsSession(c, c.SetUp), Status: 201,
			Summary: "Exchange the setup code for the first owner, and log in"},
		{Method: "GET", Path: "/api/v1/session", Needs: access.Auditor, Handler: rest.Gives(showSession),
			Summary: "Show the caller's name and role"},
		{Method: "GET", Path: "/api/v1/session/account", Needs: access.Auditor,
			Handler: givesAs(c.OwnAccount, access.AccountOf), Summary: "Show your account"},
		{Method: "POST", Path: "/api/v1/session", Handler: beginsSession(c, c.LogIn), Status: 201,
			Summary: "Log in: begin a session"},
		{Method: "DELETE", Path: "/api/v1/session", Needs: access.Auditor, Handler: rest.Does(c.LogOut),
			Summary: "Log out: end the session"},
		{Method: "PUT", Path: "/api/v1/session/password", Needs: access.Auditor,
			Handler: beginsSession(c, c.ChangePassword), Summary: "Change your password"},
		{Method: "POST", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Gives(c.NewApp),
			Summary: "Create a secret for an authenticator app"},
		{Method: "PUT", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Takes(c.ConfirmApp),
			Summary: "Require the authenticator app's code at every login"},
		{Method: "DELETE", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Does(c.RemoveApp),
			Summary: "Stop requiring the authenticator app"},
		{Method: "POST", Path: "/api/v1/session/passkey-request", Handler: rest.Gives(c.BeginPasskeyLogin),
			Summary: "Begin a login with a passkey"},
		{Method: "POST", Path: "/api/v1/session/passkey", Handler: beginsSession(c, c.PasskeyLogin), Status: 201,
			Summary: "Log in with a passkey"},
		{Method: "POST", Path: "/api/v1/passkey-request", Needs: access.Auditor, Handler: rest.Gives(c.BeginPasskey),
			Summary: "Begin to create a passkey for your account"},
		{Method: "POST", Path: "/api/v1/passkeys", Needs: access.Auditor, Handler: rest.Takes(c.AddPasskey),
			Summary: "Add a passkey to your account"},
		{Method: "DELETE", Path: "/api/v1/passkeys/{number}", Needs: access.Auditor,
			Handler: rest.Does(c.RemovePasskey), Summary: "Remove one of your passkeys; the first has the number 0"},
	}
}

// accountRoutes are all accounts, sessions and tokens, for owners.
func (s *Server) accountRoutes() []route {
	c := s.access
	return []route{
		{Method: "GET", Path: "/api/v1/accounts", Needs: access.Owner, Handler: givesAs(c.Accounts, access.AccountsOf),
			Summary: "List the staff's accounts"},
		{Method: "PUT", Path: "/api/v1/accounts/{name}", Needs: access.Owner, Handler: rest.JSON(s.setAccount),
			Summary: "Create or change an account; its sessions end"},
		{Method: "DELETE", Path: "/api/v1/accounts/{name}", Needs: access.Owner, Handler: rest.Does(c.RemoveAccount),
			Summary: "Remove an account; its sessions end"},
		{Method: "POST", Path: "/api/v1/accounts/{name}/login-link", Needs: access.Owner, Handler: rest.Gives(c.NewLink),
			Status: 201, Summary: "Create a link that logs in once, without a password"},
		{Method: "GET", Path: "/api/v1/sessions", Needs: access.Owner, Handler: givesAs(c.Sessions, access.SessionsOf),
			Summary: "List the active sessions"},
		{Method: "DELETE", Path: "/api/v1/sessions/{id}", Needs: access.Owner, Handler: rest.Does(c.EndSession),
			Summary: "End a session"},
		{Method: "GET", Path: "/api/v1/tokens", Needs: access.Owner, Handler: givesAs(c.Tokens, access.TokensOf),
			Summary: "List the API tokens"},
		{Method: "POST", Path: "/api/v1/tokens", Needs: access.Owner, Handler: rest.JSON(s.makeToken), Status: 201,
			Summary: "Create an API token; it is shown once"},
		{Method: "DELETE", Path: "/api/v1/tokens/{id}", Needs: access.Owner, Handler: rest.Does(c.RevokeToken),
			Summary: "Revoke an API token"},
	}
}

// givesAs is [rest.Gives] for an answer that this API shows as a type of its own.
func givesAs[Shared, Own any](f func(*http.Request) (Shared, error), convert func(Shared) Own) rest.Handler {
	return rest.Gives(func(r *http.Request) (Own, error) {
		out, err := f(r)
		return convert(out), err
	})
}

// beginsSession is a handler that answers with a new session and its cookies.
func beginsSession[In any](c *accounts.Control, f func(*http.Request, In) (accounts.NewSession, error)) rest.Handler {
	return rest.JSON(func(r *http.Request, in In) (access.Session, error) {
		session, err := accounts.WithCookies(c, f)(r, in)
		return access.SessionOf(session), err
	})
}

func showSession(r *http.Request) (access.Session, error) {
	who := accounts.CallerOf(r.Context())
	return access.Session{ID: int64(who.Session.ID), Account: who.Name, Role: access.Role(who.Scope)}, nil
}

func (s *Server) setAccount(r *http.Request, in accounts.AccountChange) (access.Account, error) {
	after, _, err := s.access.SetAccount(r, in)
	return access.AccountOf(after), err
}

func (s *Server) makeToken(r *http.Request, in access.NewToken) (access.Token, error) {
	asked := accounts.NewToken{Name: in.Name, Scope: accounts.Scope(in.Role), ExpiresIn: in.ExpiresIn}
	made, err := s.access.MakeToken(r, asked)
	return access.TokenOf(made), err
}
