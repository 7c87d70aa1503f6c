package pages

import (
	"errors"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"muster/internal/web"
	"muster/internal/words"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// site is a small portal of another kind than the operator's.
func site() *Site {
	return NewSite(SiteConfig{
		Name: "Acme", Foot: "Acme's activations", Now: func() time.Time { return noon }, Log: slog.New(slog.DiscardHandler),
		Nav: []Section{{Path: "", Title: "Overview", Icon: "home"}, {Path: "orders", Title: "Orders", Icon: "file-text"}},
		Templates: fstest.MapFS{
			"parts/own.html": {Data: []byte(`{{define "shout"}}{{loud .}}{{end}}`)},
			"order.html": {Data: []byte(`{{define "content"}}{{$f := .Form "order"}}<h1>{{template "shout" .Data}}</h1>{{$.Time .Data.At}}
				{{template "field" ($f.Field "uuid" "Server UUID" "" "hint" "From its home page" "required" "yes")}}{{template "field" ($f.Field "pass" "Password" "" "type" "password")}}{{template "problem" $f}}{{end}}`)},
			"login.html": {Data: []byte(`{{define "content"}}<h1>Log in</h1>{{end}}`)},
		},
		Functions: template.FuncMap{"loud": func(o order) string { return strings.ToUpper(o.Name) }},
	})
}

type order struct {
	Name string
	At   time.Time
}

// visit wraps an HTTP request; its answer is in the recorder.
func visit(r *http.Request, who Visitor) (*Request, *httptest.ResponseRecorder) {
	w := httptest.NewRecorder()
	return &Request{Site: site(), W: w, R: r, Who: who}, w
}

func get(path string) *http.Request { return httptest.NewRequest(http.MethodGet, path, nil) }

func post(path string, form url.Values) *http.Request {
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

var inside = Visitor{Account: "ann", Role: "clerk", Session: 7}

func has(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(w.Body.String(), text) {
			t.Errorf("%q is missing in\n%s", text, w.Body)
		}
	}
}

// A page of another portal stands in the frame with that portal's name, navigation
// and functions; a visitor without a login gets a page without navigation.
func TestFrame(t *testing.T) {
	x, w := visit(get("/orders/5"), inside)
	if err := x.Show("order", "Order 5", order{"five", noon.Add(-5 * time.Minute)}); err != nil {
		t.Fatal(err)
	}
	has(t, w, "<title>Order 5 · Acme</title>", `<base href="../">`, `href="orders" aria-current="page"`, "Overview", "<h1>FIVE</h1>",
		"<strong>ann</strong><small>clerk</small>", ">5 minutes ago</time>")
	if strings.Contains(w.Body.String(), "muster<") || strings.Contains(w.Body.String(), "Projects") {
		t.Errorf("another portal's frame:\n%s", w.Body)
	}
	x, w = visit(get("/login"), Visitor{})
	if err := x.Show("login", "Log in", nil); err != nil {
		t.Fatal(err)
	}
	has(t, w, `<base href="./">`, "Acme&#39;s activations")
	if strings.Contains(w.Body.String(), "<nav") {
		t.Error("a browser without login gets the navigation")
	}
}

// A refused form comes back as it was sent, with the reason at its field, and
// without its secrets.
func TestRefusedForm(t *testing.T) {
	x, w := visit(post("/orders", url.Values{"uuid": {"nonsense"}, "pass": {"secret word"}}), inside)
	if err := x.Parse(); err != nil {
		t.Fatal(err)
	}
	if !x.Refuse("order", web.Invalid("uuid", "that is no UUID")) {
		t.Fatal("the refusal was not kept")
	}
	if err := x.Show("order", "Order", order{}); err != nil {
		t.Fatal(err)
	}
	has(t, w, `value="nonsense"`, `id="order-uuid-error"`, "That is no UUID.", `aria-describedby="order-uuid-hint order-uuid-error"`)
	if w.Code != http.StatusUnprocessableEntity || strings.Contains(w.Body.String(), "secret word") || strings.Contains(w.Body.String(), `role="alert"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	for name, err := range map[string]error{
		"none": nil, "internal": errors.New("x"), "not inside": web.Refuse(http.StatusUnauthorized, "unauthorized", "x"),
		"forbidden": web.Refuse(http.StatusForbidden, "forbidden", "x"), "unavailable": web.Refuse(http.StatusServiceUnavailable, "not-ready", "x"),
	} {
		if x, _ := visit(get("/"), inside); x.Refuse("order", err) {
			t.Errorf("%s: kept for the form", name)
		}
	}
}

// A reason that no field is meant by stands below the fields.
func TestRefusedWithoutField(t *testing.T) {
	x, w := visit(post("/orders", nil), inside)
	x.Refuse("order", web.Conflict("there are too many"))
	if err := x.Show("order", "Order", order{}); err != nil {
		t.Fatal(err)
	}
	has(t, w, `role="alert"`, "There are too many.")
}

// The next page says once what a change did, whatever the proxy's path.
func TestDone(t *testing.T) {
	r := post("/orders/5/ship", nil)
	r.Header.Set("X-Forwarded-Prefix", "/acme")
	x, w := visit(r, inside)
	if err := x.Done("orders", "It is shipped.", "The stock is low."); err != nil {
		t.Fatal(err)
	}
	cookie := w.Result().Cookies()[0]
	if w.Code != http.StatusSeeOther || w.Header().Get("Location") != "../../orders" || cookie.Path != "/acme/" {
		t.Errorf("%d to %q, cookie %v", w.Code, w.Header().Get("Location"), cookie)
	}
	r = get("/orders")
	r.AddCookie(cookie)
	x, w = visit(r, inside)
	if err := x.Show("order", "Order", order{}); err != nil {
		t.Fatal(err)
	}
	has(t, w, "It is shipped.", "The stock is low.")
	if gone := w.Result().Cookies()[0]; gone.MaxAge >= 0 {
		t.Errorf("cookie %v stays", gone)
	}
}

// What fails is a page: for who is not inside the entrance, else a problem.
func TestFail(t *testing.T) {
	for name, c := range map[string]struct {
		err    error
		status int
		text   string
	}{
		"not inside":  {web.Refuse(http.StatusUnauthorized, "unauthorized", "x"), http.StatusTeapot, "this way"},
		"unavailable": {web.Refuse(http.StatusServiceUnavailable, "not-ready", "it starts"), http.StatusServiceUnavailable, "It starts."},
		"not found":   {web.NotFound("no order 9"), http.StatusNotFound, "No order 9."},
		"internal":    {errors.New("the disk burns"), http.StatusInternalServerError, "The server could not handle this request"},
	} {
		x, w := visit(get("/orders/9"), inside)
		x.Fail(c.err, func() error {
			w.WriteHeader(http.StatusTeapot)
			_, err := io.WriteString(w, "this way")
			return err
		})
		has(t, w, c.text)
		if w.Code != c.status || strings.Contains(w.Body.String(), "burns") {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}

// A form that is too large, or can't be parsed, gets an error that says so.
func TestParse(t *testing.T) {
	x, w := visit(post("/orders", url.Values{"uuid": {strings.Repeat("x", 100)}}), inside)
	x.R.Body = http.MaxBytesReader(w, x.R.Body, 10)
	var p *web.Problem
	if err := x.Parse(); !errors.As(err, &p) || p.Kind() != "too-large" {
		t.Errorf("too large: %v", err)
	}
	r := post("/orders", nil)
	r.URL.RawQuery = "a=%"
	x, _ = visit(r, inside)
	if err := x.Parse(); !errors.As(err, &p) || p.Kind() != "bad-form" {
		t.Errorf("unreadable: %v", err)
	}
}

func TestAssets(t *testing.T) {
	mux := http.NewServeMux()
	site().AddTo(mux)
	fetch := func(path, encoding string) *httptest.ResponseRecorder {
		r := get(path)
		r.Header.Set("Accept-Encoding", encoding)
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, r)
		return w
	}
	for name, contentType := range map[string]string{
		"app.js": "text/javascript; charset=utf-8", "app.css": "text/css; charset=utf-8", "kept/inter.woff2": "font/woff2",
		"mark.svg": "image/svg+xml", "kept/htmx.LICENSE.txt": "text/plain; charset=utf-8", "kept/uplot.js": "text/javascript; charset=utf-8",
	} {
		w := fetch("/"+Address(name), "")
		if got := w.Header().Get("Content-Type"); w.Code != http.StatusOK || got != contentType {
			t.Errorf("%s: %d, Content-Type %q", name, w.Code, got)
		}
		if !strings.Contains(w.Header().Get("Cache-Control"), "immutable") || w.Body.Len() == 0 {
			t.Errorf("%s: Cache-Control %q, %d bytes", name, w.Header().Get("Cache-Control"), w.Body.Len())
		}
		small := fetch("/"+Address(name), "gzip")
		if !strings.HasSuffix(name, ".woff2") && (small.Header().Get("Content-Encoding") != "gzip" || small.Body.Len() >= w.Body.Len()) && name != "mark.svg" {
			t.Errorf("%s: not compressed", name)
		}
	}
	for _, path := range []string{"/static/0123456789ab/app.js", "/" + Address("nothing.js"), "/" + Address("../site.go")} {
		if w := fetch(path, ""); w.Code == http.StatusOK {
			t.Errorf("%s: %d", path, w.Code)
		}
	}
}

// A login leads to our own pages alone.
func TestNextPage(t *testing.T) {
	for next, want := range map[string]string{
		"items?show=all": "items?show=all", "": "", "//evil.example": "", "https://evil.example/": "", "/items": "",
		`\\evil.example`: "", "javascript:alert(1)": "", "items\r\nSet-Cookie: a=b": "",
	} {
		if got := NextPage(next); got != want {
			t.Errorf("%q leads to %q, want %q", next, got, want)
		}
	}
}

// A link to a page of a list never leads nowhere, and keeps what was searched.
func TestPaged(t *testing.T) {
	rows := make([]int, 2*RowsShown+4)
	for query, want := range map[string]Pager{
		"q=a":         {"list", 1, 100, 204, "", "?page=2&q=a"},
		"q=a&page=2":  {"list", 101, 200, 204, "?page=1&q=a", "?page=3&q=a"},
		"page=3":      {"list", 201, 204, 204, "?page=2", ""},
		"page=99":     {"list", 201, 204, 204, "?page=2", ""},
		"page=x":      {"list", 1, 100, 204, "", "?page=2"},
		"page=-1&q=a": {"list", 1, 100, 204, "", "?page=2&q=a"},
	} {
		values, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		shown, got := Paged("list", values, rows)
		if got != want || len(shown) != want.Last-want.First+1 {
			t.Errorf("%s: %+v with %d rows, want %+v", query, got, len(shown), want)
		}
	}
}

func TestWords(t *testing.T) {
	for got, want := range map[string]string{
		words.Number(1234567): "1,234,567", words.Number(12): "12", words.Number(-172800): "-172,800", Sentence("Ärzte"): "Ärzte.", Sentence("äh"): "Äh.", words.Plural(1, "device", "devices"): "1 device", words.Plural(1000, "device", "devices"): "1,000 devices",
		words.Length(90061): "1 day 1 hour", words.Length(5 * 86400): "5 days", words.Length(0): "0 seconds", Rough(2 * 3600): "2 hours",
		Sentence("no item"): "No item.", Sentence("is it?"): "Is it?", Sentence("tcp://a is wrong"): "tcp://a is wrong.", Sentence(""): "",
		Day(time.Time{}): "–", Day(noon): "23 Nov 2026", Moment(noon): "23 Nov 2026, 12:00:00",
		Words("graceSeconds"): "grace seconds", Words("licenses.import"): "licenses.import", Label("ServerUUID"): "Server UUID", Label("ChargeWay"): "Charge way", Label("id"): "Id", Label(""): "",
		At("items", "a/b", "ü"): "items/a%2Fb/%C3%BC", Query("a", "", "b", "1 2"): "?b=1+2", Query("a", ""): "",
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
