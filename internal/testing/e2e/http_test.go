package e2e

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"strings"
	"testing"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// byHTTP is the license key with the HTTP front alone.
func (w *world) byHTTP(key string) string {
	w.t.Helper()
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		w.t.Fatal(err)
	}
	parsed.Addresses[0].Transport, parsed.Addresses[0].HostPort = "http", w.p.HTTP.Addr().String()
	return parsed.String()
}

func newHTTPWorld(t *testing.T) *world {
	w := newWorld(t)
	w.stop()
	w.config.HTTP = "127.0.0.1:0"
	w.start()
	return w
}

// A device that can't open a socket is served by HTTP, and what it reports counts once,
// with a ticket that is good by TCP too. [WEB-1] [CLI-3]
func TestDevicesByHTTP(t *testing.T) {
	w := newHTTPWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	c := w.client(w.byHTTP(key), client.State{})
	if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Modules: []string{"QR"}}); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := c.Report(t.Context(), client.Count{Module: "QR", Count: 5}); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.used("1001/scans"); got != 15 {
		t.Errorf("%d scans are counted, want 15", got)
	}
	overTCP := w.client(key, c.State()) // the same device moves to a network that lets TCP through
	if err := overTCP.Report(t.Context(), client.Count{Module: "QR", Count: 1}); err != nil {
		t.Error(err)
	}
	if got := w.used("1001/scans"); got != 16 {
		t.Errorf("%d scans are counted, want 16", got)
	}
	strange := w.client(w.byHTTP(key), client.State{})
	if _, err := strange.CheckIn(t.Context(), client.Use{Product: "NONE"}); client.CodeOf(err) != protocol.ProductMismatch || !strings.Contains(err.Error(), `no license for "NONE" (error 106):`) {
		t.Errorf("%v, want 106 with the product, and without an item of another one", err)
	}
}

// used is what is counted of an item.
func (w *world) used(item string) uint64 {
	i, ok := w.p.Store.Core.Catalog().ItemByName(item)
	if !ok {
		w.t.Fatalf("no item %s", item)
	}
	return i.Usage.Uses.Load()
}

// A page is held to the domain that its browser tells, not to what it says of itself; who
// is no page is believed. [WEB-2] [DOM-1]
func TestOriginDecides(t *testing.T) {
	w := newHTTPWorld(t)
	key := w.byHTTP(w.importItems(append(item("site", "domain", "1"), license.Field{Name: "Domains", Value: "example.com"})))
	for origin, want := range map[string]protocol.Code{
		"": protocol.OK, "https://shop.example.com:8443": protocol.OK, "https://evil.example": protocol.DomainMismatch, "null": protocol.DomainMismatch,
	} {
		page := &http.Client{Transport: from{origin}}
		c, err := client.New(client.Options{LicenseKey: key, Vendor: w.ring, HTTP: page})
		if err != nil {
			t.Fatal(err)
		}
		for _, deployment := range []string{"browser", "server"} { // a page may lie about that, too
			_, err = c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Deployment: deployment, Validation: "www.example.com"})
			if got := client.CodeOf(err); got != want || want == protocol.OK && err != nil {
				t.Errorf("a page of %q that says %s: %v, want %v", origin, deployment, err, want)
			}
		}
		c.Close()
	}
}

// from sends requests as a page of an origin does.
type from struct{ origin string }

func (f from) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.origin != "" {
		r.Header.Set("Origin", f.origin)
	}
	return http.DefaultTransport.RoundTrip(r)
}

// Each kind of wrong request gets its own status and line of text, and nothing is
// decided by half. [WEB-4]
func TestWrongRequestsByHTTP(t *testing.T) {
	w := newHTTPWorld(t)
	key := w.importItems(item("scans", "scan", "1000"))
	device := w.udp(key) // seals records
	record := device.seal(&protocol.Request{Kind: protocol.KindPing, ID: 1})
	url := "http://" + w.p.HTTP.Addr().String()
	post := func(path, contentType string, body []byte, header ...string) (int, string) {
		t.Helper()
		r, err := http.NewRequest(http.MethodPost, url+path, bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", contentType)
		for i := 0; i < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		return w.exchange(r)
	}
	const records = "application/octet-stream"
	stranger, _, err := protocol.AppendHello(nil, [32]byte{9}, &protocol.Hello{}) // for another server
	if err != nil {
		t.Fatal(err)
	}
	newer := bytes.Clone(record)
	newer[2]++ // version
	for _, test := range []struct {
		name   string
		status int
		want   string
		got    func() (int, string)
	}{
		{"a record", 200, "Ms", func() (int, string) { return post("/", records, record) }},
		{"two records", 200, "Ms", func() (int, string) { return post("/", records, append(bytes.Clone(record), record...)) }},
		{"a Hello for another server", 200, string(protocol.AppendReject(nil, protocol.RejectMalformed)), func() (int, string) { return post("/", records, stranger) }},
		{"another path", 404, "nothing at this path", func() (int, string) { return post("/api", records, record) }},
		{"another type", 415, "Expected records", func() (int, string) { return post("/", "text/plain", record) }},
		{"compressed", 415, "compressed", func() (int, string) { return post("/", records, record, "Content-Encoding", "gzip") }},
		{"no body", 400, "is empty", func() (int, string) { return post("/", records, nil) }},
		{"no record", 400, "no record", func() (int, string) { return post("/", records, []byte("hello, is anybody there?")) }},
		{"another version", 400, "unknown version", func() (int, string) { return post("/", records, newer) }},
		{"half a record", 400, "middle of a record", func() (int, string) { return post("/", records, record[:len(record)-3]) }},
		{"a record and a half", 400, "middle of a record", func() (int, string) { return post("/", records, append(bytes.Clone(record), record[:9]...)) }},
		{"too much", 413, "longer than", func() (int, string) { return post("/", records, bytes.Repeat(record, 4000)) }},
		{"another method", 405, "POST", func() (int, string) {
			r, _ := http.NewRequest(http.MethodPut, url, nil)
			return w.exchange(r)
		}},
		{"a person", 200, "muster license server", func() (int, string) {
			r, _ := http.NewRequest(http.MethodGet, url, nil)
			return w.exchange(r)
		}},
	} {
		if status, body := test.got(); status != test.status || !strings.Contains(body, test.want) {
			t.Errorf("%s: %d %q, want %d %q", test.name, status, body, test.status, test.want)
		}
	}
}

// Answers that the client does not read hold a bounded amount of memory; small ones are always sent. [WEB-4]
func TestUnreadAnswersByHTTP(t *testing.T) {
	w := newWorld(t)
	w.stop()
	w.config.HTTP, w.config.Guards.UnreadMax = "127.0.0.1:0", 1
	w.start()
	device := w.udp(w.importItems(item("scans", "scan", "1000")))
	for n, want := range map[int]int{1: 200, 1000: 503} {
		requests := make([]*protocol.Request, n)
		for i := range requests {
			requests[i] = &protocol.Request{Kind: protocol.KindPing, ID: uint32(i + 1)}
		}
		r, err := http.NewRequest(http.MethodPost, "http://"+w.p.HTTP.Addr().String(), bytes.NewReader(bytes.Repeat(device.seal(requests...), 2)))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/octet-stream")
		if status, answer := w.exchange(r); status != want {
			t.Errorf("%d messages: %d with %d bytes, want %d", n, status, len(answer), want)
		}
	}
}

// Who sends nothing but wrong requests has to connect again, and connections are limited by
// source. [WEB-4]
func TestWrongRequestsEndAConnection(t *testing.T) {
	w := newHTTPWorld(t)
	connections := 0
	one := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		connections++
		return (&net.Dialer{}).DialContext(ctx, network, addr)
	}}}
	defer one.CloseIdleConnections()
	for path, want := range map[string]int{"/": 1, "/wrong": 3} {
		connections = 0
		for range 250 {
			answer, err := one.Get("http://" + w.p.HTTP.Addr().String() + path)
			if err != nil {
				continue // the connection ended with this one
			}
			_, _ = io.Copy(io.Discard, answer.Body)
			answer.Body.Close()
		}
		if connections != want && connections != want+1 { // Go's client leaves one that was slow for a moment
			t.Errorf("250 requests of %s took %d connections, want %d", path, connections, want)
		}
		one.CloseIdleConnections()
	}
}

// exchange sends a request; pages of any origin may read what comes back.
func (w *world) exchange(r *http.Request) (int, string) {
	w.t.Helper()
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		w.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.Header.Get("Access-Control-Allow-Origin") != "*" {
		w.t.Errorf("%s: %v, %v", r.Method, err, answer.Header)
	}
	return answer.StatusCode, string(body)
}

// A browser asks once a day whether a page may post, also into a private network. [WEB-2]
func TestPreflight(t *testing.T) {
	w := newHTTPWorld(t)
	r, err := http.NewRequest(http.MethodOptions, "http://"+w.p.HTTP.Addr().String(), nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Origin", "https://shop.example.com")
	r.Header.Set("Access-Control-Request-Method", "POST")
	r.Header.Set("Access-Control-Request-Private-Network", "true")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	for name, want := range map[string]string{
		"Access-Control-Allow-Origin": "*", "Access-Control-Allow-Methods": "POST", "Access-Control-Allow-Headers": "Content-Type",
		"Access-Control-Max-Age": "86400", "Access-Control-Allow-Private-Network": "true",
	} {
		if got := answer.Header.Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

// A device behind a proxy counts by its own address, also with a port. It never counts as the proxy, which is licensed here.
func TestForwardedAddressOfDevice(t *testing.T) {
	w := newWorld(t)
	w.stop()
	w.config.HTTP, w.config.HTTPProxies = "127.0.0.1:0", []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
	w.start()
	networks := license.Field{Name: "Networks", Value: "127.0.0.1/32, 10.5.0.0/16"}
	key, err := license.ParseLicenseKey(w.importItems(item("scans", "scan", "100", networks)))
	must(t, err)
	for forwarded, served := range map[string]bool{"10.5.0.7:51234": true, "192.0.2.1:51234": false, "unknown": false} {
		proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", w.p.HTTP.Addr().String()
			r.Out.Header.Set("X-Forwarded-For", forwarded)
		}})
		defer proxy.Close()
		key.Addresses[0].Transport, key.Addresses[0].HostPort = "http", proxy.Listener.Addr().String()
		c, err := client.New(client.Options{LicenseKey: key.String(), Vendor: w.ring})
		must(t, err)
		defer c.Close()
		if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11}); (err == nil) != served {
			t.Errorf("a device at %s got %v, want served = %v", forwarded, err, served)
		}
	}
}
