package backups

import (
	"context"
	"fmt"
	"time"

	"muster/internal/problems"
)

// Page is the path of the page Backup in both portals.
const Page = "settings/backup"

// CheckOverdue turns a scheduled backup that is overdue into a failure. It runs beside the schedule and never touches
// the folder, because a disk that does not answer blocks each call, without an error.
func (k *Keeper) CheckOverdue(ctx context.Context) {
	due, now := k.isDue(ctx), k.now() // on each node, for its metrics
	switch {
	case !due || !k.Server.Leads():
		k.due = time.Time{}
	case k.due.IsZero() || k.due.After(now):
		k.due = now
	case now.Sub(k.due) > TimeMax:
		k.noteFailure(ctx, fmt.Errorf("the backup is overdue: it has not been written within an hour. "+
			"Check whether the disk of %s answers", k.Folder.Path))
	}
}

// Health is how the backups stand, for metrics.
type Health struct {
	Last     int64         // unix seconds; 0: none is known
	Interval time.Duration // of the schedule; 0: it is off
	Failed   bool
}

// Health is nil until the state has been read.
func (k *Keeper) Health() *Health {
	s := k.known.Load()
	if s == nil {
		return nil
	}
	return &Health{Last: max(k.lastGood(&s.Status).Unix(), 0), Interval: s.Interval(), Failed: s.Failure != nil}
}

// Failures has the lasting problems that the state shows.
func (k *Keeper) Failures() (list []problems.Lasting) {
	s := k.known.Load()
	if s == nil {
		return nil
	}
	if s.Restored {
		list = append(list, k.restoredProblem())
	}
	if s.Failure != nil {
		list = append(list, problems.Lasting{
			Kind: problems.Backup, Urgent: true, Page: Page, Text: "the scheduled backup failed", Advice: s.Failure.Error,
		})
	}
	if s.Crowded {
		list = append(list, k.crowdedProblem(s))
	}
	return list
}

func (k *Keeper) crowdedProblem(s *State) problems.Lasting {
	return problems.Lasting{
		Kind: problems.DataDirectory, Subject: "backup-room", Page: Page,
		Text: fmt.Sprintf("the disk has no room for %d backups, so the oldest were removed", s.Keep),
		Advice: fmt.Sprintf(`free space, or name a folder on another disk in the setting backup-dir, and run `+
			`"%s backups now". Or keep fewer, with "%[1]s backups schedule %s --keep N"`, k.Folder.program(), s.Every),
	}
}

var tidyingFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "expired-backups", Page: Page, Text: "an expired backup can't be removed",
	Advice: "remove that file manually",
}

// PruningFails is the problem of old backups that stay.
func (k *Keeper) PruningFails() problems.Lasting {
	return problems.Lasting{
		Kind: problems.DataDirectory, Subject: "backups", Page: Page, Text: "old backups can't be removed",
		Advice: `remove them manually, and run "` + k.Folder.program() + ` backups now"`,
	}
}
