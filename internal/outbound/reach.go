package outbound

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"muster/internal/input"
	"muster/internal/pasted"
	"muster/internal/web"
)

// Reach says to which addresses messages may go. Link-local ones, and those at which
// clouds give credentials to whoever asks from inside, are no place for a mail server
// or a webhook: a user who may set one could send requests there through the server.
type Reach struct {
	LinkLocal bool   // they may go there too
	Flag      string // of the server, that sets LinkLocal; "" for none
	Hold      Hold
}

// metadata are addresses of clouds for their own machines, beside link-local ones such
// as 169.254.169.254.
var metadata = []netip.Prefix{
	netip.MustParsePrefix("100.100.100.200/32"), // Alibaba
	netip.MustParsePrefix("168.63.129.16/32"),   // Azure
	netip.MustParsePrefix("192.0.0.192/32"),     // Oracle
	netip.MustParsePrefix("fd00:ec2::/32"),      // AWS
	netip.MustParsePrefix("fd20:ce::/32"),       // Google
}

// nat64 holds IPv4 addresses in their last four bytes (RFC 6052).
var nat64 = netip.MustParsePrefix("64:ff9b::/96")

// check refuses an address; a name is checked when it is resolved.
func (r Reach) check(host string) error {
	addr, err := netip.ParseAddr(host)
	if err != nil || r.LinkLocal {
		return nil
	}
	addr = addr.Unmap().WithZone("")
	if nat64.Contains(addr) {
		bytes := addr.As16()
		addr = netip.AddrFrom4([4]byte(bytes[12:]))
	}
	if addr.IsLinkLocalUnicast() || slices.ContainsFunc(metadata, func(p netip.Prefix) bool { return p.Contains(addr) }) {
		remedy := ""
		if r.Flag != "" {
			remedy = "; if it is right, start the server with " + r.Flag
		}
		return fmt.Errorf("%s is a link-local or metadata address, to which no messages go%s", host, remedy)
	}
	return nil
}

// Mail refuses a mail server at such an address, before anything is sent.
func (r Reach) Mail(m *Mail) error {
	if err := r.fault("host", m.Host); err != nil || m.OAuth.TokenURL == "" {
		return err
	}
	return r.address("oauth.tokenUrl", m.OAuth.TokenURL)
}

// Webhook refuses a webhook at such an address, before anything is sent.
func (r Reach) Webhook(w *Webhook) error { return r.address("url", w.URL) }

func (r Reach) address(field, address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	return r.fault(field, u.Hostname())
}

func (r Reach) fault(field, host string) error {
	if err := r.check(host); err != nil {
		return NewFault(field, "%v", err)
	}
	return nil
}

// dial opens every connection of this package. While it is held, not even a name is looked up.
func (r Reach) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if err := r.Hold.Check(ctx); err != nil {
		return nil, err
	}
	return r.dialer().DialContext(ctx, network, address)
}

// dialer connects to addresses that may be reached. It looks at what names resolved to.
func (r Reach) dialer() *net.Dialer {
	return &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return err
		}
		return r.check(host)
	}}
}

// idleMax is how many connections a client keeps for requests that run at the same time.
const idleMax = 16

// Client makes requests of one server, within reach. It follows no redirects. Its errors may be an [*Obstacle].
func Client(to *url.URL, trust *Trust, reach Reach) (*http.Client, error) {
	if err := reach.check(to.Hostname()); err != nil { // also when a proxy would ask there
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialContext = reach.dial
	transport.TLSClientConfig = trust.config("") // the certificate has to name the host that is asked
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(true) // HTTP/2 would keep a dead connection after a time-out
	transport.MaxIdleConnsPerHost = idleMax
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &http.Client{Transport: explained(transport), CheckRedirect: stay}, nil
}

// TrustMode is which certificates are believed.
type TrustMode string

// The modes.
const (
	TrustSystem TrustMode = "system" // signed by one of the system's roots
	TrustCA     TrustMode = "ca"     // signed by the certificate that is given
	TrustPinned TrustMode = "pinned" // this very certificate, by its SHA-256
	TrustAny    TrustMode = "any"    // unchecked: an attacker in between can read everything
)

// Trust says how the other side of a TLS connection shows who it is.
type Trust struct {
	Mode TrustMode `json:"mode" api:"optional"` // which certificates are accepted; default: system
	CA   string    `json:"ca,omitempty"`        // for the mode ca: the issuers' certificates, in PEM form
	// For the mode pinned: the certificate's SHA-256, in hexadecimal; it may contain colons.
	Pin string `json:"sha256,omitempty"`
}

// TrustLimit is [input.PEMMax] for the user who gave more certificates.
const TrustLimit = "certificates to trust may have 1 MiB in PEM, which is about 700 of them; " +
	"give only the issuers of the server's certificate"

// Check completes the mode and says what is wrong, as a [Fault].
func (t *Trust) Check() error {
	if t.Mode == "" {
		t.Mode = TrustSystem
	}
	switch t.Mode {
	case TrustSystem, TrustAny:
	case TrustCA:
		return t.checkCA()
	case TrustPinned:
		if digits, err := pasted.Hex(t.Pin, sha256.Size); err == nil && len(t.pin()) != sha256.Size {
			t.Pin = digits
		}
		if len(t.pin()) != sha256.Size {
			return NewFault("trust.sha256", "expected the SHA-256 of the server's certificate, 64 hexadecimal digits; \"openssl x509 -noout -fingerprint -sha256\" prints it")
		}
	default:
		return NewFault("trust.mode", "%q: expected system, ca, pinned or any", t.Mode)
	}
	return nil
}

// IsClearText reports whether a request to an address leaves this machine without TLS.
func IsClearText(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && !web.IsLoopback(u.Hostname())
}

// CheckSecret refuses an address that would get a secret without TLS [OPS-11], as a [Fault] of field. [TrustAny]
// allows it: that mode lets the same people read the secret.
func (t Trust) CheckSecret(field, address, secret string) error {
	if t.Mode == TrustAny || !IsClearText(address) {
		return nil
	}
	return NewFault(field, "%s has no TLS, so others on the network could read the %s: use https://, "+
		"or trust any certificate (--trust-any) on a network that you trust", address, secret)
}

// checkCA keeps the certificates alone, as plain PEM. A private key that was
// pasted with them must not be stored and shown.
func (t *Trust) checkCA() error {
	text, err := input.CertificatesPEM([]byte(t.CA))
	if max(len(t.CA), len(text)) > input.PEMMax {
		return NewFault("trust.ca", TrustLimit)
	}
	if err != nil {
		return NewFault("trust.ca", "%v", err)
	}
	t.CA = text
	return nil
}

// Same reports whether both trust the same certificates. Older releases stored them as they were given.
func (t Trust) Same(other Trust) bool {
	if t == other {
		return true
	}
	_, _ = t.Check(), other.Check() // a faulty one stays as it is
	return t == other
}

func (t *Trust) pin() []byte {
	pin, _ := hex.DecodeString(strings.ReplaceAll(t.Pin, ":", ""))
	return pin
}

// ErrPin means that a server has another certificate than the pinned one.
var ErrPin = errors.New("the certificate is not the pinned one")

// config is for a connection to a host.
func (t *Trust) config(host string) *tls.Config {
	c := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	switch t.Mode {
	case TrustCA:
		c.RootCAs = x509.NewCertPool()
		c.RootCAs.AppendCertsFromPEM([]byte(t.CA))
	case TrustPinned:
		c.InsecureSkipVerify = true // the pin says more than a chain and a name
		c.VerifyConnection = func(s tls.ConnectionState) error {
			sum := sha256.Sum256(s.PeerCertificates[0].Raw)
			if subtle.ConstantTimeCompare(sum[:], t.pin()) != 1 {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: ErrPin}
			}
			return nil
		}
	case TrustAny:
		c.InsecureSkipVerify = true // the operator said so
	}
	return c
}
