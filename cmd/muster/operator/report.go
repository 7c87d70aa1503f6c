package operator

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/itemwords"
	"muster/internal/remote"
	"muster/internal/words"
)

// reportCommand prints what was used in a period, and what follows from it [PLAN-4].
func (a *connection) reportCommand() *cobra.Command {
	var byProject bool
	const short = "Report the usage of a month, quarter or year, with recommendations"
	cmd := a.command("report", short, cobra.NoArgs, func(s *session, _ []string) error {
		path := remote.Path("report") + remote.Query(s.cmd.Flags(), "period", "format")
		if formatOf(s.cmd) != "" {
			if byProject {
				path = withParameter(path, "rows=projects")
			}
			return s.printed(path)
		}
		if byProject {
			path = withParameter(path, "byProject=true")
		}
		return showAnswer(s, http.MethodGet, path, nil, showReport)
	})
	f := cmd.Flags()
	f.String("period", "", "2026-11, 2026-Q4, 2026, or term: since the start of each license (default: the last whole month)")
	f.String("format", "", formats)
	f.BoolVar(&byProject, "by-project", false, "add the use of each project; a file has one row per item and project")
	cmd.AddCommand(cli.NamesNew(a.companyCommand()))
	return cmd
}

func withParameter(path, parameter string) string {
	if strings.Contains(path, "?") {
		return path + "&" + parameter
	}
	return path + "?" + parameter
}

func (a *connection) companyCommand() *cobra.Command {
	const short = "Show or set the company name on reports"
	cmd := a.command("company [NAME | --remove]", short, cobra.MaximumNArgs(1), func(s *session, args []string) error {
		method, in := http.MethodGet, any(nil)
		switch {
		case removes(s.cmd) && len(args) == 1:
			return remote.Usage("give either the name or --remove")
		case removes(s.cmd) || len(args) == 1:
			method, in = http.MethodPut, admin.Company{Name: strings.Join(args, "")}
		}
		return showAnswer(s, method, remote.Path("server", "company"), in, func(t *table, c *admin.Company) {
			t.row("company", c.Name)
		})
	})
	cmd.Flags().Bool("remove", false, "remove the name")
	return cmd
}

func showReport(t *table, r *admin.Report) {
	t.row("period", r.Period)
	if r.Company != "" {
		t.row("company", r.Company)
	}
	t.line("")
	t.optional("CHARGE WAY", "BEFORE", "LAST DAY")
	t.row("ITEM", "CHARGE WAY", "QUOTA", "USED", "BEFORE", "REFUSED", "LAST DAY", "ADVICE")
	for _, i := range r.Items {
		before := any("-")
		if i.Before != nil {
			before = *i.Before
		}
		t.row(i.Item, i.ChargeWay, i.Quota, ifKnown(i.Known("used"), i.Used), ifKnown(i.Known("before"), before),
			i.RefusedText(), i.LastDay, i.Advice)
	}
	for _, i := range r.Items {
		showReportNotes(t, &i)
	}
	for _, due := range r.Renewals {
		t.line("renewal due: %s, %s, last day %s", due.Title, due.Sold, itemwords.LastDay(due.Expiry.Unix()))
	}
	if r.LateUntil != "" {
		t.line("%s", r.LateText())
	}
}

// showReportNotes prints what has no column.
func showReportNotes(t *table, i *admin.ItemReport) {
	t.line("%s: %s: %s", i.Item, cmp.Or(i.Description, i.Product), i.UsedText)
	if i.Needed > 0 {
		t.line("%s: %s", i.Item, i.NeededText())
	}
	if len(i.Tokens) > 0 {
		t.line("%s: %s", i.Item, i.TokensText())
	}
	if i.Revised {
		t.line("%s: the license was revised after the period began; the quota is the current one", i.Item)
	}
	for _, p := range i.Projects {
		held := ""
		if p.HeldSeconds > 0 {
			held = fmt.Sprintf("; seats held for %s, %s of the seat time", words.Hours(p.HeldSeconds), p.ShareText())
		}
		t.line("%s: project %s: %s%s", i.Item, p.Name, p.UsedText, held)
	}
	if i.NotReported > 0 {
		t.line("%s: %d of the uses were set aside and not reported", i.Item, i.NotReported)
	}
	if i.Rejected > 0 {
		t.line("%s: %d more were reported and rejected", i.Item, i.Rejected)
	}
	if i.Suggested > 0 {
		t.line("%s: suggested quota %d%s", i.Item, i.Suggested, i.SuggestedKind.Suffix())
	}
	if !i.Known("suggested") {
		t.line("%s: the suggested quota is %s", i.Item, admin.NotKnown)
	}
	if i.Every != "" && i.Known("mostInPeriod") {
		t.line("%s: the quota is for a %s; up to %d were used in one", i.Item, i.Every, i.MostInPeriod)
	}
	if i.Queue != nil {
		t.line("%s: %s", i.Item, i.Queue)
	}
}
