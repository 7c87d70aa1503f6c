package portal

import (
	"fmt"
	"net/http"

	"muster/admin"
	"muster/admin/backups"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) backupRoutes() []route {
	return []route{
		{pattern: "GET /settings/backup", handle: showBackup},
		{pattern: "POST /settings/backup", handle: backUpNow},
		{pattern: "POST /settings/backup/schedule", handle: setBackupSchedule},
	}
}

// backupPage is the schedule of backups, and those in the server's folder [OPS-5].
type backupPage struct{ admin.BackupList }

// Size is that of a file.
func (backupPage) Size(bytes int64) string {
	if bytes < 1e6 {
		return fmt.Sprintf("%d kB", (bytes+999)/1000)
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

func showBackup(x *pageRequest) error {
	var data backupPage
	if err := x.api.Get("backups", &data.BackupList); err != nil {
		return err
	}
	return x.Show("backup", "Backup", &data)
}

func backUpNow(x *pageRequest) error {
	return x.submit("backup", showBackup, func() error {
		web.AnswerWithin(x.W, admin.BackupTimeMax)
		path := "backups" + pages.Query("newFolder", x.R.PostForm.Get("newFolder"))
		if err := x.api.Change(http.MethodPost, path, nil, nil); err != nil {
			return err
		}
		return x.Done("settings/backup", "The backup is in the server’s folder.")
	})
}

func setBackupSchedule(x *pageRequest) error {
	return x.submit("schedule", showBackup, func() error {
		keep, given, err := pages.WholeIn(x.R.PostForm, "keep")
		if err != nil {
			return err
		}
		if given && keep == 0 {
			return pages.Problem(http.StatusUnprocessableEntity, "invalid", "keep", "Keep at least 1 backup.")
		}
		in := backups.Schedule{Every: x.R.PostForm.Get("every"), Keep: keep}
		if err := x.api.Change(http.MethodPut, "backup-schedule", in, nil); err != nil {
			return err
		}
		if in.Every == backups.Off {
			return x.Done("settings/backup", "The schedule is off. The backups in the folder stay.")
		}
		return x.Done("settings/backup", "The server backs itself up "+in.Every+".")
	})
}
