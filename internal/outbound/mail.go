package outbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	netmail "net/mail"
	"net/url"
	"strings"
	"time"
	"unicode"

	mail "github.com/wneessen/go-mail"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// TLSMode is how a connection to a mail server is protected.
type TLSMode string

// The modes.
const (
	StartTLS TLSMode = "starttls" // upgraded to TLS; a server that lacks it is refused
	TLS      TLSMode = "tls"      // from the first byte
	NoTLS    TLSMode = "none"
)

// UsualPorts are those of mail servers.
var UsualPorts = map[TLSMode]int{StartTLS: 587, TLS: 465, NoTLS: 25}

// Mail is where mails go and through which server.
type Mail struct {
	Host     string  `json:"host"`                 // the name or IP address of the SMTP server
	Port     int     `json:"port" api:"optional"`  // the TCP port; default: 587 for starttls, 465 for tls, 25 for none
	TLS      TLSMode `json:"tls" api:"optional"`   // how the connection is encrypted; default: starttls
	Trust    Trust   `json:"trust" api:"optional"` // which TLS certificate of the other side is accepted
	From     string  `json:"from"`                 // the sender's email address
	To       string  `json:"to"`                   // the recipients' addresses, separated by ";"
	CC       string  `json:"cc,omitempty"`         // the addresses that get a copy, separated by ";"
	BCC      string  `json:"bcc,omitempty"`        // the addresses that get a blind copy, separated by ";"
	User     string  `json:"user,omitempty"`       // the name for the SMTP login; empty: no login
	Password string  `json:"password,omitempty"`   // the password of the login; it is written into no log and no answer
	// A login by OAuth 2.0; the password is then the application's secret.
	OAuth OAuth `json:"oauth,omitzero"`
}

const (
	// sendTimeout bounds connecting to a mail server, and a whole request by HTTP.
	sendTimeout = 20 * time.Second

	addressesMax = 50 // of one of To, CC and BCC
	textMax      = 500
)

// SameServer says whether a password for one server may be sent to the other: both
// were checked.
func (m *Mail) SameServer(other *Mail) bool {
	return m.Host == other.Host && m.Port == other.Port && m.Trust.Same(other.Trust) &&
		m.User == other.User && m.OAuth == other.OAuth
}

// CheckChange is [Mail.Check] for settings that take the place of others. Without a password, the previous one
// stays, if it goes to the same server.
func (m *Mail) CheckChange(old *Mail) error {
	if m.Password == "" && old != nil && old.Password != "" {
		with := *m
		with.Password = old.Password
		if err := with.Check(); with.SameServer(old) {
			*m = with
			return err
		}
	}
	return m.Check()
}

// Check completes what may be left out and says what is wrong, as a [Fault].
func (m *Mail) Check() error {
	if m.TLS == "" {
		m.TLS = StartTLS
	}
	m.SplitHost()
	if err := m.checkHost(); err != nil {
		return err
	}
	port, known := UsualPorts[m.TLS]
	if m.Port == 0 {
		m.Port = port
	}
	switch {
	case !known:
		return NewFault("tls", "%q: expected starttls, tls or none", m.TLS)
	case m.Port < 0 || m.Port > 65535:
		return NewFault("port", "%d: expected 1 to 65535", m.Port)
	case m.Password != "" && m.TLS == NoTLS:
		return NewFault("tls", "a password would be sent in clear; take starttls or tls, or no login")
	case m.Password != "" && m.User == "":
		return NewFault("user", "there is a password and no user")
	case m.OAuth != (OAuth{}) && m.Password == "":
		return NewFault("password", "OAuth needs the secret of the application as the password")
	case unprintable(m.User) || unprintable(m.Password):
		return NewFault("user", "user or password has control characters, or more than %d bytes", textMax)
	}
	if err := m.OAuth.check(); err != nil {
		return err
	}
	if err := m.Trust.Check(); err != nil {
		return err
	}
	return m.checkAddresses()
}

func unprintable(text string) bool {
	return len(text) > textMax || strings.ContainsFunc(text, unicode.IsControl)
}

func (m *Mail) checkAddresses() error {
	if list, err := addressesIn(m.From); err != nil || len(list) != 1 {
		return NewFault("from", "%q: expected one email address, such as muster@example.com", m.From)
	}
	for _, f := range []struct{ field, text string }{{"to", m.To}, {"cc", m.CC}, {"bcc", m.BCC}} {
		if list, err := addressesIn(f.text); err != nil || len(list) > addressesMax {
			return NewFault(f.field, "%q: expected at most %d email addresses, separated by \";\"", f.text, addressesMax)
		}
	}
	if list, _ := addressesIn(m.To); len(list) == 0 {
		return NewFault("to", "expected an email address, or several separated by \";\"")
	}
	return nil
}

var errAddress = errors.New("an email address has no line ends and no control characters")

// addressesIn reads addresses separated by ";". What could begin a header of its
// own is refused before anything is made of it.
func addressesIn(text string) (list []*netmail.Address, err error) {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return nil, errAddress
	}
	for part := range strings.SplitSeq(text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		a, err := netmail.ParseAddress(part)
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, nil
}

// Letter is what a mail says.
type Letter struct {
	ID                   string // unique, such as 7.812830AF-…@muster: the same at every try
	Time                 time.Time
	To                   string // addresses in place of those of the settings; "" for those
	Subject, Plain, HTML string
}

// compose makes the mail. Its id is that of the letter, so that a mail that was
// sent twice can be told from two.
func (m *Mail) compose(l *Letter) (*mail.Msg, error) {
	var errs []error
	list := func(text string) []*netmail.Address {
		addresses, err := addressesIn(text)
		errs = append(errs, err)
		return addresses
	}
	from := list(m.From)
	out := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if l.To != "" {
		out.ToMailAddress(list(l.To)...)
	} else {
		out.ToMailAddress(list(m.To)...)
		out.CcMailAddress(list(m.CC)...)
		out.BccMailAddress(list(m.BCC)...)
	}
	if err := errors.Join(errs...); err != nil || len(from) != 1 {
		return nil, fmt.Errorf("the email addresses can't be read: %w", err)
	}
	out.FromMailAddress(from[0])
	out.Subject(l.Subject)
	out.SetDateWithValue(l.Time)
	out.SetMessageIDWithValue(l.ID)
	out.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no holiday answers
	out.SetBodyString(mail.TypeTextPlain, l.Plain)
	out.AddAlternativeString(mail.TypeTextHTML, l.HTML)
	return out, nil
}

// OAuth gets a token to log in to a mail server with, where that takes no passwords, as
// Microsoft 365. The application's secret is the mail settings' password.
type OAuth struct {
	// Where the provider issues tokens, such as https://login.microsoftonline.com/TENANT/oauth2/v2.0/token.
	TokenURL string `json:"tokenUrl,omitempty"`
	ClientID string `json:"clientId,omitempty"` // the id under which the provider knows this application
	Scope    string `json:"scope,omitempty"`    // the scope to ask for; default: that of Microsoft 365
}

const microsoftScope = "https://outlook.office365.com/.default"

func (o *OAuth) check() error {
	if *o == (OAuth{}) {
		return nil
	}
	u, err := url.Parse(o.TokenURL)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Hostname() != "127.0.0.1":
		return NewFault("oauth.tokenUrl", "%q: expected an https address, such as https://login.microsoftonline.com/TENANT/oauth2/v2.0/token", o.TokenURL)
	case o.ClientID == "" || unprintable(o.ClientID) || unprintable(o.Scope):
		return NewFault("oauth.clientId", "expected the id under which the provider knows this application")
	}
	return nil
}

// token asks the provider for one: it is good for an hour, and mails are rare.
func (o *OAuth) token(ctx context.Context, secret string, reach Reach) (string, error) {
	to, err := url.Parse(o.TokenURL)
	if err != nil {
		return "", err
	}
	client, err := Client(to, &Trust{}, reach)
	if err != nil {
		return "", err
	}
	client.Timeout = sendTimeout
	config := clientcredentials.Config{
		ClientID: o.ClientID, ClientSecret: secret, TokenURL: o.TokenURL, Scopes: []string{cmp.Or(o.Scope, microsoftScope)}, AuthStyle: oauth2.AuthStyleInParams,
	}
	token, err := config.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	refused := (*oauth2.RetrieveError)(nil)
	if errors.As(err, &refused) {
		if refused.ErrorCode != "" && refused.Response.StatusCode < http.StatusInternalServerError {
			return "", &tokenRefusal{to.Host, refused}
		}
		return "", fmt.Errorf("%s gives no token: %s", to.Host, Unexpected(refused.Response)) // the rest may be a page
	}
	if err != nil {
		return "", fmt.Errorf("%s gives no token: %w", to.Host, err)
	}
	return token.AccessToken, nil
}

// tokenRefusal is that a provider gives no token to this application, in the words of RFC 6749, section 5.2.
type tokenRefusal struct {
	host string
	*oauth2.RetrieveError
}

// Error says what the provider said.
func (r *tokenRefusal) Error() string {
	return fmt.Sprintf("%s gives no token: %s %s", r.host, r.ErrorCode, r.ErrorDescription)
}
