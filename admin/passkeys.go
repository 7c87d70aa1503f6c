package admin

import (
	"net/http"
	"strconv"

	"muster/admin/access"
	"muster/internal/login"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// passkeyAPI is logging in with passkeys, and one's own.
type passkeyAPI struct{ access *access.Control }

func (a *passkeyAPI) routes() []route {
	return []route{
		{Method: "POST", Path: "/api/v1/session/passkey-request", Handler: rest.Gives(a.beginPasskeyLogin),
			ReadOnly: true, OnLeader: true, Leaderless: true, Summary: "Begin a login with a passkey"},
		{Method: "POST", Path: "/api/v1/session/passkey", Handler: rest.JSON(a.passkeyLogin), Status: 201,
			Leaderless: true, Summary: "Log in with a passkey"},
		{Method: "POST", Path: "/api/v1/passkey-request", Needs: access.ScopeRead, Handler: rest.Gives(a.beginPasskey),
			Summary: "Begin to make a passkey for one's own account"},
		{Method: "POST", Path: "/api/v1/passkeys", Needs: access.ScopeRead, Handler: rest.Takes(a.addPasskey),
			Summary: "Add a passkey to one's own account"},
		{Method: "DELETE", Path: "/api/v1/passkeys/{number}", Needs: access.ScopeRead,
			Handler: rest.Does(a.removePasskey), Summary: "Remove a passkey of one's own, by its number from 0"},
	}
}

func (a *passkeyAPI) beginPasskeyLogin(r *http.Request) (login.PasskeyRequest, error) {
	return a.access.BeginPasskeyLogin(r)
}

func (a *passkeyAPI) passkeyLogin(r *http.Request, in login.PasskeyAnswer) (access.Session, error) {
	begun, err := a.access.PasskeyLogin(r, in)
	if err != nil {
		return access.Session{}, err
	}
	return withCookies(r, &begun), nil
}

func (a *passkeyAPI) beginPasskey(r *http.Request) (login.PasskeyRequest, error) {
	name, err := ownAccount(r)
	if err != nil {
		return login.PasskeyRequest{}, err
	}
	return a.access.BeginPasskey(r, name)
}

func (a *passkeyAPI) addPasskey(r *http.Request, in login.PasskeyAnswer) error {
	name, err := ownAccount(r)
	if err == nil {
		err = a.access.AddPasskey(r, name, in)
	}
	return err
}

func (a *passkeyAPI) removePasskey(r *http.Request) error {
	number, err := strconv.Atoi(r.PathValue("number"))
	if err != nil {
		return web.Refuse(http.StatusNotFound, "not-found", "no passkey %q: a passkey is named by its number from 0, as they stand in your account", r.PathValue("number"))
	}
	name, err := ownAccount(r)
	if err == nil {
		err = a.access.Accounts.RemovePasskey(r.Context(), name, number)
	}
	return err
}
