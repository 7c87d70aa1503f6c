package admin

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/web"
	"muster/license"
)

// Addresses are where devices reach the server, as license keys say it [PRJ-4].
type Addresses struct {
	// Where devices connect: tcp://host:port, udp://host:port or https://host:port/path.
	Addresses []string `json:"addresses"`
	// No addresses were set. A cluster then uses those of its nodes, and a single server those on which it listens for
	// devices. If it listens on all addresses, it uses the host name of this request.
	Default  bool     `json:"default"`
	Warnings []string `json:"warnings,omitempty"` // possible mistakes, in sentences
}

// NewAddresses is what PUT server/addresses takes: none goes back to the default.
type NewAddresses struct {
	// Where devices connect, such as tcp://host:port; none goes back to the default.
	Addresses []string `json:"addresses" api:"optional"`
}

// addressesOf are the addresses in force for whoever makes the request; catalog
// may be nil.
func (a *shared) addressesOf(cat *catalog.Catalog, r *http.Request) Addresses {
	in := Addresses{Addresses: []string{}}
	if cat != nil && len(cat.Addresses) > 0 {
		in.Addresses = cat.Addresses
	} else {
		in.Default = true
		for _, node := range a.NodeAddrs() {
			in.Addresses = append(in.Addresses, node.String())
		}
		if len(in.Addresses) == 0 {
			in.Addresses = a.ownAddresses(web.HostOf(r.Host))
		}
	}
	in.Warnings = a.addressWarnings(&in)
	return in
}

// ownAddresses are where a single server serves devices. A port that listens on all addresses gets the host by which
// the caller knows the server.
func (a *shared) ownAddresses(known string) (list []string) {
	list = []string{}
	for _, at := range []string{"tcp://" + a.DeviceAddr(), a.DeviceURL()} {
		transport, listens, _ := strings.Cut(at, "://")
		host, port, _ := net.SplitHostPort(listens)
		if host == "" || net.ParseIP(host).IsUnspecified() {
			host = known
		}
		if host != "" && port != "" {
			list = append(list, transport+"://"+net.JoinHostPort(host, port))
		}
	}
	return list
}

// addressWarnings tells what will keep devices from reaching the server.
func (a *shared) addressWarnings(in *Addresses) (warnings []string) {
	local := false
	for _, address := range in.Addresses {
		parsed, _ := license.ParseAddress(address) // it was checked when it was set
		host := web.HostOf(parsed.HostPort)
		if web.IsLoopback(host) {
			local = true
			warnings = append(warnings, address+" is reached on the server's own machine only; set the address by which devices reach it "+a.howToSetAddresses())
		}
		if parsed.Transport == "http" && !inPrivate(host) {
			warnings = append(warnings, address+" is not protected by TLS: what devices send is sealed, but others can see which server they use and keep them from it; outside of a private network use https")
		}
		if fault := a.notServed(parsed); fault != "" {
			warnings = append(warnings, address+" leads devices nowhere: "+fault)
		}
	}
	if missing := a.nodesMissing(in); len(missing) > 0 {
		warnings = append(warnings, fmt.Sprintf("license keys lead to some nodes of the cluster, and not to %s: devices are not served while one of these leads; add them, or have all nodes in the keys (muster address clear)", strings.Join(missing, ", ")))
	}
	byHTTP := func(address string) bool { return strings.HasPrefix(address, "http") }
	if a.DeviceURL() != "" && !slices.ContainsFunc(in.Addresses, byHTTP) {
		warnings = append(warnings, "devices are served by HTTP too, but license keys do not say where, so web pages do not find the server; set an address that begins with https:// as well")
	}
	portInKeys := slices.ContainsFunc(in.Addresses, func(address string) bool { return !byHTTP(address) })
	if host := web.HostOf(a.DeviceAddr()); !local && portInKeys && web.IsLoopback(host) {
		warnings = append(warnings, "devices are served at "+a.DeviceAddr()+", which other machines do not reach, unless a proxy forwards to it; start the server with a --listen address of the network")
	}
	return warnings
}

// notServed says why this server does not answer devices at an address, as far as it can tell; "" if it may.
func (a *shared) notServed(at license.Address) string {
	_, byTCP, _ := net.SplitHostPort(a.DeviceAddr())
	_, listens, _ := strings.Cut(a.DeviceURL(), "://")
	_, byHTTP, _ := net.SplitHostPort(listens)
	_, port, _ := net.SplitHostPort(at.HostPort)
	switch {
	case at.ByHTTP() && byHTTP == "":
		return "devices are not served by HTTP here; start the server with --http, such as --http :4880, or set tcp://host:" + byTCP
	case at.ByHTTP() && port == byTCP && port != byHTTP:
		return "port " + port + " is that of tcp:// and udp://; HTTP has port " + byHTTP
	case !at.ByHTTP() && port == byHTTP && port != byTCP:
		return "port " + port + " is that of HTTP; tcp:// and udp:// have port " + byTCP
	}
	return ""
}

// nodesMissing are the nodes of a cluster that addresses lack which an operator has set, if all of these are nodes. Another
// one may be a balancer, or a name for all of them.
func (a *shared) nodesMissing(in *Addresses) (missing []string) {
	isNode := map[string]bool{}
	for _, node := range a.NodeAddrs() {
		if isNode[node.String()] = true; node.Transport == "tcp" && !slices.Contains(in.Addresses, node.String()) {
			missing = append(missing, node.String())
		}
	}
	byTCP := slices.DeleteFunc(slices.Clone(in.Addresses), func(address string) bool { return !strings.HasPrefix(address, "tcp://") })
	if len(byTCP) == 0 || slices.ContainsFunc(byTCP, func(address string) bool { return !isNode[address] }) {
		return nil
	}
	return missing
}

func (a *serverAPI) setAddresses(r *http.Request, in NewAddresses) (Addresses, error) {
	if in.Addresses == nil {
		return Addresses{}, web.Invalid("addresses", "addresses: give a list, such as [\"tcp://licenses.example.com:4808\"]; an empty one goes back to the default")
	}
	addresses, err := checkedAddresses(in.Addresses, a.DeviceAddr())
	if err := cmp.Or(a.addressesAreFree(), err); err != nil {
		return Addresses{}, err
	}
	var changed bool
	err = a.Do(r.Context(), func(c *engine.Core) error {
		before := NewAddresses{c.Edit.Current().Addresses}
		changed = !slices.Equal(before.Addresses, addresses)
		c.Edit.SetAddresses(addresses)
		return a.record(c, r, "server.addresses", "server", before, NewAddresses{c.Edit.Current().Addresses})
	})
	if err != nil {
		return Addresses{}, err
	}
	cat, err := a.catalog()
	if err != nil {
		return Addresses{}, err
	}
	answer := a.addressesOf(cat, r)
	if changed {
		answer.Warnings = append(answer.Warnings, keysChanged("every license key"))
	}
	return answer, nil
}

// checkedAddresses completes and checks addresses that a person wrote. listen is where devices are served.
func checkedAddresses(typed []string, listen string) ([]string, error) {
	addresses := make([]string, len(typed))
	for i := range typed {
		addresses[i] = completed(typed[i], listen)
	}
	return addresses, checkAddresses(addresses)
}

// completed adds tcp:// to an address without a transport, and the port of devices to one of TCP or UDP without a
// port. What would still be wrong stays as it was typed, for the refusal.
func completed(typed, listen string) string {
	transport, place, given := strings.Cut(typed, "://")
	if !given {
		transport, place = "tcp", typed
	}
	lacksPort := !strings.Contains(place, ":") || strings.HasSuffix(place, "]")
	if lacksPort && (transport == "tcp" || transport == "udp") {
		_, port, _ := net.SplitHostPort(listen)
		place += ":" + port
	}
	if whole := transport + "://" + place; addressFault(whole) == "" {
		return whole
	}
	return typed
}

// keysChanged reminds of what the operator must do [PRJ-3].
func keysChanged(which string) string {
	return which + " changed: applications must be given the new one (muster key PROJECT)"
}

func checkAddresses(addresses []string) error {
	invalid := func(format string, args ...any) error {
		return web.RefuseField(http.StatusUnprocessableEntity, "invalid-address", "addresses", format, args...)
	}
	if len(addresses) > license.AddressesMax {
		return invalid("%d addresses: a license key has room for %d", len(addresses), license.AddressesMax)
	}
	for i, address := range addresses {
		if fault := addressFault(address); fault != "" {
			return invalid("address %q: %s", address, fault)
		}
		if slices.Contains(addresses[:i], address) {
			return invalid("address %q is in the list twice", address)
		}
	}
	byUDP := func(address string) bool { return strings.HasPrefix(address, "udp://") }
	if len(addresses) > 0 && !slices.ContainsFunc(addresses, func(a string) bool { return !byUDP(a) }) {
		return invalid("there are only udp:// addresses: devices make first contact by tcp, https or http, datagrams come after it")
	}
	return nil
}

// addressFault says what is wrong with an address, "" if nothing is.
func addressFault(address string) string {
	a, err := license.ParseAddress(address)
	host := web.HostOf(a.HostPort)
	ip, notIP := netip.ParseAddr(host)
	switch {
	case err != nil:
		return "expected tcp://host:port, udp://host:port, https://host or http://host, with a port from 1 to 65535 and IPv6 in brackets"
	case notIP == nil && ip.IsUnspecified():
		return "no device can connect to " + host + "; give the server's own address or name"
	case !hostName(host):
		return fmt.Sprintf("%q is neither an IP address nor a host name", host)
	}
	return ""
}

// inPrivate says whether a host belongs to this machine or to a private network, judged by its
// name or address.
func inPrivate(host string) bool {
	ip, err := netip.ParseAddr(host)
	return web.IsLoopback(host) || err == nil && (ip.IsPrivate() || ip.IsLinkLocalUnicast()) || err != nil && !strings.Contains(strings.TrimSuffix(host, "."), ".")
}

// hostName says whether a host could be an IP address or a DNS name (RFC 1123,
// and the underscores that some networks have).
func hostName(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return host != "" && len(host) <= 253 && !strings.ContainsFunc(host, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_", r)
	})
}
