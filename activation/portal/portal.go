// Package portal is the portal of the vendor's staff: products, templates, customers, what
// they bought, and everything around it [VEND-1].
//
// Like the other portals it holds no rule and no state: it is a client of the staff's API
// in the same process, with the browser's own session. Make it with [New] and serve it
// after the checks of the API. Controls that a role may not use are hidden. The API
// refuses them in any case.
package portal

import (
	"embed"
	"html/template"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"time"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/accounts/forms"
	"muster/internal/chain"
	"muster/internal/web/pages"
)

// Config is what a portal is made of; all fields are required.
type Config struct {
	API http.Handler // api.Server.Staff
	Now func() time.Time
	Log *slog.Logger
}

// Portal serves the pages.
type Portal struct {
	Config
	site *pages.Site
	mux  *http.ServeMux
}

//go:embed templates
var templateFiles embed.FS

// New makes a portal. What is wrong with a template shows here, at the start.
func New(c Config) *Portal {
	templates, err := fs.Sub(templateFiles, "templates")
	if err != nil {
		panic("portal: " + err.Error())
	}
	p := &Portal{Config: c, mux: http.NewServeMux(), site: pages.NewSite(pages.SiteConfig{
		Name: "muster-vendor", Foot: "muster-vendor, an activation server for muster", Templates: templates, Functions: functions, Now: c.Now, Log: c.Log,
		Nav: []pages.Section{
			{Path: "", Title: "Home", Icon: "home"},
			{Path: "entitlements", Title: "Entitlements", Icon: "certificate"},
			{Path: "customers", Title: "Customers", Icon: "user"},
			{Path: "catalog", Title: "Products", Icon: "folders"},
			{Path: "renewals", Title: "Renewals", Icon: "refresh"},
			{Path: "usage", Title: "Usage", Icon: "chart-bar"},
			{Path: "messages", Title: "Messages", Icon: "bell"},
			{Path: "signer", Title: "Signing key", Icon: "key"},
			{Path: "audit", Title: "Audit", Icon: "history"},
			{Path: "security", Title: "Security", Icon: "shield-lock"},
		},
	})}
	p.site.AddTo(p.mux)
	for _, routes := range []map[string]handler{homeRoutes, entitlementRoutes, sellingRoutes, customerRoutes, catalogRoutes, messageRoutes, signerRoutes, securityRoutes, searchRoutes, usageRoutes, tableRoutes} {
		for pattern, handle := range maps.All(routes) {
			p.mux.HandleFunc(pattern, p.serve(false, handle))
		}
	}
	for _, rt := range forms.Routes {
		p.mux.HandleFunc(rt.Pattern, p.serve(rt.Open, func(x *pageRequest) error { return rt.Handle(x.forms()) }))
	}
	p.mux.HandleFunc("/", p.serve(true, func(*pageRequest) error {
		return pages.Problem(http.StatusNotFound, "not-found", "", "There is no such page.")
	}))
	return p
}

type handler func(*pageRequest) error

var functions = template.FuncMap{
	"holds": func(role, wanted string) bool { return access.Role(role).Holds(access.Role(wanted)) },
	"badge": badgeOf, "fit": fitBadge, "nextStates": nextStates, "mailValue": mailValue, "otherTerms": otherTerms, "chargeWays": chargeWays, "soldQuota": soldQuota, "changedQuota": changedQuota, "renewalDraft": renewalDraft, "lasting": lasting, "itemSentence": itemSentence, "entitlementColumns": entitlementColumns, "machineNeeds": machineNeeds, "leftOutSentence": leftOutSentence,
	"inc":    func(n int) int { return n + 1 },
	"models": models, "modelOf": modelOf,
	"nextRevision": func(revision uint32) uint32 { return revision + 1 },
	"sessionOf":    func(number uint32) int64 { return int64(number) },
}

// ServeHTTP serves the pages; it comes after the checks of the API.
func (p *Portal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", pages.Policy)
	p.mux.ServeHTTP(w, r)
}

// What a form may hold, in bytes: a table, at most, and of somebody who is not logged in little.
const (
	formMax      = api.ImportMax + 1<<20
	enterFormMax = 64 << 10
)

// serve wraps a page: it identifies the caller and handles the error.
func (p *Portal) serve(open bool, handle handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		x := &pageRequest{Request: pages.Request{Site: p.site, W: w, R: r}, api: pages.API{
			Handler: p.API, Browser: r, Cookies: w.Header(), Carried: []string{access.SessionCookie, access.BrowserCookie},
		}}
		limit := int64(formMax)
		if open {
			limit = enterFormMax
		}
		r.Body = http.MaxBytesReader(w, r.Body, limit)
		err := x.enter(open)
		if err == nil {
			err = handle(x)
		}
		if err != nil {
			x.Fail(err, x.forms().Entrance)
		}
	}
}

var homeRoutes = map[string]handler{"GET /{$}": showHome, "GET /audit": showAudit}

type homePage struct {
	api.Summary
	Newest   []api.Entitlement
	Products int
}

func showHome(x *pageRequest) error {
	var data homePage
	var list api.EntitlementList
	var products api.ProductList
	for path, into := range map[string]any{"summary": &data.Summary, "entitlements?limit=8": &list, "products": &products} {
		if err := x.api.Get(path, into); err != nil {
			return err
		}
	}
	data.Newest, data.Products = list.Entitlements, len(products.Products)
	return x.Show("home", "Home", &data)
}

// badge is a state in words.
type badge struct{ Tone, Text string }

func badgeOf(s api.State) badge {
	tones := map[api.State]string{api.Draft: "idle", api.Active: "good", api.Suspended: "near", api.Revoked: "bad", api.Ended: "idle"}
	return badge{tones[s], string(s)}
}

// step is a state that an entitlement can be given, as a button says it.
type step struct {
	State            api.State
	Yes, Ask, Effect string
	Danger           bool
}

var (
	handOut = step{api.Active, "Hand it out", "Hand this license out?", "From now on its code opens it.", false}
	resume  = step{api.Active, "Make it active again", "Make this license active again?", "If it was revoked, its next license file is in force again.", false}
	suspend = step{api.Suspended, "Suspend", "Suspend this license?", "The customer can’t activate or move it meanwhile. A server that has it goes on.", false}
	revoke  = step{api.Revoked, "Revoke", "Revoke this license?", "If it is activated, its next license file revokes all items. The customer’s server learns that when the file is imported.", true}
	end     = step{api.Ended, "End", "End this license today?", "If it is activated, its next license file ends today.", true}
)

// nextStates are the states that an entitlement can be given.
func nextStates(s api.State, devices bool) []step {
	steps := map[api.State][]step{api.Draft: {handOut, end}, api.Active: {suspend, revoke, end}, api.Suspended: {resume, revoke, end}, api.Revoked: {resume}}[s]
	for i := range steps {
		if devices && steps[i].State != api.Active {
			steps[i].Effect = "No more device licenses are issued. Those that were issued work until their last day."
		}
	}
	return steps
}

// deeds describe the kinds of audit entries in words.
var deeds = map[string]string{
	"product.set": "set the product", "product.remove": "removed the product", "template.set": "set the template", "template.remove": "removed the template",
	"customer.set": "set the customer", "customer.remove": "removed the customer",
	"entitlement.create": "made the entitlement", "entitlement.change": "changed the entitlement", "entitlement.code": "looked at or replaced the code of",
	"license.activated": "activated the license", "license.moved": "moved the license", "license.added": "added a server to the license", "license.device": "issued a device license of",
	"account.set": "set the account", "account.remove": "removed the account", "account.password": "changed the password of", "account.login": "changed how to log in as",
	"session.end": "ended a session of", "token.create": "made the token", "token.revoke": "revoked the token",
	"signer.unlock": "unlocked the", "signer.limit": "set the limit of the", "server.backup": "downloaded a backup of the",
	"webhook.set": "set the webhook", "webhook.remove": "removed the webhook", "mail.set": "set the server for", "mail.remove": "removed the server for",
	"mail-text.set": "changed the mail text", "mail-text.reset": "put back the original mail text", "statement.keep": "kept a usage statement of the server",
}

func showAudit(x *pageRequest) error {
	return x.ShowAudit(&x.api, deeds, func(e *chain.Entry) string {
		switch e.What {
		case "customer.set":
			return pages.At("customers", e.Target)
		case "entitlement.create", "entitlement.change", "entitlement.code", "license.activated", "license.moved", "license.added", "license.device":
			return pages.At("entitlements", e.Target)
		}
		return ""
	}, nil)
}

var searchRoutes = map[string]handler{"GET /search": search}

// search finds customers, entitlements, and what is in the catalog.
func search(x *pageRequest) error {
	text := strings.TrimSpace(x.R.URL.Query().Get("q"))
	if text == "" {
		return x.ShowFound("")
	}
	var customers api.CustomerList
	var entitlements api.EntitlementList
	var templates api.TemplateList
	for path, into := range map[string]any{"customers": &customers, "entitlements": &entitlements} {
		if err := x.api.Get(path+pages.Query("search", text, "limit", "6"), into); err != nil {
			return err
		}
	}
	if err := x.api.Get("templates", &templates); err != nil {
		return err
	}
	found := []pages.Found{{Title: "Customers"}, {Title: "Entitlements"}, {Title: "Products"}}
	for _, c := range customers.Customers {
		found[0].List = append(found[0].List, pages.Finding{Name: c.Name, More: c.Organization, Path: pages.At("customers", c.Organization)})
	}
	for _, e := range entitlements.Entitlements {
		found[1].List = append(found[1].List, pages.Finding{Name: e.License, More: e.Customer, Path: pages.At("entitlements", e.License)})
	}
	for _, t := range templates.Templates {
		if len(found[2].List) < 6 && pages.Holds(text, t.Name, t.Description) {
			found[2].List = append(found[2].List, pages.Finding{Name: t.Name, More: t.Description, Path: "catalog"})
		}
	}
	return x.ShowFound(text, found...)
}
