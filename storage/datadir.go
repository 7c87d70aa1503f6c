package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"muster/internal/diskspace"
	"muster/internal/files"
	"muster/internal/owner"
	"muster/internal/private"
	"muster/storage/journal"
)

// ErrLocked means that another process serves the directory.
var ErrLocked = errors.New("the data directory is in use by another muster process; stop it, or serve another directory with --data")

// Dir is an open, locked data directory.
type Dir struct {
	Path string
	// Fresh says that no server has run in it yet.
	Fresh bool
	// Replicated says that it belongs to a node of a cluster.
	Replicated bool
	format     int
	// WasOpen says that other users of the machine could read it until now.
	WasOpen bool
	lock    files.DirLock
	small   *files.Copies // see PutBack
	written bool          // it is open for writing
}

// OpenDir opens or makes the data directory at path and locks it.
func OpenDir(path string) (*Dir, error) {
	if err := checkRestored(path); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, unusable(path, err)
	}
	d := &Dir{Path: path}
	var err error
	if err = d.take(false); err != nil {
		return nil, unusable(path, err)
	}
	if err = d.writable(); err == nil {
		err = entriesOf(path).Finish()
	}
	if err == nil {
		err = d.gate()
	}
	if err == nil {
		err = d.keepPrivate()
	}
	if err == nil && d.Replicated {
		err = d.finishReplace()
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	segments, err := filesWith(d.file("journal"), ".log")
	d.Fresh = len(segments) == 0
	if err != nil {
		return nil, errors.Join(unusable(path, err), d.Close())
	}
	d.written = true
	return d, nil
}

// HasData says whether a server has run in a directory, or its next start finishes a restore.
func HasData(path string) bool {
	segments, _ := filesWith(filepath.Join(path, "journal"), ".log") // a start reports what can't be read
	return len(segments) > 0 || entriesOf(path).Pending()
}

// take locks the directory for this process, or with others that only read it.
func (d *Dir) take(shared bool) error {
	lock, err := files.LockDir(d.Path, shared)
	if errors.Is(err, files.ErrLocked) {
		return ErrLocked
	}
	if err == nil {
		d.lock = &rareCheck{DirLock: lock}
	}
	return err
}

// writable refuses a directory in which no file can be made: its server would
// start, and end when the journal needs its next segment.
func (d *Dir) writable() error {
	for _, dir := range []string{d.Path, d.file("state"), d.file("journal")} {
		if err := writable(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return unusable(d.Path, &fs.PathError{Op: "make files in", Path: dir, Err: err})
		}
	}
	return nil
}

// keepPrivate takes the directory from everybody but its owner: it holds the server's
// keys. One that belongs to another user, as mounted volumes do, stays as it is, if
// each file in it is private.
func (d *Dir) keepPrivate() (err error) {
	if d.WasOpen, err = private.Keep(d.Path); err == nil || !errors.Is(err, fs.ErrPermission) {
		return err
	}
	entries, err := os.ReadDir(d.Path)
	for _, e := range entries {
		if _, err := private.Keep(d.file(e.Name())); err != nil {
			return fmt.Errorf("data directory %s: other users of this machine can read it, and that can't be changed: %w; run \"%s\" as an administrator, or mount it so that only this user can read it", d.Path, err, private.Remedy(d.Path))
		}
	}
	d.WasOpen = false
	return err
}

// unusable says why a data directory can't be served, and what to do.
func unusable(path string, err error) error {
	if errors.Is(err, ErrLocked) {
		return fmt.Errorf("%s: %w", path, err)
	}
	remedy := ""
	switch {
	case errors.Is(err, fs.ErrPermission):
		remedy = "; " + owner.Remedy(path) + "; or name another directory with --data"
	case errors.Is(err, syscall.ENOTDIR):
		remedy = "; name a directory with --data"
	case errors.Is(err, syscall.EROFS):
		remedy = "; mount the file system for writing, or name a directory on another with --data"
	case errors.Is(err, fs.ErrNotExist):
		remedy = "; make the directory above it, or name another with --data"
	}
	return fmt.Errorf("data directory %s: %w%s", path, files.ExplainSandbox(path, err), remedy)
}

func (d *Dir) file(name string) string { return filepath.Join(d.Path, name) }

// Close gives the lock back. Files that root has written go to the directory's owner.
func (d *Dir) Close() error {
	var err error
	if d.written { // the journal may be a link to another disk
		err = errors.Join(owner.HandInside(d.Path), owner.HandInside(d.file("journal")))
	}
	return errors.Join(err, d.lock.Close())
}

// WriteFile replaces a file, readable by its owner only, so that after a crash
// either the old or the new content is there, whole.
func WriteFile(path string, data []byte) error {
	return replaceFile(journal.Dir(filepath.Dir(path)), filepath.Base(path), data)
}

// replaceFile is write, fsync, rename, fsync of the directory.
func replaceFile(disk journal.Disk, name string, data []byte) error {
	f, err := disk.Create(name + ".new")
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, 0)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write %s in %s: %w", name, disk, err)
	}
	if err := disk.Rename(name+".new", name); err != nil {
		return err
	}
	return disk.SyncDir()
}

func readFile(disk journal.Disk, name string) ([]byte, error) {
	f, err := disk.Open(name, false)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	return b, nil
}

// Bytes that a server wants free on the disk of its data directory, unless its operator says
// otherwise: an eighth of a small volume. Two segments of the journal have to fit.
const (
	floorMost  = 1 << 30
	floorLeast = 128 << 20
)

// FloorFor is how much has to stay free for a data directory, which may not be there yet.
func FloorFor(path string) uint64 {
	path, err := filepath.Abs(path)
	if err != nil {
		return floorMost
	}
	space, err := diskspace.Of(diskspace.Nearest(path))
	if err != nil {
		return floorMost
	}
	return min(floorMost, max(floorLeast, space.Total/8))
}

// Free is how many bytes are left for the data directory on its file system.
func (d *Dir) Free() (uint64, error) {
	space, err := diskspace.Of(d.Path)
	return space.Free, err
}

// ownedDisk is a directory below a data directory. Nothing is written to it after another process may have
// taken the data directory.
type ownedDisk struct {
	journal.Disk
	lock files.DirLock
}

func (d *Dir) owned(name string) ownedDisk { return ownedDisk{journal.Dir(d.file(name)), d.lock} }

// String is the directory's path, for errors.
func (d ownedDisk) String() string { return fmt.Sprint(d.Disk) }

// Create implements [journal.Disk].
func (d ownedDisk) Create(name string) (journal.File, error) {
	if err := d.lock.Check(); err != nil {
		return nil, err
	}
	f, err := d.Disk.Create(name)
	return ownedFile{f, d.lock}, err
}

// Open implements [journal.Disk].
func (d ownedDisk) Open(name string, writable bool) (journal.File, error) {
	f, err := d.Disk.Open(name, writable)
	return ownedFile{f, d.lock}, err
}

// Rename implements [journal.Disk].
func (d ownedDisk) Rename(from, to string) error {
	if err := d.lock.Check(); err != nil {
		return err
	}
	return d.Disk.Rename(from, to)
}

// Remove implements [journal.Disk].
func (d ownedDisk) Remove(name string) error {
	if err := d.lock.Check(); err != nil {
		return err
	}
	return d.Disk.Remove(name)
}

// rareCheck looks at a lock at most every checkEvery, since a busy journal has hundreds of entries a second. Another server
// needs longer than that until its first write.
type rareCheck struct {
	files.DirLock
	last atomic.Int64 // unix nanoseconds
}

const checkEvery = 10 * time.Millisecond

// Check implements [files.DirLock].
func (c *rareCheck) Check() error {
	now := time.Now().UnixNano()
	if since := now - c.last.Load(); since >= 0 && since < int64(checkEvery) {
		return nil
	}
	err := c.DirLock.Check()
	if err == nil {
		c.last.Store(now)
	}
	return err
}

type ownedFile struct {
	journal.File
	lock files.DirLock
}

// WriteAt implements [io.WriterAt].
func (f ownedFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.lock.Check(); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, off)
}
