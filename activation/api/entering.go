package api

import (
	"net/http"
	"strconv"

	"muster/activation/access"
	"muster/internal/login"
	"muster/internal/web"
	"muster/internal/web/rest"
)

func (s *Server) enterRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/setup", Handler: rest.Gives(s.showSetup),
			Summary: "Whether the setup code was used"},
		{Method: "POST", Path: "/api/v1/setup", Handler: rest.JSON(s.setUp), Status: 201,
			Summary: "Exchange the setup code for the first owner, and log in"},
		{Method: "GET", Path: "/api/v1/session", Needs: access.Auditor, Handler: rest.Gives(s.showSession),
			Summary: "Show who is asking"},
		{Method: "GET", Path: "/api/v1/session/account", Needs: access.Auditor, Handler: rest.Gives(s.showOwnAccount),
			Summary: "Show one's own account"},
		{Method: "POST", Path: "/api/v1/session", Handler: rest.JSON(s.logIn), Status: 201,
			Summary: "Log in: begin a session"},
		{Method: "DELETE", Path: "/api/v1/session", Needs: access.Auditor, Handler: rest.Does(s.logOut),
			Summary: "Log out: end the session"},
		{Method: "PUT", Path: "/api/v1/session/password", Needs: access.Auditor, Handler: rest.JSON(s.changePassword),
			Summary: "Change one's own password"},
		{Method: "POST", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Gives(s.newApp),
			Summary: "Make a secret for an authenticator app"},
		{Method: "PUT", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Takes(s.confirmApp),
			Summary: "Ask for the app's codes at every login"},
		{Method: "DELETE", Path: "/api/v1/session/app", Needs: access.Auditor, Handler: rest.Does(s.removeApp),
			Summary: "Ask for the password alone again"},
		{Method: "POST", Path: "/api/v1/session/passkey-request", Handler: rest.Gives(s.beginPasskeyLogin),
			Summary: "Begin a login with a passkey"},
		{Method: "POST", Path: "/api/v1/session/passkey", Handler: rest.JSON(s.passkeyLogin), Status: 201,
			Summary: "Log in with a passkey"},
		{Method: "POST", Path: "/api/v1/passkey-request", Needs: access.Auditor, Handler: rest.Gives(s.beginPasskey),
			Summary: "Begin to make a passkey for one's own account"},
		{Method: "POST", Path: "/api/v1/passkeys", Needs: access.Auditor, Handler: rest.Takes(s.addPasskey),
			Summary: "Add a passkey to one's own account"},
		{Method: "DELETE", Path: "/api/v1/passkeys/{number}", Needs: access.Auditor,
			Handler: rest.Does(s.removePasskey), Summary: "Remove a passkey of one's own, by its number from 0"},
	}
}

func (s *Server) showSetup(_ *http.Request) (access.SetupState, error) {
	return s.access.SetupState(), nil
}

// withCookies gives the browser the cookies of a new session, and returns the session.
func withCookies(r *http.Request, begun access.Begun, err error) (access.Session, error) {
	if err == nil {
		rest.SetCookies(r, begun.Cookies(r)...)
	}
	return begun.Session, err
}

func (s *Server) setUp(r *http.Request, in access.Setup) (access.Session, error) {
	begun, err := s.access.SetUp(r.Context(), web.SourceOf(r), in)
	return withCookies(r, begun, err)
}

func (s *Server) showSession(r *http.Request) (access.Session, error) {
	who := access.CallerOf(r.Context())
	if who.Session == 0 {
		return access.Session{Account: who.Name, Role: who.Role}, nil
	}
	return access.Session{ID: who.Session, Account: who.Name, Role: who.Role}, nil
}

func (s *Server) showOwnAccount(r *http.Request) (access.Account, error) {
	return s.access.Own(r.Context())
}

func (s *Server) logIn(r *http.Request, in access.Login) (access.Session, error) {
	begun, err := s.access.LogIn(r.Context(), login.VisitorOf(r, access.BrowserCookie), in)
	return withCookies(r, begun, err)
}

func (s *Server) logOut(r *http.Request) error {
	who := access.CallerOf(r.Context())
	if who.Session == 0 {
		return conflict("a token has no session; revoke it instead")
	}
	if err := s.access.EndSession(r.Context(), who.Who(), who.Session, true); err != nil {
		return err
	}
	rest.SetCookies(r, access.NoCookie(r))
	return nil
}

func (s *Server) changePassword(r *http.Request, in access.PasswordChange) (access.Session, error) {
	who := access.CallerOf(r.Context())
	if who.Session == 0 {
		return access.Session{}, conflict("a token has no password; \"muster-vendor account set\" sets one of an account")
	}
	begun, err := s.access.ChangePassword(r.Context(), login.VisitorOf(r, access.BrowserCookie), in)
	return withCookies(r, begun, err)
}

func (s *Server) newApp(r *http.Request) (login.App, error) {
	return s.access.NewApp(r.Context())
}

func (s *Server) confirmApp(r *http.Request, in login.AppConfirmation) error {
	return s.access.ConfirmApp(r.Context(), in)
}

func (s *Server) removeApp(r *http.Request) error {
	return s.access.RemoveApp(r.Context())
}

func (s *Server) beginPasskeyLogin(r *http.Request) (login.PasskeyRequest, error) {
	return s.access.BeginPasskeyLogin(r)
}

func (s *Server) beginPasskey(r *http.Request) (login.PasskeyRequest, error) {
	return s.access.BeginPasskey(r)
}

func (s *Server) passkeyLogin(r *http.Request, in login.PasskeyAnswer) (access.Session, error) {
	begun, err := s.access.PasskeyLogin(r, in)
	return withCookies(r, begun, err)
}

func (s *Server) addPasskey(r *http.Request, in login.PasskeyAnswer) error {
	return s.access.AddPasskey(r, in)
}

func (s *Server) removePasskey(r *http.Request) error {
	number, err := strconv.Atoi(r.PathValue("number"))
	if err != nil {
		return notFound("a passkey's number counts from 0")
	}
	return s.access.RemovePasskey(r.Context(), number)
}
