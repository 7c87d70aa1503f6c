package pages

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"muster/internal/input"
	"muster/internal/web"
)

// Brand replaces the site's name and muster's mark, if it has a name.
type Brand struct {
	Name string
	Logo string // its address; "" for none
	// The addresses of the vendor's own pages; "" for none.
	Shop, Billing, Support, Privacy string
}

// Request is a request of a browser and what is answered.
type Request struct {
	*Site
	W       http.ResponseWriter
	R       *http.Request
	Who     Visitor
	Admin   bool           // the visitor may change things
	Zone    *time.Location // in which the visitor sees times; nil: UTC
	Lasts   []string       // see [Page]
	Refused *Form          // the form that was sent and not accepted
	Brand   Brand
	// Place is the path by which the menu knows the page, if a form has another one; "" for the request's own.
	Place string
	// Names finds what people call the thing with an id, and returns the id if it has no name; may be nil.
	Names func(id string) string

	api        *API       // see [Request.Once]
	result     formResult // for a repeat of the form
	preview    string     // digest of the facts that the page asks to confirm; "" for none
	confirming bool       // [Request.Confirm] is checking the preview
}

// Root is the address of the portal's root, as seen from the page.
func (x *Request) Root() string {
	if up := strings.Repeat("../", strings.Count(x.R.URL.Path, "/")-1); up != "" {
		return up
	}
	return "./"
}

// Redirect sends the browser to another page, named from the root. A relative
// address leaves out what a proxy may have put before it, so http.Redirect, which
// makes it absolute, won't do.
func (x *Request) Redirect(to string) error {
	x.result.to = to
	if x.R.Header.Get("HX-Request") != "" && to != "" && x.Who.Account == "" {
		x.W.Header().Set("HX-Refresh", "true") // the page itself leads to the login, and back
		x.W.WriteHeader(http.StatusOK)
		return nil
	}
	x.W.Header().Set("Location", x.Root()+to)
	x.W.WriteHeader(http.StatusSeeOther)
	return nil
}

// noticeCookie carries what a change did over the redirect to the next page.
const noticeCookie = "muster_notice"

// Done says what a change did, and sends the browser to a page.
func (x *Request) Done(to, notice string, warnings ...string) error {
	return x.Tell(to, Notice{Text: notice, Warnings: warnings})
}

// Tell gives the next page a notice, and sends the browser there.
func (x *Request) Tell(to string, notice Notice) error {
	text, err := json.Marshal(notice)
	if err != nil {
		return err
	}
	x.result.notice = notice
	x.setNotice(base64.RawURLEncoding.EncodeToString(text), 60)
	return x.Redirect(to)
}

func (x *Request) setNotice(value string, maxAge int) {
	http.SetCookie(x.W, &http.Cookie{
		Name: web.CookieName(x.R, noticeCookie), Value: value, Path: web.CookiePath(x.R), MaxAge: maxAge, HttpOnly: true,
		Secure: web.IsSecure(x.R), SameSite: http.SameSiteStrictMode,
	})
}

// notice is the result of the last change; it is shown once.
func (x *Request) notice() *Notice {
	cookie, err := x.R.Cookie(noticeCookie)
	if err != nil {
		return nil
	}
	x.setNotice("", -1)
	text, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	notice := &Notice{}
	if err != nil || json.Unmarshal(text, notice) != nil {
		return nil
	}
	return notice
}

// Refuse keeps the values of a form and why it was refused, for the page that is
// shown again. It is false for an error that the form can do nothing about, and for
// none.
func (x *Request) Refuse(name string, err error) bool {
	var p *web.Problem
	if !errors.As(err, &p) || p.Status == http.StatusUnauthorized || p.Status >= 500 || p.Kind() == "forbidden" {
		return false
	}
	x.Refused = &Form{name: name, values: x.R.PostForm, problem: p}
	return true
}

// Submit makes the change of a form. When it is refused, the page is shown again as it was
// sent, with the reason.
func (x *Request) Submit(name string, show, change func() error) error {
	if err := x.Parse(); err != nil {
		return err
	}
	if err := change(); !x.Refuse(name, err) {
		return err
	}
	return show()
}

// Parse reads the form; one that is too large gets its own error.
func (x *Request) Parse() error {
	err := x.R.ParseForm()
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return Problem(http.StatusRequestEntityTooLarge, "too-large", "", "That is more than this form takes.")
	}
	if err != nil && KindOf(err) == "" {
		return Problem(http.StatusBadRequest, "bad-form", "", "The form can’t be read.")
	}
	return err
}

// Whole is the whole number in a field of the form, 0 for an empty one.
func (x *Request) Whole(field string) (int, error) {
	n, _, err := WholeIn(x.R.PostForm, field)
	return n, err
}

// WholeIn is a whole number among the values of a form; given is false for an empty field.
func WholeIn(form url.Values, field string) (n int, given bool, err error) {
	text := strings.TrimSpace(form.Get(field))
	if text == "" {
		return 0, false, nil
	}
	number, err := input.WholeUpTo(text, math.MaxInt32)
	if err != nil {
		return 0, true, Problem(http.StatusUnprocessableEntity, "invalid", field, err.Error())
	}
	return int(number), true, nil
}

// Problem is a refusal of the portal's own.
func Problem(status int, kind, field, detail string) *web.Problem {
	return &web.Problem{Type: web.ProblemPrefix + kind, Title: http.StatusText(status), Status: status, Field: field, Detail: detail}
}

// Show answers with a page. A page with a refused form has the refusal's status.
func (x *Request) Show(name, title string, data any) error {
	status := http.StatusOK
	if x.Refused != nil {
		status = x.Refused.problem.Status
	}
	return x.ShowStatus(status, name, title, data)
}

// ShowStatus answers with a page and a status.
func (x *Request) ShowStatus(status int, name, title string, data any) error {
	if x.confirming {
		if x.preview == x.R.PostForm.Get(previewField) {
			return errConfirmed
		}
		status, x.Lasts = http.StatusConflict, append(x.Lasts, outdated)
	}
	p := &Page{
		Site: x.Site, Title: title, Root: x.Root(), Path: cmp.Or(x.Place, strings.TrimPrefix(x.R.URL.Path, "/")),
		Here: strings.TrimPrefix(x.R.URL.RequestURI(), "/"), Who: x.Who, Admin: x.Admin,
		Brand: x.Brand, Data: data, refused: x.Refused, now: x.Now(), zone: cmp.Or(x.Zone, time.UTC), names: x.Names,
	}
	if x.R.PostForm.Has(pageField) {
		p.Here, p.Posted = x.formPage(), true
	}
	frame := cmp.Or(x.Frame, "frame")
	if x.Frame == "" && (bare[name] || x.Who.Account == "") {
		frame = "bare"
	} else {
		p.Notice, p.Lasts = x.notice(), x.Lasts
	}
	var out bytes.Buffer
	if err := x.templates()[name]().ExecuteTemplate(&out, frame, p); err != nil {
		return err
	}
	page := x.markForms(out.Bytes(), p)
	x.W.Header().Set("Content-Type", "text/html; charset=utf-8")
	x.W.Header().Set("Content-Length", strconv.Itoa(len(page)))
	x.W.WriteHeader(status)
	_, _ = x.W.Write(page)
	return nil
}

// Fail answers a failed request; enter shows the login to a visitor who is not logged in.
func (x *Request) Fail(err error, enter func() error) {
	var p *web.Problem
	if !errors.As(err, &p) {
		x.Log.Error("portal request failed", "method", x.R.Method, "path", x.R.URL.Path, "error", err)
		p = Problem(http.StatusInternalServerError, "internal", "", "The server could not handle this request. Its log says why.")
	}
	switch p.Status {
	case http.StatusUnauthorized:
		err = enter()
	case http.StatusServiceUnavailable:
		x.W.Header().Set("Retry-After", "2")
		err = x.ShowStatus(p.Status, "starting", "One moment", p)
	default:
		err = x.ShowStatus(p.Status, "problem", p.Title, p)
	}
	if err != nil {
		x.Log.Error("portal page failed", "method", x.R.Method, "path", x.R.URL.Path, "error", err)
		http.Error(x.W, "The server could not handle this request. Its log says why.", http.StatusInternalServerError)
	}
}

// Now is the time, in UTC.
func (x *Request) Now() time.Time { return x.now().UTC() }

// At joins the parts of a path, each escaped.
func At(parts ...string) string {
	for i := range parts {
		parts[i] = url.PathEscape(parts[i])
	}
	return strings.Join(parts, "/")
}

// Query is a query from names and values; empty values are left out.
func Query(pairs ...string) string {
	q := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}

// NextPage is a page of this portal that a login goes on to; "" is the home page.
func NextPage(next string) string {
	u, err := url.Parse(next)
	if err != nil || u.IsAbs() || u.Host != "" || strings.HasPrefix(next, "/") || strings.ContainsAny(next, "\\\r\n") {
		return ""
	}
	return next
}

// Repeated refuses a new password that was not typed the same way twice.
func Repeated(password, again, field string) error {
	if password == again {
		return nil
	}
	return Problem(http.StatusUnprocessableEntity, "invalid", field, "The two passwords differ. Type the same one twice.")
}

// elsewhere marks an address that is asked for once more, see [Request.FromElsewhere].
const elsewhere = "from-elsewhere"

// FromElsewhere reports whether the browser may have come by a link of another site, and kept
// the session's cookie to itself (SameSite): then [Request.Again] makes it ask again from here.
// Browsers say so in Sec-Fetch-Site, but not to a server without TLS.
func (x *Request) FromElsewhere() bool {
	if x.R.Method != http.MethodGet {
		return false
	}
	site := x.R.Header.Get("Sec-Fetch-Site")
	isBrowser := x.R.Header.Get("Upgrade-Insecure-Requests") == "1"
	return site == "cross-site" || site == "" && isBrowser && !x.R.URL.Query().Has(elsewhere)
}

// Again shows a page that asks for the same address at once.
func (x *Request) Again() error {
	next := *x.R.URL
	query := next.Query()
	query.Set(elsewhere, "yes")
	next.RawQuery = query.Encode()
	return x.ShowStatus(http.StatusOK, "again", "One moment", "./"+next.RequestURI()[1:]) // below the page's base
}

// Asked is the address that the browser asked for, below the root of the site.
func (x *Request) Asked() string {
	asked := *x.R.URL
	if query := asked.Query(); query.Has(elsewhere) {
		query.Del(elsewhere)
		asked.RawQuery = query.Encode()
	}
	return asked.RequestURI()[1:]
}
