package admin

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"muster/admin/access"
	"muster/admin/alerts"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// What an operator sets and sees of usage alerts (docs/operate/alerts.md). When they
// are evaluated and sent is in alert_check.go and alert_delivery.go.

// alertAPI is usage alerts.
type alertAPI struct {
	*alerting
	secrets *secrets
}

// webhookFor is the webhook as the caller of a request is shown it.
func (a *alertAPI) webhookFor(r *http.Request, s *alertSettings) *AlertWebhook {
	view := s.webhookView()
	if view != nil {
		view.URL = a.secrets.webhookURL(r, s)
	}
	return view
}

func (a *alertAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/alerts", Needs: access.ScopeRead, Handler: rest.Gives(a.showAlerts),
			Costly:  true,
			Summary: "Show which thresholds are met, and where alerts are sent"},
		{Method: "PUT", Path: "/api/v1/alerts/thresholds", Needs: access.ScopeWrite,
			Handler: rest.Reads(a.setThresholds), Summary: "Set the thresholds"},
		{Method: "PUT", Path: "/api/v1/alerts/mail", Needs: access.ScopeWrite, Handler: rest.JSON(a.setMail),
			Summary: "Set the mail server and the recipients", Bulk: outbound.TrustLimit},
		{Method: "DELETE", Path: "/api/v1/alerts/mail", Needs: access.ScopeWrite, Handler: rest.Does(a.removeMail),
			Summary: "Stop sending emails"},
		{Method: "PUT", Path: "/api/v1/alerts/webhook", Needs: access.ScopeWrite, Handler: rest.JSON(a.setWebhook),
			Summary: "Set the webhook's address", Bulk: outbound.TrustLimit},
		{Method: "DELETE", Path: "/api/v1/alerts/webhook", Needs: access.ScopeWrite,
			Handler: rest.Does(a.removeWebhook), Summary: "Stop sending webhooks"},
		{Method: "PUT", Path: "/api/v1/alerts/portal", Needs: access.ScopeWrite, Handler: rest.JSON(a.setAlertPortal),
			Summary: "Set the portal's address for links in messages"},
		{Method: "PUT", Path: "/api/v1/alerts/monthly", Needs: access.ScopeWrite, Handler: rest.JSON(a.setMonthly),
			Summary: "Switch the monthly report by email on or off"},
		{Method: "POST", Path: "/api/v1/alerts/check", Needs: access.ScopeWrite, Handler: rest.Gives(a.checkNow),
			Summary: "Evaluate all alerts now"},
		{Method: "POST", Path: "/api/v1/alerts/test", Needs: access.ScopeWrite, Handler: rest.Gives(a.sendTest),
			Summary: "Send a test alert to every channel, and return the results"},
		{Method: "GET", Path: "/api/v1/alerts/messages", Needs: access.ScopeRead,
			Handler: rest.Gives(a.listAlertMessages), Summary: "List the messages with their deliveries, newest first"},
	}
}

// Alerts is how usage alerts stand.
type Alerts struct {
	// When alerts were last evaluated; missing: not since the start.
	Evaluated  time.Time         `json:"evaluated,omitzero"`
	Met        []MetThreshold    `json:"met"`               // the thresholds that are reached
	Thresholds alerts.Thresholds `json:"thresholds"`        // the values at which alerts are sent
	Mail       *AlertMail        `json:"mail,omitempty"`    // how emails are sent; missing if they are off
	Webhook    *AlertWebhook     `json:"webhook,omitempty"` // where webhooks go; missing if they are off
	Portal     string            `json:"portal"`            // where links in messages lead
	Monthly    MonthlyReport     `json:"monthly"`           // whether a report is emailed each month
}

// MetThreshold is a threshold that is met and was told, or would have been if
// there were somebody to tell.
type MetThreshold struct {
	Rule    alerts.Rule `json:"rule"`    // what is watched
	Subject string      `json:"subject"` // what it is about, such as an item, a project or a limit
	// The threshold that is met: days for expiry and runs-out, and percent for quotas, failures and limits.
	Threshold uint64 `json:"threshold"`
	Now       string `json:"now"`              // the measure at the evaluation, such as "4 of 5 scans used (80 %)"
	Advice    string `json:"advice,omitempty"` // what happens, and what to do; for rules such as limit and backup
}

func metThreshold(a *alerts.Alert) MetThreshold {
	return MetThreshold{a.Rule, a.Subject, a.Threshold, a.Now(), a.Warning()}
}

// AlertThresholds sets the thresholds [ALRT-1]..[ALRT-5]. Without RunsOutDays that rule stays as it is: requests that
// were written before it lack the field.
type AlertThresholds struct {
	Seats []uint64 `json:"seats" api:"optional"` // percents of the quota of device and server items, 1 to 1,000
	// Percents of the quota of device-daily and floating items, 1 to 1,000.
	DailySeats []uint64 `json:"dailySeats" api:"optional"`
	Uses       []uint64 `json:"uses" api:"optional"`    // percents of the quota of scans or pages, 1 to 1,000
	Overuse    []uint64 `json:"overuse" api:"optional"` // percents of the overuse budget, 1 to 1,000
	// Percents of a project's devices that were refused in 24 hours, 1 to 100.
	Failures []uint64 `json:"failures" api:"optional"`
	// How many different devices must have asked before failures cause an alert.
	FailureDevicesMin uint64   `json:"failureDevicesMin" api:"optional"`
	ExpiryDays        []uint64 `json:"expiryDays" api:"optional"` // days before an item expires, 0 to 3,650
	// Days before a quota is forecast to run out, 1 to 3,650.
	RunsOutDays []uint64 `json:"runsOutDays,omitzero"`
}

// AlertMail is how mails are sent, without the password.
type AlertMail struct {
	Host  string           `json:"host"`  // the name or IP address of the SMTP server
	Port  int              `json:"port"`  // the TCP port of the SMTP server
	TLS   outbound.TLSMode `json:"tls"`   // how the connection is encrypted
	Trust outbound.Trust   `json:"trust"` // which TLS certificate of the other side is accepted
	From  string           `json:"from"`  // the sender's email address
	To    string           `json:"to"`    // the recipients' addresses, separated by ";"
	CC    string           `json:"cc"`    // the addresses that get a copy, separated by ";"
	BCC   string           `json:"bcc"`   // the addresses that get a blind copy, separated by ";"
	User  string           `json:"user"`  // the name for the SMTP login; empty: no login
	// A login by OAuth 2.0; the password is then the application's secret.
	OAuth       outbound.OAuth `json:"oauth,omitzero"`
	PasswordSet time.Time      `json:"passwordSet,omitzero"` // when the password was set; missing if there is none
}

// NewAlertMail sets how mails are sent. Addresses are separated by ";". Without a
// password the one that is there stays, an empty one takes it away.
type NewAlertMail struct {
	Host  string           `json:"host"`           // the name or IP address of the SMTP server
	Port  int              `json:"port,omitempty"` // the TCP port; default: 587 for starttls, 465 for tls, 25 for none
	TLS   outbound.TLSMode `json:"tls,omitempty"`  // how the connection is encrypted; default: starttls
	Trust outbound.Trust   `json:"trust,omitzero"` // which TLS certificate of the other side is accepted
	From  string           `json:"from"`           // the sender's email address
	To    string           `json:"to"`             // the recipients' addresses, separated by ";"
	CC    string           `json:"cc,omitempty"`   // the addresses that get a copy, separated by ";"
	BCC   string           `json:"bcc,omitempty"`  // the addresses that get a blind copy, separated by ";"
	User  string           `json:"user,omitempty"` // the name for the SMTP login; empty: no login
	// A login by OAuth 2.0; the password is then the application's secret.
	OAuth outbound.OAuth `json:"oauth,omitzero"`
	// The password of the login; "" removes it. Without it, the stored one stays for the same server.
	Password *string `json:"password,omitempty"`
}

// AlertWebhook is where webhooks go, without the secret.
type AlertWebhook struct {
	// The address that gets the messages. Its path may contain a secret, so only API tokens with the scope write see
	// it.
	URL       string         `json:"url"`
	URLSet    time.Time      `json:"urlSet,omitzero"`    // when the address was set
	Trust     outbound.Trust `json:"trust"`              // which TLS certificate of the other side is accepted
	SecretSet time.Time      `json:"secretSet,omitzero"` // when the signing secret was set
	Audit     bool           `json:"audit,omitempty"`    // it gets the entries of the audit log too
}

// NewAlertWebhook sets where webhooks go. Without a secret the one that is there stays,
// and so does the address when it is given as it is shown.
type NewAlertWebhook struct {
	URL   string         `json:"url"`            // the http or https address that gets the messages
	Trust outbound.Trust `json:"trust,omitzero"` // which TLS certificate of the other side is accepted
	// At least 16 characters that sign the messages; default: the stored secret.
	Secret *string `json:"secret,omitempty"`
	Audit  bool    `json:"audit,omitempty"` // send the entries of the audit log too
}

// AlertPortal is the address of the portal; "" for the server's own.
type AlertPortal struct {
	URL string `json:"url"` // the portal's address for links in messages; "" for the server's own
}

// alertSettings are the settings as they are stored.
type alertSettings struct {
	Thresholds  *alerts.Thresholds `json:"thresholds,omitempty"` // nil: the defaults
	Mail        *outbound.Mail     `json:"mail,omitempty"`
	PasswordSet int64              `json:"passwordSet,omitempty"` // unix seconds
	Webhook     *outbound.Webhook  `json:"webhook,omitempty"`
	URLSet      int64              `json:"urlSet,omitempty"`
	SecretSet   int64              `json:"secretSet,omitempty"`
	Audit       bool               `json:"audit,omitempty"` // to the webhook
	Portal      string             `json:"portal,omitempty"`
	Monthly     bool               `json:"monthly,omitempty"`  // the report of each month goes out by email
	Reported    string             `json:"reported,omitempty"` // the newest that did, such as 2026-11
}

func (s *alertSettings) thresholds() alerts.Thresholds {
	t := alerts.Defaults()
	if s.Thresholds != nil {
		runsOut := t.RunsOutDays // the newest rule: thresholds that were set before it lack it
		if t = *s.Thresholds; t.RunsOutDays == nil {
			t.RunsOutDays = runsOut
		}
	}
	return t
}

// channels are the ways to tell the operator.
func (s *alertSettings) channels() (list []string) {
	if s.Mail != nil {
		list = append(list, channelMail)
	}
	if s.Webhook != nil {
		list = append(list, channelWebhook)
	}
	return list
}

func (s *alertSettings) mailView() *AlertMail {
	if s.Mail == nil {
		return nil
	}
	m := s.Mail
	return &AlertMail{
		Host: m.Host, Port: m.Port, TLS: m.TLS, Trust: m.Trust, From: m.From, To: m.To, CC: m.CC, BCC: m.BCC,
		User: m.User, OAuth: m.OAuth, PasswordSet: words.UnixTime(s.PasswordSet),
	}
}

func (s *alertSettings) webhookView() *AlertWebhook {
	if s.Webhook == nil {
		return nil
	}
	return &AlertWebhook{URL: s.Webhook.Shown(), URLSet: words.UnixTime(s.URLSet), Trust: s.Webhook.Trust, SecretSet: words.UnixTime(s.SecretSet), Audit: s.Audit}
}

// alertView is what the audit compares.
type alertView struct {
	Thresholds alerts.Thresholds `json:"thresholds"`
	Mail       *AlertMail        `json:"mail"`
	Webhook    *AlertWebhook     `json:"webhook"`
	Portal     string            `json:"portal"`
	Monthly    bool              `json:"monthly"`
}

func (s *alertSettings) view() alertView {
	return alertView{s.thresholds(), s.mailView(), s.webhookView(), s.Portal, s.Monthly}
}

func (a *alertAPI) showAlerts(r *http.Request) (Alerts, error) {
	s, err := a.alertSettings(r.Context())
	if err != nil {
		return Alerts{}, err
	}
	answer := Alerts{
		Met: []MetThreshold{}, Thresholds: s.thresholds(), Mail: s.mailView(), Webhook: a.webhookFor(r, &s), Portal: a.portalURL(&s), Monthly: MonthlyReport{s.Monthly},
	}
	if last := a.last.Load(); last != nil {
		answer.Evaluated = words.UnixTime(last.at)
		answer.Met = last.view()
	}
	return answer, nil
}

func (a *alertAPI) setThresholds(r *http.Request, read rest.Reader[AlertThresholds]) (AlertThresholds, error) {
	before, err := a.alertSettings(r.Context())
	if err != nil {
		return AlertThresholds{}, err
	}
	in := AlertThresholds(alerts.Defaults())
	in.RunsOutDays = slices.Clone(before.thresholds().RunsOutDays)
	if err := read(&in); err != nil {
		return AlertThresholds{}, err
	}
	s, err := a.editAlerts(r, "alerts.thresholds", func(s *alertSettings, _ int64) error { return s.setThresholds(in) })
	if err != nil {
		return AlertThresholds{}, err
	}
	return AlertThresholds(s.thresholds()), nil
}

func (t *AlertThresholds) lists() []*[]uint64 {
	return []*[]uint64{&t.Seats, &t.DailySeats, &t.Uses, &t.Overuse, &t.Failures, &t.ExpiryDays, &t.RunsOutDays}
}

func (s *alertSettings) setThresholds(in AlertThresholds) error {
	for _, list := range in.lists() {
		*list = append([]uint64{}, *list...) // in JSON a list
		slices.Sort(*list)
	}
	s.Thresholds = new(alerts.Thresholds(in))
	return s.Thresholds.Check()
}

func (a *alertAPI) setMail(r *http.Request, in NewAlertMail) (*AlertMail, error) {
	if err := in.Trust.Check(); err != nil { // before the edit, during which devices wait
		return nil, err
	}
	s, err := a.editAlerts(r, auditMailSet, func(s *alertSettings, now int64) error {
		return s.setMail(&in, now, a.AlertReach)
	})
	if err != nil {
		return nil, err
	}
	return s.mailView(), nil
}

func (s *alertSettings) setMail(in *NewAlertMail, now int64, reach outbound.Reach) error {
	m := &outbound.Mail{
		Host: in.Host, Port: in.Port, TLS: in.TLS, Trust: in.Trust, From: in.From, To: in.To, CC: in.CC, BCC: in.BCC, User: in.User, OAuth: in.OAuth,
	}
	before := s.Mail
	if in.Password != nil {
		m.Password, before = *in.Password, nil
	}
	if err := m.CheckChange(before); err != nil {
		return err
	}
	s.PasswordSet = secretSet(s.PasswordSet, orZero(s.Mail).Password, m.Password, now)
	s.Mail = m
	return reach.Mail(m)
}

// secretSet returns the unix second at which a secret was set, 0 for none. The audit log and a preview see a new secret
// only by this time, so it changes exactly when the secret does.
func secretSet(set int64, before, after string, now int64) int64 {
	switch {
	case after == "":
		return 0
	case after == before:
		return set
	case set == now:
		return now + 1
	}
	return now
}

func (a *alertAPI) removeMail(r *http.Request) error {
	return a.removeChannel(r, auditMailSet, (*alertSettings).removeMail)
}

func (s *alertSettings) removeMail() error {
	s.Mail, s.PasswordSet = nil, 0
	return nil
}

func (a *alertAPI) setWebhook(r *http.Request, in NewAlertWebhook) (*AlertWebhook, error) {
	if err := in.Trust.Check(); err != nil { // before the edit, during which devices wait
		return nil, err
	}
	s, err := a.editAlerts(r, auditWebhookSet, func(s *alertSettings, now int64) error { return s.setWebhook(&in, now, a.AlertReach) })
	if err != nil {
		return nil, err
	}
	view := s.webhookView()
	if toPrograms(r) && in.URL == s.Webhook.URL { // the caller knows it
		view.URL = in.URL
	}
	return view, nil
}

func (s *alertSettings) setWebhook(in *NewAlertWebhook, now int64, reach outbound.Reach) error {
	old, hook := s.Webhook, &outbound.Webhook{URL: in.URL, Trust: in.Trust}
	stays := old != nil && in.URL == old.Shown()
	if stays {
		hook.URL = old.URL
	}
	hook.Secret = *cmp.Or(in.Secret, &orZero(old).Secret)
	if err := cmp.Or(hook.Check(), reach.Webhook(hook)); err != nil {
		return err
	}
	if stays && old.URL != in.URL && !old.Trust.Same(hook.Trust) { // the token in it must not reach another server
		return &outbound.Fault{Field: "url", Text: "give the whole address again: another certificate is to be trusted"}
	}
	s.URLSet = secretSet(s.URLSet, orZero(old).URL, hook.URL, now)
	s.SecretSet = secretSet(s.SecretSet, orZero(old).Secret, hook.Secret, now)
	s.Webhook, s.Audit = hook, in.Audit
	return nil
}

func (a *alertAPI) removeWebhook(r *http.Request) error {
	return a.removeChannel(r, auditWebhookSet, (*alertSettings).removeWebhook)
}

func (s *alertSettings) removeWebhook() error {
	s.Webhook, s.URLSet, s.SecretSet, s.Audit = nil, 0, 0, false
	return nil
}

func (a *alertAPI) removeChannel(r *http.Request, what string, remove func(*alertSettings) error) error {
	_, err := a.editAlerts(r, what, func(s *alertSettings, _ int64) error { return remove(s) })
	return err
}

func (a *alertAPI) setAlertPortal(r *http.Request, in AlertPortal) (AlertPortal, error) {
	s, err := a.editAlerts(r, "alerts.portal", func(s *alertSettings, _ int64) error { return s.setPortal(in.URL, a.URL) })
	if err != nil {
		return AlertPortal{}, err
	}
	return AlertPortal{URL: a.portalURL(&s)}, nil
}

// setPortal sets the address for links. own is the one that applies without it.
func (s *alertSettings) setPortal(address, own string) error {
	u, err := url.Parse(address)
	if address != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" || len(address) > 500 || strings.ContainsFunc(address, unicode.IsControl)) {
		return web.Invalid("url", "url %q: expected the address of the portal, such as https://licenses.example.com/; \"\" for %s", address, own)
	}
	s.Portal = address
	return nil
}
