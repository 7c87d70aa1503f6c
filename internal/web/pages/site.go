package pages

import (
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"
)

// SiteConfig is what a site is made of; all fields but NavFoot, Functions and Frame are required.
type SiteConfig struct {
	Name, Foot string // name and purpose of the program, in a line
	Nav        []Section
	NavFoot    []Section // at the foot of the menu: what people need now and then
	// Templates holds the pages, *.html, each with a template "content", and in
	// parts/*.html what is for all of them.
	Templates fs.FS
	Functions template.FuncMap // that templates can call, beside those of this package
	// Frame is the template of the site's own in which all pages stand; "" for the one with
	// a navigation, and a bare one for those who are not inside.
	Frame string
	Demo  bool // every page says that the data is invented
	Now   func() time.Time
	Log   *slog.Logger
}

// Site is what the pages of a portal have in common.
type Site struct {
	Name, Foot string
	Nav        []Section
	NavFoot    []Section
	Frame      string
	Demo       bool
	Log        *slog.Logger

	now       func() time.Time
	templates func() map[string]lazyTemplate
	sent      *sentForms
}

// lazyTemplate parses a page at its first use.
type lazyTemplate func() *template.Template

// NewSite makes a site. It parses no templates yet, which would take more than half of an empty server's start.
// So the test of any page shows what is wrong with one of them.
func NewSite(c SiteConfig) *Site {
	return &Site{
		Name: c.Name, Foot: c.Foot, Nav: c.Nav, NavFoot: c.NavFoot, Frame: c.Frame, Demo: c.Demo, Log: c.Log,
		now: c.Now, sent: newSentForms(), templates: sync.OnceValue(func() map[string]lazyTemplate { return parseTemplates(c) }),
	}
}

// ParseAll parses the pages that were not shown yet, and panics at a faulty template. Each portal's tests call it.
func (s *Site) ParseAll() {
	for _, page := range s.templates() {
		page()
	}
}

// AddTo adds the assets to the routes of a portal.
func (s *Site) AddTo(mux *http.ServeMux) {
	mux.HandleFunc("GET /static/{hash}/{file...}", kept().serve)
}

// Policy is the Content-Security-Policy of all pages: they load from their own
// server alone, and they contain no inline script or style.
const Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; " +
	"connect-src 'self'; form-action 'self'; base-uri 'self'; frame-ancestors 'none'"

// bare are the pages without navigation, for those who are not inside.
var bare = map[string]bool{"login": true, "login-code": true, "setup": true, "starting": true, "again": true}

// parseTemplates reads the pages of this package and of the site, by their names.
func parseTemplates(c SiteConfig) map[string]lazyTemplate {
	own, err := fs.Sub(ownTemplates, "frame")
	if err != nil {
		panic("pages: " + err.Error())
	}
	parts := template.New("").Funcs(functions()).Funcs(c.Functions)
	for _, files := range []fs.FS{own, c.Templates} {
		for _, text := range textsOf(files, "parts/*.html") {
			parts = template.Must(parts.Parse(text))
		}
	}
	pages := map[string]lazyTemplate{}
	for _, files := range []fs.FS{own, c.Templates} {
		for name, text := range textsOf(files, "*.html") {
			pages[strings.TrimSuffix(name, ".html")] = sync.OnceValue(func() *template.Template {
				return template.Must(template.Must(parts.Clone()).Parse(text))
			})
		}
	}
	return pages
}

// indentation is a tenth of a page with a long list.
var indentation = regexp.MustCompile(`(?m)^[ \t]+`)

// textsOf are the templates by name, without their indentation.
func textsOf(files fs.FS, pattern string) map[string]string {
	names, err := fs.Glob(files, pattern)
	texts := map[string]string{}
	for _, name := range names {
		var text []byte
		if text, err = fs.ReadFile(files, name); err != nil {
			break
		}
		texts[name] = indentation.ReplaceAllLiteralString(string(text), "")
	}
	if err != nil {
		panic("pages: " + err.Error())
	}
	return texts
}

// Page is what a template gets.
type Page struct {
	*Site
	Title  string
	Root   string // address of the portal's root, relative to the page
	Path   string // of the page, from the root; see [Request.Place]
	Here   string // the same with its query: a link to a place in the page
	Posted bool   // it answers a form; Here is then the form's page, and the script makes it the address
	Who    Visitor
	Admin  bool // may change things
	Notice *Notice
	Lasts  []string // warnings shown on every page until they are dealt with
	Brand  Brand
	Data   any

	refused *Form
	now     time.Time
	zone    *time.Location
	names   func(id string) string
}

// Called is what people call the thing with an id; see [Request.Names].
func (p *Page) Called(id string) string {
	if p.names == nil {
		return id
	}
	return p.names(id)
}

// Zone names the time zone in which the page shows times.
func (p *Page) Zone() string { return strings.ReplaceAll(p.zone.String(), "_", " ") }

// Visitor is the person who looks at a page, if logged in.
type Visitor struct {
	Account string
	Role    string // as people call it
	Session uint32 // its number
}

// Notice says what a change did.
type Notice struct {
	Text     string   `json:"text"`
	Warnings []string `json:"warnings,omitempty"`
	Undo     string   `json:"undo,omitempty"` // number of the change's entry in the audit log, if it can be undone
}

// Form is a form of the page: empty, or as it was refused.
func (p *Page) Form(name ...string) *Form {
	whole := strings.Join(name, "-")
	if p.refused != nil && p.refused.name == whole {
		return p.refused
	}
	return &Form{name: whole}
}
