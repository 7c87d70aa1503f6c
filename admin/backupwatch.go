package admin

import (
	"context"
	"fmt"
	"time"

	"muster/admin/alerts"
	"muster/admin/metrics"
)

// backupWatch turns a scheduled backup that is overdue into a failure. It runs beside the schedule and never touches
// the folder, because a disk that does not answer blocks each call, without an error.
type backupWatch struct {
	*backupAPI
	due time.Time // since when a backup is due on this node; zero if none is
}

func (w *backupWatch) look(ctx context.Context) {
	s, err := w.state(ctx) // on each node, for its metrics
	now := w.localTime(ctx)
	switch {
	case err != nil || w.Leader() != nil || !s.next(now).Equal(now):
		w.due = time.Time{}
	case w.due.IsZero() || w.due.After(now):
		w.due = now
	case now.Sub(w.due) > BackupTimeMax:
		w.noteFailure(ctx, fmt.Errorf("the backup is overdue: it has not been written within an hour. "+
			"Check whether the disk of %s answers", w.Backups.Path))
	}
}

// measures has the failure of the scheduled backup, for alerts.
func (a *backupAPI) measures(ctx context.Context) ([]alerts.Measure, error) {
	s, err := a.state(ctx)
	if err != nil || s.Failure == nil {
		return nil, err
	}
	return []alerts.Measure{{Rule: alerts.Backup, Subject: "server", Value: 1, Note: s.Failure.Error}}, nil
}

// backupMetrics is nil until the state has been read.
func (a *backupAPI) backupMetrics() *metrics.Backups {
	s := a.known.Load()
	if s == nil {
		return nil
	}
	return &metrics.Backups{Last: max(a.lastGood(s).Unix(), 0), Interval: s.Interval(), Failed: s.Failure != nil}
}
