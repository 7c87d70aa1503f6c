package web

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"muster/internal/notices"
)

// guarded sends a request through a guard to a page that says ok.
func guarded(r *http.Request) (*httptest.ResponseRecorder, string) {
	var log strings.Builder
	g := &Guard{
		Budget: &Budget{},
		Hosts:  []string{"licenses.example.com", "büro.example"}, AllowHost: "acme serve --host", AllowProxy: "acme serve --proxied-from", Port: "the vendor's port",
		Notices: notices.New(slog.New(slog.NewTextHandler(&log, nil))),
	}
	w := httptest.NewRecorder()
	g.Before(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok")) })).ServeHTTP(w, r)
	return w, log.String()
}

// Names that are not the server's, and pages of other origins, are refused, with
// the way out; the log names what was guarded.
func TestGuard(t *testing.T) {
	for _, c := range []struct {
		method, host, origin string
		status               int
		text, log            string
	}{
		{"GET", "10.0.0.5:80", "", 200, "ok", ""},
		{"GET", "Licenses.Example.Com:443", "", 200, "ok", ""},
		{"GET", "app.localhost", "", 200, "ok", ""},
		{"GET", "xn--bro-hoa.example", "", 200, "ok", ""},
		{"GET", "evil.example", "", 421, "let its operator allow the name: acme serve --host evil.example", "a request to the vendor's port was refused"},
		{"POST", "10.0.0.5", "https://evil.example", 403, "may not change anything here", "a request to the vendor's port was refused"},
		{"POST", "10.0.0.5", "http://10.0.0.5", 200, "ok", ""},
		{"GET", "10.0.0.5", "https://evil.example", 200, "ok", ""},
	} {
		r := httptest.NewRequest(c.method, "/", nil)
		r.Host = c.host
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		w, log := guarded(r)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.text) || !strings.Contains(log, c.log) || (log == "") != (c.log == "") {
			t.Errorf("%s %s from %q: %d %s, log %q", c.method, c.host, c.origin, w.Code, w.Body, log)
		}
		if w.Header().Get("X-Frame-Options") != "DENY" || w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s %s: %v", c.method, c.host, w.Header())
		}
	}
}

// A source is an IPv4 address or an IPv6 /64. X-Forwarded-For is believed of the
// proxies that the operator named, as far as they vouch for it, and ignored otherwise.
func TestSources(t *testing.T) {
	for _, c := range []struct{ remote, forwarded, want string }{
		{"10.0.0.7:1", "", "10.0.0.7/32"}, {"[2001:db8::1]:1", "", "2001:db8::/64"}, {"[::ffff:10.0.0.7]:1", "", "10.0.0.7/32"},
		{"[fe80::1%eth0]:1", "", "fe80::/64"}, {"127.0.0.1:1", "", "127.0.0.1/32"},
		{"127.0.0.1:1", "10.0.0.9", "127.0.0.1/32"}, {"10.0.0.7:1", "10.0.0.9", "10.0.0.7/32"}, // not named
		{"10.1.0.1:1", "10.0.0.9, 10.0.0.8", "10.0.0.8/32"}, {"10.1.0.1:1", "10.0.0.9, 10.0.0.8, 10.1.0.2", "10.0.0.8/32"},
		{"[::ffff:10.1.0.1]:1", "2001:db8::1", "2001:db8::/64"}, {"10.1.0.1:1", "", "10.1.0.1/32"},
		{"10.1.0.1:1", "10.0.0.9:51234", "10.0.0.9/32"}, {"10.1.0.1:1", "[2001:db8::1]:51234, 10.1.0.2:80", "2001:db8::/64"},
		{"10.1.0.1:1", "10.0.0.9, nonsense", "0.0.0.0/32"}, {"10.1.0.1:1", "unknown, 10.1.0.2", "0.0.0.0/32"},
	} {
		g := &Guard{Budget: &Budget{}, ProxiedFrom: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16")}, Notices: notices.New(slog.New(slog.DiscardHandler))}
		r := httptest.NewRequest("GET", "http://10.0.0.5/", nil)
		r.RemoteAddr = c.remote
		if c.forwarded != "" {
			r.Header.Set("X-Forwarded-For", c.forwarded)
		}
		var got netip.Prefix
		page := g.Before(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = SourceOf(r) }))
		g.Before(page).ServeHTTP(httptest.NewRecorder(), r) // a portal's own requests pass it twice
		if got != netip.MustParsePrefix(c.want) {
			t.Errorf("%s for %q: %v, want %s", c.remote, c.forwarded, got, c.want)
		}
	}
}

// The log says that a proxy is not named, since all clients behind it count as one source.
func TestUnnamedProxyIsTold(t *testing.T) {
	r := httptest.NewRequest("GET", "http://10.0.0.5/", nil)
	r.RemoteAddr = "127.0.0.1:1"
	if _, log := guarded(r); log != "" {
		t.Errorf("without a proxy: %s", log)
	}
	r.Header.Set("X-Forwarded-For", "10.0.0.9")
	if _, log := guarded(r); !strings.Contains(log, "name it: acme serve --proxied-from 127.0.0.1/32") {
		t.Errorf("log %q", log)
	}
}

// A problem says when to try again where that helps, and how to log in.
func TestProblem(t *testing.T) {
	for _, c := range []struct {
		p                 *Problem
		retry, challenges string
	}{
		{Refuse(http.StatusServiceUnavailable, "not-ready", "wait"), "1", ""},
		{RefuseFor(60, http.StatusServiceUnavailable, "too-many-streams", "wait"), "60", ""},
		{RefuseFor(5, http.StatusTooManyRequests, "too-many-attempts", "wait"), "5", ""},
		{Refuse(http.StatusUnauthorized, "unauthorized", "who"), "", `Bearer realm="muster"`},
		{RefuseField(http.StatusUnprocessableEntity, "weak-password", "new", "longer"), "", ""},
	} {
		w := httptest.NewRecorder()
		c.p.Write(w)
		var got Problem
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		h := w.Header()
		if got.Detail != c.p.Detail || got.Kind() != c.p.Kind() || got.Field != c.p.Field || w.Code != c.p.Status || h.Get("Content-Type") != "application/problem+json" {
			t.Errorf("%+v: %d %+v", c.p, w.Code, got)
		}
		if h.Get("Retry-After") != c.retry || h.Get("WWW-Authenticate") != c.challenges {
			t.Errorf("%+v: Retry-After %q, WWW-Authenticate %q", c.p, h.Get("Retry-After"), h.Get("WWW-Authenticate"))
		}
	}
}
