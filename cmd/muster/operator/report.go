package operator

import (
	"net/http"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

// reportCommand prints what was used in a period, and what follows from it [PLAN-4].
func (a *connection) reportCommand() *cobra.Command {
	cmd := a.command("report", "Report what was used in a month, quarter or year, and what follows from it", cobra.NoArgs, func(s *session, _ []string) error {
		path := remote.Path("report") + remote.Query(s.cmd.Flags(), "period", "format")
		if format, _ := s.cmd.Flags().GetString("format"); format != "" {
			return s.printed(path)
		}
		return showAnswer(s, http.MethodGet, path, nil, func(t *table, r *admin.Report) {
			t.row("period", r.Period)
			t.line("")
			t.row("ITEM", "CHARGE WAY", "QUOTA", "USED", "BEFORE", "REFUSED", "LAST DAY", "ADVICE")
			for _, i := range r.Items {
				before := any("-")
				if i.Before != nil {
					before = *i.Before
				}
				t.row(i.Item, i.ChargeWay, i.Quota, i.Used, before, i.RefusedText(), i.LastDay, i.Advice)
			}
		})
	})
	cmd.Flags().String("period", "", "2026-11, 2026-Q4, 2026, or term: since the start of each license (default: the last whole month)")
	cmd.Flags().String("format", "", formats)
	return cmd
}
