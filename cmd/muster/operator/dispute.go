package operator

import (
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
)

// disputeCommand settles what devices reported above an item's ceiling [SCAN-3].
func (a *connection) disputeCommand(name, short string, accept bool) *cobra.Command {
	return a.command(name+" LICENSE/ITEM", short, cobra.ExactArgs(1), func(s *session, args []string) error {
		path, err := itemPath(args[0], "disputed")
		if err != nil {
			return err
		}
		return showAnswer(s, http.MethodPost, path, &admin.Decision{Accept: accept}, func(t *table, d *admin.Disputes) {
			t.row("disputed", d.Disputed)
			t.row("accepted", d.Accepted)
			t.row("rejected", d.Rejected)
		})
	})
}
