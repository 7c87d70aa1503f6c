package portal

import (
	"net/http"
	"strings"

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
		{pattern: "POST /security/vendor-keys", handle: addVendorKey},
		{pattern: "POST /security/vendor-keys/{id}/remove", handle: removeVendorKey},
		{pattern: "POST /security/ticket-keys", handle: rotateTickets},
		{pattern: "POST /security/sign-on", handle: setSignOn},
		{pattern: "POST /security/sign-on/remove", handle: removeSignOn},
	}
}

// securityPage shows accounts, sessions, tokens, sign-on and vendor keys. A viewer sees only the
// vendor keys and their own account.
type securityPage struct {
	forms.AppSetup
	accounts.AccountList
	accounts.SessionList
	accounts.TokenList
	admin.VendorKeyList
	SignOn admin.SignOn // without an issuer: there is none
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
	parts := map[string]any{"vendor-keys": &data.VendorKeyList, "session/account": &data.Own}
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

func addVendorKey(x *pageRequest) error {
	return x.submit("vendor-key", showSecurity, func() error {
		var added admin.AddedVendorKey
		m := pages.Message{Method: http.MethodPost, Path: "vendor-keys", ContentType: "text/plain", Body: []byte(strings.ReplaceAll(x.R.PostForm.Get("key"), "\r\n", "\n"))}
		if _, err := x.api.Send(m, &added); err != nil {
			return err
		}
		if !added.Added {
			return x.Done("security", "The key "+added.ID+" of "+added.Vendor+" was trusted already.")
		}
		return x.Done("security", "The key "+added.ID+" of "+added.Vendor+" is trusted. License files signed with it can be imported.")
	})
}

func removeVendorKey(x *pageRequest) error {
	return x.submit("vendor-key", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("vendor-keys", x.R.PathValue("id"))+"?suspend=true", nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The vendor key is not trusted any more. License files that it signed are suspended.")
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
