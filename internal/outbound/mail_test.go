package outbound

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	netmail "net/mail"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

const (
	mailUser     = "muster"
	mailPassword = "correct horse"
	mailToken    = "eyJ0eXAiOiJKV1Qi"
)

func letter() *Letter {
	return &Letter{
		ID: "7.812830AF@muster", Time: time.Date(2026, 11, 24, 19, 20, 0, 0, time.UTC), Subject: "muster: 22 of 25 seats are held",
		Plain: "22 of 25 seats are held.\n", HTML: "<p>22 of 25 seats are held.</p>",
	}
}

// received is a mail as the server got it.
type received struct {
	from string
	to   []string
	data []byte
	tls  bool
	user string
}

// mailServer is a real SMTP server on a loopback port.
type mailServer struct {
	port        int
	certificate tls.Certificate
	mails       chan received
}

// newMailServer starts one. mode is how it does TLS.
func newMailServer(t *testing.T, mode TLSMode) *mailServer {
	t.Helper()
	s := &mailServer{certificate: newCertificate(t), mails: make(chan received, 10)}
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) { return &mailSession{server: s, conn: c}, nil }))
	server.Domain, server.ErrorLog = "localhost", noLog{}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.port = l.Addr().(*net.TCPAddr).Port
	config := &tls.Config{Certificates: []tls.Certificate{s.certificate}}
	switch mode {
	case StartTLS:
		server.TLSConfig = config
	case TLS:
		l = tls.NewListener(l, config)
	}
	go func() { _ = server.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = server.Close() })
	return s
}

type noLog struct{}

func (noLog) Printf(string, ...any) {}
func (noLog) Println(...any)        {}

// mailSession is what the server remembers of one connection.
type mailSession struct {
	server *mailServer
	conn   *smtp.Conn
	mail   received
}

func (s *mailSession) AuthMechanisms() []string { return []string{"NTLM", sasl.Plain, "XOAUTH2"} }

// Auth takes tokens in the form of learn.microsoft.com/exchange/client-developer/legacy-protocols,
// "Authenticate an IMAP, POP or SMTP connection using OAuth", section "SASL XOAUTH2".
func (s *mailSession) Auth(mechanism string) (sasl.Server, error) {
	if mechanism == "XOAUTH2" {
		return oauthServer(func(response string) error {
			if response != "user="+mailUser+"\x01auth=Bearer "+mailToken+"\x01\x01" {
				return smtp.ErrAuthFailed
			}
			s.mail.user = mailUser
			return nil
		}), nil
	}
	return sasl.NewPlainServer(func(_, user, password string) error {
		if user != mailUser || password != mailPassword {
			return smtp.ErrAuthFailed
		}
		s.mail.user = user
		return nil
	}), nil
}

type oauthServer func(response string) error

func (o oauthServer) Next(response []byte) ([]byte, bool, error) {
	return nil, true, o(string(response))
}

func (s *mailSession) Mail(from string, _ *smtp.MailOptions) error { s.mail.from = from; return nil }

func (s *mailSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	if strings.HasPrefix(to, "gone@") {
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such mailbox"}
	}
	if strings.HasPrefix(to, "busy@") {
		return &smtp.SMTPError{Code: 451, EnhancedCode: smtp.EnhancedCode{4, 7, 1}, Message: "come later"}
	}
	s.mail.to = append(s.mail.to, to)
	return nil
}

func (s *mailSession) Data(r io.Reader) (err error) {
	_, s.mail.tls = s.conn.TLSConnectionState()
	if s.mail.data, err = io.ReadAll(r); err == nil {
		s.server.mails <- s.mail
	}
	return err
}

func (s *mailSession) Reset()        {}
func (s *mailSession) Logout() error { return nil }

// newCertificate is one for 127.0.0.1 that signs itself.
func newCertificate(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "mail"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func caOf(c tls.Certificate) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}))
}

func pinOf(c tls.Certificate) string {
	sum := sha256.Sum256(c.Certificate[0])
	return hex.EncodeToString(sum[:])
}

// settings are those for a server, with its certificate as the one that is trusted.
func (s *mailServer) settings(mode TLSMode) Mail {
	m := Mail{
		Host: "127.0.0.1", Port: s.port, TLS: mode, From: "Licenses <muster@example.com>",
		To: "ann@example.com; Ben Doe <ben@example.com>", CC: "carl@example.com", BCC: "dora@example.com; eve@example.com",
	}
	if mode != NoTLS {
		m.Trust = Trust{Mode: TrustCA, CA: caOf(s.certificate)}
		m.User, m.Password = mailUser, mailPassword
	}
	return m
}

func send(t *testing.T, m Mail, l *Letter) error {
	t.Helper()
	if err := m.Check(); err != nil {
		t.Fatal(err)
	}
	return m.Send(t.Context(), l, Reach{})
}

// A mail arrives over each kind of connection, for all recipients, logged in where
// there is a login.
func TestMail(t *testing.T) { // [ALRT-6]
	for _, mode := range []TLSMode{StartTLS, TLS, NoTLS} {
		t.Run(string(mode), func(t *testing.T) {
			s := newMailServer(t, mode)
			if err := send(t, s.settings(mode), letter()); err != nil {
				t.Fatal(err)
			}
			got := <-s.mails
			want := []string{"ann@example.com", "ben@example.com", "carl@example.com", "dora@example.com", "eve@example.com"}
			if got.from != "muster@example.com" || !slices.Equal(got.to, want) {
				t.Errorf("from %s to %v", got.from, got.to)
			}
			if got.tls != (mode != NoTLS) || (got.user == mailUser) != (mode != NoTLS) {
				t.Errorf("TLS %t, user %q", got.tls, got.user)
			}
			if bytes.Contains(got.data, []byte("dora")) || bytes.Contains(got.data, []byte("eve@")) {
				t.Error("the email names those of BCC")
			}
			readable(t, got.data)
		})
	}
}

// readable reads a mail as a mail program does: text and HTML say the same.
func readable(t *testing.T, data []byte) {
	t.Helper()
	m, err := netmail.ReadMessage(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if m.Header.Get("Message-Id") != "<"+letter().ID+">" || m.Header.Get("Subject") != letter().Subject || m.Header.Get("Auto-Submitted") != "auto-generated" {
		t.Errorf("headers %v", m.Header)
	}
	_, parameters, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil {
		t.Fatal(err)
	}
	parts := multipart.NewReader(m.Body, parameters["boundary"])
	for _, media := range []string{"text/plain", "text/html"} {
		part, err := parts.NextPart()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(part)
		if err != nil || !strings.HasPrefix(part.Header.Get("Content-Type"), media) {
			t.Fatalf("%s: %v", part.Header.Get("Content-Type"), err)
		}
		if !strings.Contains(string(text), "22 of 25 seats") {
			t.Errorf("%s says %s", media, text)
		}
	}
}

func TestMailRefused(t *testing.T) {
	type change func(*mailServer, *Mail)
	for name, c := range map[string]struct {
		server TLSMode
		change change
		want   string
	}{
		"unknown certificate, STARTTLS": {StartTLS, func(_ *mailServer, m *Mail) { m.Trust = Trust{} }, "certificate"},
		"unknown certificate, TLS":      {TLS, func(_ *mailServer, m *Mail) { m.Trust = Trust{} }, "certificate"},
		"another pin":                   {TLS, func(_ *mailServer, m *Mail) { m.Trust = Trust{Mode: TrustPinned, Pin: strings.Repeat("00", 32)} }, "not the pinned one"},
		"a wrong password":              {StartTLS, func(_ *mailServer, m *Mail) { m.Password = "wrong" }, "auth"},
		"no STARTTLS there":             {NoTLS, func(_ *mailServer, m *Mail) { m.TLS = StartTLS }, "STARTTLS"},
		"nobody there":                  {NoTLS, func(_ *mailServer, m *Mail) { m.Port = closedPort(t) }, "refused"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newMailServer(t, c.server)
			m := s.settings(c.server)
			c.change(s, &m)
			err := send(t, m, letter())
			if err == nil || !strings.Contains(strings.ToLower(err.Error()), strings.ToLower(c.want)) {
				t.Errorf("error %v, want one about %q", err, c.want)
			}
			if err != nil && m.Password != "" && strings.Contains(err.Error(), m.Password) {
				t.Errorf("the error holds the password: %v", err)
			}
			if len(s.mails) > 0 {
				t.Error("an email arrived all the same")
			}
		})
	}
}

func closedPort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// All other recipients get the mail when the server refuses one. One whom it refuses
// for now is waited for, but not for long.
func TestMailPartlyRefused(t *testing.T) {
	s := newMailServer(t, NoTLS)
	m := s.settings(NoTLS)
	m.To, m.CC, m.BCC = "ann@example.com; gone@example.com", "ben@example.com", ""
	err := send(t, m, letter())
	if partly := (*PartlyRefused)(nil); !errors.As(err, &partly) || !strings.Contains(err.Error(), "gone@example.com") || !strings.Contains(err.Error(), "no such mailbox") {
		t.Errorf("error %v", err)
	}
	if len(s.mails) != 2 {
		t.Errorf("%d emails arrived, want 2", len(s.mails))
	}
	d := Delivery{State: Pending}
	if d.Note(err, 100); d.State != Delivered || !strings.Contains(d.Error, "gone@") {
		t.Errorf("%+v", d)
	}

	m.To, m.CC = "ann@example.com; busy@example.com", ""
	l := letter()
	l.Time = time.Now()
	err = send(t, m, l)
	if d = (Delivery{State: Pending}); len(s.mails) != 2 {
		t.Error("the others got it at once")
	}
	if d.Note(err, 100); d.State != Pending {
		t.Errorf("%+v", d)
	}
	l.Time = time.Now().Add(-patience)
	if err := send(t, m, l); !errors.As(err, new(*PartlyRefused)) || len(s.mails) != 3 {
		t.Errorf("%v, %d emails", err, len(s.mails))
	}
}

// What a mail server refuses for good is not tried again; a login a few times.
func TestMailRefusedForGood(t *testing.T) {
	s := newMailServer(t, StartTLS)
	m := s.settings(StartTLS)
	m.To, m.CC, m.BCC = "gone@example.com", "", ""
	d := Delivery{State: Pending}
	if d.Note(send(t, m, letter()), 100); d.State != Failed {
		t.Errorf("%+v", d)
	}
	m.Password = "wrong"
	err := send(t, m, letter())
	d = Delivery{State: Pending}
	for try := 1; try <= loginsMost; try++ {
		if d.Note(err, 100); (d.State == Failed) != (try == loginsMost) || d.Next != 0 && d.Next != 100+3600 {
			t.Errorf("try %d: %+v", try, d)
		}
	}
}

// Microsoft 365 wants a token in place of a password. The provider is as
// learn.microsoft.com/entra/identity-platform/v2-oauth2-client-creds-grant-flow has it.
func TestMailWithOAuth(t *testing.T) {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); r.FormValue("client_secret") != mailPassword && secret != mailPassword || r.FormValue("client_id") != "muster-app" && id != "muster-app" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error": "invalid_client", "error_description": "AADSTS7000215: Invalid client secret provided."}`)
			return
		}
		if r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "https://outlook.office365.com/.default" {
			t.Errorf("%v", r.Form)
		}
		fmt.Fprintf(w, `{"token_type": "Bearer", "expires_in": 3599, "access_token": %q}`, mailToken)
	}))
	defer provider.Close()
	s := newMailServer(t, StartTLS)
	m := s.settings(StartTLS)
	m.OAuth = OAuth{TokenURL: provider.URL, ClientID: "muster-app"}
	if err := send(t, m, letter()); err != nil {
		t.Fatal(err)
	}
	if got := <-s.mails; got.user != mailUser {
		t.Errorf("%+v", got)
	}
	m.Password = "expired"
	if err := send(t, m, letter()); !IsLogin(err) || !strings.Contains(err.Error(), "AADSTS7000215") {
		t.Errorf("error %v", err)
	}
	m.OAuth.ClientID = ""
	if err := m.Check(); err == nil {
		t.Error("no client id is needed")
	}
}

// A letter with an address of its own goes there alone.
func TestMailToOne(t *testing.T) {
	s := newMailServer(t, NoTLS)
	l := letter()
	l.To = "customer@example.com"
	if err := send(t, s.settings(NoTLS), l); err != nil {
		t.Fatal(err)
	}
	if got := <-s.mails; !slices.Equal(got.to, []string{"customer@example.com"}) {
		t.Errorf("to %v", got.to)
	}
}

func TestMailTrust(t *testing.T) {
	s := newMailServer(t, TLS)
	for _, trust := range []Trust{{Mode: TrustPinned, Pin: pinOf(s.certificate)}, {Mode: TrustAny}} {
		m := s.settings(TLS)
		m.Trust = trust
		if err := send(t, m, letter()); err != nil {
			t.Errorf("%s: %v", trust.Mode, err)
		}
	}
}

// A server that takes the connection and says nothing costs no more than the time
// that is given.
func TestMailSlowServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := mailServer{port: l.Addr().(*net.TCPAddr).Port}
	m := s.settings(NoTLS)
	if err := m.Check(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var timeout net.Error
	if err := m.Send(ctx, letter(), Reach{}); !errors.As(err, &timeout) || !timeout.Timeout() {
		t.Errorf("error %v, want a timeout", err)
	}

	ctx, cancel = context.WithCancel(t.Context())
	time.AfterFunc(50*time.Millisecond, cancel) // the muster server stops
	sent := make(chan error, 1)
	go func() { sent <- m.Send(ctx, letter(), Reach{}) }()
	select {
	case err := <-sent:
		if !errors.Is(err, context.Canceled) {
			t.Errorf("error %v after the end, want %v", err, context.Canceled)
		}
	case <-time.After(sendTimeout / 2):
		t.Error("a server that stops waits for a mail server that says nothing")
	}
}

func TestMailFaults(t *testing.T) {
	const injection = "x@example.com\r\nBcc: thief@example.com"
	for name, c := range map[string]struct {
		field  string
		change func(*Mail)
	}{
		"injection into From": {"from", func(m *Mail) { m.From = injection }},
		"injection into To":   {"to", func(m *Mail) { m.To = injection }},
		"injection into CC":   {"cc", func(m *Mail) { m.CC = injection }},
		"injection into BCC":  {"bcc", func(m *Mail) { m.BCC = injection }},
		"injection by a name": {"to", func(m *Mail) { m.To = "\"a\r\nSubject: b\" <x@example.com>" }},
		"injection into host": {"host", func(m *Mail) { m.Host = "a\r\nRCPT TO:<x>" }},
		"injection into user": {"user", func(m *Mail) { m.User = "a\r\nb" }},
		"nobody to send to":   {"to", func(m *Mail) { m.To = " ; " }},
		"two senders":         {"from", func(m *Mail) { m.From = "a@b.c; d@e.f" }},
		"no host":             {"host", func(m *Mail) { m.Host = "" }},
		"a wrong port":        {"port", func(m *Mail) { m.Port = 65536 }},
		"a wrong mode":        {"tls", func(m *Mail) { m.TLS = "maybe" }},
		"a password in clear": {"tls", func(m *Mail) { m.TLS = NoTLS }},
		"no user":             {"user", func(m *Mail) { m.User = "" }},
		"no certificate":      {"trust.ca", func(m *Mail) { m.Trust = Trust{Mode: TrustCA, CA: "none"} }},
		"a short pin":         {"trust.sha256", func(m *Mail) { m.Trust = Trust{Mode: TrustPinned, Pin: "00"} }},
		"a wrong trust":       {"trust.mode", func(m *Mail) { m.Trust = Trust{Mode: "blind"} }},
	} {
		m := Mail{Host: "mail.example.com", From: "a@example.com", To: "b@example.com", User: "u", Password: "p"}
		c.change(&m)
		var f *Fault
		if err := m.Check(); !errors.As(err, &f) || f.Field != c.field {
			t.Errorf("%s: %v, want a fault of %s", name, err, c.field)
		}
	}
	m := Mail{Host: "mail.example.com", From: "a@example.com", To: "b@example.com"}
	if err := m.Check(); err != nil || m.TLS != StartTLS || m.Port != 587 || m.Trust.Mode != TrustSystem {
		t.Errorf("completed to %+v, %v", m, err)
	}
}

func TestMailHostAsProvidersWriteIt(t *testing.T) {
	for host, want := range map[string]string{
		"mail.example.com":                "mail.example.com 587 starttls",
		" mail.example.com:2525 ":         "mail.example.com 2525 starttls",
		"127.0.0.1:21525":                 "127.0.0.1 21525 starttls",
		"::1":                             "::1 587 starttls",
		"[::1]":                           "::1 587 starttls",
		"[::1]:25":                        "::1 25 starttls",
		"smtp://mail.example.com:25/":     "mail.example.com 25 starttls",
		"SMTPS://mail.example.com":        "mail.example.com 465 tls",
		"ssl://mail.example.com:2465":     "mail.example.com 2465 tls",
		"mail.example.com:smtp":           "",
		"mail.example.com:70000":          "",
		"https://mail.example.com":        "",
		"smtp://ann:secret@example.com":   "",
		"smtp://ann:secret@example.com:1": "",
	} {
		m := Mail{Host: host, Port: 587, From: "a@example.com", To: "b@example.com"}
		err := m.Check()
		got := fmt.Sprint(m.Host, " ", m.Port, " ", m.TLS)
		if (err != nil) != (want == "") || err == nil && got != want || strings.Contains(fmt.Sprint(err), "secret") {
			t.Errorf("%q: got %q, %v; want %q", host, got, err, want)
		}
	}
}

func TestTrustKeepsCertificatesAlone(t *testing.T) {
	c := newCertificate(t)
	der, _ := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	given := Trust{Mode: TrustCA, CA: strings.ReplaceAll(string(key)+caOf(c), "\n", "\r\n")}
	stored := given
	if err := stored.Check(); err != nil || stored.CA != caOf(c) || !stored.Same(given) {
		t.Errorf("stored %q, %v", stored.CA, err)
	}
}

func TestMailNamesTheIssuer(t *testing.T) {
	for _, mode := range []TLSMode{StartTLS, TLS} {
		m := newMailServer(t, mode).settings(mode)
		m.Trust = Trust{}
		if err := send(t, m, letter()); err == nil || !strings.Contains(err.Error(), "issued by") {
			t.Errorf("%s: %v", mode, err)
		}
	}
}
