package api

import (
	"net/http"
	"strconv"

	"muster/activation/access"
	"muster/internal/web/rest"
)

func (s *Server) accountRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/accounts", Needs: access.Owner, Handler: rest.Gives(s.listAccounts),
			Summary: "List the staff's accounts"},
		{Method: "PUT", Path: "/api/v1/accounts/{name}", Needs: access.Owner, Handler: rest.JSON(s.setAccount),
			Summary: "Make or change an account; its sessions end"},
		{Method: "DELETE", Path: "/api/v1/accounts/{name}", Needs: access.Owner, Handler: rest.Does(s.removeAccount),
			Summary: "Remove an account; its sessions end"},
		{Method: "GET", Path: "/api/v1/sessions", Needs: access.Owner, Handler: rest.Gives(s.listSessions),
			Summary: "List who is logged in"},
		{Method: "DELETE", Path: "/api/v1/sessions/{id}", Needs: access.Owner, Handler: rest.Does(s.endSession),
			Summary: "End a session"},
		{Method: "GET", Path: "/api/v1/tokens", Needs: access.Owner, Handler: rest.Gives(s.listTokens),
			Summary: "List the API tokens"},
		{Method: "POST", Path: "/api/v1/tokens", Needs: access.Owner, Handler: rest.JSON(s.makeToken), Status: 201,
			Summary: "Make an API token; it is shown once"},
		{Method: "DELETE", Path: "/api/v1/tokens/{id}", Needs: access.Owner, Handler: rest.Does(s.revokeToken),
			Summary: "Revoke an API token"},
	}
}

func (s *Server) listAccounts(r *http.Request) (access.AccountList, error) {
	return s.access.Accounts(r.Context())
}

func (s *Server) setAccount(r *http.Request, in access.AccountChange) (access.Account, error) {
	who := access.CallerOf(r.Context())
	after, _, err := s.access.SetAccount(r.Context(), who.Who(), r.PathValue("name"), in)
	return after, err
}

func (s *Server) removeAccount(r *http.Request) error {
	who := access.CallerOf(r.Context())
	return s.access.RemoveAccount(r.Context(), who.Who(), r.PathValue("name"))
}

func (s *Server) listSessions(r *http.Request) (access.SessionList, error) {
	return s.access.Sessions(r.Context())
}

// idOf is the number in a path; 0, which nothing has, for what is none.
func idOf(r *http.Request) int64 {
	id, _ := strconv.ParseInt(r.PathValue("id"), 10, 64)
	return id
}

func (s *Server) endSession(r *http.Request) error {
	who := access.CallerOf(r.Context())
	return s.access.EndSession(r.Context(), who.Who(), idOf(r), false)
}

func (s *Server) listTokens(r *http.Request) (access.TokenList, error) {
	return s.access.Tokens(r.Context())
}

func (s *Server) makeToken(r *http.Request, in access.NewToken) (access.Token, error) {
	who := access.CallerOf(r.Context())
	return s.access.MakeToken(r.Context(), who.Who(), in)
}

func (s *Server) revokeToken(r *http.Request) error {
	who := access.CallerOf(r.Context())
	return s.access.RevokeToken(r.Context(), who.Who(), idOf(r))
}
