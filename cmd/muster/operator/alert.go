package operator

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/admin/alerts"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/outbound"
	"muster/internal/remote"
)

func (a *connection) alertCommands() *cobra.Command {
	show := a.command("show", "Show met thresholds and where alerts are sent", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("alerts"), nil, showAlerts)
	})
	check := a.command("check", "Evaluate all alerts now", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodPost, remote.Path("alerts", "check"), nil, func(t *table, v *admin.AlertCheck) {
			switch {
			case len(v.Alerts) == 0:
				t.line("nothing is newly met")
				return
			case v.Message == 0:
				t.line("newly met, but there is no recipient: set a mail server (muster alerts mail) or a webhook (muster alerts webhook)")
			default:
				t.line("newly met, told with message %d (muster alerts log):", v.Message)
			}
			showMet(t, v.Alerts)
		})
	})
	return cli.Parent("alerts", "Usage alerts: thresholds, email, webhooks, deliveries",
		show, check, a.testAlerts(), a.alertLog(), a.alertThresholds(), a.alertMail(), a.alertWebhook(), a.alertPortal(), a.alertMonthly())
}

func showAlerts(t *table, v *admin.Alerts) {
	t.row("evaluated", v.Evaluated)
	if v.Mail != nil {
		t.row("mail", fmt.Sprintf("%s to %s, through %s:%d (%s)", v.Mail.From, v.Mail.To, v.Mail.Host, v.Mail.Port, v.Mail.TLS))
	} else {
		t.row("mail", "")
	}
	if v.Webhook != nil {
		t.row("webhook", v.Webhook.URL)
	} else {
		t.row("webhook", "")
	}
	t.row("portal", v.Portal)
	t.row("monthly reports", v.Monthly.Mail)
	th := &v.Thresholds
	for _, l := range []struct {
		name string
		list []uint64
	}{
		{"seats %", th.Seats}, {"daily seats %", th.DailySeats}, {"uses %", th.Uses}, {"overuse %", th.Overuse},
		{"failures %", th.Failures}, {"expiry days", th.ExpiryDays}, {"runs out days", th.RunsOutDays},
	} {
		t.row(l.name, strings.Trim(fmt.Sprint(l.list), "[]"))
	}
	t.row("failures from devices", th.FailureDevicesMin)
	t.line("")
	if len(v.Met) == 0 {
		t.line("no threshold is met")
		return
	}
	showMet(t, v.Met)
}

func showMet(t *table, list []admin.MetThreshold) {
	t.row("MET", "ITEM OR PROJECT", "THRESHOLD", "NOW")
	for _, m := range list {
		t.row(m.Rule, m.Subject, thresholdText(m), m.Now)
	}
	for i, m := range list {
		if m.Advice != "" && (i == 0 || list[i-1].Advice != m.Advice) {
			t.line("%s: %s", m.Subject, m.Advice)
		}
	}
}

func thresholdText(m admin.MetThreshold) string {
	switch m.Rule {
	case alerts.Problem:
		return ""
	case alerts.Expiry, alerts.RunsOut:
		return fmt.Sprint(m.Threshold, " days")
	}
	return fmt.Sprint(m.Threshold, " %")
}

// undelivered makes a test that did not arrive everywhere fail.
func undelivered(m *admin.AlertMessage) error {
	for _, d := range m.Deliveries {
		switch {
		case d.State != "delivered":
			return fmt.Errorf("the test by %s did not arrive: %s", d.Channel, d.Error)
		case d.Error != "":
			return fmt.Errorf("the test by %s did not reach everybody: %s", d.Channel, d.Error)
		}
	}
	return nil
}

func (a *connection) testAlerts() *cobra.Command {
	return a.command("test", "Send a test message by email and webhook", cobra.NoArgs, func(s *session, _ []string) error {
		var m admin.AlertMessage
		if err := s.call(http.MethodPost, remote.Path("alerts", "test"), nil, &m); err != nil {
			return err
		}
		err := s.show(func(t *table) {
			for _, d := range m.Deliveries {
				t.row(d.Channel, d.State)
			}
		})
		return cmp.Or(err, undelivered(&m))
	})
}

func (a *connection) alertLog() *cobra.Command {
	return a.command("log", "List the messages with their deliveries, newest first", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("alerts", "messages"), nil, func(t *table, list *admin.AlertMessageList) {
			t.row("MESSAGE", "TIME", "CHANNEL", "STATE", "TRIES", "NEXT", "WHAT")
			for _, m := range list.Messages {
				for _, d := range m.Deliveries {
					t.row(m.Number, m.Time, d.Channel, d.State, d.Attempts, d.Next, cmp.Or(d.Error, messageText(&m)))
				}
			}
		})
	})
}

// messageText is a message in a line.
func messageText(m *admin.AlertMessage) string {
	switch n := len(m.Alerts) + m.More; {
	case m.Report != "":
		return "report for " + m.Report
	case n == 0:
		return "test"
	case n == 1:
		return m.Alerts[0].Text
	default:
		return fmt.Sprintf("%s, and %d more", m.Alerts[0].Text, n-1)
	}
}

func (a *connection) alertThresholds() *cobra.Command {
	in := admin.AlertThresholds{}
	var seats, daily, uses, overuse, failures, expiry, runsOut []uint
	cmd := a.command("thresholds", "Set thresholds as lists such as 60,80,100; other lists stay", cobra.NoArgs, func(s *session, _ []string) error {
		var now admin.Alerts
		if err := s.call(http.MethodGet, remote.Path("alerts"), nil, &now); err != nil {
			return err
		}
		devices := in.FailureDevicesMin
		in = admin.AlertThresholds(now.Thresholds)
		f := s.cmd.Flags()
		for name, to := range map[string]struct {
			list *[]uint64
			from []uint
		}{
			"seats": {&in.Seats, seats}, "daily-seats": {&in.DailySeats, daily}, "uses": {&in.Uses, uses},
			"overuse": {&in.Overuse, overuse}, "failures": {&in.Failures, failures}, "expiry": {&in.ExpiryDays, expiry}, "runs-out": {&in.RunsOutDays, runsOut},
		} {
			if f.Changed(name) {
				*to.list = []uint64{}
				for _, v := range to.from {
					*to.list = append(*to.list, uint64(v))
				}
			}
		}
		if f.Changed("failure-devices") {
			in.FailureDevicesMin = devices
		}
		if err := s.call(http.MethodPut, remote.Path("alerts", "thresholds"), &in, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("the thresholds are set; see \"muster alerts show\"") })
	})
	f := cmd.Flags()
	f.UintSliceVar(&seats, "seats", nil, "percent of the quota, for device and server items")
	f.UintSliceVar(&daily, "daily-seats", nil, "percent of the quota, for device-daily items")
	f.UintSliceVar(&uses, "uses", nil, "percent of the quota, for scan and page items")
	f.UintSliceVar(&overuse, "overuse", nil, "percent of the overuse budget, for concurrent items")
	f.UintSliceVar(&failures, "failures", nil, "percent of a project's devices that were refused in 24 hours")
	f.Uint64Var(&in.FailureDevicesMin, "failure-devices", 0, "minimum number of distinct devices for --failures")
	f.UintSliceVar(&expiry, "expiry", nil, "days before an item expires; 0 means when it expires")
	f.UintSliceVar(&runsOut, "runs-out", nil, "days before the quota is used up, if that is before the item expires")
	input.Clearable.Set(f, "seats", "daily-seats", "uses", "overuse", "failures", "expiry", "runs-out")
	return cmd
}

// alertMonthly turns the monthly reports by mail on or off.
func (a *connection) alertMonthly() *cobra.Command {
	return a.command("monthly on|off", "Email the monthly report to the recipients of alerts", cobra.ExactArgs(1), func(s *session, args []string) error {
		if args[0] != "on" && args[0] != "off" {
			return remote.Usage("%q: give on or off", args[0])
		}
		return showAnswer(s, http.MethodPut, remote.Path("alerts", "monthly"), &admin.MonthlyReport{Mail: args[0] == "on"}, func(t *table, set *admin.MonthlyReport) { t.row("monthly reports", set.Mail) })
	})
}

func (a *connection) alertMail() *cobra.Command {
	var in admin.NewAlertMail
	var tls, passwordFile string
	var trust remote.TrustFlags
	set := a.command("set", "Set the mail server and the recipients; other settings stay", cobra.NoArgs, func(s *session, _ []string) (err error) {
		if in.Trust, err = trust.Read(s.in); err != nil {
			return err
		}
		if in.Password, err = s.readSecret(passwordFile); err != nil {
			return err
		}
		var now admin.Alerts
		if err := s.call(http.MethodGet, remote.Path("alerts"), nil, &now); err != nil {
			return err
		}
		var kept []string
		if m := now.Mail; m != nil {
			silent := []string{"host", "from", "to"}
			named := outbound.Mail{Host: in.Host}
			named.SplitHost()
			if s.cmd.Flags().Changed("tls") || m.Port == outbound.UsualPorts[m.TLS] || named.Port != 0 {
				silent = append(silent, "port")
			}
			kept = remote.KeepOthers(s.cmd.Flags(), func() {
				in.Host, in.Port, in.From, in.To, in.CC, in.BCC, in.User, in.OAuth = m.Host, m.Port, m.From, m.To, m.CC, m.BCC, m.User, m.OAuth
				tls = string(m.TLS)
			}, silent...)
			if f := s.cmd.Flags(); tls != string(m.TLS) && !f.Changed("port") {
				in.Port = 0 // each mode has a port of its own
			}
			kept = append(kept, trust.Keep(&in.Trust, m.Trust)...)
		}
		in.TLS = outbound.TLSMode(tls)
		var v admin.AlertMail
		if err := s.call(http.MethodPut, remote.Path("alerts", "mail"), &in, &v); err != nil {
			return err
		}
		if v.User != "" && v.PasswordSet.IsZero() {
			fmt.Fprintln(s.notice, "no password is set; one that was set is for the server, port, certificate and user that it was given for: give it again with --password-file")
		}
		s.lines(kept)
		return s.show(func(t *table) { t.line("emails go to %s; next: muster alerts test", in.To) })
	})
	f := set.Flags()
	f.StringVar(&in.Host, "host", "", "mail server, a name or an IP address, with or without :PORT")
	f.IntVar(&in.Port, "port", 0, "port of the mail server (default: 587 for starttls, 465 for tls, 25 for none)")
	f.StringVar(&tls, "tls", "starttls", "starttls, tls or none")
	f.StringVar(&in.From, "from", "", "sender's address")
	f.StringVar(&in.To, "to", "", "recipients, separated by \";\"")
	f.StringVar(&in.CC, "cc", "", "recipients of a copy, separated by \";\"")
	f.StringVar(&in.BCC, "bcc", "", "recipients of a blind copy, separated by \";\"")
	f.StringVar(&in.User, "user", "", "name to log in with (default: no login)")
	f.StringVar(&passwordFile, "password-file", "", "file with the password; - for standard input (default: keep the current one)")
	f.StringVar(&in.OAuth.TokenURL, "oauth-token-url", "", "log in with OAuth, for Microsoft 365: https://login.microsoftonline.com/TENANT/oauth2/v2.0/token; the password is the application's secret")
	f.StringVar(&in.OAuth.ClientID, "oauth-client-id", "", "id of the application")
	f.StringVar(&in.OAuth.Scope, "oauth-scope", "", "scope to ask for (default: that of Microsoft 365)")
	input.Clearable.Set(f, "cc", "bcc", "user", "oauth-token-url", "oauth-client-id", "oauth-scope")
	trust.Add(f)
	return cli.Parent("mail", "Set or remove the mail server", set, a.removeAlertChannel("mail", "email"))
}

func (a *connection) alertWebhook() *cobra.Command {
	var in admin.NewAlertWebhook
	var secretFile string
	var trust remote.TrustFlags
	set := a.command("set URL", "Set the URL and the secret of the webhook; other settings stay", cobra.ExactArgs(1), func(s *session, args []string) (err error) {
		in.URL = args[0]
		if in.Trust, err = trust.Read(s.in); err != nil {
			return err
		}
		if in.Secret, err = s.readSecret(secretFile); err != nil {
			return err
		}
		var now admin.Alerts
		if err := s.call(http.MethodGet, remote.Path("alerts"), nil, &now); err != nil {
			return err
		}
		var kept []string
		if h := now.Webhook; h != nil {
			kept = remote.KeepOthers(s.cmd.Flags(), func() { in.Audit = h.Audit })
			kept = append(kept, trust.Keep(&in.Trust, h.Trust)...)
		}
		var v admin.AlertWebhook
		if err := s.call(http.MethodPut, remote.Path("alerts", "webhook"), &in, &v); err != nil {
			return err
		}
		s.lines(kept)
		return s.show(func(t *table) { t.line("webhooks go to %s; next: muster alerts test", v.URL) })
	})
	set.Flags().StringVar(&secretFile, "secret-file", "", "file with the secret that signs the webhooks; - for standard input (default: keep the current one)")
	set.Flags().BoolVar(&in.Audit, "audit", false, "also send the audit log: who changed what; =false ends that")
	trust.Add(set.Flags())
	return cli.Parent("webhook", "Set or remove the webhook", set, a.removeAlertChannel("webhook", "webhook"))
}

func (a *connection) removeAlertChannel(channel, name string) *cobra.Command {
	cmd := a.command("remove", "Turn off "+name+" notifications", cobra.NoArgs, func(s *session, _ []string) error {
		question := fmt.Sprintf("Turn off alerts by %s? The server forgets their settings and their secret.", name)
		return s.remove(question, remote.Path("alerts", channel), "alerts by %s are turned off", name)
	})
	return cli.Asks(cmd, "first")
}

func (a *connection) alertPortal() *cobra.Command {
	return a.command("portal URL|default", "Set the portal's address for links in messages", cobra.ExactArgs(1), func(s *session, args []string) error {
		if args[0] == "default" {
			args[0] = ""
		}
		return showAnswer(s, http.MethodPut, remote.Path("alerts", "portal"), &admin.AlertPortal{URL: args[0]}, func(t *table, v *admin.AlertPortal) { t.line("links in messages lead to %s", v.URL) })
	})
}
