package portal

import (
	"html/template"
	"net/http"
	"slices"
	"strings"

	"muster/activation/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

var securityRoutes = map[string]handler{
	"GET /security": showSecurity, "POST /security/password": changePassword, "POST /security/app": newApp, "POST /security/app/confirm": confirmApp, "POST /security/app/remove": removeApp,
	"POST /security/passkeys/{number}/remove": removePasskey, "POST /security/accounts": setAccount, "POST /security/accounts/{name}": setAccount, "POST /security/accounts/{name}/remove": removeAccount,
	"POST /security/sessions/{id}/end": endSession, "POST /security/tokens": makeToken, "POST /security/tokens/{id}/revoke": revokeToken,
}

type securityPage struct {
	access.AccountList
	access.SessionList
	access.TokenList
	Own     access.Account
	Made    *access.Token
	App     *accounts.App
	Picture template.URL // of the app's address, as a QR code
}

func showSecurity(x *pageRequest) error { return x.security(&securityPage{}) }

func (x *pageRequest) security(data *securityPage) error {
	if err := x.api.Get("session/account", &data.Own); err != nil {
		return err
	}
	if access.Role(x.Who.Role).Holds(access.Owner) {
		for path, into := range map[string]any{"accounts": &data.AccountList, "sessions": &data.SessionList, "tokens": &data.TokenList} {
			if err := x.api.Get(path, into); err != nil {
				return err
			}
		}
	}
	return x.Show("security", "Security", data)
}

func changePassword(x *pageRequest) error {
	return x.submit("own", showSecurity, func() error {
		form := x.R.PostForm
		if err := pages.Repeated(form.Get("new"), form.Get("again"), "again"); err != nil {
			return err
		}
		if err := x.api.Change(http.MethodPut, "session/password", accounts.PasswordChange{Old: form.Get("old"), New: form.Get("new")}, nil); err != nil {
			return err
		}
		return x.Done("security", "Your password is changed. Your other sessions have ended.")
	})
}

func newApp(x *pageRequest) error {
	data := &securityPage{App: new(accounts.App)}
	if err := x.api.Change(http.MethodPost, "session/app", nil, data.App); err != nil {
		return err
	}
	return x.showApp(data)
}

// showApp shows what the authenticator app is set up with.
func (x *pageRequest) showApp(data *securityPage) error {
	var err error
	if data.Picture, err = pages.QR(data.App.URL); err != nil {
		return err
	}
	return x.security(data)
}

func confirmApp(x *pageRequest) error {
	again := func(x *pageRequest) error {
		return x.showApp(&securityPage{App: &accounts.App{Secret: x.R.PostForm.Get("secret"), URL: x.R.PostForm.Get("url")}})
	}
	return x.submit("app", again, func() error {
		in := accounts.AppConfirmation{Secret: x.R.PostForm.Get("secret"), Code: strings.ReplaceAll(x.R.PostForm.Get("code"), " ", "")}
		if err := x.api.Change(http.MethodPut, "session/app", in, nil); err != nil {
			return err
		}
		return x.Done("security", "Your authenticator app is asked for at every login.")
	})
}

// removed makes a request without a body, and says what it did.
func (x *pageRequest) removed(notice string, path ...string) error {
	if err := x.api.Change(http.MethodDelete, pages.At(path...), nil, nil); err != nil {
		return err
	}
	return x.Done("security", notice)
}

func removeApp(x *pageRequest) error {
	return x.removed("The authenticator app is not asked for any more.", "session", "app")
}

func removePasskey(x *pageRequest) error {
	return x.removed("The passkey is removed.", "passkeys", x.R.PathValue("number"))
}

func setAccount(x *pageRequest) error {
	name, form := x.R.PathValue("name"), "account"
	if name != "" {
		form += "-" + name
	}
	return x.submit(form, showSecurity, func() error {
		if name == "" {
			var known access.AccountList
			err := x.api.Get("accounts", &known)
			if err != nil {
				return err
			}
			if name, err = x.newName("account", "name", func(name string) bool {
				return slices.ContainsFunc(known.Accounts, func(a access.Account) bool { return a.Name == name })
			}); err != nil {
				return err
			}
		}
		in := accounts.AccountChange{Role: accounts.Role(x.R.PostForm.Get("role")), Password: x.R.PostForm.Get("password"), Reset: x.R.PostForm.Get("reset") != ""}
		if err := x.api.Change(http.MethodPut, pages.At("accounts", name), in, nil); err != nil {
			return err
		}
		return x.Done("security", "The account "+name+" is saved.")
	})
}

func removeAccount(x *pageRequest) error {
	return x.removed("The account is removed.", "accounts", x.R.PathValue("name"))
}

func endSession(x *pageRequest) error {
	return x.removed("The session has ended.", "sessions", x.R.PathValue("id"))
}

func makeToken(x *pageRequest) error {
	return x.submit("token", showSecurity, func() error {
		in := access.NewToken{Name: x.R.PostForm.Get("name"), Role: access.Role(x.R.PostForm.Get("role")), ExpiresIn: strings.TrimSpace(x.R.PostForm.Get("expires"))}
		made := new(access.Token)
		if err := x.api.Change(http.MethodPost, "tokens", in, made); err != nil {
			return err
		}
		return x.security(&securityPage{Made: made})
	})
}

func revokeToken(x *pageRequest) error {
	return x.removed("The token is revoked.", "tokens", x.R.PathValue("id"))
}
