package portal

import (
	"net/http"
	"time"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// pageRequest is a request of a browser to the operator's portal, and what is answered.
type pageRequest struct {
	pages.Request
	api pages.API
	who accounts.Session // no account: not logged in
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
	zone, err := time.LoadLocation(x.who.Zone)
	if err != nil { // the server knew it when it was set
		zone = time.UTC
	}
	x.Zone = zone
	if age := web.AsOf(answer.Header(), zone); age != "" {
		x.Lasts = []string{pages.Sentence(age)}
	}
	x.Who = pages.Visitor{Account: x.who.Account, Role: string(access.RoleViewer), Session: x.who.ID}
	if x.Admin = x.who.Scope == access.ScopeWrite; x.Admin {
		x.Who.Role = string(access.RoleAdmin)
	}
	return nil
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

// entrance shows the way in: the setup page until the server is set up, then
// logging in.
func (x *pageRequest) entrance() error {
	if x.FromElsewhere() {
		return x.Again()
	}
	var setup accounts.SetupState
	if err := x.api.Get("setup", &setup); err == nil && !setup.Done {
		return x.Redirect("setup")
	}
	next := x.Asked()
	if x.R.Method != http.MethodGet {
		next = ""
	}
	return x.Redirect("login" + pages.Query("next", next))
}
