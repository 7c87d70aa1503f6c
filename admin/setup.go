package admin

import (
	"context"
	"net/http"

	"muster/admin/access"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// setupAPI is the first visit.
type setupAPI struct{ code *access.SetupCode }

func (a *setupAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/setup", Handler: rest.Gives(a.showSetup),
			Summary: "Whether the setup code was used"},
		{Method: "POST", Path: "/api/v1/setup", Handler: rest.JSON(a.exchangeCode).Giving(eitherSetup), Status: 201,
			Summary: "Exchange the setup code for the admin's password and a session, or a first token"},
	}
}

// NeedsSetup reports whether the server needs a setup code, because there is no way to log in.
func (a *Admin) NeedsSetup(ctx context.Context) (bool, error) { return a.access.Setup.Needed(ctx) }

func (a *setupAPI) showSetup(_ *http.Request) (access.SetupState, error) {
	return a.code.State(), nil
}

func (a *setupAPI) exchangeCode(r *http.Request, in access.Setup) (any, error) {
	token, begun, err := a.code.Exchange(r.Context(), web.SourceOf(r), in)
	if err != nil {
		return nil, err
	}
	if begun != nil {
		return withCookies(r, begun), nil
	}
	return token, nil
}
