package operator

import (
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license"
)

// rejectUseCommand rejects what a device reported, after it was counted.
func (a *connection) rejectUseCommand() *cobra.Command {
	var from, to string
	in := admin.UseToReject{}
	cmd := a.command("reject-use UUID --from TIME", "Reject what a device reported: it draws no quota any more", cobra.ExactArgs(1), func(s *session, args []string) error {
		uuid, err := license.PastedUUID(args[0])
		if err != nil {
			return remote.Usage("client UUID %w", err)
		}
		for _, t := range []struct {
			flag, text string
			end        bool
			into       *time.Time
		}{{"from", from, false, &in.From}, {"to", to, true, &in.To}} {
			if t.text == "" {
				continue
			}
			unix, err := license.ParseTime(t.text, t.end)
			if day, bad := input.Day(t.text); err != nil && bad == nil {
				unix, err = license.ParseTime(day, t.end)
			}
			if err != nil {
				return remote.Usage("--%s: %w", t.flag, err)
			}
			*t.into = time.Unix(unix, 0).UTC()
		}
		return showAnswer(s, http.MethodPost, remote.Path("devices", uuid.String(), "reject-use"), &in, func(t *table, rejected *admin.RejectedUse) {
			t.row("ITEM", "PROJECT", "REJECTED")
			for _, i := range rejected.Items {
				t.row(i.Item, i.Project, i.Uses)
			}
		})
	})
	f := cmd.Flags()
	f.StringVar(&from, "from", "", "first day or moment at which the reports came, UTC, such as 2026-12-21 or 2026-12-21T08:00:00Z")
	f.StringVar(&to, "to", "", "last day, or the moment until which they came (default: now)")
	f.StringVar(&in.Item, "item", "", "only of this item, LICENSE/ITEM")
	f.StringVar(&in.Reason, "reason", "", "why; the audit has it")
	return cmd
}
