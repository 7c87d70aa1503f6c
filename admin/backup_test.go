package admin

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster/admin/backups"
)

func TestScheduledBackups(t *testing.T) { // [OPS-5]
	b := newBed(t)
	after := func(d time.Duration) (list BackupList) {
		t.Helper()
		b.Time = b.Time.Add(d)
		b.admin.backups.backUpIfDue(t.Context())
		b.call(localToken, "GET", "/api/v1/backups", noBody, ok, &list)
		return list
	}
	if list := after(0); len(list.Files) != 0 || list.Every != backups.Off || !list.Next.IsZero() {
		t.Errorf("without a schedule: %+v", list)
	}
	for _, wrong := range []string{`{"every": "hourly"}`, `{"every": "daily", "keep": -1}`} {
		b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody("%s", wrong), 422, nil)
	}
	b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody(`{"every": "daily", "keep": 2}`), ok, nil)
	for i, step := range []struct {
		wait  time.Duration
		files int
	}{{0, 1}, {15 * time.Hour, 1}, {time.Hour, 2}, {24 * time.Hour, 2}} {
		if list := after(step.wait); len(list.Files) != step.files || !list.Last.Equal(list.Files[0].Time) {
			t.Errorf("step %d: %+v", i, list)
		}
	}
	if e := b.auditPage("?limit=1").Entries[0]; e.Who != "schedule" || e.What != "server.backup" {
		t.Errorf("the audit has %+v", e)
	}

	b.admin.Backups.Room = func() error { return errors.New("the disk is full") }
	if list := after(24 * time.Hour); len(list.Files) != 2 || !strings.Contains(list.Failure.Error, "the disk is full") {
		t.Errorf("on a full disk: %+v", list)
	}
	b.log.Reset()
	b.admin.Backups.Room = nil
	b.admin.backups.failure.Store(nil) // as after a restart
	if after(time.Minute).Failure == nil {
		t.Error("the failure is forgotten, or the backup was tried again at once")
	}
	if list := after(backupRetry); list.Failure != nil || !list.Last.Equal(b.Time) {
		t.Errorf("an hour later: %+v", list)
	}

	b.admin.Backups.Room = func() error {
		if files, _ := b.admin.Backups.List(); len(files) > 1 {
			return errors.New("the disk is full")
		}
		return nil
	}
	b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody(`{"every": "daily", "keep": 1}`), ok, nil)
	if list := after(24 * time.Hour); list.Failure != nil || !list.Last.Equal(b.Time) {
		t.Errorf("keeping fewer makes no room: %+v", list)
	}
}
