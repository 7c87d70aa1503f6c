package judge

import (
	"bytes"
	"io"
	"mime/quotedprintable"
	"net"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"muster/activation/api"
)

// postbox is a mail server. It runs on the real clock, and gets one mail at a time.
type postbox struct {
	settings object

	mu    sync.Mutex
	to    []string // of the mail that arrives
	mails []letter
	limit bool // the account has reached it
}

type letter struct{ to, code string }

const staffMail = "staff@example.com"

func newPostbox(t *testing.T) *postbox {
	port := must(net.Listen("tcp", "127.0.0.1:0"))
	p := &postbox{settings: object{
		"host": "127.0.0.1", "port": port.Addr().(*net.TCPAddr).Port, "tls": "none", "from": staffMail, "to": staffMail,
	}}
	s := smtp.NewServer(p)
	go s.Serve(port)
	t.Cleanup(func() { s.Close() })
	return p
}

func (p *postbox) NewSession(*smtp.Conn) (smtp.Session, error) { return p, nil }
func (p *postbox) Mail(string, *smtp.MailOptions) error        { return nil }
func (p *postbox) Reset()                                      {}
func (p *postbox) Logout() error                               { return nil }

func (p *postbox) Rcpt(to string, _ *smtp.RcptOptions) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.to = append(p.to, to)
	return nil
}

var activationCode = regexp.MustCompile(`[0-9A-Z]{5}(-[0-9A-Z]{5}){4}`)

func (p *postbox) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	text, _ := io.ReadAll(quotedprintable.NewReader(bytes.NewReader(data)))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.limit {
		p.to = nil
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "daily sending limit exceeded"}
	}
	for _, to := range p.to {
		p.mails = append(p.mails, letter{to, string(activationCode.Find(text))})
	}
	p.to = nil
	return err
}

func (p *postbox) take() []letter {
	p.mu.Lock()
	defer p.mu.Unlock()
	mails := p.mails
	p.mails = nil
	return mails
}

// failMails lets the mail server refuse all mails for up to five days, most often while people buy.
func (m *market) failMails() {
	often := time.Since(beginning) < purchasesWithin
	if !m.mailFails() && (often && m.random.IntN(10) == 0 || m.random.IntN(200) == 0) {
		m.mailWorks = time.Now().Add(upTo(m.random, 5*day))
	}
	m.post.mu.Lock()
	defer m.post.mu.Unlock()
	m.post.limit = m.mailFails()
}

func (m *market) mailFails() bool { return time.Now().Before(m.mailWorks) }

func (m *market) awaitingMail() []*buyer {
	var list api.UndeliveredOrderList
	check(m.staff("GET", "undelivered-orders?limit=200", nil, &list))
	return slices.DeleteFunc(slices.Clone(m.buyers), func(b *buyer) bool {
		return !slices.ContainsFunc(list.Orders, func(u api.UndeliveredOrder) bool { return u.Order == b.order })
	})
}

// awaitCode is for a buyer without one. That is right only while no mail can leave, and the staff can see it [SALE-9].
func (b *buyer) awaitCode() {
	if !b.told.covers(time.Now()) {
		return
	}
	if !b.mailFails() {
		b.breach("a paying buyer gets his code", "%v", b.told)
		return
	}
	b.note("the email with the code fails")
	var summary api.Summary
	check(b.staff("GET", "summary", nil, &summary))
	if len(summary.Problems) == 0 {
		b.breach("an undelivered code is a health problem", "%v", b.told)
	}
}

func (m *market) readMails() {
	for _, mail := range m.post.take() {
		if mail.to != staffMail {
			m.buyers[slices.IndexFunc(m.buyers, func(b *buyer) bool { return b.mail == mail.to })].read(mail)
		}
	}
}

// read holds a mail's code against the order. Each mail to a buyer has one, in its link.
func (b *buyer) read(mail letter) {
	b.mails++
	b.note("gets an email")
	opened := b.opens(mail.code)
	switch own := func(e api.Entitlement) bool { return e.License == opened }; {
	case !slices.ContainsFunc(b.salesOf(b.order), own):
		b.breach("a code goes only to its order's addresses", "it opens license %q", opened)
	case b.code == "":
		b.code = mail.code
	}
}
