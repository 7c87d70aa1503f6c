package admin

import (
	"net/http"
	"strconv"
	"strings"

	"muster/admin/access"
	"muster/internal/login"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// sessionAPI is logging in and out, and who is logged in.
type sessionAPI struct {
	access *access.Control
	zones  *zoneAPI
}

func (a *sessionAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/session", Needs: access.ScopeRead, Handler: rest.Gives(a.showSession),
			Summary: "Show who is asking"},
		{Method: "POST", Path: "/api/v1/session", Handler: rest.JSON(a.logIn), Status: 201, Leaderless: true,
			Summary: "Log in: begin a session"},
		{Method: "DELETE", Path: "/api/v1/session", Needs: access.ScopeRead, Handler: rest.Does(a.logOut),
			Leaderless: true, Summary: "Log out: end the session"},
		{Method: "PUT", Path: "/api/v1/session/password", Needs: access.ScopeRead, Handler: rest.JSON(a.changePassword),
			Summary: "Change one's own password"},
		{Method: "GET", Path: "/api/v1/session/account", Needs: access.ScopeRead, Handler: rest.Gives(a.showAccount),
			Summary: "Show one's own account"},
		{Method: "PUT", Path: "/api/v1/session/zone", Needs: access.ScopeRead, Handler: rest.JSON(a.setZone),
			Summary: "Set the time zone in which one sees times; an empty one is that of the server"},
		{Method: "POST", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Gives(a.newApp),
			ReadOnly: true, Summary: "Make a secret for an authenticator app"},
		{Method: "PUT", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Takes(a.confirmApp),
			Summary: "Ask for the app's codes at every login"},
		{Method: "DELETE", Path: "/api/v1/session/app", Needs: access.ScopeRead, Handler: rest.Does(a.removeApp),
			Summary: "Ask for the password alone again"},
		{Method: "POST", Path: "/api/v1/accounts/{name}/login-link", Needs: access.ScopeWrite,
			Handler: rest.Gives(a.newLink), Status: 201, Summary: "Make a link that logs in once, without a password"},
		{Method: "GET", Path: "/api/v1/sessions", Needs: access.ScopeWrite, Handler: rest.Gives(a.listSessions),
			Summary: "List who is logged in"},
		{Method: "DELETE", Path: "/api/v1/sessions/{id}", Needs: access.ScopeWrite, Handler: rest.Does(a.endSession),
			Summary: "End a session"},
	}
}

func (a *sessionAPI) showSession(r *http.Request) (access.Session, error) {
	who := access.CallerOf(r.Context())
	session := who.Session
	if session.ID == 0 {
		session = access.Session{Account: who.Name, Scope: who.Scope}
	}
	if session.Zone == "" {
		shown, err := a.zones.zone(r.Context())
		if err != nil {
			return access.Session{}, err
		}
		session.Zone = shown.Zone
	}
	return session, nil
}

func (a *sessionAPI) setZone(r *http.Request, in Zone) (Zone, error) {
	if in.Zone = strings.TrimSpace(in.Zone); in.Zone != "" {
		location, err := zoneIn(in)
		if err != nil {
			return Zone{}, err
		}
		in.Zone = location.String()
	}
	name, err := ownAccount(r)
	if err == nil {
		err = a.access.Accounts.SetZone(r.Context(), name, in.Zone)
	}
	if err == nil && in.Zone == "" {
		in, err = a.zones.zone(r.Context())
	}
	if err != nil {
		return Zone{}, err
	}
	return in, nil
}

func (a *sessionAPI) logIn(r *http.Request, in access.Login) (access.Session, error) {
	begun, err := a.access.LogIn(r.Context(), login.VisitorOf(r, access.BrowserCookie), in)
	if err != nil {
		return access.Session{}, err
	}
	return withCookies(r, &begun), nil
}

func (a *sessionAPI) newLink(r *http.Request) (access.LoginLink, error) {
	return a.access.NewLink(r.Context(), callerName(r), r.PathValue("name"))
}

// withCookies gives the browser the cookies of a new session, and returns the session.
func withCookies(r *http.Request, begun *access.Begun) access.Session {
	rest.SetCookies(r, begun.Cookies(r)...)
	return begun.Session
}

func (a *sessionAPI) logOut(r *http.Request) error {
	id := access.CallerOf(r.Context()).Session.ID
	if id == 0 {
		return web.Refuse(http.StatusConflict, "no-session", "a token has no session to end; revoke the token instead")
	}
	if err := a.access.Sessions.LogOut(r.Context(), id); err != nil {
		return err
	}
	rest.SetCookies(r, access.NoCookie(r))
	return nil
}

func (a *sessionAPI) changePassword(r *http.Request, in access.PasswordChange) (access.Session, error) {
	name, err := ownAccount(r)
	if err != nil {
		return access.Session{}, err
	}
	begun, err := a.access.ChangePassword(r.Context(), login.VisitorOf(r, access.BrowserCookie), name, in)
	if err != nil {
		return access.Session{}, err
	}
	return withCookies(r, &begun), nil
}

// ownAccount is the account that is logged in, a refusal for a token.
func ownAccount(r *http.Request) (string, error) {
	who := access.CallerOf(r.Context())
	if who.Session.ID == 0 {
		return "", web.Refuse(http.StatusConflict, "no-session", "a token has no password, app or time zone; accounts have, see PUT accounts")
	}
	return who.Name, nil
}

func (a *sessionAPI) showAccount(r *http.Request) (access.Account, error) {
	name, err := ownAccount(r)
	if err != nil {
		return access.Account{}, err
	}
	return a.access.Accounts.Own(r.Context(), name)
}

func (a *sessionAPI) newApp(r *http.Request) (login.App, error) {
	name, err := ownAccount(r)
	if err != nil {
		return login.App{}, err
	}
	return login.NewApp("muster", name)
}

func (a *sessionAPI) confirmApp(r *http.Request, in login.AppConfirmation) error {
	name, err := ownAccount(r)
	if err == nil {
		err = a.access.Accounts.ConfirmApp(r.Context(), name, in)
	}
	return err
}

func (a *sessionAPI) removeApp(r *http.Request) error {
	name, err := ownAccount(r)
	if err == nil {
		err = a.access.Accounts.RemoveApp(r.Context(), name)
	}
	return err
}

func (a *sessionAPI) listSessions(r *http.Request) (access.SessionList, error) {
	return a.access.Sessions.List(r.Context())
}

func (a *sessionAPI) endSession(r *http.Request) error {
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 32)
	if err != nil {
		return web.Refuse(http.StatusNotFound, "not-found", "no session %q: a session is named by its number, see the list of sessions", r.PathValue("id"))
	}
	return a.access.Sessions.End(r.Context(), callerName(r), uint32(id))
}
