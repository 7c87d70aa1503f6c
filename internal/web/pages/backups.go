package pages

import (
	"fmt"
	"net/http"

	"muster/internal/backups"
	"muster/internal/web"
)

// backupPage is the schedule of backups, and those in the server's folder [OPS-5].
type backupPage struct{ backups.List }

// GoLiveQuestion is the one that the command asks.
func (backupPage) GoLiveQuestion() string { return backups.GoLiveQuestion }

// Size is that of a file.
func (backupPage) Size(bytes int64) string {
	if bytes < 1e6 {
		return fmt.Sprintf("%d kB", (bytes+999)/1000)
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

// ShowBackups shows the page Backup, with the portal's template "backup".
func (x *Request) ShowBackups(api *API) error {
	var data backupPage
	if err := api.Get("backups", &data.List); err != nil {
		return err
	}
	return x.Show("backup", "Backup", &data)
}

// BackUpNow takes the form that writes a backup into the server's folder.
func (x *Request) BackUpNow(api *API) error {
	return x.Submit("backup", func() error { return x.ShowBackups(api) }, func() error {
		web.AnswerWithin(x.W, backups.TimeMax)
		path := "backups" + Query("newFolder", x.R.PostForm.Get("newFolder"))
		if err := api.Change(http.MethodPost, path, nil, nil); err != nil {
			return err
		}
		return x.Done(backups.Page, "The backup is in the server’s folder.")
	})
}

// GoLive takes the form that makes a restored copy the real server.
func (x *Request) GoLive(api *API) error {
	return x.Submit("backup", func() error { return x.ShowBackups(api) }, func() error {
		if err := api.Change(http.MethodPost, "go-live", nil, nil); err != nil {
			return err
		}
		return x.Done(backups.Page, "This is the real server now.")
	})
}

// SetBackupSchedule takes the form of the schedule.
func (x *Request) SetBackupSchedule(api *API) error {
	return x.Submit("schedule", func() error { return x.ShowBackups(api) }, func() error {
		keep, given, err := WholeIn(x.R.PostForm, "keep")
		if err != nil {
			return err
		}
		if given && keep == 0 {
			return Problem(http.StatusUnprocessableEntity, "invalid", "keep", "Keep at least 1 backup.")
		}
		in := backups.Schedule{Every: x.R.PostForm.Get("every"), Keep: keep}
		if err := api.Change(http.MethodPut, "backup-schedule", in, nil); err != nil {
			return err
		}
		if in.Every == backups.Off {
			return x.Done(backups.Page, "The schedule is off. The backups in the folder stay.")
		}
		return x.Done(backups.Page, "The server backs itself up "+in.Every+".")
	})
}
