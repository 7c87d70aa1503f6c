package operator

import (
	"net/http"

	"github.com/spf13/cobra"

	"muster/internal/backups"
	"muster/internal/cli"
	"muster/internal/remote"
)

// backupsCommands are about the backups that the server writes into its own folder.
func (a *connection) backupsCommands() *cobra.Command {
	list := a.command("list", "Show the schedule, and the backups in the server's folder",
		cobra.NoArgs, func(s *session, _ []string) error {
			return showAnswer(s, http.MethodGet, remote.Path("backups"), nil, showBackups)
		})
	var newFolder bool
	now := a.command("now", "Write a backup into the server's folder",
		cobra.NoArgs, func(s *session, _ []string) error {
			s.WaitFor(backups.TimeMax)
			path := remote.Path("backups")
			if newFolder {
				path += "?newFolder=true"
			}
			return showAnswer(s, http.MethodPost, path, nil, func(t *table, f *backups.File) {
				t.line("%s: %s", f.Name, sizeOf(f.Bytes))
			})
		})
	now.Flags().BoolVar(&newFolder, "new-folder", false,
		"use the folder from now on, although it is not the one that had the earlier backups")
	var in backups.Schedule
	schedule := a.command("schedule off|daily|weekly", "Set how often the server backs itself up",
		cobra.ExactArgs(1), func(s *session, args []string) error {
			in.Every = args[0]
			return showAnswer(s, http.MethodPut, remote.Path("backup-schedule"), &in, showSchedule)
		})
	schedule.Long = `schedule makes the server back itself up at 04:00 in its time zone, each day or each Sunday.
The default is daily. If no scheduled backup was made yet, this command causes one within a minute.
"muster serve --backup-dir" names the folder.`
	schedule.Flags().IntVar(&in.Keep, "keep", 0,
		"how many backups stay in the folder at most (default: unchanged, at first 7)")
	return cli.Parent("backups", "Let the server back itself up, by schedule or now", list, now, schedule)
}

func showSchedule(t *table, s *backups.Schedule) {
	t.row("schedule", s.Every)
	t.row("keep", s.Keep)
}

func showBackups(t *table, list *backups.List) {
	showSchedule(t, &list.Schedule)
	t.row("last backup", list.Last)
	t.row("next backup", list.Next)
	t.row("folder", list.Folder)
	if f := list.Failure; f != nil {
		t.line("the scheduled backup of %s failed: %s", cellText(f.Time), f.Error)
	}
	t.line("%s", list.Error)
	for _, f := range list.Files {
		t.row(f.Name, sizeOf(f.Bytes))
	}
}
