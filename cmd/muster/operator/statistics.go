package operator

import (
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"muster/admin"
	"muster/internal/remote"
)

// formats is what the API writes tables in, beside JSON.
const formats = "csv for programs, spreadsheet for Excel and LibreOffice"

// wantsFile reports whether the answer is to be printed as it comes.
func (s *session) wantsFile() bool {
	format, _ := s.cmd.Flags().GetString("format")
	return format != "" && format != "json"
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
		return showAnswer(s, http.MethodGet, path, nil, showStatistics)
	})
	f := cmd.Flags()
	f.String("measure", "uses", "uses (scans or pages), devices, new-devices, concurrency, authorizations or denials")
	f.String("grain", "day", "day, hour or slot (three minutes)")
	f.String("project", "", "only this project, by its id")
	f.String("item", "", "only this item, LicenseId/ItemId")
	f.String("days", "", "number of days up to today, or all (default 30)")
	f.String("from", "", "first day, such as 2026-11-01")
	f.String("to", "", "last day")
	f.String("zone", "", "show days of this time zone, such as Europe/Berlin (default: see \"muster clock zone\")")
	f.Bool("accumulated", false, "show cumulative values from the first day on")
	f.String("format", "", formats)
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
	total := []any{"total"}
	for _, line := range v.Series {
		head, total = append(head, line.Name), append(total, line.Total)
	}
	t.row(head...)
	for i, at := range v.Times {
		moment := time.Unix(at, 0).In(zone)
		cells := []any{moment.Format("2006-01-02 15:04")}
		if v.Grain == "day" {
			cells[0] = moment.Format(time.DateOnly)
		}
		for _, line := range v.Series {
			cells = append(cells, line.Values[i])
		}
		t.row(cells...)
	}
	t.row(total...)
}
