package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"

	"muster/internal/errno"
	"muster/license"
	"muster/protocol"
)

// route follows a connection on its way to the server, so that [Check] can say where it stopped.
// It watches the dialer and the HTTP client that applications use, with their proxies and certificates.
type route struct {
	address license.Address

	mu    sync.Mutex // the HTTP client may dial on after its request has ended
	at    StepName   // the step under way
	proxy string     // host:port, if the connection goes through one
	found []string   // IP addresses of the name
}

func newRoute(a license.Address) *route {
	last := map[string]StepName{"tcp": StepTCP, "udp": StepUDP, "http": StepHTTP, "https": StepHTTP}
	return &route{address: a, at: last[a.Transport]}
}

func (r *route) trace() *httptrace.ClientTrace {
	connecting := stepsOf[r.address.Transport][1]
	return &httptrace.ClientTrace{
		GetConn: func(hostPort string) {
			r.reach(connecting, func() {
				if !strings.EqualFold(hostPort, r.address.HostPort) {
					r.proxy = hostPort
				}
			})
		},
		DNSStart: func(httptrace.DNSStartInfo) { r.reach(StepLookup, nil) },
		DNSDone: func(info httptrace.DNSDoneInfo) {
			if info.Err == nil {
				r.reach(connecting, func() { r.found = ipsOf(info.Addrs) })
			}
		},
		TLSHandshakeStart: func() {
			if r.address.Transport == "https" { // otherwise it is TLS to a proxy
				r.reach(StepCertificate, nil)
			}
		},
		GotConn: func(httptrace.GotConnInfo) { r.reach(StepHTTP, nil) },
	}
}

func ipsOf(addresses []net.IPAddr) (ips []string) {
	for _, a := range addresses {
		ips = append(ips, a.String())
	}
	return ips
}

// reach notes the step that begins, and lets learn note what else is known now.
func (r *route) reach(at StepName, learn func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at = at; learn != nil {
		learn()
	}
}

// peer is what this machine connects to: its name for a person, its host and its port.
func (r *route) peer() (name, host, port string) {
	name, hostPort := "the server", r.address.HostPort
	if r.proxy != "" {
		name, hostPort = "the proxy "+r.proxy, r.proxy
	}
	host, port, _ = net.SplitHostPort(hostPort) // license keys and the HTTP client have checked the form
	return name, host, port
}

// passed says what happened at a step that the connection got past.
func (r *route) passed(step StepName) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	name, host, port := r.peer()
	switch {
	case step == StepLookup && r.proxy != "":
		return name + " looks the name up"
	case step == StepLookup && len(r.found) > 0:
		return host + " is " + strings.Join(r.found, ", ")
	case step == StepLookup:
		return host + " needs no lookup"
	case step == StepTCP && r.proxy != "":
		return name + " accepts the connection"
	case step == StepTCP:
		return "port " + port + " accepts the connection"
	case step == StepCertificate:
		return "the certificate is trusted"
	}
	return "a license server answers"
}

// Remedies that several faults share.
const (
	askForKey  = `ask the operator whether this address is still right ("muster address list")`
	checkProxy = "check the proxy settings of this machine (HTTPS_PROXY, HTTP_PROXY, NO_PROXY), or ask who runs the proxy"
)

// fault says at which step an error happened, and what it means there.
func (r *route) fault(err error) (StepName, text) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if request := (*url.Error)(nil); errors.As(err, &request) {
		err = request.Err
	}
	switch r.at {
	case StepLookup:
		return r.at, r.lookupFault(err)
	case StepCertificate:
		return r.at, certificateFault(err)
	case StepHTTP:
		return r.at, httpFault(err)
	}
	return r.at, r.portFault(err)
}

func (r *route) lookupFault(err error) text {
	_, host, _ := r.peer()
	t := text{
		fmt.Sprintf("the name %s can't be looked up: %s", host, reason(err)),
		"connect to the server's network or VPN, and check this machine's DNS; or ask for a license key with an IP address",
	}
	if r.proxy != "" {
		t.remedy = checkProxy
	}
	return t
}

func (r *route) portFault(err error) text {
	name, _, number := r.peer()
	port := strings.ToUpper(string(r.at)) + " port " + number
	t := text{
		fmt.Sprintf("%s can't be reached: %s", port, reason(err)),
		fmt.Sprintf("check that the server's machine is on, and open %s in the firewalls on the way", port),
	}
	if errors.Is(err, errno.Refused) {
		t = text{"nothing listens on " + port, "start the server; if it runs, " + askForKey}
	}
	switch {
	case r.proxy != "":
		t = text{fmt.Sprintf("no connection through %s: %s", name, reason(err)), checkProxy}
	case r.at == StepUDP:
		t.remedy = fmt.Sprintf("open %s in the firewalls on the way; until then applications use another address", port)
	}
	return t
}

func certificateFault(err error) text {
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return text{
			"this machine does not trust the issuer of the certificate",
			"add the issuer to this machine's trusted certificates; a proxy that inspects TLS has an issuer of its own",
		}
	case errors.As(err, new(x509.HostnameError)):
		return text{reason(err),
			"have the operator get a certificate for this name, or put its name into the license key"}
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return text{reason(err), "check this machine's clock; if it is right, have the operator renew the certificate"}
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return text{"the port does not speak TLS", askForKey}
	}
	return text{"no TLS connection: " + reason(err),
		"have the operator check the TLS settings of the server or its proxy"}
}

func httpFault(err error) text {
	response := (*responseError)(nil)
	if !errors.As(err, &response) {
		return text{"the HTTP request failed: " + reason(err), "try again; if it fails again, " + askForKey}
	}
	t := text{what: fmt.Sprintf("the answer is not from a license server: %q, %q", response.status, response.line)}
	switch code := response.code; {
	case code == http.StatusProxyAuthRequired || code == http.StatusForbidden:
		t.remedy = checkProxy
	case code >= http.StatusInternalServerError:
		t.remedy = "start the server; if it runs, check where the proxy in front of it sends requests"
	default:
		t.remedy = "log in if this network has a login page; have a reverse proxy remove its path; or " + askForKey
	}
	return t
}

// exchangeFault explains an error of records that were exchanged with whatever listens at the address.
func exchangeFault(err error) text {
	switch {
	case errors.Is(err, ErrServerBusy):
		return text{"the server is busy, or has had too many wrong passwords from this network",
			"try again in a minute"}
	case errors.Is(err, errUnreadable), errors.Is(err, protocol.ErrHello):
		return text{
			"a muster server answers, but not the one that the license key names",
			"the server was set up anew, or another one has its address: ask the operator for a current license key",
		}
	}
	return text{"no license server answers on this port: " + reason(err), "try again; if it fails again, " + askForKey}
}

// failedHTTP says that an HTTP request brought no records.
func failedHTTP(err error) bool {
	return errors.As(err, new(*url.Error)) || errors.As(err, new(*responseError))
}

// reason is an error without the operation and the addresses, which the step names already.
func reason(err error) string {
	var (
		late   net.Error
		lookup *net.DNSError
		socket *net.OpError
	)
	switch {
	case errors.Is(err, context.Canceled), errors.As(err, &late) && late.Timeout():
		return "no answer in time"
	case errors.As(err, &lookup):
		return lookup.Err
	case errors.As(err, &socket):
		return reason(socket.Err)
	}
	return err.Error()
}
