package e2e

import (
	"bytes"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/emersion/go-smtp"

	"muster/admin"
	"muster/internal/outbound"
)

// mailbox is a mail server that takes every mail, and keeps the last one.
type mailbox struct {
	port int
	last atomic.Pointer[[]byte]
}

func newMailbox(t *testing.T) *mailbox {
	t.Helper()
	box := &mailbox{}
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return box, nil }))
	server.Domain = "localhost"
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = server.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = server.Close() })
	box.port = l.Addr().(*net.TCPAddr).Port
	return box
}

// mailServer takes every mail. It returns its port.
func mailServer(t *testing.T) int { return newMailbox(t).port }

func (*mailbox) Mail(string, *smtp.MailOptions) error { return nil }
func (*mailbox) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*mailbox) Reset()                               {}
func (*mailbox) Logout() error                        { return nil }
func (m *mailbox) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	m.last.Store(&text)
	return err
}

// lastHTML is the HTML part of the last mail; "" if there is none.
func (m *mailbox) lastHTML() string {
	text := m.last.Load()
	if text == nil {
		return ""
	}
	message, err := mail.ReadMessage(bytes.NewReader(*text))
	if err != nil {
		return ""
	}
	_, parameters, _ := mime.ParseMediaType(message.Header.Get("Content-Type"))
	parts := multipart.NewReader(message.Body, parameters["boundary"])
	for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
		if strings.HasPrefix(part.Header.Get("Content-Type"), "text/html") {
			html, _ := io.ReadAll(part)
			return string(html)
		}
	}
	return ""
}

// hook is a receiver of webhooks.
type hook struct {
	*httptest.Server
	mu      sync.Mutex
	holds   bool        // requests are not answered, until their sender is gone
	arrived chan string // what came to be held: message ids
	taken   []string    // the message ids of what was answered, in order
}

func newHook(t *testing.T) *hook {
	h := &hook{arrived: make(chan string, 100)}
	h.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		id := r.Header.Get(outbound.HeaderID)
		h.mu.Lock()
		holds := h.holds
		if !holds {
			h.taken = append(h.taken, id)
		}
		h.mu.Unlock()
		if holds {
			h.arrived <- id
			<-r.Context().Done()
		}
	}))
	t.Cleanup(h.Close)
	return h
}

func (h *hook) hold(holds bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.holds = holds
}

func (h *hook) got() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.taken)
}

const hookSecret = "a secret of the operator"

// tellByMailAndWebhook sets both, lets what is met go out, and a test.
func (s *showcase) tellByMailAndWebhook() {
	s.t.Helper()
	secret := hookSecret
	h := newHook(s.t)
	s.call(http.MethodPut, "alerts/webhook", admin.NewAlertWebhook{URL: strings.Replace(h.URL, "127.0.0.1", "localhost", 1) + "/muster", Secret: &secret}, nil)
	s.call(http.MethodPut, "alerts/mail", admin.NewAlertMail{
		Host: "localhost", Port: mailServer(s.t), TLS: outbound.NoTLS, From: "muster@example.com", To: "licenses@example.com; it@example.com",
	}, nil)
	s.call(http.MethodPut, "alerts/portal", admin.AlertPortal{URL: "https://licenses.example.com/"}, nil)
	s.call(http.MethodPost, "alerts/check", nil, nil)
	s.call(http.MethodPost, "alerts/test", nil, nil)
}
