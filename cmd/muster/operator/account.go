package operator

import (
	"net/http"

	"muster/admin/access"
	"muster/internal/accounts"

	"github.com/spf13/cobra"

	"muster/internal/remote"
)

func (a *connection) accountCommands() *cobra.Command {
	list := a.command("list", "List the accounts that may log in to the portal", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("accounts"), nil, func(t *table, list *accounts.AccountList) {
			t.row("ACCOUNT", "ROLE", "CREATED", "PASSWORD CHANGED")
			for _, v := range list.Accounts {
				t.row(v.Name, v.Role, v.Created, v.PasswordChanged)
			}
		})
	})
	var role string
	set := a.command("set NAME", "Create an account, or change its role or password", cobra.ExactArgs(1), func(s *session, args []string) error {
		password, err := s.newPassword("password of " + args[0] + " (empty: as it is): ")
		if err != nil {
			return err
		}
		return s.setAccount(args[0], &access.AccountChange{Role: accounts.Role(role), Password: password})
	})
	set.Flags().StringVar(&role, "role", "", "admin or viewer (default for a new account: viewer)")
	set.Long = "Create or change an account. The command asks for the password, or reads it from standard input if that is not a terminal. A change ends the account's sessions."
	remove := a.command("remove NAME", "Remove an account and end its sessions", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.remove(remote.Path("accounts", args[0]), "account %s is removed", args[0])
	})
	return group("account", "Manage the accounts of the portal", list, set, remove)
}

// resetAdminCommand is the way back in for who lost the password: it takes access
// to the machine [OPS-2].
func (a *connection) resetAdminCommand() *cobra.Command {
	cmd := a.command("reset-admin", "Set a new password for the account \"admin\"", cobra.NoArgs, func(s *session, _ []string) error {
		password, err := s.newPassword("new password of admin: ")
		if err != nil {
			return err
		}
		if password == "" {
			return remote.Usage("no password was given; nothing is changed")
		}
		return s.setAccount(access.AdminAccount, &access.AccountChange{Role: access.RoleAdmin, Password: password})
	})
	cmd.Long = "Set a new password for a lost one. Run this on the server's machine, as the user that runs the server. The command asks for the password, or reads it from standard input if that is not a terminal. It creates the account if it does not exist, and ends its sessions."
	return cmd
}

func (s *session) setAccount(name string, in *access.AccountChange) error {
	return showAnswer(s, http.MethodPut, remote.Path("accounts", name), in, func(t *table, v *accounts.Account) {
		t.line("account %s, role %s; its former sessions are over", v.Name, v.Role)
	})
}
