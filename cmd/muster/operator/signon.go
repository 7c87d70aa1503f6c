package operator

import (
	"errors"
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/web"
)

func (a *connection) signOnCommands() *cobra.Command {
	show := a.command("show", "Show the single sign-on", cobra.NoArgs, func(s *session, _ []string) error {
		return s.signOn(http.MethodGet, nil)
	})
	remove := a.command("remove", "End the single sign-on; accounts with a password stay", cobra.NoArgs, func(s *session, _ []string) error {
		const question = "Turn off single sign-on? People log in with accounts of this server again."
		if err := cli.Confirm(s.cmd, question); err != nil {
			return err
		}
		if err := s.call(http.MethodDelete, remote.Path("sign-on"), nil, nil); err != nil {
			return err
		}
		return s.show(func(t *table) { t.line("people log in with their accounts here again") })
	})
	return cli.Parent("sign-on", "Let people log in to the portal by OpenID Connect", a.setSignOnCommand(), show, cli.Asks(remove, "first"))
}

func (a *connection) setSignOnCommand() *cobra.Command {
	var in admin.NewSignOn
	var secretFile string
	var trust remote.TrustFlags
	cmd := a.command("set ISSUER", "Set the provider, and which of its groups may log in; other settings stay", cobra.ExactArgs(1), func(s *session, args []string) (err error) {
		if in.Trust, err = trust.Read(s.in); err != nil {
			return err
		}
		if in.Secret, err = s.readSecret(secretFile); err != nil {
			return err
		}
		var now admin.SignOn
		var kept []string
		none := (*web.Problem)(nil)
		switch err := s.call(http.MethodGet, remote.Path("sign-on"), nil, &now); {
		case err == nil:
			read := in.Trust
			silent := []string{"client-id"}
			if now.NameClaim == admin.SignOnNameClaim {
				silent = append(silent, "name-claim")
			}
			if now.GroupsClaim == admin.SignOnGroupsClaim {
				silent = append(silent, "groups-claim")
			}
			kept = remote.KeepOthers(s.cmd.Flags(), func() { in.Settings = now.Settings }, silent...)
			in.Trust = read
			kept = append(kept, trust.Keep(&in.Trust, now.Trust)...)
		case !errors.As(err, &none) || none.Status != http.StatusNotFound:
			return err
		}
		in.Issuer = args[0]
		if err := s.signOn(http.MethodPut, &in); err != nil {
			return err
		}
		s.severalOf("admins", "viewers")
		s.lines(kept)
		return nil
	})
	f := cmd.Flags()
	f.StringVar(&in.ClientID, "client-id", "", "id under which the provider knows this server")
	f.StringVar(&secretFile, "secret-file", "", "file with the client's secret; - for standard input (default: keep the current one)")
	f.StringSliceVar(&in.Admins, "admins", nil, "groups whose members can change everything")
	f.StringSliceVar(&in.Viewers, "viewers", nil, "groups whose members can see everything but secrets")
	f.StringVar(&in.NameClaim, "name-claim", "", "claim with the name of the account (default preferred_username)")
	f.StringVar(&in.GroupsClaim, "groups-claim", "", "claim with the groups (default groups)")
	input.Names(f, "admins", "viewers")
	f.StringSliceVar(&in.Scopes, "scopes", nil, "scopes to ask for beside openid, profile and email")
	input.Clearable.Set(f, "admins", "viewers", "name-claim", "groups-claim", "scopes")
	trust.Add(f)
	return cmd
}

// signOn shows or sets the single sign-on.
func (s *session) signOn(method string, in any) error {
	var v admin.SignOn
	if err := s.call(method, remote.Path("sign-on"), in, &v); err != nil {
		return err
	}
	if v.Problem != "" {
		s.notices([]string{"it is set, but nobody can log in by it yet: " + v.Problem})
	}
	return s.show(func(t *table) {
		t.row("provider", v.Issuer)
		t.row("client id", v.ClientID)
		t.row("secret", map[bool]string{true: "set", false: "none"}[v.SecretSet])
		t.row("return address", v.Return)
		t.row("admins", v.Admins)
		t.row("viewers", v.Viewers)
		t.row("name claim", v.NameClaim)
		t.row("groups claim", v.GroupsClaim)
	})
}
