package portal

import (
	"context"
	"embed"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/admin/alerts"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/help"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// Config is what a portal is made of; all fields but Demo are required.
type Config struct {
	API     http.Handler                           // of package admin
	OldKeys func(ctx context.Context) (w []string) // see [admin.Admin.OldKeys]
	Now     func() time.Time
	Log     *slog.Logger
	Demo    bool // see [web.DemoFile]
}

// Portal serves the pages.
type Portal struct {
	Config
	site *pages.Site
	help *help.Help
	mux  *http.ServeMux
}

// New makes a portal.
func New(c Config) *Portal {
	handbook := help.New("")
	p := &Portal{Config: c, site: pages.NewSite(siteOf(c, handbook)), help: handbook, mux: http.NewServeMux()}
	p.site.AddTo(p.mux)
	for _, rt := range p.routes() {
		p.mux.HandleFunc(rt.pattern, p.serve(rt))
	}
	p.mux.HandleFunc("/", p.serve(route{handle: func(*pageRequest) error {
		return &web.Problem{Type: web.ProblemPrefix + "not-found", Status: http.StatusNotFound, Title: "Not found", Detail: "There is no such page."}
	}}))
	return p
}

//go:embed templates
var templateFiles embed.FS

// siteOf is what the operator's pages have in common.
func siteOf(c Config, handbook *help.Help) pages.SiteConfig {
	templates, err := fs.Sub(templateFiles, "templates")
	if err != nil {
		panic("portal: " + err.Error())
	}
	return pages.SiteConfig{
		Name: "muster", Foot: "muster, a self-hosted license server", Templates: templates, Now: c.Now, Log: c.Log, Demo: c.Demo,
		Nav: menu, NavFoot: []pages.Section{settings, help.Section},
		Functions: template.FuncMap{
			"itemPath": itemPath, "gigabytes": gigabytes, "helpOn": remembered(handbook.Link),
			"firstDay": firstDay, "lastDay": lastDay, "lasts": lasts, "offerLasts": offerLasts, "dates": itemwords.Dates,
			"reportTone": reportTone, "recordsOf": recordsOf, "hours": words.Hours,
			"itemChoices": itemChoices, "projectChoices": projectChoices, "wordChoices": wordChoices,
			"firstIDs":       firstOf[string],
			"unknownMachine": func() string { return itemwords.UnknownMachine },
			"recordsNote":    admin.RecordsNote, "limitsHelp": func() string { return alerts.LimitsHelp },
			"statisticsOf": func(project, item string) string { return pages.Query("project", project, "item", item) },
		},
	}
}

// remembered keeps the links that were found in the manual: a list asks for the same few in each row.
func remembered(find func(topic string) string) func(string) string {
	var links sync.Map
	return func(topic string) string {
		link, ok := links.Load(topic)
		if !ok {
			link = find(topic)
			links.Store(topic, link)
		}
		return link.(string)
	}
}

// route is a page, or a change that is made on one.
type route struct {
	pattern string
	open    bool // to those who are not logged in
	handle  func(x *pageRequest) error
}

func (p *Portal) routes() []route {
	return slices.Concat(
		p.enterRoutes(), p.homeRoutes(), p.itemRoutes(), p.importRoutes(), p.activationRoutes(),
		p.backupRoutes(), p.remoteRoutes(),
		p.vendorRoutes(), p.projectRoutes(), p.statisticRoutes(), p.reportRoutes(),
		p.deviceRoutes(), p.deviceLicenseRoutes(), p.alertRoutes(), p.statementRoutes(), p.clusterRoutes(), p.auditRoutes(), p.securityRoutes(), p.helpRoutes(), p.searchRoutes(),
		p.settingRoutes(), p.seatRoutes(), p.rejectRoutes(),
	)
}

// listsOldKeys are the pages that say by themselves which license keys are old.
var listsOldKeys = map[string]bool{"/": true, "/cluster": true, "/" + addressesPath: true}

// Limits of what a form may hold, in bytes.
const (
	formMax     = 3 << 20   // two files of 1 MiB, such as licenses or certificates, as a browser encodes them
	openFormMax = 256 << 10 // before the login
)

func (rt *route) limit() int64 {
	if rt.open {
		return openFormMax
	}
	return formMax
}

// ServeHTTP serves the pages; it comes after the checks of package admin.
func (p *Portal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", pages.Policy)
	p.mux.ServeHTTP(w, r)
}

// serve wraps a route: it identifies the caller and handles the error.
func (p *Portal) serve(rt route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		x := &pageRequest{Request: pages.Request{Site: p.site, W: w, R: r}, api: pages.API{Handler: p.API, Browser: r, Cookies: w.Header(), Carried: []string{access.SessionCookie, access.BrowserCookie}}}
		r.Body = http.MaxBytesReader(w, r.Body, rt.limit())
		err := x.enter(rt.open)
		if err == nil && !rt.open && !listsOldKeys[r.URL.Path] {
			x.Lasts = append(x.Lasts, forPortal(p.OldKeys(r.Context()))...)
		}
		if err == nil {
			err = x.Once(&x.api, func() error { return rt.handle(x) })
		}
		if err != nil {
			x.Fail(err, x.forms().Entrance)
		}
	}
}

func (p *Portal) helpRoutes() (routes []route) {
	show := func(x *pageRequest) error { return p.help.Show(&x.Request) }
	for _, pattern := range help.Patterns {
		routes = append(routes, route{pattern: pattern, handle: show})
	}
	return routes
}
