package operator

import (
	"fmt"
	"net/http"

	"muster/admin/access"
	"muster/internal/accounts"

	"github.com/spf13/cobra"

	"muster/internal/remote"
)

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
		return s.remove(remote.Path("tokens", args[0]), "token %s is revoked", args[0])
	})
	return group("token", "Manage tokens for the admin API", list, a.createTokenCommand(), revoke)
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
