package api

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

// postbox is a real SMTP server that keeps what it gets.
type postbox struct {
	to    []string
	mails []string
}

func (p *postbox) NewSession(*smtp.Conn) (smtp.Session, error) { return p, nil }
func (p *postbox) Mail(string, *smtp.MailOptions) error        { return nil }
func (p *postbox) Rcpt(to string, _ *smtp.RcptOptions) error   { p.to = append(p.to, to); return nil }
func (p *postbox) Reset()                                      {}
func (p *postbox) Logout() error                               { return nil }
func (p *postbox) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	text, _ := io.ReadAll(quotedprintable.NewReader(bytes.NewReader(data)))
	p.mails = append(p.mails, string(text))
	return err
}

// openPostbox opens a postbox, and says how the mail settings name it.
func openPostbox(t *testing.T) (box *postbox, mail string) {
	t.Helper()
	box = &postbox{}
	return box, fmt.Sprintf(`{"host": "127.0.0.1", "port": %d, "tls": "none", "from": "licenses@vendor.example", "to": "staff@vendor.example"}`, serveMail(t, box, nil))
}

// serveMail opens a mail server on a loopback port, with TLS from the first byte if there is a configuration.
func serveMail(t *testing.T, box smtp.Backend, secure *tls.Config) (port int) {
	t.Helper()
	server := smtp.NewServer(box)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port = l.Addr().(*net.TCPAddr).Port
	if secure != nil {
		l = tls.NewListener(l, secure)
	}
	go func() { _ = server.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = server.Close() })
	return port
}

// Customers get their code, news and reminders by mail, once there is a mail server; until
// then nothing waits to be sent.
func TestLetters(t *testing.T) { // [VEND-3] [VEND-4]
	b := newBed(t)
	box, mail := openPostbox(t)
	contacts := `{"name": "Acme <GmbH>", "contacts": ["ann@acme.example", "Ben <ben@acme.example>"]}`
	b.call("PUT", "customers/200001", contacts, 200, nil)
	b.sold("200001", "")
	deliver := func() {
		t.Helper()
		if err := b.outbox.Deliver(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	deliver()
	b.call("PUT", "mail", mail, 200, nil)
	deliver()
	if len(box.mails) != 0 {
		t.Errorf("an email from before: %s", box.mails[0])
	}
	e := b.sold("200001", "")
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": 30}}`, 200, nil)
	deliver()
	var list MessageList
	b.call("GET", "messages", nil, 200, &list)
	if n := len(list.Messages[len(list.Messages)-1].Deliveries); n != 0 {
		t.Errorf("%d emails are noted of a time without a mail server", n)
	}
	b.at("2027-12-10")
	if err := b.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.call("POST", "messages/test", nil, 204, nil)
	deliver()
	for i, want := range [][]string{
		{"Subject: Activate Barcode Reader", e.License, e.Code, e.Link, "Acme &lt;GmbH&gt;", "devices, until 16 Dec 2027"},
		{"Subject: A new license file", "Barcode Reader, Quantity: 30 instead of 25", `<a href="` + e.KeyLink + `">`},
		{"is valid until 16 Dec 2027", e.Link},
		{"Subject: muster-vendor: this is a test"},
	} {
		at := i * 2 // there are two contacts
		if i == 2 {
			at = 6 // and two licenses that expire, the other one first
		} else if i == 3 {
			at = len(box.mails) - 1
		}
		for _, text := range want {
			if !strings.Contains(box.mails[at], text) {
				t.Errorf("email %d lacks %q:\n%s", at, text, box.mails[at])
			}
		}
	}
	if box.to[0] != "ann@acme.example" || box.to[1] != "ben@acme.example" || box.to[len(box.to)-1] != "staff@vendor.example" {
		t.Errorf("to %v", box.to)
	}
}

// lockedPostbox is a mail server that counts logins, and takes one password.
type lockedPostbox struct {
	postbox
	password string
	logins   int
}

func (p *lockedPostbox) NewSession(*smtp.Conn) (smtp.Session, error) { return p, nil }
func (p *lockedPostbox) AuthMechanisms() []string                    { return []string{sasl.Plain} }
func (p *lockedPostbox) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, _, password string) error {
		if p.logins++; password != p.password {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

// A wrong password is tried once an hour for all mails, and costs none of them.
func TestRefusedLogin(t *testing.T) {
	b := newBed(t)
	box := &lockedPostbox{password: "right"}
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	port := serveMail(t, box, &tls.Config{Certificates: certified.TLS.Certificates})
	set := func(password string) {
		t.Helper()
		b.call("PUT", "mail", fmt.Sprintf(`{"host": "127.0.0.1", "port": %d, "tls": "tls", "trust": {"mode": "any"}, "from": "a@vendor.example", "to": "staff@vendor.example", "user": "a", "password": %q}`, port, password), 200, nil)
	}
	set("wrong")
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["ann@acme.example", "ben@acme.example"]}`, 200, nil)
	b.sold("200001", "")
	deliver := func(passes int, every time.Duration) {
		t.Helper()
		for range passes {
			if err := b.outbox.Deliver(t.Context()); err != nil {
				t.Fatal(err)
			}
			b.now = b.now.Add(every)
		}
	}
	if deliver(359, 10*time.Second); box.logins != 1 {
		t.Errorf("%d logins in an hour", box.logins)
	}
	var state MailState
	if b.call("GET", "mail", nil, 200, &state); !strings.Contains(state.Refused, "535") {
		t.Errorf("the mail server is shown as %+v", state)
	}
	var summary Summary
	if b.call("GET", "summary", nil, 200, &summary); !summary.MailRefused {
		t.Error("the summary does not say that emails wait")
	}
	if deliver(31, time.Hour); box.logins != 31 {
		t.Errorf("%d logins in 30 more hours", box.logins)
	}
	set("right")
	if deliver(1, 0); len(box.mails) != 2 {
		t.Errorf("%d emails after the password was corrected", len(box.mails))
	}
	state = MailState{}
	if b.call("GET", "mail", nil, 200, &state); state.Refused != "" {
		t.Errorf("it is still refused: %s", state.Refused)
	}
}

// A mail that can't be written is noted, and the others go out.
func TestLetterThatFails(t *testing.T) {
	b := newBed(t)
	box, mail := openPostbox(t)
	b.call("PUT", "mail", mail, 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["ann@acme.example"]}`, 200, nil)
	first, second := b.sold("200001", ""), b.sold("200001", "")
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error {
		return tx.Run("UPDATE entitlements SET doc = json_set(doc, '$.items[0].ChargeWay', 'unknown') WHERE license = ?", first.License)
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := b.outbox.Deliver(t.Context()); err != nil {
		t.Error(err)
	}
	if len(box.mails) != 1 || !strings.Contains(box.mails[0], second.Code) {
		t.Errorf("emailed %q", box.mails)
	}
	var list MessageList
	b.call("GET", "messages", nil, 200, &list)
	if d := list.Messages[1].Deliveries[0]; d.State != outbound.Pending || !strings.Contains(d.Error, "can't be written") {
		t.Errorf("%+v", d)
	}
}

// Messages for the staff go to all addresses of the settings, a customer's mail to that customer alone.
func TestCopies(t *testing.T) {
	b := newBed(t)
	box, mail := openPostbox(t)
	b.call("PUT", "mail", strings.Replace(mail, "{", `{"cc": "boss@vendor.example", `, 1), 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["ann@acme.example"]}`, 200, nil)
	b.sold("200001", "")
	b.call("POST", "messages/test", nil, 204, nil)
	if err := b.outbox.Deliver(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(box.to, " "); got != "ann@acme.example staff@vendor.example boss@vendor.example" {
		t.Errorf("emailed to %s", got)
	}
}

// A vendor mails in words of his own, with placeholders for what differs. [VEND-4]
func TestMailTexts(t *testing.T) {
	b := newBed(t)
	texts := func() (all string) {
		t.Helper()
		var list MailTextList
		b.call("GET", "mail-texts", nil, 200, &list)
		for _, text := range list.Texts {
			if strings.ContainsAny(text.Example, "{}") {
				t.Errorf("a placeholder is left in the example of %s:\n%s", text.Event, text.Example)
			}
			all += fmt.Sprintln(text.Event, text.Own, text.Subject)
		}
		return all
	}
	original := texts()
	if n := strings.Count(original, " false "); n != 4 {
		t.Fatalf("%d original texts:\n%s", n, original)
	}
	for in, want := range map[string]string{
		`{"subject": "", "text": "x"}`:                                  "subject has 0 characters",
		`{"subject": "x", "text": " "}`:                                 "text has 0 characters",
		`{"subject": "x", "text": "{licence} is yours"}`:                "there are {license}",
		`{"subject": "x", "text": "muster vendor private key\nKey: x"}`: "is a private key",
		`{"subject": "` + strings.Repeat("x", 201) + `", "text": "x"}`:  "1 to 200",
	} {
		if got := b.refused(b.staff, localToken, "PUT", "mail-texts/license.issued", in, "invalid"); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", in, got, want)
		}
	}
	b.refused(b.staff, localToken, "PUT", "mail-texts/license.moved", `{"subject": "x", "text": "x"}`, "not-found")

	var set MailText
	b.call("PUT", "mail-texts/license.issued", `{"subject": "Neue Datei für {customer}", "text": "Das ist neu:\n\n{changes}\r\n\r\n{link}\n"}`, 200, &set)
	if want := "Neue Datei für Acme\n\nDas ist neu:\n\n- Barcode Reader, Quantity: 50 instead of 25\n\nhttps://"; !set.Own || !strings.HasPrefix(set.Example, want) {
		t.Errorf("own %v, example %q", set.Own, set.Example)
	}
	e := b.sold("200001", "")
	err := b.Store.Read(t.Context(), func(tx *store.Tx) error {
		letter, err := b.letter(tx, &outbox.Event{Type: outbox.Issued, License: e.License}, "")
		if err != nil {
			return err
		}
		// There is no file yet, so nothing has changed: its paragraph is left out.
		if want := "Das ist neu:\n\n" + e.KeyLink + "\n"; letter.Plain != want {
			t.Errorf("emailed %q, want %q", letter.Plain, want)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	b.call("DELETE", "mail-texts/license.issued", nil, 200, nil)
	if now := texts(); now != original {
		t.Errorf("after the reset:\n%s", now)
	}
}

// Who lost an activation code gets it at the address that the vendor has, and others learn
// nothing.
func TestLostCode(t *testing.T) {
	b := newBed(t)
	box, mail := openPostbox(t)
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["Ann@acme.example", "ben@acme.example"]}`, 200, nil)
	first, second := b.sold("200001", ""), b.sold("200001", "")
	for i := range 12 { // the same words in other addresses
		b.call("PUT", fmt.Sprint("customers/", 300001+i), `{"name": "Other", "contacts": ["acme@ann.example"]}`, 200, nil)
	}
	ask := func(address, kind string) {
		t.Helper()
		if kind != "" {
			b.refused(b.customers, "", "POST", "lost-code", LostCode{address}, kind)
		} else {
			b.callAs(b.customers, "", "POST", "lost-code", LostCode{address}, 204, nil)
		}
		if err := b.outbox.Deliver(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	ask("ann@acme.example", "conflict") // there is no mail server
	b.call("PUT", "mail", mail, 200, nil)
	ask("acme", "invalid")
	ask("eve@acme.example", "")
	ask("example", "invalid")
	if len(box.mails) != 0 {
		t.Fatalf("%v", box.to)
	}
	ask("ann@acme.example", "")
	ask("ann@acme.example", "") // within an hour it mails nothing more
	if len(box.mails) != 2 || box.to[0] != "Ann@acme.example" || !strings.Contains(box.mails[0], second.Code) || !strings.Contains(box.mails[1], first.Link) {
		t.Errorf("to %v: %s", box.to, box.mails)
	}
	b.now = b.now.Add(time.Hour)
	if ask("ann@acme.example", ""); len(box.mails) != 4 {
		t.Errorf("%d emails after an hour", len(box.mails))
	}
}

func TestStaffMailsTheCodeAgain(t *testing.T) {
	b := newBed(t)
	box, mail := openPostbox(t)
	e, draft := b.sold("200001", ""), b.sold("200001", `, "draft": true`)
	refused := func(e Entitlement, reason string) {
		t.Helper()
		got := b.refused(b.staff, localToken, "POST", "entitlements/"+e.License+"/code-mail", nil, "conflict")
		if !strings.Contains(got, reason) {
			t.Errorf("%q, want %q", got, reason)
		}
	}
	refused(e, "no mail server")
	b.call("PUT", "mail", mail, 200, nil)
	b.call("PUT", "customers/200001", `{"contacts": []}`, 200, nil)
	refused(e, "has no email address")
	b.call("PUT", "customers/200001", `{"contacts": ["ann@acme.example"]}`, 200, nil)
	refused(draft, "is a draft")
	b.call("POST", "entitlements/"+e.License+"/code-mail", nil, 200, nil)
	if err := b.outbox.Deliver(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(box.mails) != 1 || box.to[0] != "ann@acme.example" || !strings.Contains(box.mails[0], e.Code) {
		t.Errorf("to %v: %s", box.to, box.mails)
	}
}

func TestPlaceholderWithABlank(t *testing.T) {
	b := newBed(t)
	for text, status := range map[string]int{"{last day}": 422, "{ license }": 422, "{last-day}, {a: 1}": 200} {
		b.call("PUT", "mail-texts/license.issued", NewMailText{"Subject", text}, status, nil)
	}
	if letter := exampleLetter.fill(&MailText{Text: "{last day}"}); letter.Plain != "2027-12-31\n" {
		t.Errorf("a text that an earlier version stored is emailed as %q", letter.Plain)
	}
}

// A vendor's own text may be in any language, so its day is a number unless it asks for English.
func TestLastDayInOwnText(t *testing.T) {
	b := newBed(t)
	box, mail := openPostbox(t)
	b.call("PUT", "mail", mail, 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Acme", "contacts": ["ann@acme.example"]}`, 200, nil)
	b.call("PUT", "mail-texts/entitlement.created", NewMailText{"Lizenz", "{last-day}, {last-day-in-english}"}, 200, nil)
	b.sold("200001", `, "lastDay": "2028-05-31"`)
	if err := b.outbox.Deliver(t.Context()); err != nil {
		t.Fatal(err)
	}
	if want := "2028-05-31, 31 May 2028"; len(box.mails) != 1 || !strings.Contains(box.mails[0], want) {
		t.Errorf("emailed %q, want %q", box.mails, want)
	}
}
