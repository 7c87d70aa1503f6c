package operator

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
)

func (a *connection) portalCommands() *cobra.Command {
	path := remote.Path("server", "portal")
	var in admin.RemoteSetting
	open := a.command("open NAME[:PORT]", "Open the portal to another PC or computer, under TLS",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			in.Name = args[0]
			return showAnswer(s, http.MethodPut, path, &in, showRemoteAccess)
		})
	open.Long = `open lets other computers reach the portal and the admin API. NAME is the host name or IP address by
which people reach this server. The server opens port ` + admin.RemotePortDefault + ` at once and at each later start.
It makes a certificate for the name, unless it has one by --admin-cert. The admin address on this machine stays.`
	open.Flags().StringVar(&in.Listen, "listen", "", "host:port to listen at (default: all addresses of this machine)")
	show := a.command("show", "Show how other computers reach the portal",
		cobra.NoArgs, func(s *session, _ []string) error {
			return showAnswer(s, http.MethodGet, path, nil, showRemoteAccess)
		})
	shut := a.command("close", "Close the portal to other computers again",
		cobra.NoArgs, func(s *session, _ []string) error {
			const question = "Close the portal to other computers? Their users lose the connection, and an uploaded " +
				"certificate is removed. To open it again, you need the server's own machine."
			return s.remove(question, path, "the portal is only at its admin address now")
		})
	return cli.Parent("portal", "Let other computers reach the portal",
		cli.NamesNew(open), show, cli.Asks(shut, "first"), a.portalCertificateCommands())
}

func (a *connection) portalCertificateCommands() *cobra.Command {
	path := remote.Path("server", "portal", "certificate")
	set := a.command("set CERTIFICATE [KEY]", "Use your own certificate, from files in PEM form",
		cobra.RangeArgs(1, 2), func(s *session, args []string) error {
			var in admin.NewCertificate
			for _, file := range args {
				data, err := s.readInput(file, admin.CertificateMax)
				if err != nil {
					return err
				}
				text, err := input.PEM(data)
				if err != nil {
					return fmt.Errorf("%s: %w", file, err)
				}
				in.Certificate += text + "\n"
			}
			return showAnswer(s, http.MethodPut, path, &in, showRemoteAccess)
		})
	remove := a.command("remove", "Go back to the server's certificate",
		cobra.NoArgs, func(s *session, _ []string) error {
			const question = "Go back to the server's certificate? Your certificate and its key are removed from the " +
				"server. Browsers may warn again."
			return s.remove(question, path, "the portal uses the server's certificate again")
		})
	return cli.Parent("certificate", "Change the certificate that other computers see, without a restart",
		set, cli.Asks(remove, "first"))
}

func showRemoteAccess(t *table, v *admin.RemoteAccess) {
	switch {
	case v.Error != "":
		t.line("the portal could not be opened for %s: %s", v.Name, v.Error)
		return
	case v.URL == "":
		t.line("the portal is only at its admin address; \"muster portal open NAME\" opens it to other computers")
		return
	}
	t.row("portal", v.URL)
	t.row("certificate", cmp.Or(v.Certificate, "uploaded"))
	t.row("fingerprint", v.Fingerprint)
	if f := v.Facts; f != nil {
		t.row("valid for", f.Names)
		t.row("ends", f.Expiry)
		if f.Warning != "" {
			t.line("browsers may warn: %s", f.Warning)
		}
	}
	if v.SelfSigned {
		t.line("the browser warns about this certificate: compare its SHA-256 with the fingerprint, then accept it")
	}
	t.line("if the page does not open, allow its TCP port in this machine's firewall")
}
