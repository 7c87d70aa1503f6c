package operator

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/pasted"
	"muster/internal/remote"
)

// activateFlags are those of "muster activate".
type activateFlags struct {
	importFlags
	certificate              remote.TrustFlags
	address, reason, updates string
}

const updatesUsage = "what happens to newer revisions: tell (you import them), extensions (those that only extend " +
	"the license are imported) or all"

func (a *connection) activateCommand() *cobra.Command {
	var f activateFlags
	cmd := a.command("activate LINK|CODE|-", "Fetch a license from its vendor with the activation link, and import it",
		cobra.ExactArgs(1), func(s *session, args []string) error { return s.activate(args[0], &f) })
	cmd.Long = `activate sends the UUID of this server to the vendor, fetches the license and imports it. From then on
the server asks the vendor for newer revisions once a day: see "muster activation".

If the command is cut off, run it again. Anybody with the link can move the license. To keep it out of the
shell's history, give - and paste it.`
	f.bind(cmd.Flags())
	f.certificate.Add(cmd.Flags())
	cmd.Flags().StringVar(&f.address, "vendor", "",
		"address of the vendor's activation page, for a code without a link")
	cmd.Flags().StringVar(&f.reason, "reason", "", "why the license moves here, if it is active on another server")
	cmd.Flags().StringVar(&f.updates, "updates", "", updatesUsage+" (default: tell)")
	return cli.Asks(cmd, "first, and shows the license")
}

func (s *session) activate(link string, f *activateFlags) error {
	in, err := s.readActivation(link, f)
	if err != nil {
		return err
	}
	var p admin.ActivationPreview
	if err := s.call(http.MethodPost, remote.Path("activation-preview"), &in.ActivationLink, &p); err != nil {
		return err
	}
	s.notices(p.Warnings)
	if f.preview {
		return s.show(func(t *table) { t.line("%s\nnothing was activated", offerText(&p)) })
	}
	if err := s.confirmActivation(&p, &in); err != nil {
		return err
	}
	var r admin.ImportResult
	if err := s.call(http.MethodPost, remote.Path("activations"), &in, &r); err != nil {
		return err
	}
	return s.finishImport(&r, &f.importFlags)
}

func (s *session) readActivation(link string, f *activateFlags) (in admin.NewActivation, err error) {
	if err := f.check(); err != nil {
		return in, err
	}
	if link == "-" && s.canAsk() {
		link, err = input.AskSecret(s.in, s.notice, "Activation link: ")
	} else if link == "-" {
		link, err = s.readText(link, pasted.TextMax)
	}
	if err != nil {
		return in, err
	}
	in = admin.NewActivation{
		ActivationLink: admin.ActivationLink{Link: link, Address: f.address},
		Trust:          f.trust, Reason: f.reason, Project: f.project, NewProject: f.newProject,
		Updates: admin.Updates(f.updates), NoPassword: f.noPassword,
	}
	in.Certificate, err = f.certificate.Read(s.in)
	return in, err
}

// offerText describes the license that an activation would bring.
func offerText(p *admin.ActivationPreview) string {
	lines := []string{fmt.Sprintf("license %s of %s (fingerprint %s), for %s", p.License, p.Vendor, p.Fingerprint,
		p.Customer)}
	for _, item := range p.Items {
		lines = append(lines, "  "+item.Text+", until "+item.LastDay)
	}
	if move := p.Move(); move != "" {
		lines = append(lines, move)
	}
	return strings.Join(lines, "\n")
}

// confirmActivation asks a person once, and for the reason of a move. A script gives the same by flags.
func (s *session) confirmActivation(p *admin.ActivationPreview, in *admin.NewActivation) (err error) {
	const otherwise = "the license is not activated"
	if s.canAsk() {
		s.lines([]string{offerText(p)})
	}
	if p.Move() != "" && in.Reason == "" {
		if !s.canAsk() {
			return fmt.Errorf("%s. %s To move it, add --reason \"new hardware\"", otherwise, p.Move())
		}
		if in.Reason, err = cli.Ask(s.cmd, "Why does it move? "); err != nil {
			return err
		}
	}
	if p.NewKey != nil && in.Trust == "" {
		in.Trust = p.NewKey.Fingerprint
		return s.agreeToTrust(p.NewKey, otherwise)
	}
	return cli.Confirm(s.cmd, "Activate license "+p.License+" for this server?")
}

func (a *connection) activationCommands() *cobra.Command {
	list := a.command("list", "List the licenses that were activated by code",
		cobra.NoArgs, func(s *session, _ []string) error {
			return showAnswer(s, http.MethodGet, remote.Path("activations"), nil, func(t *table, list *admin.ActivationList) {
				showActivations(t, list.Activations...)
				if list.Off {
					t.line("no vendor is contacted: the setting contact-vendors is false")
				}
			})
		})
	check := a.command("check LICENSE", "Ask the vendor for a newer revision now",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			return showAnswer(s, http.MethodPost, remote.Path("activations", args[0], "check"), nil, showActivation)
		})
	stop := a.command("stop LICENSE", "End all contact with the vendor; the license stays",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			question := fmt.Sprintf("Stop contacting the vendor of license %s? The license stays. "+
				"To get newer revisions again, you need its activation link.", args[0])
			return s.remove(question, remote.Path("activations", args[0]), "the vendor of license %s is no longer contacted", args[0])
		})
	return cli.Parent("activation", "Update licenses that were activated by code",
		list, check, a.activationImportCommand(), a.activationSetCommand(), cli.Asks(stop, "first"))
}

func (a *connection) activationImportCommand() *cobra.Command {
	var f importFlags
	cmd := a.command("import LICENSE", "Fetch the newest revision from the vendor, and import it",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			if err := s.call(http.MethodPost, remote.Path("activations", args[0], "newest"), nil, nil); err != nil {
				return err
			}
			var files admin.ImportFiles
			if err := files.Add(s.Raw); err != nil {
				return err
			}
			return s.importFiles(files, &f)
		})
	f.bind(cmd.Flags())
	return cli.Asks(cmd, beforeALoss)
}

func (a *connection) activationSetCommand() *cobra.Command {
	var updates, address string
	var statements bool
	var certificate remote.TrustFlags
	cmd := a.command("set LICENSE", "Choose automatic imports, usage statements and the vendor's address",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			in := admin.ActivationChange{Updates: admin.Updates(updates), Address: address}
			if s.cmd.Flags().Changed("statements") {
				in.Statements = &statements
			}
			trust, err := certificate.Read(s.in)
			if err != nil {
				return err
			}
			if certificate.Given() {
				in.Certificate = &trust
			}
			if in == (admin.ActivationChange{}) {
				return remote.Usage("give --updates or --statements, or --vendor or --trust-ca")
			}
			return showAnswer(s, http.MethodPatch, remote.Path("activations", args[0]), &in, showActivation)
		})
	certificate.Add(cmd.Flags())
	cmd.Flags().StringVar(&address, "vendor", "",
		"new address of the vendor's activation page; it gets the code, and statements only with --statements")
	cmd.Flags().StringVar(&updates, "updates", "", updatesUsage)
	cmd.Flags().BoolVar(&statements, "statements", false,
		"send a usage statement each month, as \"muster statement preview\" shows it; --statements=false ends that")
	return cmd
}

func showActivation(t *table, v *admin.Activation) { showActivations(t, *v) }

func showActivations(t *table, list ...admin.Activation) {
	t.optional("STATEMENTS", "NEXT CONTACT", "UPDATES")
	t.row("LICENSE", "VENDOR", "REVISION", "UPDATES", "STATEMENTS", "LAST ANSWER", "NEXT CONTACT")
	for _, v := range list {
		t.row(v.License, v.Vendor, v.Revision, v.Updates, v.Statements, v.Answered, v.Next)
	}
	for _, v := range list {
		if v.Error != "" {
			t.line("license %s: the last contact failed: %s", v.License, v.Error)
		}
		if v.Offer == nil {
			continue
		}
		t.line("license %s, revision %d: %s", v.License, v.Offer.Revision, v.Offer.Text)
		if v.Offer.Importable() {
			t.line("next: muster activation import %s --preview", v.License)
		}
	}
}
