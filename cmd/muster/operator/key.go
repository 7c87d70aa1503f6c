package operator

import (
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

func (a *connection) keyCommand() *cobra.Command {
	return a.command("key PROJECT", "Print a project's license key", cobra.ExactArgs(1), func(s *session, args []string) error {
		var k admin.LicenseKey
		if err := s.call(http.MethodGet, remote.Path("projects", args[0], "key"), nil, &k); err != nil {
			return err
		}
		s.notices(k.Warnings)
		return s.show(func(t *table) { t.line("%s", k.LicenseKey) })
	})
}
