package backups

import (
	"cmp"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"time"

	"muster/internal/accounts"
	"muster/internal/web"
)

// List is the server's folder of backups.
type List struct {
	Status
	Next      time.Time `json:"next,omitzero"`   // when the next scheduled backup is due; missing if none is planned
	Zone      string    `json:"zone"`            // time zone of the schedule, such as Europe/Berlin
	Folder    string    `json:"folder"`          // path on the server's machine
	Clustered bool      `json:"clustered"`       // the folder is that of the node that leads
	Files     []File    `json:"files"`           // the complete backups, newest first
	Error     string    `json:"error,omitempty"` // why the folder can't be read
	// Replaced says that the folder that had the backups is gone. A backup with newFolder=true accepts that.
	Replaced bool `json:"replaced,omitempty"`
	// The server is a restored copy. Until POST go-live, it contacts nobody, and writes no backup into backup-dir.
	Restored bool `json:"restored,omitempty"`
}

// List answers GET backups.
func (k *Keeper) List(r *http.Request) (List, error) {
	s, err := k.Read(r.Context())
	if err != nil {
		return List{}, err
	}
	now := k.localTime(r.Context())
	list := List{
		Status: s.Status, Next: s.next(now).UTC(), Zone: now.Location().String(),
		Folder: k.Folder.Path, Clustered: k.Clustered, Restored: s.Restored,
	}
	if k.avoidsFolder(&s) {
		list.Next = time.Time{}
	}
	if list.Files, err = k.Folder.List(); err != nil {
		list.Error = "the folder of backups can't be read: " + err.Error()
		list.Replaced = errors.Is(err, ErrReplaced)
	}
	return list, nil
}

// SetSchedule answers PUT backup-schedule.
func (k *Keeper) SetSchedule(r *http.Request, in Schedule) (Schedule, error) {
	if !slices.Contains([]string{Off, Daily, Weekly}, in.Every) {
		return in, web.Invalid("every", "%q is no schedule of backups; choose off, daily or weekly", in.Every)
	}
	if in.Keep < 0 || in.Keep > KeepMax {
		return in, web.Invalid("keep", "the server can't keep %d backups; choose 1 to %d", in.Keep, KeepMax)
	}
	err := k.edit(r.Context(), func(s *State) *AuditEntry {
		before := s.Schedule
		in.Keep = cmp.Or(in.Keep, before.Keep)
		s.Schedule, s.SetBy = in, byOperator
		s.Failure, s.Crowded = nil, false
		k.failure.Store(nil)
		return &AuditEntry{callerOf(r), scheduleSet, before, in}
	})
	return in, err
}

func callerOf(r *http.Request) string {
	caller := accounts.CallerOf(r.Context())
	return caller.Who()
}

// BackUpNow answers POST backups.
func (k *Keeper) BackUpNow(w http.ResponseWriter, r *http.Request) error {
	newFolder, err := web.Flag(r.URL.Query(), "newFolder")
	if err != nil {
		return err
	}
	if !k.writing.TryLock() {
		return web.Conflict("another backup is being written; wait until it is in the list")
	}
	defer k.writing.Unlock()
	if newFolder {
		if err := k.Folder.Forget(); err != nil {
			return err
		}
	}
	web.AnswerWithin(w, TimeMax)
	file, err := k.write(r.Context(), callerOf(r), false)
	if err != nil {
		return err
	}
	return web.WriteJSON(w, http.StatusCreated, file)
}

// Open opens a backup for GET backups/{name}.
func (k *Keeper) Open(name string) (*os.File, error) {
	file, err := k.Folder.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, web.NotFound("there is no backup %q; take a name from the list", name)
	}
	return file, err
}
