package portal

import (
	"net/http"
	"strings"

	"muster/activation/access"
	"muster/internal/accounts/forms"
	"muster/internal/web/pages"
)

// pageRequest is a request of a browser, and what is answered.
type pageRequest struct {
	pages.Request
	api pages.API
}

// enter finds out who asks.
func (x *pageRequest) enter(open bool) error {
	if open {
		return nil
	}
	var who access.Session
	if err := x.api.Get("session", &who); err != nil {
		return err
	}
	x.Who = pages.Visitor{Account: who.Account, Role: string(who.Role), Session: uint32(who.ID)}
	x.Admin = who.Role.Holds(access.Issuer)
	return nil
}

// submit makes the change of a form and goes to a page; refused, it shows the form again.
func (x *pageRequest) submit(name string, show handler, change func() error) error {
	return x.Submit(name, func() error { return show(x) }, change)
}

// forms is the request for the forms that both portals have.
func (x *pageRequest) forms() *forms.Request {
	return &forms.Request{
		Request: &x.Request, API: &x.api,
		Login:    func(next string) error { return x.Show("login", "Log in", struct{ Next string }{next}) },
		Security: func(app forms.AppSetup) error { return x.security(&securityPage{AppSetup: app}) },
		Accounts: func() error { return x.security(&securityPage{}) }, AccountsPath: "security",
	}
}

var securityRoutes = map[string]handler{"POST /security/tokens": makeToken}

// securityPage is one's own account and, for owners, all accounts, sessions and tokens.
type securityPage struct {
	forms.AppSetup
	access.AccountList
	access.SessionList
	access.TokenList
	Own  access.Account
	Made *access.Token // just now: its secret is shown once
}

func showSecurity(x *pageRequest) error { return x.security(&securityPage{}) }

func (x *pageRequest) security(data *securityPage) error {
	parts := map[string]any{"session/account": &data.Own}
	if access.Role(x.Who.Role).Holds(access.Owner) {
		parts["accounts"], parts["sessions"], parts["tokens"] = &data.AccountList, &data.SessionList, &data.TokenList
	}
	for path, into := range parts {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	return x.Show("security", "Security", data)
}

func makeToken(x *pageRequest) error {
	return x.submit("token", showSecurity, func() error {
		form := x.R.PostForm
		in := access.NewToken{
			Name: form.Get("name"), Role: access.Role(form.Get("role")),
			ExpiresIn: strings.TrimSpace(form.Get("expires")),
		}
		made := new(access.Token)
		if err := x.api.Change(http.MethodPost, "tokens", in, made); err != nil {
			return err
		}
		return x.security(&securityPage{Made: made})
	})
}
