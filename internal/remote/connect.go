package remote

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/outbound"
	"muster/internal/web"
)

// Flags are which server a command talks to, as its flags say.
type Flags struct {
	URL, Data, CA string
	Token         string // a file
	AllowHTTP     bool
	DataGiven     bool // Data is no default
}

// Add declares the flags. server says whose address --url is, and data is the default directory.
func (f *Flags) Add(flags *pflag.FlagSet, p *Program, server, data string) {
	flags.StringVar(&f.URL, "url", "", "address of "+server+" ("+p.Env+"_URL; default: the one in the data directory)")
	flags.StringVar(&f.Token, "token", "", "file with an API token "+
		"(default: the token in "+p.Env+"_TOKEN, or else the machine's own token in the data directory)")
	flags.StringVar(&f.CA, "ca", "", "PEM file with the certificate to trust "+
		"("+p.Env+"_CA; default: the system's, and the one in the data directory)")
	flags.BoolVar(&f.AllowHTTP, "allow-http", false, "send the token to another machine without TLS ("+p.Env+"_ALLOW_HTTP=true)")
	flags.StringVar(&f.Data, "data", data, "data directory of a server on this machine "+
		"("+p.Env+"_DATA; if the default has no server, the installed service's directory)")
}

// Connect finds the server and the token: by flag, by environment, or else in the data
// directory. The machine's own token goes nowhere but to the address that is stored beside it.
// It waits for a server that is starting, until ctx ends.
func (p *Program) Connect(ctx context.Context, f Flags) (c *Client, err error) {
	for began := time.Now(); ; {
		missing := (*missingError)(nil)
		if c, err = p.connect(f); !errors.As(err, &missing) || !mayStart(ctx, missing.data, began) {
			return c, err
		}
	}
}

// At is a client of the server at an address, which trusts the certificates in the file ca, or
// the system's if ca is "". Only their contexts bound the time of its requests.
func (p *Program) At(base, token, ca string) (c *Client, err error) {
	c = &Client{Base: strings.TrimSuffix(base, "/"), Token: token, program: p, http: plainHTTP}
	if ca != "" {
		if c.http, err = c.trusting(ca); err != nil {
			return nil, err
		}
	}
	c.WaitFor(0)
	return c, nil
}

// missingError says that a server has not left a file that it leaves while it runs.
type missingError struct{ data, text string }

func (e *missingError) Error() string { return e.text }

// URLSource is the flag or variable that names the server's address, or "" if the data directory does.
func (p *Program) URLSource(f Flags) string {
	switch variable := p.Env + "_URL"; {
	case f.URL != "":
		return "--url"
	case !f.DataGiven && input.Variable(variable) != "":
		return variable
	}
	return ""
}

// Dir is the data directory of the server on this machine. It is the first of these: the flag, the variable, the default
// directory if a server runs there, the installed service's directory, and the default directory.
func (p *Program) Dir(f Flags) string {
	data, variable := input.Path(f.Data), input.Variable(p.Env+"_DATA")
	switch {
	case f.DataGiven:
		return data
	case variable != "":
		return variable
	case p.Runs(data):
		return data
	}
	if service := p.Service().Data; mayExist(service) && (!Exists(filepath.Join(data, p.URLFile)) || p.Runs(service)) {
		return service
	}
	return data
}

// Runs reports whether a server runs in a data directory. A server that was killed has left its address there.
func (p *Program) Runs(data string) bool {
	return Exists(filepath.Join(data, p.URLFile)) && (!locksKnown || isLocked(filepath.Join(data, "lock")))
}

func (p *Program) connect(f Flags) (*Client, error) {
	env := func(name string) string { return input.Variable(p.Env + "_" + name) }
	switch {
	case f.URL != "" && f.DataGiven:
		return nil, Usage("--url and --data both name a server: give one of them")
	case f.DataGiven && env("URL") != "":
		env = func(string) string { return "" } // the token and the certificate belong to that other server
	}
	c := &Client{Base: input.Plain(cmp.Or(f.URL, env("URL"))), Token: input.Plain(env("TOKEN")), program: p, http: plainHTTP}
	ca := input.Path(cmp.Or(f.CA, env("CA")))
	var err error
	if f.Token != "" {
		if c.Token, err = p.readToken(input.Path(f.Token)); err != nil {
			return nil, err
		}
	}
	if c.Base == "" {
		ca = cmp.Or(ca, p.ownCertificate(p.Dir(f)))
		if err := c.findIn(p.Dir(f)); err != nil {
			return nil, err
		}
	}
	allowHTTP, _ := strconv.ParseBool(env("ALLOW_HTTP")) // the refusal says how to write it
	if err := c.check(f.AllowHTTP || allowHTTP); err != nil || ca == "" {
		return c, err
	}
	c.http, err = c.trusting(ca)
	return c, err
}

// tokenFileMax bounds the file of --token, in bytes.
const tokenFileMax = 4 << 10

func (p *Program) readToken(path string) (string, error) {
	if err := input.CheckSecretFile("token", path, "set "+p.Env+"_TOKEN"); err != nil {
		return "", UsageError{err}
	}
	token, err := input.SecretFile(path, tokenFileMax)
	if err == nil && input.Plain(token) == "" {
		err = Usage("--token %s: the file is empty; \"%s token create\" makes a token", path, p.Name)
	}
	return input.Plain(token), err
}

// findIn takes the address, and the token if there is none yet, from a data directory. That server is on this
// machine, so no proxy is used [OPS-11].
func (c *Client) findIn(data string) (err error) {
	p := c.program
	c.source, c.http = filepath.Join(data, p.URLFile), directHTTP()
	if c.Base, err = p.readFile(data, p.URLFile); err == nil && c.Token == "" {
		c.Token, err = p.readFile(data, p.TokenFile)
	}
	return err
}

// ownCertificate is the file with the certificate of this machine's server, "" if there is none. Its key alone counts:
// a certificate of the operator's has other names than that of this machine.
func (p *Program) ownCertificate(data string) string {
	if path, err := os.ReadFile(filepath.Join(data, p.CertPathFile)); err == nil {
		return strings.TrimSpace(string(path))
	}
	if own := filepath.Join(data, p.CertFile); Exists(own) {
		return own
	}
	return ""
}

// Exists says whether there is something at a path.
func Exists(path string) bool { _, err := os.Stat(path); return err == nil }

// mayExist is [Exists], but also true in a directory that this user may not look into.
func mayExist(path string) bool { _, err := os.Stat(path); return !errors.Is(err, fs.ErrNotExist) }

// readFile reads what a server left in its data directory for its own machine.
func (p *Program) readFile(data, name string) (string, error) {
	path := filepath.Join(data, name)
	text, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if p.NoAPI != nil {
			if err := p.NoAPI(data); err != nil {
				return "", err
			}
		}
		return "", &missingError{data, cmp.Or(p.serviceDown(data), fmt.Sprintf("no server runs in %s (there is no %s): start one with \"%s serve\", name its directory with --data, or give --url and --token", data, name, p.Name))}
	case errors.Is(err, fs.ErrPermission):
		return "", fmt.Errorf("%s: permission denied: run this %s, or give --url and --token", path, privileged())
	case err != nil:
		return "", err
	}
	return strings.TrimSpace(string(text)), nil
}

func privileged() string {
	if runtime.GOOS == "windows" {
		return "as an administrator"
	}
	return "with sudo"
}

// check finds a wrong address or token before anything is sent.
func (c *Client) check(allowHTTP bool) error {
	u, err := url.Parse(c.Base)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return Usage("address %q of the admin API: expected https://host:port", c.Base)
	}
	p := c.program
	if c.source == "" && c.Token == "" {
		return Usage("--url without a token: give --token FILE or %s_TOKEN; \"%s token create\" on the server's machine makes one",
			p.Env, p.Name)
	}
	if c.source == "" && !allowHTTP && outbound.IsClearText(c.Base) {
		return Usage("%s has no TLS, so others on the network could read the token: use https://, "+
			"or give --allow-http or %s_ALLOW_HTTP=true for a network that you trust", c.Base, p.Env)
	}
	if i := strings.IndexFunc(c.Token, func(r rune) bool { return r <= ' ' || r > '~' }); i >= 0 {
		return Usage("the token has a %q in it, and no token does: copy it again, as one word", []rune(c.Token[i:])[0])
	}
	c.Base = strings.TrimSuffix(c.Base, "/")
	return nil
}

// trusting is the HTTP client for a server with a certificate from a file, or with one that is
// signed by one of those.
func (c *Client) trusting(path string) (*http.Client, error) {
	data, err := input.File(path, input.PEMMax)
	if err != nil {
		return nil, err
	}
	t := &trust{}
	if t.given, err = input.Certificates(data); err != nil {
		return nil, Usage("%s: %v", path, err)
	}
	u, err := url.Parse(c.Base)
	if err != nil {
		return nil, err
	}
	t.host = u.Hostname()
	client := *c.http
	transport := cmp.Or(c.http.Transport, http.DefaultTransport).(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: true, VerifyConnection: t.verify, MinVersion: tls.VersionTLS12} // verify does it
	client.Transport = transport
	return &client, nil
}

// trust is which certificates a server may show.
type trust struct {
	given []*x509.Certificate
	host  string
}

// verify knows a server by the key of a certificate that was given, which stays when
// the server renews its own; else its certificate has to be signed for its name.
func (t *trust) verify(s tls.ConnectionState) error {
	leaf := s.PeerCertificates[0]
	options := x509.VerifyOptions{DNSName: t.host, Intermediates: x509.NewCertPool()}
	var err error
	if options.Roots, err = x509.SystemCertPool(); err != nil {
		options.Roots = x509.NewCertPool() // a system without
	}
	for _, cert := range t.given {
		if bytes.Equal(cert.RawSubjectPublicKeyInfo, leaf.RawSubjectPublicKeyInfo) {
			return nil
		}
		options.Roots.AddCert(cert)
	}
	for _, cert := range s.PeerCertificates[1:] {
		options.Intermediates.AddCert(cert)
	}
	if _, err := leaf.Verify(options); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
	}
	return nil
}

const (
	// startMax is how long a command waits for a server that is starting.
	startMax = 10 * time.Second
	// lockMax is within which a server that was started together with the command holds the
	// lock of its data directory.
	lockMax   = 500 * time.Millisecond
	startLook = 20 * time.Millisecond
)

// mayStart waits for a moment, and says whether to look again for the server of a data directory.
func mayStart(ctx context.Context, data string, began time.Time) bool {
	if waited := time.Since(began); waited > startMax || waited > lockMax && !isLocked(filepath.Join(data, "lock")) {
		return false
	}
	select {
	case <-ctx.Done():
		return false
	case <-time.After(startLook):
		return true
	}
}

// awayError says that no server answers.
type awayError string

func (e awayError) Error() string { return string(e) }

// await repeats a request while the server of this machine may be starting. The server has not
// taken the request then.
func (c *Client) await(ctx context.Context, request func() error) error {
	for began := time.Now(); ; {
		err := request()
		var refused *web.Problem
		notYet := errors.As(err, new(awayError)) || errors.As(err, &refused) && refused.Kind() == "not-ready"
		if !notYet || c.source == "" || !mayStart(ctx, filepath.Dir(c.source), began) {
			return err
		}
		if base, err := os.ReadFile(c.source); err == nil { // a server that was killed has left an old one
			c.Base = strings.TrimSpace(string(base))
		}
	}
}
