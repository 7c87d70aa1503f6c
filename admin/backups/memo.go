package backups

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/internal/files"
)

// ErrReplaced means that the folder that had the backups is gone, or that another one is in its place.
var ErrReplaced = errors.New("the folder that had the backups is gone, or another one is in its place")

// memo is the content of the file [Folder.Memo]. It belongs to one machine, like the setting that names the folder.
type memo struct {
	Path string `json:"path"`
	// Mark is a hidden, empty directory in the folder, with a random name. Unlike a file, it stays when a script moves
	// the backups away or deletes old files.
	Mark string `json:"mark"`
}

// mark is the path of the folder's mark. It is "" before the first backup, and after the setting has changed.
func (f *Folder) mark() string {
	var m memo
	text, err := os.ReadFile(f.Memo)
	if err != nil || json.Unmarshal(text, &m) != nil || m.Path != f.Path {
		return ""
	}
	return filepath.Join(f.Path, m.Mark)
}

// checkSame keeps backups from going to the local disk while the one that should have them is not mounted.
func (f *Folder) checkSame() error {
	mark := f.mark()
	if mark == "" {
		return nil
	}
	_, err := os.Stat(mark)
	if errors.Is(err, fs.ErrNotExist) && f.checkSandbox() == nil {
		return fmt.Errorf(`%w. Mount its disk. To use the folder as it is now, choose "Use this folder" on the `+
			`page Backup, or run "muster backups now --new-folder"`, ErrReplaced)
	}
	return f.withRemedy(err)
}

// Remember marks a folder that has backups, so that another one in its place is noticed. [Folder.Write] does that too.
func (f *Folder) Remember() error {
	if f.Memo == "" || f.mark() != "" {
		return nil
	}
	if list, err := f.List(); len(list) == 0 {
		return err
	}
	m := memo{Path: f.Path, Mark: ".muster-" + rand.Text()}
	if err := files.MakeDir(files.OS{}, filepath.Join(f.Path, m.Mark)); err != nil {
		return err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return files.Replace(files.OS{}, f.Memo, text)
}

// Forget accepts whatever is at the folder's path now.
func (f *Folder) Forget() error {
	if err := os.Remove(f.Memo); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
