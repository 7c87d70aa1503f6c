package portal

import (
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"

	"muster/admin"
	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

func (p *Portal) securityRoutes() []route {
	return []route{
		{pattern: "GET /security", handle: showSecurity},
		{pattern: "POST /security/password", handle: changePassword},
		{pattern: "POST /security/app", handle: newApp},
		{pattern: "POST /security/app/confirm", handle: confirmApp},
		{pattern: "POST /security/app/remove", handle: removeApp},
		{pattern: "POST /security/passkeys/{number}/remove", handle: removePasskey},
		{pattern: "POST /security/zone", handle: setZone},
		{pattern: "POST /statistics/zone", handle: setZone}, // its address until 0.3.0-pre
		{pattern: "POST /security/accounts", handle: addAccount},
		{pattern: "POST /security/accounts/{name}", handle: setAccount},
		{pattern: "POST /security/accounts/{name}/remove", handle: removeAccount},
		{pattern: "POST /security/sessions/{id}/end", handle: endSession},
		{pattern: "POST /security/tokens", handle: makeToken},
		{pattern: "POST /security/tokens/{id}/revoke", handle: revokeToken},
		{pattern: "POST /security/vendor-keys", handle: addVendorKey},
		{pattern: "POST /security/vendor-keys/{id}/remove", handle: removeVendorKey},
		{pattern: "POST /security/ticket-keys", handle: rotateTickets},
		{pattern: "POST /security/sign-on", handle: setSignOn},
		{pattern: "POST /security/sign-on/remove", handle: removeSignOn},
	}
}

// securityPage is who and what may come in. A viewer sees the vendor keys and the
// own password alone.
type securityPage struct {
	Accounts   []accounts.Account
	Sessions   []accounts.Session
	Tokens     []accounts.Token
	VendorKeys []admin.VendorKey
	SignOn     admin.SignOn    // without an issuer: there is none
	Made       *accounts.Token // the token that was just made: its secret is shown once
	Own        accounts.Account
	App        *accounts.App // that is being set up
	Picture    template.URL  // of it, to scan
}

func showSecurity(x *pageRequest) error {
	data, err := x.security()
	if err != nil {
		return err
	}
	return x.Show("security", "Security", data)
}

func (x *pageRequest) security() (*securityPage, error) {
	var keys admin.VendorKeyList
	if err := x.api.Get("vendor-keys", &keys); err != nil {
		return nil, err
	}
	data := &securityPage{VendorKeys: keys.VendorKeys}
	if err := x.api.Get("session/account", &data.Own); err != nil {
		return nil, err
	}
	if !x.Admin {
		return data, nil
	}
	var people accounts.AccountList
	var sessions accounts.SessionList
	var tokens accounts.TokenList
	for path, out := range map[string]any{"accounts": &people, "sessions": &sessions, "tokens": &tokens} {
		if err := x.api.Get(path, out); err != nil {
			return nil, err
		}
	}
	if err := x.api.Get("sign-on", &data.SignOn); err != nil && pages.ProblemIn(err) == nil {
		return nil, err
	}
	data.Accounts, data.Sessions, data.Tokens = people.Accounts, sessions.Sessions, tokens.Tokens
	return data, nil
}

func changePassword(x *pageRequest) error {
	return x.submit("own", showSecurity, func() error {
		form := x.R.PostForm
		if err := pages.Repeated(form.Get("new"), form.Get("again"), "again"); err != nil {
			return err
		}
		in := accounts.PasswordChange{Old: form.Get("old"), New: form.Get("new")}
		if err := x.api.Change(http.MethodPut, "session/password", in, nil); err != nil {
			return err
		}
		return x.Done("security", "Your password is changed. Your other sessions have ended.")
	})
}

func newApp(x *pageRequest) error {
	var app accounts.App
	if err := x.api.Change(http.MethodPost, "session/app", nil, &app); err != nil {
		return err
	}
	return x.showApp(&app)
}

// showApp shows what the authenticator app is set up with.
func (x *pageRequest) showApp(app *accounts.App) error {
	data, err := x.security()
	if err != nil {
		return err
	}
	data.App = app
	if data.Picture, err = pages.QR(app.URL); err != nil {
		return err
	}
	return x.Show("security", "Security", data)
}

func confirmApp(x *pageRequest) error {
	again := func(x *pageRequest) error {
		return x.showApp(&accounts.App{Secret: x.R.PostForm.Get("secret"), URL: x.R.PostForm.Get("url")})
	}
	return x.submit("app", again, func() error {
		in := accounts.AppConfirmation{Secret: x.R.PostForm.Get("secret"), Code: strings.ReplaceAll(x.R.PostForm.Get("code"), " ", "")}
		if err := x.api.Change(http.MethodPut, "session/app", in, nil); err != nil {
			return err
		}
		return x.Done("security", "Your authenticator app is asked for at every login.")
	})
}

func removeApp(x *pageRequest) error {
	return x.submit("own", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, "session/app", nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The authenticator app is not asked for any more.")
	})
}

func removePasskey(x *pageRequest) error {
	return x.submit("own", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("passkeys", x.R.PathValue("number")), nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The passkey is removed.")
	})
}

func addAccount(x *pageRequest) error {
	return x.submit("account", showSecurity, func() error {
		form := x.R.PostForm
		name := strings.TrimSpace(form.Get("name"))
		if name == "" {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "name", "Give the account a name.")
		}
		var known accounts.AccountList
		if err := x.api.Get("accounts", &known); err != nil {
			return err
		}
		if slices.ContainsFunc(known.Accounts, func(a accounts.Account) bool { return a.Name == name }) { // its password would be another one
			return pages.Problem(http.StatusConflict, "conflict", "name", fmt.Sprintf("The account %s is there already. Change it in the list.", name))
		}
		return x.putAccount(name, access.AccountChange{Role: accounts.Role(form.Get("role")), Password: form.Get("password")}, "The account "+name+" is set.")
	})
}

func setAccount(x *pageRequest) error {
	name := x.R.PathValue("name")
	return x.submit("account-"+name, showSecurity, func() error {
		form := x.R.PostForm
		return x.putAccount(name, access.AccountChange{Role: accounts.Role(form.Get("role")), Password: form.Get("password")},
			"The account "+name+" is changed. Its sessions have ended.")
	})
}

func (x *pageRequest) putAccount(name string, in access.AccountChange, notice string) error {
	if err := x.api.Change(http.MethodPut, pages.At("accounts", name), in, nil); err != nil {
		return err
	}
	return x.Done("security", notice)
}

func removeAccount(x *pageRequest) error {
	name := x.R.PathValue("name")
	return x.submit("account-"+name, showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("accounts", name), nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The account "+name+" is removed.")
	})
}

func endSession(x *pageRequest) error {
	return x.submit("session", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("sessions", x.R.PathValue("id")), nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The session has ended.")
	})
}

// makeToken shows the token on the page that answers: no other place may hold it.
func makeToken(x *pageRequest) error {
	return x.submit("token", showSecurity, func() error {
		form := x.R.PostForm
		in := accounts.NewToken{Name: form.Get("name"), Scope: access.Scope(form.Get("scope")), ExpiresIn: form.Get("expires")}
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

func revokeToken(x *pageRequest) error {
	return x.submit("tokens", showSecurity, func() error {
		if err := x.api.Change(http.MethodDelete, pages.At("tokens", x.R.PathValue("id")), nil, nil); err != nil {
			return err
		}
		return x.Done("security", "The token is revoked.")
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
