package portal

import (
	"embed"
	"html/template"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"time"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/accounts/forms"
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
	for _, routes := range []map[string]handler{homeRoutes, entitlementRoutes, sellingRoutes, customerRoutes, catalogRoutes, messageRoutes, signerRoutes, securityRoutes, searchRoutes, usageRoutes} {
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

// serve wraps a page: who asks, and what becomes of its error.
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
