package admin

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"encoding/json"

	"github.com/emersion/go-smtp"

	"muster/admin/access"
	"muster/admin/admintest"
	"muster/admin/alerts"
	"muster/internal/outbound"
	"muster/license"
	"muster/protocol"
)

// hook is a real HTTP server that takes webhooks, unless it is down.
type hook struct {
	*httptest.Server
	down   bool
	events []alerts.Event
}

func newHook(t *testing.T) *hook {
	h := &hook{}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || h.down || r.Header.Get(outbound.HeaderSignature) != outbound.Sign(hookSecret, r.Header.Get(outbound.HeaderTimestamp), body) {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		var e alerts.Event
		if err := json.Unmarshal(body, &e); err != nil {
			t.Error(err)
		}
		h.events = append(h.events, e)
	}))
	t.Cleanup(h.Close)
	return h
}

const hookSecret = "a secret of the operator"

func (b *bed) hooked(h *hook) {
	b.t.Helper()
	b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": %q, "secret": %q}`, h.URL, hookSecret), ok, nil)
}

// check evaluates and delivers, as RunAlerts does.
func (b *bed) check() (c AlertCheck) {
	b.t.Helper()
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, &c)
	b.deliver()
	return c
}

func (b *bed) deliver() {
	b.t.Helper()
	for _, channel := range channelNames {
		if err := b.admin.alerting.queue.Pass(b.t.Context(), channel); err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *bed) messages() []AlertMessage {
	b.t.Helper()
	var list AlertMessageList
	b.call(localToken, "GET", "/api/v1/alerts/messages", noBody, ok, &list)
	return list.Messages
}

// restarted is the API as it comes up after a restart: all that it remembers is
// what the core holds.
func (b *bed) restarted() {
	b.admin = New(b.config())
	b.handler = b.admin.Handler()
}

// All that is newly met goes out in one message; once, over restarts too.
func TestAlerts(t *testing.T) { // [ALRT-2] [ALRT-5] [ALRT-6]
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	project := b.imported()
	b.scans(project, 59)
	if c := b.check(); len(c.Alerts) > 0 {
		t.Fatalf("at 59 of 100: %+v", c)
	}
	b.report(project, b.lastReport, 1)
	b.Time = time.Date(2027, 12, 2, 12, 0, 0, 0, time.UTC) // in the last 30 days
	c := b.check()
	want := []MetThreshold{
		{alerts.Uses, "1001/scan", 60, "60 of 100 scans used (60 %)", ""},
		{alerts.Expiry, "1001/scan", 30, "ends in less than 30 days; its last day is 31 Dec 2027", ""},
		{alerts.Expiry, "1001/device-yearly", 30, "ends in less than 30 days; its last day is 31 Dec 2027", ""},
	}
	if !slices.Equal(c.Alerts, want) || c.Message != 1 {
		t.Fatalf("at 60 of 100: %+v", c)
	}
	if len(h.events) != 1 || len(h.events[0].Alerts) != 3 || h.events[0].Alerts[0].URL != "http://10.0.0.5:48080/items/1001/scan" {
		t.Fatalf("events %+v", h.events)
	}
	b.restarted()
	if c := b.check(); len(c.Alerts) > 0 || len(h.events) != 1 {
		t.Errorf("after a restart: %+v, %d events", c, len(h.events))
	}
	var shown Alerts
	b.call(localToken, "GET", "/api/v1/alerts", noBody, ok, &shown)
	if len(shown.Met) != 3 || shown.Met[2] != want[0] || !shown.Evaluated.Equal(b.Time) {
		t.Errorf("met %+v at %v", shown.Met, shown.Evaluated)
	}
	b.report(project, b.lastReport, 60)
	if c := b.check(); len(c.Alerts) != 1 || c.Alerts[0] != (MetThreshold{alerts.Uses, "1001/scan", 105, "120 of 100 scans used (120 %)", ""}) || len(h.events) != 2 {
		t.Errorf("at 120 of 100: %+v", c)
	}
}

// An expired license has alerts until it is archived. [ALRT-5]
func TestArchivedLicense(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	b.imported()
	met := func() int {
		t.Helper()
		b.check()
		var shown Alerts
		b.call(localToken, "GET", "/api/v1/alerts", noBody, ok, &shown)
		return len(shown.Met)
	}
	b.Time = time.Date(2028, 1, 2, 12, 0, 0, 0, time.UTC) // in the grace
	if n := met(); n == 0 {
		t.Errorf("%d alerts in the grace", n)
	}
	b.Time = b.Time.AddDate(0, 1, 0)
	if n := met(); n == 0 {
		t.Errorf("%d alerts after the grace", n)
	}
	b.call(localToken, "PATCH", "/api/v1/license-files/1001", jsonBody(`{"archived": true}`), ok, nil)
	if n := met(); n != 0 {
		t.Errorf("%d alerts of an archived license", n)
	}
}

func TestExpiryWithoutGraceAlerts(t *testing.T) { // [ALRT-5]
	b := newBed(t)
	b.hooked(newHook(t))
	var expiry int64
	file := b.licenseText("1001", "2001", func(f *license.File) {
		f.Items = f.Items[:1]
		f.Items[0].Grace, expiry = 0, f.Items[0].Expiry
	})
	b.call(localToken, "POST", files, text(file), created, nil)
	b.Time = time.Unix(expiry-60, 0)
	b.check()
	b.Time = time.Unix(expiry+60, 0)
	if c := b.check(); len(c.Alerts) != 1 || c.Alerts[0].Threshold != 0 || !strings.HasPrefix(c.Alerts[0].Now, "ended on") {
		t.Errorf("at the expiry: %+v", c.Alerts)
	}
}

// Without a channel, no alert counts as sent.
func TestAlertsWithoutChannel(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.scans(b.imported(), 85)
	for range 2 {
		if c := b.check(); len(c.Alerts) != 1 || c.Message != 0 {
			t.Fatalf("%+v", c)
		}
	}
	if len(b.messages()) > 0 {
		t.Error("there is a message to nobody")
	}
	b.hooked(h)
	if c := b.check(); len(c.Alerts) != 1 || c.Alerts[0].Threshold != 80 || len(h.events) != 1 {
		t.Errorf("%+v", c)
	}
}

// A message that can't be delivered is tried again, ever more rarely, also after
// a restart; it is given up after a day.
func TestAlertRetries(t *testing.T) { // [ALRT-6]
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	b.scans(b.imported(), 85)
	h.down = true
	b.check()
	first := b.messages()[0].Deliveries[0]
	if first.State != "pending" || first.Attempts != 1 || !strings.Contains(first.Error, "503") || first.Next.Sub(b.Time) != time.Minute {
		t.Fatalf("%+v", first)
	}
	b.deliver() // not due
	var waits []time.Duration
	for range 8 {
		d := b.messages()[0].Deliveries[0]
		waits = append(waits, d.Next.Sub(d.Last))
		b.Time = d.Next
		b.restarted()
		b.deliver()
	}
	if want := []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute, 8 * time.Minute, 16 * time.Minute, 32 * time.Minute, time.Hour, time.Hour}; !slices.Equal(waits, want) {
		t.Errorf("waits %v", waits)
	}
	h.down = false
	b.Time = b.messages()[0].Deliveries[0].Next
	b.deliver()
	if d := b.messages()[0].Deliveries[0]; d.State != "delivered" || d.Attempts != 10 || len(h.events) != 1 {
		t.Errorf("%+v, %d events", d, len(h.events))
	}
	b.Time = b.Time.Add(time.Hour)
	b.deliver()
	if len(h.events) != 1 {
		t.Error("it was sent again")
	}
}

// A webhook that is down costs one try in a pass, however many messages wait.
func TestAlertsLeaveFailingReceiverAlone(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	project := b.imported()
	b.scans(project, 85)
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, nil)
	b.scans(project, 15)
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, nil)
	h.down = true
	b.deliver()
	if list := b.messages(); len(list) != 2 || list[1].Deliveries[0].Attempts != 1 || list[0].Deliveries[0].Attempts != 0 {
		t.Fatalf("%+v", list)
	}
	h.down, b.Time = false, b.Time.Add(time.Minute)
	if b.deliver(); len(h.events) != 2 {
		t.Errorf("%d of 2 messages arrived", len(h.events))
	}
}

// runAlerts has alerts evaluated and sent until stop is called, which waits for the end.
func (b *bed) runAlerts() (stop func()) {
	ctx, cancel := context.WithCancel(b.t.Context())
	ended := make(chan struct{})
	go func() {
		b.admin.RunAlerts(ctx)
		close(ended)
	}()
	return func() { cancel(); <-ended }
}

// A mail server that takes the connection and says nothing holds up neither the webhook nor the end of the server.
func TestAlertsPassSlowMailServer(t *testing.T) { // [ALRT-6]
	b := newBed(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	told := make(chan struct{}, 10)
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { told <- struct{}{} }))
	defer receiver.Close()
	b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(`{"host": "127.0.0.1", "port": %d, "tls": "none", "from": "a@example.com", "to": "b@example.com"}`, silent.Addr().(*net.TCPAddr).Port), ok, nil)
	b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": %q, "secret": %q}`, receiver.URL, hookSecret), ok, nil)
	b.scans(b.imported(), 60)
	stop := b.runAlerts()
	mail, err := silent.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer mail.Close()
	<-told
	stop()
}

// Whose sign-on goes by mail addresses learns at the start that unverified ones are refused. [PKG-5]
func TestUnverifiedMailIsLogged(t *testing.T) {
	for claim, warns := range map[string]bool{"email": true, "groups": false} {
		b := newBed(t)
		told := make(chan struct{}, 10)
		receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { told <- struct{}{} }))
		defer receiver.Close()
		b.call(localToken, "PUT", "/api/v1/sign-on", jsonBody(`{"issuer": %q, "clientId": "muster", "admins": ["ann@example.com"], "groupsClaim": %q}`, receiver.URL, claim), ok, nil)
		<-told // the provider was asked
		b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": %q, "secret": %q}`, receiver.URL, hookSecret), ok, nil)
		b.scans(b.imported(), 60)
		stop := b.runAlerts()
		<-told // the first evaluation is over
		stop()
		if got := strings.Contains(b.log.String(), "email_verified"); got != warns {
			t.Errorf("groups by the claim %s: warned %v, want %v in\n%s", claim, got, warns, b.log)
		}
	}
}

func TestAlertGivenUp(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	b.scans(b.imported(), 85)
	h.down = true
	b.check()
	for range 100 {
		if d := b.messages()[0].Deliveries[0]; d.State == "pending" {
			b.Time = d.Next
			b.deliver()
		}
	}
	if d := b.messages()[0].Deliveries[0]; d.State != "failed" || b.Time.Sub(admintest.Noon) > 25*time.Hour {
		t.Errorf("%+v after %v", d, b.Time.Sub(admintest.Noon))
	}
	if n := strings.Count(b.log.String(), "alert message "); n != 2 { // the first failure, and that it is given up
		t.Errorf("%d lines in the log: %s", n, b.log)
	}
}

// A project whose devices fail [ALRT-4]: a share of all, from 20 devices on.
func TestAlertFailures(t *testing.T) {
	b := newBed(t)
	project := b.imported()
	denied := func(device byte) {
		a := b.device(project, protocol.Request{Kind: protocol.KindCheckIn, ID: 1, UUID: [16]byte{8, device}, Tag: 1, CheckIn: &protocol.CheckIn{
			Product: []byte("unknown"), Version: 1, ChargeWay: uint8(license.Scan),
		}})
		if a.Kind != protocol.KindRefused {
			t.Fatalf("answered %d", a.Kind)
		}
	}
	for device := range byte(19) {
		denied(device)
	}
	if c := b.check(); len(c.Alerts) > 0 {
		t.Errorf("of 19 devices: %+v", c)
	}
	for range 1100 { // retries count once
		denied(0)
	}
	b.scans(project, 1) // the twentieth device, which is served
	want := []MetThreshold{{alerts.Failures, project, 80, "19 of 20 devices refused in 24 hours (95 %)", ""}}
	if c := b.check(); !slices.Equal(c.Alerts, want) {
		t.Errorf("19 of 20: %+v", c)
	}
	b.Time = b.Time.Add(25 * time.Hour)
	if c := b.check(); len(c.Alerts) > 0 {
		t.Errorf("a day later: %+v", c)
	}
}

func TestAlertThresholds(t *testing.T) {
	b := newBed(t)
	b.scans(b.imported(), 50)
	var set AlertThresholds
	b.call(localToken, "PUT", "/api/v1/alerts/thresholds", jsonBody(`{"uses": [90, 50], "seats": []}`), ok, &set)
	if !slices.Equal(set.Uses, []uint64{50, 90}) || len(set.Seats) != 0 || len(set.ExpiryDays) != 4 {
		t.Errorf("set to %+v", set)
	}
	if c := b.check(); len(c.Alerts) != 1 || c.Alerts[0].Threshold != 50 {
		t.Errorf("%+v", c)
	}
	for _, change := range []string{`{"runsOutDays": []}`, `{"uses": [90, 50]}`} { // the second as before there was that rule
		b.call(localToken, "PUT", "/api/v1/alerts/thresholds", jsonBody("%s", change), ok, &set)
		if set.RunsOutDays == nil || len(set.RunsOutDays) > 0 {
			t.Errorf("%s: the rule runs-out is switched on again: %v", change, set.RunsOutDays)
		}
	}
	if p := b.refused(localToken, "PUT", "/api/v1/alerts/thresholds", jsonBody(`{"uses": [0]}`), 422, "invalid"); p.Field != "uses" {
		t.Errorf("%+v", p)
	}
}

// Link-local addresses, at which clouds keep their metadata, are refused when they are set.
func TestAlertsStayInReach(t *testing.T) {
	b := newBed(t)
	mail := `{"host": %q, "from": "a@example.com", "to": "b@example.com", "user": "u", "oauth": {"tokenUrl": "https://%s/token", "clientId": "x"}}`
	b.refused(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(mail, "169.254.0.1", "login.example"), 422, "invalid")
	b.refused(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(mail, "mail.example", "169.254.0.1"), 422, "invalid")
	b.refused(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": "http://169.254.0.1/"}`), 422, "invalid")
}

// Secrets go in and never come out: not in answers, not in the audit, not in the log.
func TestAlertSecrets(t *testing.T) {
	b := newBed(t)
	const password = "hunter2-hunter2-hunter2"
	mail := `{"host": "127.0.0.1", "port": 1, "tls": "tls", "from": "a@example.com", "to": "b@example.com", "user": "u"%s}`
	b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(mail, `, "password": "`+password+`"`), ok, nil)
	b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": "http://127.0.0.1:1/", "secret": %q}`, password), ok, nil)
	b.call(localToken, "POST", "/api/v1/alerts/test", noBody, ok, nil)
	everything := b.log.String()
	for _, path := range []string{"/api/v1/alerts", "/api/v1/alerts/messages", "/api/v1/audit/export"} {
		data, err := io.ReadAll(b.send(request(localToken, "GET", path, noBody)).Body)
		if err != nil {
			t.Fatal(err)
		}
		everything += string(data)
	}
	if strings.Contains(everything, password) {
		t.Error("a secret came out: " + everything)
	}
	if !strings.Contains(everything, "passwordSet") || !strings.Contains(everything, "alerts.mail") {
		t.Error("that there is one does not show: " + everything)
	}
	stored := func() string {
		s, err := b.admin.alerting.alertSettings(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return s.Mail.Password
	}
	b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(mail, ""), ok, nil)
	if stored() != password {
		t.Error("an edit without a password took it away")
	}
	for was, is := range map[string]string{
		"127.0.0.1": "elsewhere.example", `"port": 1,`: `"port": 2,`, `"user": "u"`: `"user": "v"`, `"tls": "tls"`: `"tls": "tls", "trust": {"mode": "any"}`,
	} {
		b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(mail, `, "password": "`+password+`"`), ok, nil)
		b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(strings.Replace(mail, was, is, 1), ""), ok, nil)
		if stored() != "" {
			t.Errorf("with %s the password would be sent to another server", is)
		}
	}
}

// The address of a webhook may hold a token, and what its server answers is nothing
// for readers: neither is shown but to tokens that may write, and the audit says so.
func TestWebhookShowsNoSecrets(t *testing.T) {
	b := newBed(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "inner secrets", http.StatusNotFound) }))
	defer server.Close()
	var hook AlertWebhook
	set := func(url, trust string, status int) {
		t.Helper()
		b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": %q, "secret": "sixteen letters!", "trust": {"mode": %q}}`, url, trust), status, nil)
	}
	set(server.URL+"/services/T0/B0/tok-tok", "system", ok)
	b.call(localToken, "POST", "/api/v1/alerts/test", noBody, ok, nil)
	read := b.token(access.ScopeRead)
	for _, token := range []string{localToken, read} {
		for _, path := range []string{"/api/v1/alerts", "/api/v1/alerts/messages", "/api/v1/audit"} {
			data, err := io.ReadAll(b.send(request(token, "GET", path, noBody)).Body)
			if err != nil || bytes.Contains(data, []byte("tok-tok")) != (token == localToken && path == "/api/v1/alerts") || bytes.Contains(data, []byte("inner")) || bytes.Contains(data, []byte("it answered 404")) != (token == localToken && path == "/api/v1/alerts/messages") {
				t.Errorf("%s: %s %v", path, data, err)
			}
		}
	}

	if e := b.auditPage("?limit=1").Entries[0]; e.What != "alerts.webhook-url" || e.Who != "local" {
		t.Errorf("who read the address is not in the audit log, but %+v", e)
	}
	var shown Alerts
	b.call(read, "GET", "/api/v1/alerts", noBody, ok, &shown)
	if hook = *shown.Webhook; hook.URL != server.URL+"/…" || !hook.URLSet.Equal(b.Time) {
		t.Errorf("%+v", hook)
	}
	stored := func() string {
		s, err := b.admin.alerting.alertSettings(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return s.Webhook.URL
	}
	set(hook.URL, "system", ok) // as a form that was not changed does
	if !strings.HasSuffix(stored(), "tok-tok") {
		t.Errorf("the address became %s", stored())
	}
	set(hook.URL, "any", 422)
	set("https://elsewhere.example/…", "system", 422)
	b.Time = b.Time.Add(time.Minute)
	set(server.URL+"/services/T0/B0/another", "system", ok)
	if e := b.auditPage("?limit=1").Entries[0]; e.What != "alerts.webhook" || !strings.Contains(string(e.After), "urlSet") {
		t.Errorf("another token leaves %+v", e)
	}
}

// mailbox is a real SMTP server that takes everything.
type mailbox struct{ mails chan string }

func (m *mailbox) NewSession(*smtp.Conn) (smtp.Session, error) { return m, nil }
func (m *mailbox) Mail(string, *smtp.MailOptions) error        { return nil }
func (m *mailbox) Rcpt(string, *smtp.RcptOptions) error        { return nil }
func (m *mailbox) Reset()                                      {}
func (m *mailbox) Logout() error                               { return nil }
func (m *mailbox) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	m.mails <- string(data)
	return err
}

// mailed sets a mail server that takes everything.
func (b *bed) mailed() *mailbox {
	b.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.t.Fatal(err)
	}
	box := &mailbox{mails: make(chan string, 10)}
	server := smtp.NewServer(box)
	go func() { _ = server.Serve(l) }() // ends with Close
	b.t.Cleanup(func() { server.Close() })
	b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(`{"host": "127.0.0.1", "port": %d, "tls": "none", "from": "a@example.com", "to": "b@example.com"}`, l.Addr().(*net.TCPAddr).Port), ok, nil)
	return box
}

// A test message goes to every channel at once, and says what became of it.
func TestAlertTestMessage(t *testing.T) { // [ALRT-6]
	b, h := newBed(t), newHook(t)
	b.refused(localToken, "POST", "/api/v1/alerts/test", noBody, http.StatusConflict, "conflict")
	box := b.mailed()
	b.hooked(h)
	h.down = true
	var m AlertMessage
	b.call(localToken, "POST", "/api/v1/alerts/test", noBody, ok, &m)
	if got := <-box.mails; !strings.Contains(got, "Subject: muster: test of usage alerts") {
		t.Error(got)
	}
	if m.Deliveries[0].State != "delivered" || m.Deliveries[1].State != "failed" || !strings.Contains(m.Deliveries[1].Error, "503") {
		t.Errorf("%+v", m)
	}
}

// Messages are bounded; the oldest go.
func TestAlertMessagesAreBounded(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	for range messagesMax + 3 {
		b.call(localToken, "POST", "/api/v1/alerts/test", noBody, ok, nil)
	}
	if list := b.messages(); len(list) != messagesMax || list[0].Number != messagesMax+3 {
		t.Errorf("%d messages, the newest is %d", len(list), list[0].Number)
	}
}

// Nothing is lost when the change can't be made.
func TestAlertLedgerFails(t *testing.T) {
	b, h := newBed(t), newHook(t)
	b.hooked(h)
	b.scans(b.imported(), 85)
	b.Refuse = errors.New("disk")
	if _, err := b.admin.alerting.checkAlerts(t.Context(), "test"); err == nil {
		t.Fatal("no error")
	}
	b.Refuse = nil
	if c := b.check(); len(c.Alerts) != 1 || len(h.events) != 1 {
		t.Errorf("%+v", c)
	}
}

// An address to which no messages go is refused at once. (This one can't be reached without a
// zone.)
func TestLinkLocalIsRefusedWhenSet(t *testing.T) {
	b := newBed(t)
	const bad = http.StatusUnprocessableEntity
	b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": "http://[fe80::1]/", "secret": "sixteen letters!"}`), bad, nil)
	b.call(localToken, "PUT", "/api/v1/alerts/mail", jsonBody(`{"host": "fe80::1", "tls": "none", "from": "a@example.com", "to": "b@example.com"}`), bad, nil)
}
