package vendorapi

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"muster/internal/outbound"
	"muster/internal/web"
)

// answering starts a server that gives one answer to all requests, also to a proxy's CONNECT. It returns host:port.
func answering(t *testing.T, status int, header ...string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(header) > 0 {
			w.Header().Set(header[0], strings.ReplaceAll(header[1], "{path}", r.URL.Path))
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<p>text of the page")
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// inspecting starts a server with a certificate of "Acme Co" for example.com, and a proxy that leads everything there.
func inspecting(t *testing.T) (server, proxy string) {
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	p := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		c, _, _ := http.NewResponseController(w).Hijack()
		defer c.Close()
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\n")
		_ = tls.Server(c, s.TLS).Handshake()
	}))
	t.Cleanup(p.Close)
	return s.Listener.Addr().String(), p.URL
}

func closedPort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

func TestErrorNamesWhoRefused(t *testing.T) {
	const vendor, plain = "https://example.com", "http://example.com" // only the test's proxies are asked for them
	login, closed := answering(t, 407), closedPort(t)
	secure, firewall := inspecting(t)
	direct := func(status int, header ...string) string { return "http://" + answering(t, status, header...) }
	pinned := outbound.Trust{Mode: outbound.TrustPinned, Pin: strings.Repeat("00", 32)}
	for name, c := range map[string]struct {
		address, proxy, want string
		trust                outbound.Trust
	}{
		"no account": {
			address: vendor, proxy: login, want: "the proxy " + login + " (HTTPS_PROXY) wants a user",
		},
		"a wrong account": {
			address: vendor, proxy: "http://ann:secret@" + login, want: "refuses the user and password",
		},
		"407 without TLS": {address: plain, proxy: login, want: "(HTTP_PROXY) wants a user"},
		"a forbidden host": {
			address: vendor, proxy: answering(t, 403), want: "refuses connections to example.com:443",
		},
		"403 without TLS": {address: plain, proxy: answering(t, 403), want: "may come from the proxy"},
		"no way on":       {address: vendor, proxy: answering(t, 502), want: "could not reach example.com:443 (502"},
		"the proxy is off": {
			address: vendor, proxy: "ann:secret@" + closed, want: "no connection by the proxy " + closed,
		},
		"SOCKS is off": {address: vendor, proxy: "socks5://ann:secret@" + closed, want: "by the proxy " + closed},
		"# in the password": {
			address: vendor, proxy: "http://ann:x#secret@" + login, want: "HTTPS_PROXY is no address",
		},
		"digits before /":  {address: vendor, proxy: "http://secret:1/2@" + login, want: "HTTPS_PROXY is no address"},
		"an ignored proxy": {address: "https://" + closed, proxy: `corp\ann:secret@` + login, want: "without a proxy"},
		"inspection":       {address: vendor, proxy: firewall, want: `"O=Acme Co", is not trusted: if that issuer is`},
		"inspection, a pin": {
			address: "https://" + secure, trust: pinned, want: `"O=Acme Co", is not trusted: it is not`,
		},
		"another name":      {address: "https://licenses.example", proxy: firewall, want: `it is for "example.com`},
		"no TLS":            {address: "https://" + login, want: "came without TLS"},
		"a hidden proxy":    {address: "http://" + login, want: "a proxy on the way"},
		"a network's login": {address: direct(511), want: "this network wants a login"},
		"a captive page":    {address: direct(200, "Content-Type", "text/html"), want: "login page of a firewall"},
		"a block page":      {address: direct(403, "Content-Type", "text/html"), want: "block page"},
		"sent to a login": {
			address: direct(302, "Location", "http://wifi.example/?secret={path}"), want: `to "http://wifi.example"`,
		},
		"moved": {
			address: direct(308, "Location", "https://ann:secret@new.example/shop{path}"),
			want:    "moved to https://new.example/shop;",
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, name := range []string{"HTTPS_PROXY", "HTTP_PROXY", "https_proxy", "http_proxy"} {
				t.Setenv(name, c.proxy)
			}
			t.Setenv("NO_PROXY", "other.example")
			client := Client{Link: Link{Address: c.address, Code: "secret"}, Trust: c.trust}
			_, err := client.License(t.Context())
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			if strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "text of the page") {
				t.Errorf("the error tells too much: %v", err)
			}
			t.Log(err)
		})
	}
}

func TestBusyVendorIsAskedAgain(t *testing.T) {
	var requests atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			web.Refuse(http.StatusServiceUnavailable, "busy", "the server is busy").Write(w)
		}
	}))
	defer s.Close()
	var c Client
	c.Address = s.URL
	if err := c.SendStatement(t.Context(), "L1", []byte("a statement")); err != nil {
		t.Error(err)
	}
}
