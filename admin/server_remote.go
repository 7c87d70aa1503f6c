package admin

import (
	"cmp"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"muster/admin/access"
	"muster/engine"
	"muster/internal/certificate"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// RemotePort is the port at which other computers reach the portal and the API of this node, under TLS.
type RemotePort interface {
	Access() RemoteAccess
	Name() string // that of Access, which costs more
	// Open opens the port or changes it, also for later starts.
	Open(RemoteSetting) error
	Close() error
	// SetCertificate checks a certificate and its key, in PEM form, and uses them for new connections.
	SetCertificate(text []byte) error
	RemoveCertificate() error // the one of SetCertificate
}

// RemotePortDefault is used unless the name or the address has a port.
const RemotePortDefault = "48443"

// RemoteSetting opens the portal to other computers.
type RemoteSetting struct {
	Name string `json:"name"` // host name or IP address of the server; a port may follow
	// Where the server listens, as host:port; default: all addresses of the machine.
	Listen string `json:"listen,omitempty"`
}

// RemoteAccess says how other computers reach the portal. While they do not, it has only the admin address.
type RemoteAccess struct {
	RemoteSetting
	// The portal's address for other computers; missing while it is closed.
	URL         string `json:"url,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"` // SHA-256 of the certificate, as browsers show it
	// The path of the certificate on the server, unless it was uploaded.
	Certificate string `json:"certificate,omitempty"`
	SelfSigned  bool   `json:"selfSigned,omitempty"` // the server made the certificate, so browsers warn
	Error       string `json:"error,omitempty"`      // why the port could not be opened at the start

	Uploaded bool               `json:"uploaded,omitempty"` // the certificate came through the API
	Facts    *certificate.Facts `json:"facts,omitempty"`    // what the certificate says

	// The portal's address from the server's settings; always open.
	AdminURL string `json:"adminUrl,omitempty"`
	// What the certificate of adminUrl says; missing without TLS.
	AdminFacts *certificate.Facts `json:"adminFacts,omitempty"`
}

// Typed is the name as people type it: with the port, unless that is the default.
func (s RemoteSetting) Typed() string {
	if port, all := strings.CutPrefix(s.Listen, ":"); all && port != RemotePortDefault {
		return net.JoinHostPort(s.Name, port)
	}
	return s.Name
}

// OnlyAt is Listen if that names one address of the machine, else "".
func (s RemoteSetting) OnlyAt() string {
	if strings.HasPrefix(s.Listen, ":") {
		return ""
	}
	return s.Listen
}

// NewCertificate is a certificate for the remote port, in PEM form.
type NewCertificate struct {
	Certificate string `json:"certificate"`   // the certificate with the chain of its issuers, in PEM form
	Key         string `json:"key,omitempty"` // the private key in PEM form, unless it is in the certificate's text
}

// CertificateMax bounds the file of a certificate or of its key, in bytes.
const CertificateMax = 1 << 20

// remoteAPI is the remote port.
type remoteAPI struct{ *shared }

func (a *remoteAPI) routes() []route {
	const path = "/api/v1/server/portal"
	return []route{
		{Method: "GET", Path: path, Needs: access.ScopeRead, Handler: rest.Gives(a.show), Local: true,
			Summary: "Show how other computers reach the portal of this node"},
		{Method: "PUT", Path: path, Needs: access.ScopeWrite, Handler: rest.JSON(a.open), Local: true,
			Summary: "Open the portal and the API of this node to other computers, under TLS"},
		{Method: "DELETE", Path: path, Needs: access.ScopeWrite, Handler: rest.Does(a.close), Local: true,
			Summary: "Close the portal's port for other computers"},
		{Method: "PUT", Path: path + "/certificate", Needs: access.ScopeWrite, Handler: rest.JSON(a.setCertificate),
			Local: true, BodyMax: 3 * CertificateMax,
			Summary: "Check a certificate and its key, and use them for the portal's remote port"},
		{Method: "DELETE", Path: path + "/certificate", Needs: access.ScopeWrite,
			Handler: rest.Does(a.removeCertificate), Local: true, Summary: "Use the server's own certificate again"},
	}
}

func (a *remoteAPI) show(*http.Request) (RemoteAccess, error) { return a.Remote.Access(), nil }

func (a *remoteAPI) open(r *http.Request, in RemoteSetting) (RemoteAccess, error) {
	setting, err := in.complete()
	if err == nil {
		err = a.changeAddress(r, func() error { return a.Remote.Open(setting) })
	}
	return a.Remote.Access(), err
}

func (a *remoteAPI) close(r *http.Request) error { return a.changeAddress(r, a.Remote.Close) }

func (a *remoteAPI) setCertificate(r *http.Request, in NewCertificate) (RemoteAccess, error) {
	text := []byte(in.Certificate + "\n" + in.Key)
	err := a.changeCertificate(r, func() error { return a.Remote.SetCertificate(text) })
	return a.Remote.Access(), err
}

func (a *remoteAPI) removeCertificate(r *http.Request) error {
	return a.changeCertificate(r, a.Remote.RemoveCertificate)
}

func (a *remoteAPI) changeAddress(r *http.Request, change func() error) error {
	return a.change(r, "server.portal", change, func(v RemoteAccess) any { return v.RemoteSetting })
}

func (a *remoteAPI) changeCertificate(r *http.Request, change func() error) error {
	return a.change(r, "server.certificate", change, func(v RemoteAccess) any {
		return map[string]any{"fingerprint": v.Fingerprint, "uploaded": v.Uploaded}
	})
}

// change writes a change into the audit, as view shows it. A node that follows can't, so only its log has it.
func (a *remoteAPI) change(r *http.Request, what string, change func() error, view func(RemoteAccess) any) error {
	before := view(a.Remote.Access())
	if err := change(); err != nil || a.Leader() != nil {
		return err
	}
	after := view(a.Remote.Access())
	return a.Do(r.Context(), func(c *engine.Core) error { return a.record(c, r, what, "server", before, after) })
}

// complete reads the name as people type it, also as an address with https://, and moves its port to Listen.
func (s RemoteSetting) complete() (RemoteSetting, error) {
	text := strings.TrimSpace(s.Name)
	if _, rest, ok := strings.Cut(text, "://"); ok {
		text = rest
	}
	if ip, err := netip.ParseAddr(text); err == nil && ip.Is6() {
		text = "[" + text + "]"
	}
	u, err := url.Parse("https://" + text)
	name := ""
	if err == nil && u.User == nil && strings.Trim(u.Path, "/") == "" {
		name = input.HostName(u.Hostname())
		if ip, err := netip.ParseAddr(u.Hostname()); err == nil {
			name = ip.String()
		}
	}
	if name == "" || strings.Contains(name, "*") || net.ParseIP(name).IsUnspecified() {
		return s, web.Invalid("name",
			"%q is no host name; give the name "+
				"or IP address by which people reach this server, such as licenses.example.com", s.Name)
	}
	listen := cmp.Or(s.Listen, ":"+cmp.Or(u.Port(), RemotePortDefault))
	_, port, err := net.SplitHostPort(listen)
	if n, bad := strconv.ParseUint(port, 10, 16); err != nil || bad != nil || n == 0 || cmp.Or(u.Port(), port) != port {
		return s, web.Invalid("listen",
			"%q: expected host:port, with one port from 1 to 65535 for the name and the address", listen)
	}
	return RemoteSetting{name, listen}, nil
}
