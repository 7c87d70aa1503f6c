package portal

import (
	"net/http"
	"strings"

	"muster/activation/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

// pageRequest is a request of a browser, and what is answered.
type pageRequest struct {
	pages.Request
	api pages.API
}

// open are the pages for those who are not logged in.
var open = map[string]bool{"GET /login": true, "POST /login": true, "GET /setup": true, "POST /setup": true}

var enterRoutes = map[string]handler{"GET /login": showLogin, "POST /login": logIn, "POST /logout": logOut, "GET /setup": showSetup, "POST /setup": setUp}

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

// entrance shows the way in: making the first owner, as long as there is none, else
// logging in.
func (x *pageRequest) entrance() error {
	if x.FromElsewhere() {
		return x.Again()
	}
	var setup accounts.SetupState
	if err := x.api.Get("setup", &setup); err == nil && !setup.Done {
		return x.Redirect("setup")
	}
	next := ""
	if x.R.Method == http.MethodGet {
		next = x.Asked()
	}
	return x.Redirect("login" + pages.Query("next", next))
}

// submit makes the change of a form and goes to a page; refused, it shows the form again.
func (x *pageRequest) submit(name string, show handler, change func() error) error {
	return x.Submit(name, func() error { return show(x) }, change)
}

// loginPage is where a login goes on to.
type loginPage struct{ Next string }

func showLogin(x *pageRequest) error {
	page := loginPage{Next: x.R.URL.Query().Get("next")}
	if x.Refused != nil {
		page.Next = x.Refused.Value("next", "")
	}
	page.Next = pages.NextPage(page.Next)
	return x.Show("login", "Log in", page)
}

func logIn(x *pageRequest) error {
	return x.submit("login", showLogin, func() error {
		form := x.R.PostForm
		in := accounts.Login{Name: form.Get("name"), Password: form.Get("password"), Code: strings.ReplaceAll(form.Get("code"), " ", "")}
		if err := x.api.Change(http.MethodPost, "session", in, nil); err != nil {
			return err
		}
		return x.Redirect(pages.NextPage(form.Get("next")))
	})
}

func logOut(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, "session", nil, nil); err != nil {
		return err
	}
	return x.Redirect("login")
}

func showSetup(x *pageRequest) error {
	var state accounts.SetupState
	if err := x.api.Get("setup", &state); err != nil {
		return err
	}
	if state.Done {
		return x.Redirect("login")
	}
	return x.Show("setup", "Set up this server", nil)
}

func setUp(x *pageRequest) error {
	return x.submit("setup", showSetup, func() error {
		form := x.R.PostForm
		if err := pages.Repeated(form.Get("password"), form.Get("again"), "again"); err != nil {
			return err
		}
		in := accounts.Setup{Code: strings.TrimSpace(form.Get("code")), Name: form.Get("name"), Password: form.Get("password")}
		if err := x.api.Change(http.MethodPost, "setup", in, nil); err != nil {
			return err
		}
		return x.Redirect("")
	})
}
