// Package forms answers the forms that both portals have: the first visit, logging in and out, on the page
// "security" one's own password, app and passkeys, and the lists of accounts, sessions and tokens.
//
// A portal serves [Routes], makes a [Request] for each of them, and has the templates "setup", "login" and
// "security". Like all pages, these ask the API with the browser's own session.
package forms

import (
	"cmp"
	"errors"
	"html/template"
	"net/http"
	"slices"
	"strings"

	"muster/internal/accounts"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// Request is a request of a browser, with the pages that each portal shows in its own way.
type Request struct {
	*pages.Request
	API      *pages.API
	Login    func(next string) error // next is the page after the login
	Security func(AppSetup) error
	// Accounts shows the lists of accounts, sessions and tokens, and AccountsPath is the address of that page.
	Accounts     func() error
	AccountsPath string
}

// AppSetup is an authenticator app that is being set up, for the page "security". The zero value is none.
type AppSetup struct {
	App     *accounts.App
	Picture template.URL // of its address, as a QR code
}

// Route is a page or a form.
type Route struct {
	Pattern string
	Open    bool // to unauthenticated browsers
	Handle  func(*Request) error
}

// Routes are all pages and forms of this package.
var Routes = []Route{
	{"GET /setup", true, showSetup},
	{"POST /setup", true, setUp},
	{"GET /login", true, showLogin},
	{"POST /login", true, logIn},
	{"GET /login/link", true, showLink},
	{"POST /login/link", true, followLink},
	{"POST /logout", false, logOut},
	{"GET /security", false, showSecurity},
	{"POST /security/password", false, changePassword},
	{"POST /security/app", false, newApp},
	{"POST /security/app/confirm", false, confirmApp},
	{"POST /security/app/remove", false, removeApp},
	{"POST /security/passkeys/{number}/remove", false, removePasskey},
	{"POST /security/accounts", false, addAccount},
	{"POST /security/accounts/{name}", false, changeAccount},
	{"POST /security/accounts/{name}/remove", false, removeAccount},
	{"POST /security/sessions/{id}/end", false, endSession},
	{"POST /security/tokens/{id}/revoke", false, revokeToken},
}

// Entrance sends an unauthenticated browser to the setup page until the server is set up, and then to the login.
func (x *Request) Entrance() error {
	if x.FromElsewhere() {
		return x.Again()
	}
	var setup accounts.SetupState
	if err := x.API.Get("setup", &setup); err == nil && !setup.Done {
		return x.Redirect("setup")
	}
	next := ""
	if x.R.Method == http.MethodGet {
		next = x.Asked()
	}
	return x.Redirect("login" + pages.Query("next", next))
}

// submit makes the change of a form. After a refusal, it shows the page again with the reason.
func (x *Request) submit(form string, show func(*Request) error, change func() error) error {
	return x.Submit(form, func() error { return show(x) }, change)
}

func (x *Request) field(name string) string { return x.R.PostForm.Get(name) }

// appCode is the code of an authenticator app. Apps show it in groups.
func (x *Request) appCode() string { return strings.ReplaceAll(x.field("code"), " ", "") }

// showSetup is the first visit [OPS-2].
func showSetup(x *Request) error {
	var state accounts.SetupState
	if err := x.API.Get("setup", &state); err != nil {
		return err
	}
	if state.Done {
		return x.Redirect("login")
	}
	return x.Show("setup", "Set up this server", nil)
}

func setUp(x *Request) error {
	return x.submit("setup", showSetup, func() error {
		password := x.field("password")
		if err := pages.Repeated(password, x.field("again"), "again"); err != nil {
			return err
		}
		if password == "" { // the license server would give a token instead
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "password",
				"Choose a password of 10 characters or more.")
		}
		in := map[string]string{"code": strings.TrimSpace(x.field("code")), "password": password}
		if x.R.PostForm.Has("name") { // the license server takes none
			in["name"] = x.field("name")
		}
		if err := x.API.Change(http.MethodPost, "setup", in, nil); err != nil {
			return err
		}
		return x.Redirect("")
	})
}

func showLogin(x *Request) error {
	next := x.R.URL.Query().Get("next")
	if x.Refused != nil {
		next = x.Refused.Value("next", "")
	}
	return x.Login(pages.NextPage(next))
}

// codePage asks for the code of the authenticator app, after the right password.
type codePage struct{ Name, Ticket, Next string }

// logIn takes the password, and in a second step the code of an account that has an app.
func logIn(x *Request) error {
	if err := x.Parse(); err != nil {
		return err
	}
	in := accounts.Login{Name: x.field("name"), Password: x.field("password"), Code: x.appCode(), Ticket: x.field("ticket")}
	next := pages.NextPage(x.field("next"))
	err := x.API.Change(http.MethodPost, "session", in, nil)
	var p *web.Problem
	switch {
	case err == nil:
		return x.Redirect(next)
	case errors.As(err, &p) && p.Ticket != "":
		in.Ticket = p.Ticket
	case !x.Refuse("login", err):
		return err
	case in.Ticket == "" || pages.KindOf(err) == "login-expired":
		x.R.PostForm.Del("code") // it belongs to the other page
		return showLogin(x)
	}
	return x.Show("login-code", "Log in", codePage{in.Name, in.Ticket, next})
}

// showLink asks before a login link is used: programs that look at links in mails would use it up.
func showLink(x *Request) error { return x.Show("login-link", "Log in", x.R.FormValue("link")) }

func followLink(x *Request) error {
	return x.submit("link", showLink, func() error {
		if err := x.API.Change(http.MethodPost, "session", accounts.Login{Link: x.field("link")}, nil); err != nil {
			return err
		}
		return x.Redirect("")
	})
}

func logOut(x *Request) error {
	if err := x.API.Change(http.MethodDelete, "session", nil, nil); err != nil {
		return err
	}
	return x.Redirect("login")
}

func showSecurity(x *Request) error { return x.Security(AppSetup{}) }

func showAccounts(x *Request) error { return x.Accounts() }

// change makes a change, and goes back to a page with a notice.
func (x *Request) change(page, method, path string, in any, notice string) error {
	if err := x.API.Change(method, path, in, nil); err != nil {
		return err
	}
	return x.Done(page, notice)
}

// removeOwn answers a form that removes a way of the visitor to log in, by its path in the API.
func (x *Request) removeOwn(path, notice string) error {
	return x.submit("own", showSecurity, func() error { return x.change("security", http.MethodDelete, path, nil, notice) })
}

// remove answers a form that removes an account, a session or a token, by its path in the API.
func (x *Request) remove(form, path, notice string) error {
	return x.submit(form, showAccounts, func() error {
		return x.change(x.AccountsPath, http.MethodDelete, path, nil, notice)
	})
}

func changePassword(x *Request) error {
	return x.submit("own", showSecurity, func() error {
		in := accounts.PasswordChange{Old: x.field("old"), New: x.field("new")}
		if err := pages.Repeated(in.New, x.field("again"), "again"); err != nil {
			return err
		}
		return x.change("security", http.MethodPut, "session/password", in,
			"Your password is changed. Your other sessions have ended.")
	})
}

func newApp(x *Request) error {
	var app accounts.App
	if err := x.API.Change(http.MethodPost, "session/app", nil, &app); err != nil {
		return err
	}
	return x.showApp(app)
}

func (x *Request) showApp(app accounts.App) error {
	picture, err := pages.QR(app.URL)
	if err != nil {
		return err
	}
	return x.Security(AppSetup{&app, picture})
}

func confirmApp(x *Request) error {
	again := func(x *Request) error { return x.showApp(accounts.App{Secret: x.field("secret"), URL: x.field("url")}) }
	return x.submit("app", again, func() error {
		in := accounts.AppConfirmation{Secret: x.field("secret"), Code: x.appCode()}
		return x.change("security", http.MethodPut, "session/app", in, "Your authenticator app is asked for at every login.")
	})
}

func removeApp(x *Request) error {
	return x.removeOwn("session/app", "The authenticator app is not asked for any more.")
}

func removePasskey(x *Request) error {
	return x.removeOwn(pages.At("passkeys", x.R.PathValue("number")), "The passkey is removed.")
}

// addAccount refuses a name that is taken: the API would give that account a new password.
func addAccount(x *Request) error {
	return x.submit("account", showAccounts, func() error {
		typed := strings.TrimSpace(x.field("name"))
		name := cmp.Or(accounts.NameLike(typed), typed)
		if name == "" {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "name", "Give the account a name.")
		}
		var known accounts.AccountList
		if err := x.API.Get("accounts", &known); err != nil {
			return err
		}
		if slices.ContainsFunc(known.Accounts, func(a accounts.Account) bool { return a.Name == name }) {
			return pages.Problem(http.StatusConflict, "conflict", "name",
				"The account "+name+" is there already. Change it in the list.")
		}
		notice := "The account " + name + " is set."
		if name != typed {
			notice += " " + typed + " logs in with this name."
		}
		return x.putAccount(name, notice)
	})
}

func changeAccount(x *Request) error {
	name := x.R.PathValue("name")
	return x.submit("account-"+name, showAccounts, func() error {
		return x.putAccount(name, "The account "+name+" is changed. Its sessions have ended.")
	})
}

func (x *Request) putAccount(name, notice string) error {
	in := accounts.AccountChange{Role: accounts.Role(x.field("role")), Password: x.field("password")}
	return x.change(x.AccountsPath, http.MethodPut, pages.At("accounts", name), in, notice)
}

func removeAccount(x *Request) error {
	name := x.R.PathValue("name")
	return x.remove("account-"+name, pages.At("accounts", name), "The account "+name+" is removed.")
}

func endSession(x *Request) error {
	return x.remove("session", pages.At("sessions", x.R.PathValue("id")), "The session has ended.")
}

func revokeToken(x *Request) error {
	return x.remove("tokens", pages.At("tokens", x.R.PathValue("id")), "The token is revoked.")
}
