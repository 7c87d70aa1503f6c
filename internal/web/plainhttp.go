package web

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// PlainHTTP is the rule for a port without TLS. Passwords, tokens and codes must not cross a network in clear text, so
// the port serves only this machine and the declared proxies. [OPS-11]
type PlainHTTP struct {
	Allowed bool           // the operator has switched the rule off
	Proxies []netip.Prefix // they end TLS for their clients
	Open    []string       // beginnings of the paths that all machines may call, beside the health checks
	// The operator's flags that turn on TLS, declare a proxy, and switch the rule off, for the refusal.
	TLSFlag, ProxyFlag, AllowFlag string
}

func (p Port) refusePlainHTTP(next http.Handler) http.Handler {
	rule := p.PlainHTTP
	refuse := secured(wall(p.Name, p.Notices, func(*http.Request) *Problem {
		return Refuse(http.StatusForbidden, "tls-required", "%s has no TLS, so it does not serve other machines: "+
			"passwords and tokens would cross the network in clear text. Start the server with %s, and use https. "+
			"Behind a proxy with TLS, give its address with %s. To do without TLS, give %s",
			p.Name, rule.TLSFlag, rule.ProxyFlag, rule.AllowFlag)
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !rule.permits(r) {
			refuse.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (rule PlainHTTP) permits(r *http.Request) bool {
	path := r.URL.Path
	isOpen := slices.ContainsFunc(rule.Open, func(start string) bool { return strings.HasPrefix(path, start) })
	return isOpen || path == "/healthz" || path == "/readyz" || staysOnMachine(r) || within(HostOf(r.RemoteAddr), rule.Proxies)
}

// staysOnMachine reports whether both ends of a connection are on this machine. A command that connects to one of
// the machine's network addresses comes from that same address.
func staysOnMachine(r *http.Request) bool {
	peer := HostOf(r.RemoteAddr)
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return IsLoopback(peer) || ok && HostOf(local.String()) == peer
}
