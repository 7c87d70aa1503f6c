package operator

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/outbound"
	"muster/internal/remote"
)

func (a *connection) alertMail() *cobra.Command {
	var in admin.NewAlertMail
	var tls, passwordFile string
	var trust remote.TrustFlags
	set := a.command("set", "Set the mail server and the recipients; what you leave out stays", cobra.NoArgs, func(s *session, _ []string) (err error) {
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
			if s.cmd.Flags().Changed("tls") || m.Port == outbound.UsualPorts[m.TLS] {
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
		return s.show(func(t *table) { t.line("mails go to %s; next: muster alerts test", in.To) })
	})
	f := set.Flags()
	f.StringVar(&in.Host, "host", "", "mail server, a name or an IP address")
	f.IntVar(&in.Port, "port", 0, "its port (default: 587 for starttls, 465 for tls, 25 for none)")
	f.StringVar(&tls, "tls", "starttls", "starttls, tls or none")
	f.StringVar(&in.From, "from", "", "sender's address")
	f.StringVar(&in.To, "to", "", "recipients, separated by \";\"")
	f.StringVar(&in.CC, "cc", "", "recipients of a copy, separated by \";\"")
	f.StringVar(&in.BCC, "bcc", "", "recipients of a blind copy, separated by \";\"")
	f.StringVar(&in.User, "user", "", "name to log in with (default: no login)")
	f.StringVar(&passwordFile, "password-file", "", "file with the password; - for standard input (default: keep the current one)")
	f.StringVar(&in.OAuth.TokenURL, "oauth-token-url", "", "log in with OAuth, as Microsoft 365 wants it: https://login.microsoftonline.com/TENANT/oauth2/v2.0/token; the password is the application's secret")
	f.StringVar(&in.OAuth.ClientID, "oauth-client-id", "", "id of the application")
	f.StringVar(&in.OAuth.Scope, "oauth-scope", "", "scope to ask for (default: that of Microsoft 365)")
	trust.Add(f)
	return group("mail", "Set or remove the mail server", set, a.removeAlertChannel("mail"))
}

func (a *connection) alertWebhook() *cobra.Command {
	var in admin.NewAlertWebhook
	var secretFile string
	var trust remote.TrustFlags
	set := a.command("set URL", "Set the URL and the secret of the webhook; what you leave out stays", cobra.ExactArgs(1), func(s *session, args []string) (err error) {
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
	set.Flags().BoolVar(&in.Audit, "audit", false, "send the entries of the audit too: who changed what; =false ends that")
	trust.Add(set.Flags())
	return group("webhook", "Set or remove the webhook", set, a.removeAlertChannel("webhook"))
}

func (a *connection) removeAlertChannel(channel string) *cobra.Command {
	return a.command("remove", "Turn off "+channel+" notifications", cobra.NoArgs, func(s *session, _ []string) error {
		return s.remove(remote.Path("alerts", channel), "nobody is told by %s any more", channel)
	})
}

func (a *connection) alertPortal() *cobra.Command {
	return a.command("portal URL", "Set the portal's address for links in messages; \"\" for the server's own", cobra.ExactArgs(1), func(s *session, args []string) error {
		return showAnswer(s, http.MethodPut, remote.Path("alerts", "portal"), &admin.AlertPortal{URL: args[0]}, func(t *table, v *admin.AlertPortal) { t.line("links in messages lead to %s", v.URL) })
	})
}
