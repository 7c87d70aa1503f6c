package web

import (
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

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

// FromLoopback says whether a request was made on this machine itself. A request
// through a proxy beside the server was not: the proxy forwards requests from anywhere.
func FromLoopback(r *http.Request) bool {
	for _, forwarded := range []string{"Forwarded", "X-Forwarded-For", "X-Real-Ip", "Via"} {
		if r.Header.Get(forwarded) != "" {
			return false
		}
	}
	return IsLoopback(HostOf(r.RemoteAddr))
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
// to that header whom they were spoken to by; what stands before was made up, maybe.
func ClientOf(r *http.Request, proxies []netip.Prefix) string {
	client := HostOf(r.RemoteAddr)
	if !within(client, proxies) {
		return client
	}
	list := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for _, before := range slices.Backward(list) {
		addr, err := netip.ParseAddr(strings.TrimSpace(before))
		if err != nil {
			break
		}
		if client = addr.Unmap().String(); !within(client, proxies) {
			break
		}
	}
	return client
}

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
