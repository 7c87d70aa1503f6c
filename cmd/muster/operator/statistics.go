package operator

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/cli"
	"muster/internal/remote"
)

// formats is what the API writes tables in, beside JSON.
const formats = "csv for programs, spreadsheet for Excel and LibreOffice"

// wantsFile reports whether the answer is to be printed as it comes.
func (s *session) wantsFile() bool {
	format := formatOf(s.cmd)
	return format != "" && format != "json"
}

// formatOf is the flag --format, or "" if the command has none.
func formatOf(cmd *cobra.Command) string {
	format, _ := cmd.Flags().GetString("format")
	return format
}

// statisticsCommand prints a measure over time [STAT-1], as CSV if wanted [STAT-2].
func (a *connection) statisticsCommand() *cobra.Command {
	names := []string{"measure", "grain", "project", "item", "days", "from", "to", "zone", "accumulated", "format"}
	cmd := a.command("statistics", "Show usage over time", cobra.NoArgs, func(s *session, _ []string) error {
		if err := readDays(s.cmd, "from", "to"); err != nil {
			return err
		}
		if err := s.defaultZone(); err != nil {
			return err
		}
		path := remote.Path("statistics") + remote.Query(s.cmd.Flags(), names...)
		if s.wantsFile() {
			return s.printed(path)
		}
		return showAnswer(s, http.MethodGet, path, nil, func(t *table, v *admin.Statistics) {
			s.lines(statisticsNotes(v))
			showStatistics(t, v)
		})
	})
	f := cmd.Flags()
	f.String("measure", "uses", "uses (scans or pages), devices, new-devices, concurrency, tokens, authorizations or denials")
	f.String("grain", "day", "day, hour or slot (three minutes)")
	f.String("project", "", "only this project, by its id or name")
	f.String("item", "", "only this item, LicenseId/ItemId")
	f.String("days", "", "number of days up to today, or all (default 30)")
	f.String("from", "", "first day, such as 2026-11-01")
	f.String("to", "", "last day")
	f.String("zone", "", "show days of this time zone, such as Europe/Berlin (default: see \"muster clock zone\")")
	f.Bool("accumulated", false, "show cumulative values from the first day on")
	f.String("format", "", formats+", spreadsheet-raw for those with the column names and times of csv")
	return cmd
}

// defaultZone asks for days of the zone that is set, where a measure has them.
func (s *session) defaultZone() error {
	f := s.cmd.Flags()
	if measure, _ := f.GetString("measure"); f.Changed("zone") || measure == "devices" || measure == "new-devices" {
		return nil
	}
	var set admin.Zone
	if err := s.call(http.MethodGet, remote.Path("server", "zone"), nil, &set); err != nil {
		return err
	}
	return f.Set("zone", set.Zone)
}

func showStatistics(t *table, v *admin.Statistics) {
	zone, err := time.LoadLocation(v.Zone)
	if err != nil {
		zone = time.UTC
	}
	head := []any{"TIME, " + zone.String()}
	for _, line := range v.Series {
		head = append(head, line.Name)
	}
	t.row(head...)
	for i, at := range v.Times {
		moment := time.Unix(at, 0).In(zone)
		cells := []any{moment.Format("2006-01-02 15:04")}
		if v.Grain == "day" {
			cells[0] = moment.Format(time.DateOnly)
		}
		for _, line := range v.Series {
			cells = append(cells, ifKnown(v.Known(i), line.Values[i]))
		}
		t.row(cells...)
	}
	t.row(summaryRow(v)...)
}

// summaryRow has the sum of each line, or its peak where a sum would count the same devices again.
func summaryRow(v *admin.Statistics) []any {
	name := "total"
	if v.Measure == "devices" || v.IsPeak() {
		name = "peak"
	}
	row := []any{name}
	for _, line := range v.Series {
		n := line.Total
		if v.Measure == "devices" {
			n = peakOf(line.Values, v.Accumulated)
		}
		row = append(row, ifKnown(v.NotKnown == nil, n))
	}
	return row
}

func peakOf(values []uint64, accumulated bool) (peak uint64) {
	for i, n := range values {
		if accumulated && i > 0 {
			n -= values[i-1]
		}
		peak = max(peak, n)
	}
	return peak
}

// statisticsNotes say what the numbers cover.
func statisticsNotes(v *admin.Statistics) []string {
	switch {
	case v.Measure == "devices":
		return []string{"a device counts on each day for which it reported use; for seats in use, see --measure concurrency"}
	case v.HasUnlistedModules():
		return []string{`only the modules that a license lists are counted separately; all other use is under "(none)"`}
	}
	return nil
}

func ifKnown(known bool, value any) any {
	if known {
		return value
	}
	return admin.NotKnown
}

// noteLostRecords warns if an answer has the field knownFrom.
func (s *session) noteLostRecords(knownFrom string) {
	if knownFrom != "" {
		s.notices([]string{admin.RecordsNote(knownFrom)})
	}
}

// noteMore warns if the flag --limit has left rows out.
func (s *session) noteMore(rows int) {
	if rows > 0 {
		s.notices([]string{fmt.Sprintf("the list has %d more; raise --limit to see them", rows)})
	}
}

// recordsCommand prints the latest reports, check-ins or refusals [STAT-4].
func (a *connection) recordsCommand() *cobra.Command {
	cmd := a.command("records PROJECT reports|authorizations|denials", "Show the latest reports, check-ins or refusals of a day", cobra.ExactArgs(2), func(s *session, args []string) error {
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
	f.String("day", "", "day of the records, such as 2026-11-24 (default: today, UTC)")
	f.String("item", "", "only this item, LicenseId/ItemId")
	f.Uint64("limit", 100, "maximum number of records; the server keeps about 1,000 a day")
	f.String("format", "", formats)
	return cmd
}

func (s *session) records(path string) error {
	return showAnswer(s, http.MethodGet, path, nil, func(t *table, list *admin.RecordList) {
		s.noteLostRecords(list.KnownFrom)
		s.noteMore(list.More)
		t.optional("MODULE", "PROJECT", "WHAT", "ITEM", "COUNT")
		t.row("TIME", "WHAT", "PROJECT", "DEVICE", "ITEM", "COUNT", "MODULE", "CODE")
		for _, r := range list.Records {
			code := ""
			if r.Code != 0 {
				code = strconv.Itoa(r.Code) + " " + r.Reason()
			}
			t.row(r.Time, r.Kind, r.Project, r.Device, r.Item, r.Count, r.Module, code)
		}
	})
}

// statementCommands make usage statements for the vendor [LEDG-2].
func (a *connection) statementCommands() *cobra.Command {
	export := a.command("export FILE", "Write a usage statement for the vendor, signed by the server", cobra.ExactArgs(1), func(s *session, args []string) error {
		return s.exportStatement(args[0])
	})
	export.Flags().String("vendor", "", "name of the vendor, if the server has licenses of several vendors")
	list := a.command("list", "List the usage statements that were made", cobra.NoArgs, func(s *session, _ []string) error {
		var list admin.StatementList
		if err := s.call(http.MethodGet, remote.Path("statements"), nil, &list); err != nil {
			return err
		}
		for _, r := range list.Rewinds {
			s.notices([]string{r.Text})
		}
		return s.show(func(t *table) {
			t.row("MADE", "MINUTES")
			for _, made := range list.Statements {
				t.row(made.Made, made.Minutes)
			}
		})
	})
	preview := a.command("preview", "Preview a usage statement", cobra.NoArgs, func(s *session, _ []string) error {
		if err := s.call(http.MethodPost, remote.Path("statement-preview")+remote.Query(s.cmd.Flags(), "vendor"), nil, nil); err != nil {
			return err
		}
		_, err := s.out.Write(s.Raw)
		return err
	})
	preview.Flags().AddFlag(export.Flag("vendor"))
	return cli.Parent("statement", "Make usage statements for the vendor", cli.NamesNew(export), preview, list)
}

// exportStatement writes a statement to a new file. The file is opened first: each statement
// that is made is recorded in the ledger.
func (s *session) exportStatement(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return remote.Usage("%s is there already: name a new file", path)
	}
	if err != nil {
		return err
	}
	if err = s.call(http.MethodPost, remote.Path("statements")+remote.Query(s.cmd.Flags(), "vendor"), nil, nil); err == nil {
		_, err = f.Write(s.Raw)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return cli.Print(s.cmd, cli.Fields{"file": path}, "%s: send it to the vendor. It names no device and no person.", path)
}
