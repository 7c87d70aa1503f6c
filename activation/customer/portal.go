// Package customer is the portal of a vendor's customers [VEND-3]: with an activation code
// or a link, somebody without training binds their license to their server and downloads it.
//
// Like the other portals it holds no rule and no state: it is a client of the customers'
// API in the same process, with the browser's own session. Make it with [New] and serve it
// after the checks of the API.
//
// The way through it: the code (or the link) opens the license; the person pastes the server's UUID, sees what will
// be bound, and downloads the file. The same page has the file again later, moves to other servers, and the history.
// A hosted license has another page, with its use and its devices.
package customer

import (
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"time"

	"muster/activation/api"
	"muster/internal/itemwords"
	"muster/internal/web"
	"muster/internal/web/pages"
)

// Config is what a portal is made of; all fields but Demo are required.
type Config struct {
	API  http.Handler // api.Server.Customers
	Now  func() time.Time
	Log  *slog.Logger
	Demo bool // see [muster/internal/web.DemoFile]
}

// Portal serves the pages.
type Portal struct {
	Config
	site *pages.Site
	mux  *http.ServeMux
}

//go:embed templates
var templateFiles embed.FS

// New makes a portal.
func New(c Config) *Portal {
	templates, err := fs.Sub(templateFiles, "templates")
	if err != nil {
		panic("customer: " + err.Error())
	}
	p := &Portal{Config: c, mux: http.NewServeMux(), site: pages.NewSite(pages.SiteConfig{
		Name: "License activation", Foot: "Your licenses", Frame: "wide", Templates: templates, Functions: functions, Now: c.Now, Log: c.Log, Demo: c.Demo,
	})}
	p.site.AddTo(p.mux)
	for pattern, handle := range map[string]func(*pageRequest) error{
		"GET /{$}":                                         showStart,
		"POST /open":                                       openLicense,
		"POST /lost-code":                                  loseCode,
		"GET /c/{code}":                                    followLink,
		"GET /c/{code}/{fingerprint}":                      followLink,
		"POST /close":                                      closeLicenses,
		"GET /licenses/{license}":                          showLicense,
		"POST /licenses/{license}":                         previewActivation,
		"POST /licenses/{license}/activate":                activate,
		statementRoute:                                     giveStatement,
		"GET /licenses/{license}/files/{revision}":         downloadFile,
		"GET /licenses/{license}/print":                    printLicense,
		"POST /licenses/{license}/free-seat":               freeSeat,
		"POST /licenses/{license}/key":                     showKey,
		"POST /licenses/{license}/hosting":                 moveToHost,
		"GET /trial":                                       showTrialOffers,
		"POST /trial":                                      requestTrial,
		"GET /trial/{ticket}":                              showTicket,
		"POST /trial/{ticket}":                             startTrial,
		"GET /logo.png":                                    sendLogo,
		"GET /device":                                      showDevice,
		"POST /device":                                     openForDevice,
		"POST /licenses/{license}/device-code":             takeDeviceCode,
		"POST /licenses/{license}/device-licenses":         licenseDevice,
		"GET /licenses/{license}/device-licenses/{serial}": showDeviceLicense,
		"GET /licenses/{license}/device-licenses/{serial}/file": downloadDeviceLicense,
	} {
		p.mux.HandleFunc(pattern, p.serve(handle))
	}
	p.mux.HandleFunc("/", p.serve(func(*pageRequest) error {
		return pages.Problem(http.StatusNotFound, "not-found", "", "There is no such page.")
	}))
	return p
}

var functions = template.FuncMap{
	"dates":   itemwords.Dates,
	"support": supportLink,
	"shop":    shopLink,
	"linked":  linked,
	"inc":     func(n int) int { return n + 1 },
	"serversHint": func(most int) string {
		if most == 1 {
			return "Paste it as it is."
		}
		return fmt.Sprintf("Paste it as it is. For a cluster, give the UUIDs of all its servers, up to %d, one per line.", most)
	},
}

// ServeHTTP serves the pages; it comes after the checks of the API.
func (p *Portal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", pages.Policy)
	p.mux.ServeHTTP(w, r)
}

// formMax is what a form may hold, bytes; that with a usage statement may hold more.
const formMax = 64 << 10

// pageRequest is a request of a customer's browser, and what is answered.
type pageRequest struct {
	pages.Request
	api pages.API
}

func (p *Portal) serve(handle func(*pageRequest) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		x := &pageRequest{pages.Request{Site: p.site, W: w, R: r}, pages.API{Handler: p.API, Browser: r, Cookies: w.Header(), Carried: []string{api.VisitCookie}}}
		body := r.Body
		r.Body = http.MaxBytesReader(w, body, formMax)
		err := x.readBrand()
		if err == nil && r.Pattern == statementRoute {
			err = x.allowStatement(body)
		}
		if err == nil {
			err = x.Once(&x.api, func() error { return handle(x) })
		}
		if err != nil {
			x.Fail(err, x.entrance)
		}
	}
}

// entrance shows the way in: typing in the code.
func (x *pageRequest) entrance() error {
	if x.FromElsewhere() {
		return x.Again()
	}
	return x.Redirect("")
}

// startPage is where customers type in their code, beside the licenses that are open.
type startPage struct {
	Licenses []api.License
	api.TrialOfferList
}

// openLicenses are those that this browser has opened.
func (x *pageRequest) openLicenses() ([]api.License, error) {
	var open api.LicenseList
	err := x.api.Get("licenses", &open)
	if p := (*web.Problem)(nil); errors.As(err, &p) && p.Status == http.StatusUnauthorized {
		err = nil
	}
	return open.Licenses, err
}

func showStart(x *pageRequest) error {
	open, err := x.openLicenses()
	if err != nil {
		return err
	}
	page := startPage{Licenses: open}
	if err := x.api.Get("trials", &page.TrialOfferList); err != nil {
		return err
	}
	return x.Show("start", "Activate your license", page)
}

func openLicense(x *pageRequest) error {
	return x.Submit("open", func() error { return showStart(x) }, func() error { return x.open(x.R.PostForm.Get("code")) })
}

// loseCode mails the codes to somebody who has lost them.
func loseCode(x *pageRequest) error {
	return x.Submit("lost", func() error { return showStart(x) }, func() error {
		if err := x.api.Change(http.MethodPost, "lost-code", api.LostCode{Mail: x.R.PostForm.Get("mail")}, nil); err != nil {
			return err
		}
		return x.Done("", "If "+x.Brand.Name+" has this address, the codes are on their way to it.")
	})
}

// open opens the license of a code, and goes to its page.
func (x *pageRequest) open(code string) error {
	var opened api.License
	if err := x.api.Change(http.MethodPost, "visit", api.Opening{Code: code}, &opened); err != nil {
		return err
	}
	return x.Redirect(pages.At("licenses", opened.License))
}

// followLink opens the license of a link that was mailed.
func followLink(x *pageRequest) error {
	if x.FromElsewhere() {
		return x.Again()
	}
	err := x.open(x.R.PathValue("code"))
	if x.Refuse("open", err) { // as if it had been typed in
		return showStart(x)
	}
	return err
}

func closeLicenses(x *pageRequest) error {
	if err := x.api.Change(http.MethodDelete, "visit", nil, nil); err != nil {
		return err
	}
	return x.Done("", "Your licenses are closed in this browser.")
}
