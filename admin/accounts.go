package admin

import (
	"net/http"

	"muster/admin/access"
	"muster/internal/web/rest"
)

// accountAPI is who may log in.
type accountAPI struct {
	accounts *access.Accounts
	setup    *access.SetupCode
}

func (a *accountAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/accounts", Needs: access.ScopeWrite, Handler: rest.Gives(a.listAccounts),
			Summary: "List who may log in"},
		{Method: "PUT", Path: "/api/v1/accounts/{name}", Needs: access.ScopeWrite, Handler: rest.JSON(a.setAccount),
			MayCreate: true, Summary: "Make an account, or give it a new role or password"},
		{Method: "DELETE", Path: "/api/v1/accounts/{name}", Needs: access.ScopeWrite,
			Handler: rest.Does(a.deleteAccount), Summary: "Remove an account and end its sessions"},
	}
}

func (a *accountAPI) listAccounts(r *http.Request) (access.AccountList, error) {
	return a.accounts.List(r.Context())
}

func (a *accountAPI) setAccount(r *http.Request, in access.AccountChange) (access.Account, error) {
	after, made, err := a.accounts.Set(r.Context(), callerName(r), r.PathValue("name"), in)
	if err != nil {
		return access.Account{}, err
	}
	if made {
		rest.Created(r)
	}
	if err := a.setup.Spend(); err != nil { // somebody can log in now
		return access.Account{}, err
	}
	return after, nil
}

func (a *accountAPI) deleteAccount(r *http.Request) error {
	return a.accounts.Remove(r.Context(), callerName(r), r.PathValue("name"))
}
