package web

import (
	"context"
	"fmt"
	"html/template"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster/internal/input"
	"muster/internal/notices"
)

// Guard has the checks that need no token: it refuses requests for names that are
// not the server's, and changes that a page of another origin asks for, and keeps
// answers out of caches, frames and scripts.
type Guard struct {
	Hosts     []string      // names, beside loopback ones and IP addresses, by which the server is reached
	OtherHost func() string // one more name, which may change; it may be nil
	AllowHost string        // how its operator allows one more name, which is added to this text
	Port      string        // what is guarded, in the log, such as "the admin port"
	// ProxiedFrom are the networks of proxies whose X-Forwarded-For is believed;
	// AllowProxy is how the operator names one, as AllowHost.
	ProxiedFrom []netip.Prefix
	AllowProxy  string
	Notices     *notices.Log // where refusals are logged
	Budget      *Budget      // of the server
	// SharedCookies says that the nodes of a cluster have one login, also on several ports of a host.
	SharedCookies bool
	// AnyOrigin is the pattern of a route that pages of every origin may call, since it reads no cookie; "" for none.
	AnyOrigin string
}

// Before puts the checks before pages or an API.
func (g *Guard) Before(next http.Handler) http.Handler {
	origins := http.NewCrossOriginProtection()
	origins.SetDenyHandler(wall(g.Port, g.Notices, func(r *http.Request) *Problem {
		return Refuse(http.StatusForbidden, "cross-origin", "a web page of %q may not change anything here; behind a proxy, let it pass on the Host header as it came", r.Header.Get("Origin"))
	}))
	if g.AnyOrigin != "" {
		origins.AddInsecureBypassPattern(g.AnyOrigin)
	}
	next = origins.Handler(g.Budget.Track(next))
	return g.addressed(secured(g.hostChecked(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, g.plainCookies(r))
	}))))
}

// addressed gives requests the address of their client in place of a trusted
// proxy's. Nothing behind it reads a forwarded address.
func (g *Guard) addressed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer := HostOf(r.RemoteAddr)
		if client := ClientOf(r, g.ProxiedFrom, g.Notices); client != peer {
			of := *r
			of.RemoteAddr = net.JoinHostPort(client, "0")
			r = &of
		} else if IsLoopback(peer) && isForwarded(r) && !within(peer, g.ProxiedFrom) {
			g.Notices.Tell(slog.LevelWarn, "proxy", 1, "a proxy on this machine forwards requests to "+g.Port+" and is not named: all who come through it count as one source; name it: "+g.AllowProxy+" "+SourceOf(r).String())
		}
		next.ServeHTTP(w, r)
	})
}

// wall refuses every request: for programs with a problem document, for people
// with a page that needs nothing else of this server.
func wall(port string, log *notices.Log, refuse func(*http.Request) *Problem) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := refuse(r)
		from := SourceOf(r).String()
		log.Tell(slog.LevelWarn, p.Kind()+" "+from, 1, "a request to "+port+" was refused: "+p.Detail, "from", from)
		if !strings.Contains(r.Header.Get("Accept"), "text/html") {
			p.Write(w)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(p.Status)
		_ = wallPage.Execute(w, p)
	})
}

var wallPage = template.Must(template.New("wall").Parse(`<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><title>{{.Title}} · muster</title></head>
<body>
<h1>{{.Title}}</h1>
<p>{{.Detail}}</p>
</body>
</html>
`))

// secured sets the headers that keep answers out of caches, frames and scripts.
func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", "no-store")
		h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		next.ServeHTTP(w, r)
	})
}

// hostChecked refuses requests for names that are not this server's. A web page
// whose name was made to point here (DNS rebinding) shares its origin with this
// API, and the Host header is what gives it away; an IP address cannot be rebound.
func (g *Guard) hostChecked(next http.Handler) http.Handler {
	refuse := wall(g.Port, g.Notices, func(r *http.Request) *Problem {
		return Refuse(http.StatusMisdirectedRequest, "unknown-host", "this server is not known as %q; open it by its IP address, or let its operator allow the name: %s %s", HostOf(r.Host), g.AllowHost, HostOf(r.Host))
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.knownHost(r.Host) {
			refuse.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (g *Guard) knownHost(hostPort string) bool {
	host := HostOf(hostPort)
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	if g.OtherHost != nil && host != "" && strings.EqualFold(g.OtherHost(), host) {
		return true
	}
	return isLoopbackName(host) || slices.ContainsFunc(g.Hosts, func(h string) bool { return strings.EqualFold(input.Domain(h), host) })
}

func isLoopbackName(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return host == "localhost" || strings.HasSuffix(host, ".localhost")
}

// HostOf is a Host header without the port and without brackets.
func HostOf(hostPort string) string {
	if host, _, err := net.SplitHostPort(hostPort); err == nil {
		return host
	}
	return strings.TrimSuffix(strings.TrimPrefix(hostPort, "["), "]")
}

// IsLoopback says whether a host is reached on its own machine only.
func IsLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return isLoopbackName(host) || err == nil && ip.Unmap().IsLoopback()
}

// isForwarded reports whether a request has a header that proxies add.
func isForwarded(r *http.Request) bool {
	headers := []string{"Forwarded", "X-Forwarded-For", "X-Real-Ip", "Via"}
	return slices.ContainsFunc(headers, func(name string) bool { return r.Header.Get(name) != "" })
}

// SourceOf is the network that a request comes from: an IPv4 address or an IPv6
// /64. Behind a [Guard] it is that of the client, see [Guard.ProxiedFrom].
func SourceOf(r *http.Request) netip.Prefix { return sourceOf(r.RemoteAddr) }

func sourceOf(hostPort string) netip.Prefix {
	addr, err := netip.ParseAddr(HostOf(hostPort))
	if err != nil {
		return netip.Prefix{}
	}
	bits := 32
	if addr = addr.Unmap().WithZone(""); addr.Is6() {
		bits = 64
	}
	p, _ := addr.Prefix(bits)
	return p
}

// ClientOf is the address that a request comes from: of the connection or, if that
// is a trusted proxy's, the last one of X-Forwarded-For that is none. Proxies append
// to that header the address that connected to them; earlier entries may be forged.
//
// An entry that can't be read is logged and gives [unknownClient]. The proxy's own address might lie in a licensed network.
func ClientOf(r *http.Request, proxies []netip.Prefix, log *notices.Log) string {
	client := HostOf(r.RemoteAddr)
	if !within(client, proxies) {
		return client
	}
	forwarded := r.Header.Values("X-Forwarded-For")
	if len(forwarded) == 0 { // the proxy's own request, such as a health check
		return client
	}
	for _, entry := range slices.Backward(strings.Split(strings.Join(forwarded, ","), ",")) {
		addr, err := netip.ParseAddr(HostOf(strings.TrimSpace(entry))) // Azure's gateway adds the port
		if err != nil {
			log.Tell(slog.LevelWarn, "forwarded", 1, "a proxy sent an X-Forwarded-For that can't be read, so its client counts as "+
				unknownClient+"; configure the proxy to send the client's IP address", "proxy", client, "entry", fmt.Sprintf("%.64s", entry))
			return unknownClient
		}
		client = addr.Unmap().String()
		if !within(client, proxies) {
			break
		}
	}
	return client
}

// unknownClient is the address of a client whose proxy has not named it.
const unknownClient = "0.0.0.0"

func within(client string, networks []netip.Prefix) bool {
	addr, err := netip.ParseAddr(client)
	return err == nil && slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(addr.Unmap().WithZone("")) })
}

// prefix is what a proxy may say of the path below which it shows this server.
var prefix = regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)+$`)

// CookiePath is the path below which browsers know this server. Any proxy is
// believed here and in IsSecure: they decide about the caller's own cookies alone.
func CookiePath(r *http.Request) string {
	if p := strings.TrimSuffix(r.Header.Get("X-Forwarded-Prefix"), "/"); prefix.MatchString(p) {
		return p + "/"
	}
	return "/"
}

// IsSecure says whether the browser's side of a request is under TLS, also behind a
// proxy that ends it.
func IsSecure(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}

// Browsers store cookies by host and path, not by port, so servers on one host would overwrite each other's cookies. The
// names of cookies therefore contain the port of the address: "muster_session_48080". Nodes of a cluster use plain names,
// since a login is valid on all of them. API clients get plain names, too.

// sharedCookies marks the requests to a server whose cookies are those of a cluster.
type sharedCookies struct{}

// ShareCookies is the context of a request to a cluster, whose cookies have plain names.
func ShareCookies(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedCookies{}, true)
}

// CookieName is the name of a cookie in the browser that made a request. The request has passed a [Guard].
func CookieName(r *http.Request, name string) string {
	if r.Context().Value(sharedCookies{}) != nil {
		return name
	}
	return name + cookieSuffix(r)
}

func cookieSuffix(r *http.Request) string {
	_, port, err := net.SplitHostPort(r.Host)
	if _, invalid := strconv.ParseUint(port, 10, 16); err != nil || invalid != nil {
		return "" // the default port of http or https
	}
	return "_" + port
}

// plainCookies renames the cookies of this server to their plain names. If a request has both names, that of CookieName
// counts. The other one comes from an API client or the time before the server joined a cluster.
func (g *Guard) plainCookies(r *http.Request) *http.Request {
	if g.SharedCookies {
		r = r.WithContext(ShareCookies(r.Context()))
	}
	suffix := cookieSuffix(r)
	if suffix == "" || !strings.Contains(strings.Join(r.Header["Cookie"], ";"), suffix+"=") {
		return r
	}
	var names []string
	values := map[string]*http.Cookie{}
	for _, c := range r.Cookies() {
		name, own := strings.CutSuffix(c.Name, suffix)
		if before := values[name]; before == nil {
			names = append(names, name)
		} else if own == g.SharedCookies {
			continue
		}
		c.Name, values[name] = name, c
	}
	of := r.Clone(r.Context())
	of.Header.Del("Cookie")
	for _, name := range names {
		of.AddCookie(values[name])
	}
	return of
}
