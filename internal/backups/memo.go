package backups

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"muster/internal/files"
)

// ErrReplaced means that the folder that had the backups is gone, or that another one is in its place.
var ErrReplaced = errors.New("the folder that had the backups is gone, or another one is in its place")

// memo is the content of the file [Folder.Memo]. It belongs to one machine, like the setting that names the folder.
//
// It has three signs of the folder, and one is enough: the operator's scripts may move or delete anything in the folder,
// and a disk may get another number when it is mounted again.
type memo struct {
	Path string `json:"path"`
	// Mark is a hidden, empty directory in the folder, with a random name. While it is "", any folder is accepted.
	Mark string `json:"mark"`
	ID   dirID  `json:"id,omitzero"`
	// Since is the time of the oldest backup that was seen at this path. A backup from then on is a sign, also on disks
	// that take turns. Older ones may lie under the mount point.
	Since time.Time `json:"since,omitzero"`
}

// dirID is how the operating system identifies a directory.
type dirID struct {
	Disk   uint64 `json:"disk"`
	Number uint64 `json:"number"`
}

// readMemo has only the path before the first backup, and after the setting has changed.
func (f *Folder) readMemo() (m memo) {
	text, err := os.ReadFile(f.Memo)
	if err != nil || json.Unmarshal(text, &m) != nil || m.Path != f.Path {
		return memo{Path: f.Path}
	}
	return m
}

func (f *Folder) writeMemo(m memo) error {
	if m == f.readMemo() {
		return nil
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return files.Replace(files.OS{}, f.Memo, text)
}

// checkSame keeps backups from going to the local disk while the one that should have them is not mounted. list is what
// the folder holds now, newest first.
func (f *Folder) checkSame(list []File) error {
	m := f.readMemo()
	if m.Mark == "" || len(list) > 0 && !list[0].Time.Before(m.Since) {
		return nil
	}
	if id, err := dirIDOf(f.Path); err == nil && id == m.ID {
		return nil
	}
	if _, err := os.Lstat(f.Path); f.Default && errors.Is(err, fs.ErrNotExist) {
		return nil // a link or a mount point would still be there
	}
	_, err := os.Stat(filepath.Join(f.Path, m.Mark))
	if errors.Is(err, fs.ErrNotExist) && f.checkSandbox() == nil {
		return fmt.Errorf(`%w. Mount its disk. To use the folder as it is now, choose "Use this folder" on the `+
			`page Backup, or run "%s backups now --new-folder"`, ErrReplaced, f.program())
	}
	return f.withRemedy(err)
}

// Remember notes the signs of a folder that has backups, so that another one in its place is noticed. [Folder.Write]
// does that too.
func (f *Folder) Remember() error {
	list, err := f.List()
	if len(list) == 0 {
		return err
	}
	return f.remember(list)
}

// remember is [Folder.Remember] for a folder that was checked, and holds the given backups.
func (f *Folder) remember(list []File) error {
	if f.Memo == "" {
		return nil
	}
	id, err := dirIDOf(f.Path)
	if err != nil {
		return err
	}
	if f.Default && f.onDiskOfParent(id) {
		return f.Forget()
	}
	m := f.readMemo()
	m.ID, m.Mark = id, cmp.Or(m.Mark, ".muster-"+rand.Text())
	for _, file := range list {
		if m.Since.IsZero() || file.Time.Before(m.Since) {
			m.Since = file.Time
		}
	}
	mark := filepath.Join(f.Path, m.Mark)
	if err := files.MakeDir(files.OS{}, mark); err != nil {
		return err
	}
	_ = os.Chtimes(mark, time.Time{}, time.Now()) // for scripts that delete by age; some network disks refuse it
	return f.writeMemo(m)
}

// onDiskOfParent is false for a mount point, and for a link to another disk.
func (f *Folder) onDiskOfParent(id dirID) bool {
	parent, err := dirIDOf(filepath.Dir(f.Path))
	return err == nil && parent.Disk == id.Disk
}

// Forget accepts whatever is at the folder's path now.
func (f *Folder) Forget() error {
	return f.writeMemo(memo{Path: f.Path, Since: f.readMemo().Since})
}
