package operator

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/cli"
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
		if err := cli.CheckSet(s.cmd, args[0], func() (bool, error) { return s.hasAccount(args[0]) }); err != nil {
			return err
		}
		password, err := s.newPassword("password of " + args[0] + " (empty: as it is): ")
		if err != nil {
			return err
		}
		return s.setAccount(args[0], &access.AccountChange{Role: accounts.Role(role), Password: password})
	})
	set.Flags().StringVar(&role, "role", "", "admin or viewer (default for a new account: viewer)")
	set.Long = "Create or change an account. The command asks for the password, or reads it from standard " +
		"input if that is not a terminal. A change ends the account's sessions." + passwordResets
	remove := a.command("remove NAME", "Remove an account and end its sessions", cobra.ExactArgs(1), func(s *session, args []string) error {
		question := fmt.Sprintf("Remove the account %s? Its sessions end at once.", args[0])
		return s.remove(question, remote.Path("accounts", args[0]), "account %s is removed", args[0])
	})
	return cli.Parent("account", "Manage the accounts of the portal", list, cli.NamesNew(set), cli.Asks(remove, "first"))
}

// resetAdminCommand is the way back in after a lost password: it needs access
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
	cmd.Long = "Replace a lost password. Run this on the server's machine, for a service with sudo. " +
		"The command asks for the password, or reads it from standard input if that is not a terminal. " +
		"It creates the account if it does not exist, and ends its sessions." + passwordResets
	return cmd
}

const passwordResets = " Setting a password removes the account's authenticator app and passkeys."

func (s *session) setAccount(name string, in *access.AccountChange) error {
	resets := in.Password != "" && s.hasSecondFactor(name)
	err := showAnswer(s, http.MethodPut, remote.Path("accounts", name), in, func(t *table, v *accounts.Account) {
		t.line("account %s, role %s; its former sessions are over", v.Name, v.Role)
	})
	if err == nil && resets {
		fmt.Fprintf(s.notice, "warning: this removed the authenticator app and passkeys of %s; "+
			"add them again in the portal\n", name)
	}
	return err
}

func (s *session) hasAccount(name string) (bool, error) {
	var list accounts.AccountList
	err := s.call(http.MethodGet, remote.Path("accounts"), nil, &list)
	return slices.ContainsFunc(list.Accounts, func(a accounts.Account) bool { return strings.EqualFold(a.Name, name) }), err
}

// hasSecondFactor reports whether an account has an app or a passkey. It only serves a warning, so an error means no.
func (s *session) hasSecondFactor(name string) bool {
	var list accounts.AccountList
	err := s.call(http.MethodGet, remote.Path("accounts"), nil, &list)
	return err == nil && slices.ContainsFunc(list.Accounts, func(a accounts.Account) bool {
		return a.Name == name && (a.App || len(a.Passkeys) > 0)
	})
}

// loginLinkCommand is the way in while passwords are guessed from everywhere, and the server
// makes new browsers wait.
func (a *connection) loginLinkCommand() *cobra.Command {
	cmd := a.command("login-link [ACCOUNT]", "Make a link that logs in to the portal once, without a password", cobra.MaximumNArgs(1), func(s *session, args []string) error {
		account := access.AdminAccount
		if len(args) > 0 {
			account = args[0]
		}
		var v accounts.LoginLink
		if err := s.call(http.MethodPost, remote.Path("accounts", account, "login-link"), nil, &v); err != nil {
			return err
		}
		fmt.Fprintf(s.notice, "open this within %d minutes; from another machine, with the name under which the portal is reached there:\n", accounts.LinkMinutes)
		return s.show(func(t *table) { t.line("%s/%s", s.Base, v.Path) })
	})
	cmd.Long = "Make a link that logs an account in once, without its password (default: admin). Its sessions continue. It also works while passwords are guessed and the server makes new browsers wait."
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
		if err := s.call(http.MethodDelete, remote.Path("sessions", args[0]), nil, nil); err != nil {
			return err
		}
		return s.done("session %s is over", args[0])
	})
	return cli.Parent("session", "Manage sessions of the portal", list, end)
}

func (a *connection) tokenCommands() *cobra.Command {
	list := a.command("list", "List the tokens", cobra.NoArgs, func(s *session, _ []string) error {
		return showAnswer(s, http.MethodGet, remote.Path("tokens"), nil, func(t *table, list *accounts.TokenList) {
			t.row("TOKEN", "NAME", "SCOPE", "CREATED", "EXPIRES", "EXPIRED")
			for _, v := range list.Tokens {
				t.row(v.ID, v.Name, v.Scope, v.Created, v.Expires, v.Expired)
			}
		})
	})
	revoke := a.command("revoke TOKEN", "Revoke a token, named by its number", cobra.ExactArgs(1), func(s *session, args []string) error {
		var list accounts.TokenList
		if !cli.Yes(s.cmd) {
			_ = s.call(http.MethodGet, remote.Path("tokens"), nil, &list) // it only adds the name
		}
		return s.remove(list.RevokeQuestion(args[0]), remote.Path("tokens", args[0]), "token %s is revoked", args[0])
	})
	return cli.Parent("token", "Manage tokens for the admin API", list, a.createTokenCommand(), cli.Asks(revoke, "first"))
}

func (a *connection) createTokenCommand() *cobra.Command {
	var in accounts.NewToken
	var scope string
	cmd := a.command("create", "Create a token and print it once", cobra.NoArgs, func(s *session, _ []string) error {
		if in.Name == "" || scope == "" {
			return remote.Usage("a token needs --name and --scope (read, write or metrics)")
		}
		in.Scope = access.Scope(scope)
		var v accounts.Token
		if err := s.call(http.MethodPost, remote.Path("tokens"), &in, &v); err != nil {
			return err
		}
		until := "does not expire"
		if !v.Expires.IsZero() {
			until = "expires " + cellText(v.Expires)
		}
		fmt.Fprintf(s.notice, "token %d, %q, scope %s, %s; it is shown only now:\n", v.ID, v.Name, v.Scope, until)
		return s.show(func(t *table) { t.line("%s", v.Secret) })
	})
	cmd.Flags().StringVar(&in.Name, "name", "", "name that says what the token is for")
	cmd.Flags().StringVar(&scope, "scope", "", "read, write or metrics")
	cmd.Flags().StringVar(&in.ExpiresIn, "expires", "", "how long the token is valid, such as 90d (default: it does not expire)")
	return cmd
}
