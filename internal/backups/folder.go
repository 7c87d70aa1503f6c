// Package backups lets a server back itself up: the folder, the schedule, and the handlers of the API.
//
// A server names a [Folder], and gives it to a [Keeper]. The settings of the machine name the folder, and this package
// names the files. So a caller of the API can't choose a path to write, read or delete.
//
// room.go bounds the space that backups take, expiry.go removes those that no newer backup pushes out, and restored.go
// keeps a restored copy from acting as the real server.
package backups

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"muster/internal/diskspace"
	"muster/internal/files"
	"muster/internal/inplace"
)

// Folder holds the backups of one server. Other files in it are ignored, also the backups of other servers.
type Folder struct {
	Path   string
	Server string // the beginning of the server's UUID or key id, a part of each file's name
	Memo   string // file outside the folder, by which the server recognizes it; "" for none. See memo.go
	Data   string // the server's data directory
	// Needs is how many bytes the server needs free on the disk of Data; nil for none. See room.go.
	Needs func() uint64
	// Measure measures the disk of a directory; nil asks the operating system.
	Measure func(dir string) (diskspace.Space, error)
	// Default says that no setting names the folder. It then needs no memo, unless it leads to another disk.
	Default bool
	// Program begins the names of the files, and Extension ends them; "" for those of the license server.
	Program, Extension string
}

// NewFolder is the folder that a setting names. The default is in the data directory, where a service may always write.
func NewFolder(setting, data, server string) *Folder {
	path := cmp.Or(setting, filepath.Join(data, DefaultFolder))
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	memo := filepath.Join(data, "backup-folder.json")
	return &Folder{Path: path, Server: server, Memo: memo, Data: data, Default: setting == ""}
}

// DefaultFolder is the name of the folder in the data directory.
const DefaultFolder = inplace.BackupsFolder

// File is a complete backup in the folder.
type File struct {
	Name      string    `json:"name"`      // the file's name in the folder
	Time      time.Time `json:"time"`      // when the backup was made
	Bytes     int64     `json:"bytes"`     // the size of the file in bytes
	Scheduled bool      `json:"scheduled"` // the schedule made it; false: somebody asked for it
}

const (
	timeLayout    = "2006-01-02-150405Z"
	manualSuffix  = "-manual"
	partialSuffix = ".partial"
)

func (f *Folder) program() string { return cmp.Or(f.Program, "muster") }

func (f *Folder) extension() string { return cmp.Or(f.Extension, ".tar.zst") }

func (f *Folder) prefix() string { return f.program() + "-" + f.Server + "-" }

func (f *Folder) nameOf(at time.Time, scheduled bool) string {
	if scheduled {
		return f.prefix() + at.UTC().Format(timeLayout) + f.extension()
	}
	return f.prefix() + at.UTC().Format(timeLayout) + manualSuffix + f.extension()
}

// parse reads a name that nameOf has made.
func (f *Folder) parse(name string) (file File, ok bool) {
	stamp, manual := strings.CutSuffix(strings.TrimSuffix(strings.TrimPrefix(name, f.prefix()), f.extension()), manualSuffix)
	at, err := time.Parse(timeLayout, stamp)
	return File{Name: name, Time: at, Scheduled: !manual}, err == nil && name == f.nameOf(at, !manual)
}

// List returns the backups, newest first. A folder that does not exist yet has none. The error may be [ErrReplaced].
func (f *Folder) List() ([]File, error) {
	list := []File{}
	entries, err := os.ReadDir(f.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return list, f.withRemedy(err)
	}
	for _, e := range entries {
		file, ok := f.parse(e.Name())
		if info, err := e.Info(); ok && err == nil && info.Mode().IsRegular() {
			file.Bytes = info.Size()
			list = append(list, file)
		}
	}
	slices.SortStableFunc(list, func(a, b File) int { return b.Time.Compare(a.Time) })
	if err := f.checkSame(list); err != nil {
		return []File{}, err
	}
	return list, nil
}

// Open opens a backup of the list. Any other name is [fs.ErrNotExist].
func (f *Folder) Open(name string) (*os.File, error) {
	list, err := f.List()
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(list, func(file File) bool { return file.Name == name }) {
		return nil, fs.ErrNotExist
	}
	return os.Open(filepath.Join(f.Path, name))
}

// Write adds a backup. The file gets its name only when it is complete and durable. Only one Write may run at a time.
func (f *Folder) Write(ctx context.Context, at time.Time, scheduled bool, backup func(io.Writer) error) (File, error) {
	file, _ := f.parse(f.nameOf(at, scheduled))
	path := filepath.Join(f.Path, file.Name)
	if err := f.checkSandbox(); err != nil {
		return File{}, err
	}
	earlier, err := f.List()
	if err != nil {
		return File{}, err
	}
	if err := files.MakeDir(files.OS{}, f.Path); err != nil {
		return File{}, f.withRemedy(err)
	}
	f.RemovePartial()
	n, err := f.write(ctx, path+partialSuffix, backup)
	if err == nil {
		err = files.OS{}.Rename(path+partialSuffix, path)
	}
	if err != nil {
		f.RemovePartial()
		return File{}, f.withRemedy(err)
	}
	file.Bytes = n
	if err := f.remember(append(earlier, file)); err != nil {
		return File{}, f.withRemedy(err)
	}
	return file, files.OS{}.SyncDir(f.Path)
}

func (f *Folder) write(ctx context.Context, path string, backup func(io.Writer) error) (int64, error) {
	disk := f.disk()
	if err := disk.checkRoom(0); err != nil {
		return 0, err
	}
	out, err := files.OS{}.Create(path)
	if err != nil {
		return 0, err
	}
	checked := &checkedWriter{ctx: ctx, to: out, disk: disk}
	buffered := bufio.NewWriterSize(checked, 1<<20)
	if err = backup(buffered); err == nil {
		err = buffered.Flush()
	}
	if err == nil {
		err = out.Sync()
	}
	return checked.written, errors.Join(err, out.Close())
}

// checkedWriter stops when its context ends, and before the disk gets too full.
type checkedWriter struct {
	ctx     context.Context
	to      io.Writer
	disk    disk
	written int64
}

func (w *checkedWriter) Write(p []byte) (n int, err error) {
	if err = w.ctx.Err(); err == nil {
		err = w.disk.checkRoom(len(p))
	}
	if err == nil {
		n, err = w.to.Write(p)
	}
	w.written += int64(n)
	return n, err
}

// RemovePartial removes incomplete backups, such as that of a server that was killed. No Write may run meanwhile.
func (f *Folder) RemovePartial() {
	entries, _ := os.ReadDir(f.Path) // the next Write reports a folder that can't be used
	for _, e := range entries {
		name, partial := strings.CutSuffix(e.Name(), partialSuffix)
		if _, ours := f.parse(name); partial && ours {
			_ = os.Remove(filepath.Join(f.Path, e.Name()))
		}
	}
}

// series are the backups that push each other out. Manual ones are counted apart from scheduled ones. So are those
// with a date after the present: one of the two clocks was wrong, and the backups of the other one have to stay.
type series struct{ scheduled, future bool }

func seriesOf(file File, now time.Time) series { return series{file.Scheduled, file.Time.After(now)} }

// Prune removes the oldest backups of the new one's series, until keep are left. The new one always stays.
func (f *Folder) Prune(added File, keep int, now time.Time) error {
	list, err := f.List()
	list = slices.DeleteFunc(list, func(file File) bool {
		return seriesOf(file, now) != seriesOf(added, now) || file.Name == added.Name
	})
	for _, file := range list[min(len(list), max(keep-1, 0)):] {
		err = errors.Join(err, remove(f.Path, file.Name))
	}
	return err
}

// remove accepts a file that is gone already: backups expire while another one is written.
func remove(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Trim removes the oldest backups of each series, until keep are left.
func (f *Folder) Trim(keep int, now time.Time) error {
	list, err := f.List()
	trimmed := map[series]bool{}
	for _, file := range list {
		if s := seriesOf(file, now); !trimmed[s] {
			trimmed[s] = true
			err = errors.Join(err, f.Prune(file, keep, now))
		}
	}
	return err
}

func (f *Folder) checkSandbox() error {
	if err := files.CheckSandbox(f.Path); err != nil {
		return fmt.Errorf("%s can't keep backups: %w; name a folder elsewhere in the setting backup-dir", f.Path, err)
	}
	return nil
}

// withRemedy adds what to do about the usual faults of a folder.
func (f *Folder) withRemedy(err error) error {
	if hidden := f.checkSandbox(); hidden != nil {
		return hidden
	}
	switch {
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w; %s", err, files.SandboxRemedy(f.Path))
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; give the folder to the user that runs the server", err)
	case errors.Is(err, syscall.ENOSPC):
		return fmt.Errorf("%w; free space on that disk", err)
	case errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%w; name a folder in the setting backup-dir", err)
	}
	return err
}
