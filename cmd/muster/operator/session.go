package operator

import (
	"fmt"
	"net/http"

	"muster/admin/access"
	"muster/internal/accounts"

	"github.com/spf13/cobra"

	"muster/internal/remote"
)

// loginLinkCommand is the way in while passwords are guessed from everywhere, and the server
// makes new browsers wait.
func (a *connection) loginLinkCommand() *cobra.Command {
	cmd := a.command("login-link [ACCOUNT]", "Make a link that logs in to the portal once, without a password", cobra.MaximumNArgs(1), func(s *session, args []string) error {
		account := access.AdminAccount
		if len(args) > 0 {
			account = args[0]
		}
		var v access.LoginLink
		if err := s.call(http.MethodPost, remote.Path("accounts", account, "login-link"), nil, &v); err != nil {
			return err
		}
		fmt.Fprintf(s.notice, "open this within %d minutes; from another machine, with the name under which the portal is reached there:\n", access.LinkMinutes)
		return s.show(func(t *table) { t.line("%s/%s", s.Base, v.Path) })
	})
	cmd.Long = "Make a link that logs an account in once, without its password (default: admin). Its sessions go on. It also works while passwords are guessed and the server makes new browsers wait."
	return cmd
}

func (a *connection) sessionCommands() *cobra.Command {
	list := a.command("list", "List who is logged in to the portal", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("sessions"), nil, func(t *table, list *accounts.SessionList) {
			t.row("SESSION", "ACCOUNT", "SCOPE", "SINCE", "UNTIL")
			for _, v := range list.Sessions {
				t.row(v.ID, v.Account, v.Scope, v.Created, v.Expires)
			}
		})
	})
	end := a.command("end SESSION", "End a session, named by its number", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.remove(remote.Path("sessions", args[0]), "session %s is over", args[0])
	})
	return group("session", "Manage sessions of the portal", list, end)
}
