package operator

import (
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

// recordsCommand prints the latest reports, authorizations or denials [STAT-4].
func (a *connection) recordsCommand() *cobra.Command {
	cmd := a.command("records PROJECT reports|authorizations|denials", "Show the latest reports, authorizations or denials of a day", cobra.ExactArgs(2), func(s *session, args []string) error {
		if err := readDays(s.cmd, "day"); err != nil {
			return err
		}
		path := remote.Path("projects", args[0], "records", args[1]) + remote.Query(s.cmd.Flags(), "day", "item", "limit", "format")
		if s.wantsFile() {
			return s.printed(path)
		}
		return s.records(path)
	})
	f := cmd.Flags()
	f.String("day", "", "such as 2026-11-24 (default: today, UTC)")
	f.String("item", "", "only this item, LicenseId/ItemId")
	f.Uint64("limit", 100, "maximum number of records; the server keeps about 1,000 a day")
	f.String("format", "", formats)
	return cmd
}

func (s *session) records(path string) error {
	return showAnswer(s, http.MethodGet, path, nil, func(t *table, list *admin.RecordList) {
		t.row("TIME", "WHAT", "PROJECT", "DEVICE", "ITEM", "COUNT", "MODULE", "CODE")
		for _, r := range list.Records {
			code := ""
			if r.Code != 0 {
				code = strconv.Itoa(r.Code) + " " + r.Text
			}
			t.row(r.Time, r.Kind, r.Project, r.Device, r.Item, r.Count, r.Module, code)
		}
	})
}
