package portal

import (
	"net/http"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/accounts/forms"
	"muster/internal/web/pages"
)

func (p *Portal) securityRoutes() []route {
	return []route{
		{pattern: "POST /security/zone", handle: setZone},
		{pattern: "POST /statistics/zone", handle: setZone}, // its address until 0.3.0-pre
		{pattern: "POST /security/tokens", handle: makeToken},
		{pattern: "POST /security/portal", handle: openPortal},
		{pattern: "POST /security/portal/close", handle: closePortal},
		{pattern: "POST /security/ticket-keys", handle: rotateTickets},
		{pattern: "POST /security/sign-on", handle: setSignOn},
		{pattern: "POST /security/sign-on/remove", handle: removeSignOn},
	}
}

// securityPage shows accounts, sessions, tokens and sign-on. A viewer sees only their own account.
type securityPage struct {
	forms.AppSetup
	accounts.AccountList
	accounts.SessionList
	accounts.TokenList
	SignOn admin.SignOn // without an issuer: there is none
	Remote admin.RemoteAccess
	Own    accounts.Account
	Made   *accounts.Token // just now: its secret is shown once
}

func showSecurity(x *pageRequest) error { return x.showSecurity(forms.AppSetup{}) }

func (x *pageRequest) showSecurity(app forms.AppSetup) error {
	data, err := x.security()
	if err != nil {
		return err
	}
	data.AppSetup = app
	return x.Show("security", "Security", data)
}

func (x *pageRequest) security() (*securityPage, error) {
	data := &securityPage{}
	parts := map[string]any{"session/account": &data.Own, "server/portal": &data.Remote}
	if x.Admin {
		parts["accounts"], parts["sessions"], parts["tokens"] = &data.AccountList, &data.SessionList, &data.TokenList
		if err := x.api.Get("sign-on", &data.SignOn); err != nil && pages.ProblemIn(err) == nil {
			return nil, err
		}
	}
	for path, into := range parts {
		if err := x.api.Get(path, into); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// makeToken shows the token on the page that answers: no other place may hold it.
func makeToken(x *pageRequest) error {
	return x.submit("token", showSecurity, func() error {
		form := x.R.PostForm
		in := accounts.NewToken{
			Name: form.Get("name"), Scope: access.Scope(form.Get("scope")), ExpiresIn: form.Get("expires"),
		}
		var made accounts.Token
		if err := x.api.Change(http.MethodPost, "tokens", in, &made); err != nil {
			return err
		}
		data, err := x.security()
		if err != nil {
			return err
		}
		data.Made = &made
		return x.ShowStatus(http.StatusCreated, "security", "Security", data)
	})
}

func openPortal(x *pageRequest) error {
	return x.submit("portal", showSecurity, func() error {
		in := admin.RemoteSetting{Name: x.R.PostForm.Get("name"), Listen: x.R.PostForm.Get("listen")}
		var opened admin.RemoteAccess
		if err := x.api.Change(http.MethodPut, "server/portal", in, &opened); err != nil {
			return err
		}
		return x.Done("security#portal", "Other computers reach the portal at "+opened.URL+".")
	})
}

func closePortal(x *pageRequest) error {
	return x.submit("portal", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, "server/portal", nil, nil); err != nil {
			return err
		}
		return x.Done("security#portal", "The portal is only at its admin address now.")
	})
}

func rotateTickets(x *pageRequest) error {
	return x.submit("tickets", showSecurity, func() error {
		in := admin.TicketRotation{EndSessions: x.R.PostForm.Get("end") == "yes"}
		if err := x.api.Change(http.MethodPost, "server/ticket-keys", in, nil); err != nil {
			return err
		}
		if in.EndSessions {
			return x.Done("security", "There is a new ticket key, and all sessions of devices have ended: they make new handshakes.")
		}
		return x.Done("security", "There is a new ticket key.")
	})
}
