package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
)

// Obstacle is a failure that may come from a party between this server and the one it asks: a proxy, a firewall, a
// login page of the network. Its text names that party and the remedy. It never has a proxy's password, or the text of
// a page, which may come from a host that its reader could not see otherwise.
type Obstacle struct {
	Certificate bool // another [Trust] may help
	text        string
	cause       error
}

func obstacle(cause error, format string, args ...any) *Obstacle {
	return &Obstacle{text: fmt.Sprintf(format, args...), cause: cause}
}

// Error names the party and the remedy.
func (o *Obstacle) Error() string { return o.text }

// Unwrap returns the error of the connection, if there was one.
func (o *Obstacle) Unwrap() error { return o.cause }

// proxy is the environment's proxy for one address.
type proxy struct {
	url       *url.URL // nil: the connection is direct
	setting   string   // name of the environment variable
	malformed bool     // its value is no address, and any part of it may be a password
}

func proxyFor(to *url.URL) proxy {
	env := httpproxy.FromEnvironment()
	p, value := proxy{setting: "HTTP_PROXY"}, env.HTTPProxy
	if to.Scheme == "https" {
		p.setting, value = "HTTPS_PROXY", env.HTTPSProxy
	}
	p.url, _ = env.ProxyFunc()(to) // it fails only in a CGI program
	p.malformed = value != "" && !isProxyAddress(value)
	return p
}

// ProxyOf names the environment's proxy for an address, and its variable. It is "" for a direct connection.
func ProxyOf(address string) string {
	to, err := url.Parse(address)
	if err != nil {
		return ""
	}
	if p := proxyFor(to); p.url != nil && !p.malformed {
		return p.String()
	}
	return ""
}

func isProxyAddress(text string) bool {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	return err == nil && u.Hostname() != "" && !strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") &&
		slices.Contains([]string{"http", "https", "socks5", "socks5h"}, u.Scheme)
}

func (p proxy) String() string { return fmt.Sprintf("the proxy %s (%s)", p.url.Host, p.setting) }

const proxyAccount = `http://USER:PASSWORD@HOST:PORT (write %23 for #, %2F for /, %5C for \ and %25 for %)`

func (p proxy) misread() *Obstacle {
	return obstacle(nil, "the server's %s is no address of a proxy; set it to http://HOST:PORT or %s",
		p.setting, proxyAccount)
}

// refusal explains a status with which the proxy itself answered.
func (p proxy) refusal(status int, host string) *Obstacle {
	switch {
	case status == http.StatusProxyAuthRequired && p.url.User != nil:
		return obstacle(nil, "%s refuses the user and password (407); correct them there. "+
			"If it demands NTLM or Kerberos, ask its administrator to allow %s without a login", p, host)
	case status == http.StatusProxyAuthRequired:
		return obstacle(nil, "%s wants a user and a password (407); start the server with %s=%s",
			p, p.setting, proxyAccount)
	case status >= http.StatusInternalServerError:
		return obstacle(nil, "%s could not reach %s (%s); check the address and try again later, "+
			"or ask the proxy's administrator", p, host, statusText(status))
	}
	return obstacle(nil, "%s refuses connections to %s (%s); ask its administrator to allow them, "+
		"or name that host in NO_PROXY", p, host, statusText(status))
}

func statusText(status int) string {
	return strings.TrimSpace(fmt.Sprint(status, " ", http.StatusText(status)))
}

// explain names the party that caused the failure of a request, or returns err as it is.
func (p proxy) explain(err error, host string) error {
	var step *net.OpError
	var known *Obstacle
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &step) && p.url != nil && (step.Op == "proxyconnect" || step.Op == "socks connect"):
		return obstacle(err, "no connection by %s: %v; check that setting, or ask the proxy's administrator",
			p, step.Err)
	case step != nil && step.Op == "dial" && p.malformed:
		return obstacle(err, "%v, without a proxy: %v", err, p.misread())
	}
	if o := tlsObstacle(err, host); o != nil {
		return o
	}
	if p.url != nil {
		return obstacle(err, "no answer from %s through %s: %v; try again, or ask the proxy's administrator",
			host, p, err)
	}
	return err
}

// tlsObstacle explains a handshake in which another party may have answered for a host. It is nil for other errors.
func tlsObstacle(err error, host string) *Obstacle {
	if errors.As(err, new(tls.RecordHeaderError)) {
		return obstacle(err, "the answer for %s came without TLS; check the port. "+
			"If it is right, a firewall or a login page of this network answers instead", host)
	}
	var refused *tls.CertificateVerificationError
	if !errors.As(err, &refused) || len(refused.UnverifiedCertificates) == 0 {
		return nil
	}
	chain := refused.UnverifiedCertificates
	o := obstacle(err, "the certificate of %s, issued by %.100q, is not trusted: %s",
		host, issuerOf(chain[len(chain)-1]), certificateRemedy(refused.Err, chain[0]))
	o.Certificate = true
	return o
}

func issuerOf(c *x509.Certificate) string { return cmp.Or(c.Issuer.CommonName, c.Issuer.String()) }

func certificateRemedy(err error, leaf *x509.Certificate) string {
	var invalid x509.CertificateInvalidError
	switch {
	case errors.Is(err, ErrPin):
		return "it is not the pinned one. If the host has a new one, pin that; " +
			"if the issuer is your firewall, trust the firewall's CA certificate instead"
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Sprintf("it is for %.100q. Check the address; if it is right, a firewall or a login page of "+
			"this network answers instead", cmp.Or(strings.Join(leaf.DNSNames, ", "), leaf.Subject.CommonName))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Sprintf("it is not valid on %s. Correct this machine's clock, or have the host's operator renew it",
			time.Now().UTC().Format(time.DateOnly))
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "if that issuer is your company's firewall or proxy, which inspects TLS, get its CA certificate from " +
			"your network's administrator; otherwise from the host's operator. Then trust that certificate"
	}
	return err.Error()
}

// explaining is a transport whose errors name the party that refused.
type explaining struct{ *http.Transport }

func explained(t *http.Transport) explaining {
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		p := proxyFor(r.URL)
		if p.malformed && p.url != nil { // Go would take a part of the account for the proxy's name
			return nil, p.misread()
		}
		return p.url, nil
	}
	t.OnProxyConnectResponse = func(_ context.Context, via *url.URL, r *http.Request, answer *http.Response) error {
		if answer.StatusCode == http.StatusOK {
			return nil
		}
		return proxy{url: via, setting: "HTTPS_PROXY"}.refusal(answer.StatusCode, r.Host)
	}
	return explaining{t}
}

// RoundTrip implements [http.RoundTripper]. Answers that only a party on the way gives become errors.
func (t explaining) RoundTrip(r *http.Request) (*http.Response, error) {
	p := proxyFor(r.URL)
	answer, err := t.Transport.RoundTrip(r)
	if err != nil {
		t.CloseIdleConnections() // a firewall that has lost one connection has often lost all
		return nil, p.explain(err, r.URL.Host)
	}
	switch status := answer.StatusCode; {
	case status == http.StatusProxyAuthRequired && p.url != nil:
		err = p.refusal(status, r.URL.Host)
	case status == http.StatusProxyAuthRequired:
		err = obstacle(nil, "a proxy on the way to %s wants a password (407); start the server with %s=%s",
			r.URL.Host, p.setting, proxyAccount)
	case status == http.StatusNetworkAuthenticationRequired:
		err = obstacle(nil, "this network wants a login before it connects to %s (511); "+
			"ask its administrator to allow this machine", r.URL.Host)
	default:
		return answer, nil
	}
	_ = answer.Body.Close()
	return nil, err
}

// Unexpected describes an answer that the asked server would not give: its status, and who may have sent it instead.
func Unexpected(answer *http.Response) string {
	status, asked := statusText(answer.StatusCode), answer.Request.URL
	to, err := answer.Location()
	p := proxyFor(asked)
	isPage := strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html")
	switch {
	case err == nil && answer.StatusCode/100 == 3: // its path may have a token
		return fmt.Sprintf("%s, a redirect to %.200q, which is not followed; that is a new address or a login page",
			status, to.Scheme+"://"+to.Host)
	case p.url != nil && !p.malformed && asked.Scheme == "http":
		return fmt.Sprintf("%s, which may come from %s", status, p)
	case isPage && slices.Contains([]int{200, 403, 451, 503}, answer.StatusCode):
		return status + " and a web page, which may be the block page or login page of a firewall"
	}
	return status
}
