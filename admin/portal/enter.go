package portal

import (
	"net/http"
	"strings"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web/pages"
)

func (p *Portal) enterRoutes() []route {
	return []route{
		{pattern: "GET /login", open: true, handle: showLogin},
		{pattern: "POST /login", open: true, handle: logIn},
		{pattern: "GET /login/link", open: true, handle: showLink},
		{pattern: "POST /login/link", open: true, handle: followLink},
		{pattern: "GET /login/sign-on", open: true, handle: beginSignOn},
		{pattern: "GET /login/return", open: true, handle: finishSignOn},
		{pattern: "POST /logout", handle: logOut},
		{pattern: "GET /setup", open: true, handle: showSetup},
		{pattern: "POST /setup", open: true, handle: setUp},
	}
}

// loginPage is where a login goes on to.
type loginPage struct {
	Next    string
	SignOn  bool   // there is a single sign-on
	Problem string // of the last one
}

func showLogin(x *pageRequest) error {
	next := x.R.URL.Query().Get("next")
	if x.Refused != nil {
		next = x.Refused.Value("next", "")
	}
	return x.Show("login", "Log in", loginPage{Next: pages.NextPage(next), SignOn: x.offersSignOn()})
}

func logIn(x *pageRequest) error {
	return x.submit("login", showLogin, func() error {
		in := access.Login{Name: x.R.PostForm.Get("name"), Password: x.R.PostForm.Get("password"), Code: strings.ReplaceAll(x.R.PostForm.Get("code"), " ", "")}
		if err := x.api.Change(http.MethodPost, "session", in, nil); err != nil {
			return err
		}
		return x.Redirect(pages.NextPage(x.R.PostForm.Get("next")))
	})
}

// showLink asks before a login link is used: programs that look at links in mails would use
// it up.
func showLink(x *pageRequest) error {
	return x.Show("link", "Log in", x.R.FormValue("link"))
}

func followLink(x *pageRequest) error {
	return x.submit("link", showLink, func() error {
		if err := x.api.Change(http.MethodPost, "session", access.Login{Link: x.R.PostForm.Get("link")}, nil); err != nil {
			return err
		}
		return x.Redirect("")
	})
}

func logOut(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, "session", nil, nil); err != nil {
		return err
	}
	return x.Redirect("login")
}

// showSetup is the first visit [OPS-2]; on a server that is set up there is
// nothing to do there.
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
		in := access.Setup{Code: form.Get("code"), Password: form.Get("password")}
		if in.Password == "" { // the API would give a token instead
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "password", "Choose a password of 10 characters or more.")
		}
		if err := x.api.Change(http.MethodPost, "setup", in, nil); err != nil {
			return err
		}
		return x.Redirect("")
	})
}
