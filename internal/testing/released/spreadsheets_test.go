package released

import (
	"os"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
)

// Two releases wrote different statistics for spreadsheets. Today's programs write both, to the byte. [STAT-2]
func TestSpreadsheets(t *testing.T) {
	proof.Long(t)
	formats := map[license.Release]string{license.Release3: "spreadsheet-raw", license.Release4: "spreadsheet"}
	for release, format := range formats {
		p, old := programsOf(t, release)
		if !old {
			return // programsOf has said why
		}
		testclock.AvoidMidnight()
		s := scanServer(t, p)
		p.must(t, s.Dir, "released-app", "leave", "spool", s.Key, s.VendorKey())
		day := time.Now().UTC().Format(time.DateOnly)
		want := s.statisticsOfDay(t, day, "spreadsheet")
		if err := s.Stop(time.Minute); err != nil {
			t.Fatal(err)
		}
		s.programs = todays(t)
		if err := s.Restart(bench.ServerOptions{Binary: s.path("muster"), CPU: -1, Stderr: os.Stderr}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		if got := s.statisticsOfDay(t, day, format); got != want {
			t.Errorf("--format %s gives\n%q\nwant the spreadsheets of %s:\n%q", format, got, release, want)
		}
	}
}

// statisticsOfDay joins the files of several measures.
func (s *server) statisticsOfDay(t *testing.T, day, format string) (files string) {
	t.Helper()
	for measure := range strings.FieldsSeq("uses devices authorizations") {
		files += s.must(t, s.Dir, "muster", "statistics", "--measure", measure, "--from", day, "--to", day,
			"--item", "100001/scan", "--format", format, "--data", s.DataDir())
	}
	return files
}
