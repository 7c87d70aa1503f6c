package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"muster/admin"
	"muster/admin/alerts"
	"muster/internal/outbound"
	"muster/internal/web/pages"
	"muster/internal/words"
)

func (p *Portal) alertRoutes() []route {
	return []route{
		{pattern: "GET /alerts", handle: showAlerts},
		{pattern: "POST /alerts/check", handle: checkAlerts},
		{pattern: "POST /alerts/test", handle: testAlerts},
		{pattern: "POST /alerts/mail", handle: setMail},
		{pattern: "POST /alerts/mail/remove", handle: removeChannel("mail", "Emails are no longer sent.")},
		{pattern: "POST /alerts/webhook", handle: setWebhook},
		{pattern: "POST /alerts/webhook/remove", handle: removeChannel("webhook", "Webhooks are no longer sent.")},
		{pattern: "POST /alerts/thresholds", handle: setThresholds},
		{pattern: "POST /alerts/portal", handle: setAlertPortal},
		{pattern: "POST /alerts/monthly", handle: setMonthly},
	}
}

// alertsPage has the thresholds that are met, the channels, and the messages [OPS-1].
type alertsPage struct {
	admin.Alerts
	Rows     []metRow
	Pages    pages.Pager
	Rules    []thresholdField
	Messages []admin.AlertMessage
	SetsMail bool // the form of the mail server is open
}

// MailOr is the mail server that is set, or an empty one for the form.
func (p *alertsPage) MailOr() admin.AlertMail {
	if p.Mail != nil {
		return *p.Mail
	}
	return admin.AlertMail{TLS: outbound.StartTLS}
}

// PortOr is its port, "" for the usual one.
func (p *alertsPage) PortOr() string {
	if p.Mail == nil {
		return ""
	}
	return strconv.Itoa(p.Mail.Port)
}

// WebhookOr is the webhook that is set, or an empty one for the form.
func (p *alertsPage) WebhookOr() admin.AlertWebhook {
	if p.Webhook != nil {
		return *p.Webhook
	}
	return admin.AlertWebhook{}
}

// metRow is an item or project with the furthest threshold that it met.
type metRow struct {
	Subject, Link string
	Now, Tone     string // how it stands
	Advice        string
}

// thresholdField is a rule with its thresholds, as a field of the form.
type thresholdField struct{ Name, Of, Label, Value string }

// messagesShown is how many messages the page shows, and alertsShown how many alerts of each.
const messagesShown, alertsShown = 30, 20

func showAlerts(x *pageRequest) error {
	data := &alertsPage{SetsMail: x.R.URL.Query().Get("set") == "mail"}
	var err error
	if data.Alerts, err = pages.GetLong[admin.Alerts](&x.api, "alerts"); err != nil {
		return err
	}
	list, err := pages.GetLong[admin.AlertMessageList](&x.api, "alerts/messages")
	if err != nil {
		return err
	}
	data.Messages = list.Messages[:min(len(list.Messages), messagesShown)]
	for i := range data.Messages {
		m := &data.Messages[i]
		some := firstOf(alertsShown, m.Alerts)
		m.Alerts, m.More = some.List, m.More+some.More
	}
	data.Rows, data.Pages = pages.Paged("alerts", x.R.URL.Query(), metRows(data.Met))
	data.Rules = thresholdFields(&data.Thresholds)
	return x.Show("alerts", "Alerts", data)
}

// metRows has one row for each rule and subject.
func metRows(met []admin.MetThreshold) (rows []metRow) {
	for i, m := range met {
		if next := i + 1; m.Rule == alerts.Expiry || m.Rule == alerts.RunsOut { // days: the first one is the furthest
			if i > 0 && met[i-1].Rule == m.Rule && met[i-1].Subject == m.Subject {
				continue
			}
		} else if next < len(met) && met[next].Rule == m.Rule && met[next].Subject == m.Subject {
			continue
		}
		rows = append(rows, rowOfMet(m))
	}
	slices.SortStableFunc(rows, func(a, b metRow) int { // bad before near, and limits first
		return cmp.Or(cmp.Compare(a.Tone, b.Tone), cmp.Compare(b.Advice, a.Advice))
	})
	return rows
}

func rowOfMet(m admin.MetThreshold) metRow {
	row := metRow{Subject: m.Subject, Link: itemPath(m.Subject), Now: m.Now, Tone: alerts.ToneOf(m.Rule, m.Threshold)}
	if m.Rule == alerts.Failures {
		row.Link = pages.At("projects", m.Subject)
	}
	if m.Rule == alerts.Copied {
		row.Link = "statements"
	}
	if m.Rule == alerts.Limit {
		row.Subject, row.Link, row.Advice = "This server", alerts.LimitsHelp, m.Advice
	}
	if m.Rule == alerts.Backup {
		row.Subject, row.Link, row.Advice = "This server", "settings/backup", m.Advice
	}
	if m.Rule == alerts.Problem {
		row.Subject, row.Link, row.Advice = "This server", "./", m.Advice
	}
	if m.Rule == alerts.Revision {
		row.Link = vendorsPath
	}
	return row
}

func thresholdFields(t *alerts.Thresholds) []thresholdField {
	return []thresholdField{
		{"seats", "seats", "Devices and servers, % of the quota", listed(t.Seats)},
		{"dailySeats", "dailySeats", "Floating seats and devices by day, % of the quota", listed(t.DailySeats)},
		{"uses", "uses", "Scans and pages, % of the quota", listed(t.Uses)},
		{"overuse", "overuse", "Concurrent use, % of the overuse budget", listed(t.Overuse)},
		{"failures", "failures", "Refused devices of a project, % in 24 hours", listed(t.Failures)},
		{"expiryDays", "expiryDays", "Expiry, days before; 0 when grace begins", listed(t.ExpiryDays)},
		{"runsOutDays", "runsOutDays", "Quota that runs out before the item expires, days before", listed(t.RunsOutDays)},
	}
}

func listed(list []uint64) string {
	parts := make([]string, len(list))
	for i, v := range list {
		parts[i] = strconv.FormatUint(v, 10)
	}
	return strings.Join(parts, ", ")
}

// unlisted reads what listed writes.
func unlisted(text, field string) ([]uint64, error) {
	list := []uint64{}
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		n, err := strconv.ParseUint(part, 10, 32)
		if err != nil {
			return nil, pages.Problem(http.StatusUnprocessableEntity, "invalid", field, fmt.Sprintf("%q is no whole number. Write a list such as 60, 80, 100.", part))
		}
		list = append(list, n)
	}
	return list, nil
}

func checkAlerts(x *pageRequest) error {
	return x.submit("check", showAlerts, func() error {
		var v admin.AlertCheck
		if err := x.api.Change(http.MethodPost, "alerts/check", nil, &v); err != nil {
			return err
		}
		switch {
		case len(v.Alerts) == 0:
			return x.Done("alerts", "Nothing is newly met.")
		case v.Message == 0:
			return x.Done("alerts", words.Plural(len(v.Alerts), "alert is", "alerts are")+" newly met.", "Nobody is notified yet: set up a mail server or a webhook.")
		}
		return x.Done("alerts", words.Plural(len(v.Alerts), "alert is", "alerts are")+" newly met; a message is on its way.")
	})
}

func testAlerts(x *pageRequest) error {
	return x.submit("test", showAlerts, func() error {
		var m admin.AlertMessage
		if err := x.api.Change(http.MethodPost, "alerts/test", nil, &m); err != nil {
			return err
		}
		var sent, failed []string
		for _, d := range m.Deliveries {
			if d.State == "delivered" {
				if sent = append(sent, d.Channel); d.Error != "" {
					failed = append(failed, "Not to everybody by "+d.Channel+": "+d.Error)
				}
			} else {
				failed = append(failed, "Not by "+d.Channel+": "+d.Error)
			}
		}
		text := "The test was delivered by " + strings.Join(sent, " and ") + "."
		if len(sent) == 0 {
			text = "The test was not delivered."
		}
		return x.Done("alerts", text, failed...)
	})
}

func setMail(x *pageRequest) error {
	return x.submit("mail", showAlerts, func() error {
		form := x.R.PostForm
		in := admin.NewAlertMail{
			Host: strings.TrimSpace(form.Get("host")), TLS: outbound.TLSMode(form.Get("tls")), Trust: pages.TrustIn(x.R.PostForm), From: form.Get("from"),
			To: form.Get("to"), CC: form.Get("cc"), BCC: form.Get("bcc"), User: form.Get("user"), Password: given(form.Get("password")), OAuth: outbound.OAuth{TokenURL: strings.TrimSpace(form.Get("oauthTokenUrl")), ClientID: strings.TrimSpace(form.Get("oauthClientId")), Scope: strings.TrimSpace(form.Get("oauthScope"))},
		}
		var err error
		if in.Port, err = x.Whole("port"); err != nil {
			return err
		}
		var set admin.AlertMail
		if err := x.api.Change(http.MethodPut, "alerts/mail", &in, &set); err != nil {
			return err
		}
		var warnings []string
		if set.User != "" && set.PasswordSet.IsZero() {
			warnings = append(warnings, "No password is set. One that was set is for the server, port, certificate and user that it was given for: type it again.")
		}
		return x.Done("alerts", "The mail server is set. Send a test to see whether emails arrive.", warnings...)
	})
}

// given is a secret that was typed; none for an empty field, so that the one that
// is set stays.
func given(secret string) *string {
	if secret == "" {
		return nil
	}
	return &secret
}

func setWebhook(x *pageRequest) error {
	return x.submit("webhook", showAlerts, func() error {
		in := admin.NewAlertWebhook{URL: strings.TrimSpace(x.R.PostForm.Get("url")), Trust: pages.TrustIn(x.R.PostForm), Secret: given(x.R.PostForm.Get("secret")), Audit: x.R.PostForm.Get("audit") == "yes"}
		if err := x.api.Change(http.MethodPut, "alerts/webhook", &in, nil); err != nil {
			return err
		}
		return x.Done("alerts", "The webhook is set. Send a test to see whether it arrives.")
	})
}

func removeChannel(channel, notice string) func(*pageRequest) error {
	return func(x *pageRequest) error {
		return x.submit(channel, showAlerts, func() error {
			if err := x.api.Change(http.MethodDelete, "alerts/"+channel, nil, nil); err != nil {
				return err
			}
			return x.Done("alerts", notice)
		})
	}
}

func setThresholds(x *pageRequest) error {
	return x.submit("thresholds", showAlerts, func() error {
		var in admin.AlertThresholds
		for name, list := range map[string]*[]uint64{
			"seats": &in.Seats, "dailySeats": &in.DailySeats, "uses": &in.Uses, "overuse": &in.Overuse, "failures": &in.Failures, "expiryDays": &in.ExpiryDays, "runsOutDays": &in.RunsOutDays,
		} {
			var err error
			if *list, err = unlisted(x.R.PostForm.Get(name), name); err != nil {
				return err
			}
		}
		devices, err := x.Whole("failureDevicesMin") // 0: from the first device on
		if err != nil {
			return err
		}
		in.FailureDevicesMin = uint64(devices)
		if err := x.api.Change(http.MethodPut, "alerts/thresholds", &in, nil); err != nil {
			return err
		}
		return x.Done("alerts", "The thresholds are set.")
	})
}

func setAlertPortal(x *pageRequest) error {
	return x.submit("portal", showAlerts, func() error {
		if err := x.api.Change(http.MethodPut, "alerts/portal", &admin.AlertPortal{URL: strings.TrimSpace(x.R.PostForm.Get("url"))}, nil); err != nil {
			return err
		}
		return x.Done("alerts", "Links in messages lead there from now on.")
	})
}

// setMonthly turns the monthly report by mail on or off.
func setMonthly(x *pageRequest) error {
	return x.submit("monthly", showAlerts, func() error {
		in := admin.MonthlyReport{Mail: x.R.PostForm.Get("mail") == "yes"}
		if err := x.api.Change(http.MethodPut, "alerts/monthly", &in, nil); err != nil {
			return err
		}
		if !in.Mail {
			return x.Done("alerts", "Reports are no longer sent.")
		}
		return x.Done("alerts", "The report of each month goes out when the month has ended. That of the last month goes out now, if it did not yet.")
	})
}
