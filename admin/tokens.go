package admin

import (
	"net/http"
	"strconv"

	"muster/admin/access"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// tokenAPI is the tokens of the API.
type tokenAPI struct{ tokens *access.Tokens }

func (a *tokenAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/tokens", Needs: access.ScopeWrite, Handler: rest.Gives(a.listTokens),
			Summary: "List the API tokens"},
		{Method: "POST", Path: "/api/v1/tokens", Needs: access.ScopeWrite, Handler: rest.JSON(a.createToken),
			Status: 201, Summary: "Make an API token; it is shown once"},
		{Method: "DELETE", Path: "/api/v1/tokens/{id}", Needs: access.ScopeWrite, Handler: rest.Does(a.deleteToken),
			Summary: "Revoke an API token"},
	}
}

func (a *tokenAPI) listTokens(r *http.Request) (access.TokenList, error) {
	return a.tokens.List(r.Context())
}

func (a *tokenAPI) createToken(r *http.Request, in access.NewToken) (*access.Token, error) {
	return a.tokens.Make(r.Context(), callerName(r), in)
}

func (a *tokenAPI) deleteToken(r *http.Request) error {
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 32)
	if err != nil {
		return web.Refuse(http.StatusNotFound, "not-found", "no token %q: a token is named by its number, see the list of tokens", r.PathValue("id"))
	}
	return a.tokens.Revoke(r.Context(), callerName(r), uint32(id))
}
