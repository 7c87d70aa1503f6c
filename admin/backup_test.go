package admin

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/admin/alerts"
	"muster/internal/backups"
	"muster/internal/diskspace"
)

func TestScheduledBackups(t *testing.T) { // [OPS-5]
	b := newBed(t)
	after := func(d time.Duration) (list backups.List) {
		t.Helper()
		b.Time = b.Time.Add(d)
		b.admin.backups.keeper.BackUpIfDue(t.Context())
		b.call(localToken, "GET", "/api/v1/backups", noBody, ok, &list)
		return list
	}
	b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody(`{"every": "off"}`), ok, nil)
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
		t.Errorf("the audit log has %+v", e)
	}

	b.admin.Backups.Measure = fullDisk
	if list := after(24 * time.Hour); len(list.Files) != 2 || !strings.Contains(list.Failure.Error, "free space") {
		t.Errorf("on a full disk: %+v", list)
	}
	b.log.Reset()
	b.admin.Backups.Measure = nil
	*b.admin.backups.keeper = backups.Keeper{Config: b.admin.backups.keeper.Config} // as after a restart
	if after(time.Minute).Failure == nil {
		t.Error("the failure is forgotten, or the backup was tried again at once")
	}
	if list := after(backups.Retry); list.Failure != nil || !list.Last.Equal(b.Time) {
		t.Errorf("an hour later: %+v", list)
	}
}

func fullDisk(string) (diskspace.Space, error) { return diskspace.Space{Total: 1 << 30}, nil }

func (b *bed) scheduleBackups() {
	b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody(`{"every": "daily", "keep": 2}`), ok, nil)
}

// backUpAfter lets time pass, and the schedule look.
func (b *bed) backUpAfter(d time.Duration) (list backups.List) {
	b.t.Helper()
	b.Time = b.Time.Add(d)
	b.admin.backups.keeper.BackUpIfDue(b.t.Context())
	b.call(localToken, "GET", "/api/v1/backups", noBody, ok, &list)
	b.log.Reset()
	return list
}

// wantBackupAlarm checks that the server's status, the alerts and the metrics agree. words are "" for no alarm.
func (b *bed) wantBackupAlarm(words string) {
	b.t.Helper()
	var server Server
	var check AlertCheck
	b.call(localToken, "GET", "/api/v1/server", noBody, ok, &server)
	b.call(localToken, "POST", "/api/v1/alerts/check", noBody, ok, &check)
	metrics, _ := io.ReadAll(b.send(request(localToken, "GET", "/metrics", noBody)).Body)
	b.log.Reset()
	failure, alerted := server.Backup.Failure, len(check.Alerts) == 1 && check.Alerts[0].Rule == alerts.Backup
	measured, want := strings.Contains(string(metrics), "\nmuster_backup_failed 1"), words != ""
	shown := failure != nil && strings.Contains(failure.Error, words)
	if shown != want || alerted != want || measured != want {
		b.t.Errorf("failure %+v, alerts %+v, metric %v; want %q", failure, check.Alerts, measured, words)
	}
}

// The folder is nas/muster, and nas is a mounted disk.
func TestBackupsAreWhereTheyWere(t *testing.T) { // [OPS-5]
	const replaced = "Mount its disk"
	unmount := func(f *backups.Folder) error { return os.Rename(filepath.Dir(f.Path), filepath.Dir(f.Path)+".away") }
	empty := func(f *backups.Folder) error { return errors.Join(unmount(f), os.MkdirAll(f.Path, 0o700)) }
	older := func(f *backups.Folder) error {
		return os.WriteFile(filepath.Join(f.Path, "muster-AB12-2020-01-01-000000Z.tar.zst"), nil, 0o600)
	}
	moveAway := func(f *backups.Folder) error {
		list, err := f.List()
		return errors.Join(err, os.Remove(filepath.Join(f.Path, list[0].Name)))
	}
	for name, c := range map[string]struct {
		change func(*backups.Folder) error
		alarm  string
	}{
		"nothing happened":        {func(*backups.Folder) error { return nil }, ""},
		"a script took the files": {moveAway, ""},
		"another setting":         {func(f *backups.Folder) error { f.Path += "2"; return nil }, ""},
		"mounted again": {func(f *backups.Folder) error {
			return errors.Join(unmount(f), os.Rename(filepath.Dir(f.Path)+".away", filepath.Dir(f.Path)))
		}, ""},
		"not mounted":              {unmount, replaced},
		"an empty mount point":     {empty, replaced},
		"deleted":                  {func(f *backups.Folder) error { return os.RemoveAll(f.Path) }, replaced},
		"older backups underneath": {func(f *backups.Folder) error { return errors.Join(empty(f), older(f)) }, replaced},
		"another marked folder": {func(f *backups.Folder) error {
			return errors.Join(empty(f), os.Mkdir(filepath.Join(f.Path, ".muster-OTHER"), 0o700))
		}, replaced},
		"a file in its place": {func(f *backups.Folder) error {
			return errors.Join(os.RemoveAll(f.Path), os.WriteFile(f.Path, nil, 0o600))
		}, "no backup was written"},
		"a full disk": {func(f *backups.Folder) error {
			f.Measure = fullDisk
			return nil
		}, "free space"},
	} {
		t.Run(name, func(t *testing.T) {
			b, dir := newBed(t), t.TempDir()
			folder := b.admin.Backups
			folder.Path, folder.Memo = filepath.Join(dir, "nas", "muster"), filepath.Join(dir, "memo")
			b.scheduleBackups()
			b.backUpAfter(0)
			if err := c.change(folder); err != nil {
				t.Fatal(err)
			}
			restarted := b.config()
			restarted.Backups = new(*folder)
			b.admin = New(restarted)
			b.handler = b.admin.Handler()
			list := b.backUpAfter(24 * time.Hour)
			b.wantBackupAlarm(c.alarm)
			if list.Replaced != (c.alarm == replaced) {
				t.Errorf("replaced: %v", list.Replaced)
			}
			if list.Replaced {
				b.refused(localToken, "POST", "/api/v1/backups", noBody, 409, "conflict")
				b.call(localToken, "POST", "/api/v1/backups?newFolder=true", noBody, 201, nil)
				b.backUpAfter(time.Minute)
				b.wantBackupAlarm("")
			}
		})
	}
}

func TestBackupIsOverdue(t *testing.T) {
	b := newBed(t)
	b.scheduleBackups()
	b.admin.backups.keeper.CheckOverdue(t.Context())
	b.wantBackupAlarm("")
	b.Time = b.Time.Add(backups.TimeMax + time.Minute) // the schedule hangs
	b.admin.backups.keeper.CheckOverdue(t.Context())
	b.wantBackupAlarm("overdue")
	b.backUpAfter(backups.Retry)
	b.wantBackupAlarm("")
}

func TestBackupsUnderAWrongClock(t *testing.T) {
	const day, wrong = 24 * time.Hour, 3650 * 24 * time.Hour
	b := newBed(t)
	b.scheduleBackups()
	good := []backups.File{b.backUpAfter(0).Files[0], b.backUpAfter(day).Files[0]}
	b.Time, b.Ahead = b.Time.Add(wrong), -wrong // the machine's clock was corrected after the start
	for range 3 {
		b.backUpAfter(day)
	}
	if files := b.backUpAfter(0).Files; len(files) != 4 || files[2] != good[1] || files[3] != good[0] {
		t.Errorf("under the wrong time: %v", files)
	}
	b.AcceptClock()
	if m := b.admin.backups.keeper.Health(); m.Last != 0 {
		t.Errorf("a backup of the future counts as the last one: %+v", m)
	}
	if list := b.backUpAfter(0); !list.Last.Equal(b.Time) || len(list.Files) != 4 || list.Files[3] != good[1] {
		t.Errorf("after the correction: %+v", list)
	}
}

// interruptedRead runs a function in the middle of each reading of the state.
type interruptedRead struct {
	backups.Server
	by func()
}

func (s *interruptedRead) State(ctx context.Context) (backups.State, error) {
	if by := s.by; by != nil {
		s.by = nil
		by()
		s.by = by
	}
	return s.Server.State(ctx)
}

func TestBackupOnRequestWhileTheScheduleIsChecked(t *testing.T) { // [OPS-5]
	b := newBed(t)
	b.call(localToken, "PUT", "/api/v1/backup-schedule", jsonBody(`{"every": "off"}`), ok, nil)
	keeper := b.admin.backups.keeper
	keeper.Server = &interruptedRead{keeper.Server, func() { b.call(localToken, "POST", "/api/v1/backups", noBody, 201, nil) }}
	if list := b.backUpAfter(time.Minute); len(list.Files) != 1 {
		t.Errorf("the folder has %+v", list.Files)
	}
}
