package portal

import (
	"net/http"
	"time"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/accounts/forms"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// pageRequest is a request of a browser to the operator's portal, and what is answered.
type pageRequest struct {
	pages.Request
	api pages.API
	who accounts.Session // no account: not logged in

	names map[string]string // by id, as far as they were read
}

// Done says what a change did and, where that is possible, offers to undo it; the browser
// goes on to a page.
func (x *pageRequest) Done(to, notice string, warnings ...string) error {
	return x.Tell(to, pages.Notice{Text: notice, Warnings: warnings, Undo: x.api.Undo})
}

// enter finds out who asks.
func (x *pageRequest) enter(open bool) error {
	if open {
		return nil
	}
	answer, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: "session"}, &x.who)
	if err != nil {
		return err
	}
	x.Zone, x.Names = x.visitorsZone(), x.nameOf
	if age := web.AsOf(answer.Header(), x.Zone); age != "" {
		x.Lasts = []string{pages.Sentence(age)}
	}
	x.Who = pages.Visitor{Account: x.who.Account, Role: string(access.RoleViewer), Session: x.who.ID}
	if x.Admin = x.who.Scope == access.ScopeWrite; x.Admin {
		x.Who.Role = string(access.RoleAdmin)
	}
	return nil
}

// zoneCookie has the time zone of the browser. The script of the pages sets it.
const zoneCookie = "muster_zone"

// visitorsZone is the time zone of the account or the server, and that of the browser if neither has one.
func (x *pageRequest) visitorsZone() *time.Location {
	name := x.who.Zone
	if cookie, err := x.R.Cookie(zoneCookie); err == nil && x.who.DefaultZone {
		name = cookie.Value
	}
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local {
		return time.UTC
	}
	return zone
}

// submit makes the change of a form. When the API refuses it, the page is shown
// again as it was sent, with the reason.
func (x *pageRequest) submit(name string, show func(*pageRequest) error, change func() error) error {
	return x.Submit(name, func() error { return show(x) }, change)
}

// refuseWith shows a page again with what was wrong in one of its forms. An error
// that the form can do nothing about is returned, and so is none.
func (x *pageRequest) refuseWith(name string, err error, show func(*pageRequest) error) error {
	if !x.Refuse(name, err) {
		return err
	}
	return show(x)
}

// forms is the request for the forms that both portals have.
func (x *pageRequest) forms() *forms.Request {
	return &forms.Request{
		Request: &x.Request, API: &x.api,
		Login: func(next string) error {
			return x.Show("login", "Log in", loginPage{Next: next, SignOn: x.offersSignOn()})
		},
		Security: x.showSecurity, Accounts: func() error { return showAccounts(x) }, AccountsPath: accountsPath,
	}
}

func (p *Portal) enterRoutes() []route {
	routes := []route{
		{pattern: "GET /login/sign-on", open: true, handle: beginSignOn},
		{pattern: "GET /login/return", open: true, handle: finishSignOn},
	}
	for _, rt := range forms.Routes {
		handle := func(x *pageRequest) error { return rt.Handle(x.forms()) }
		routes = append(routes, route{pattern: rt.Pattern, open: rt.Open, handle: handle})
	}
	return routes
}

// loginPage is where a login goes on to.
type loginPage struct {
	Next    string
	SignOn  bool   // there is a single sign-on
	Problem string // of the last one
}
