//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package files

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

// dirLock implements [DirLock]. systemd-tmpfiles, which deletes old files in /tmp, leaves out a directory
// that is locked, with all below it: tmpfiles.d(5), Age.
type dirLock struct {
	open opener
	path string
	dir  *os.File

	mu   sync.Mutex
	file *os.File
}

func lockDir(path string, shared bool) (*dirLock, error) { return opener(open).lockDir(path, shared) }

func (open opener) lockDir(path string, shared bool) (l *dirLock, err error) {
	l = &dirLock{open: open, path: path}
	if l.dir, err = open(path, unix.O_RDONLY|unix.O_DIRECTORY); err != nil {
		return nil, err
	}
	if err = insist(func() error { return flockDir(l.dir, shared) }, errCleaned); errors.Is(err, errCleaned) {
		err = ErrLocked
	}
	if err == nil {
		l.file, err = open.openLocked(l.lockPath(), shared)
	}
	if shared && errors.Is(err, fs.ErrNotExist) { // a copy without it
		return l, nil
	}
	if err == nil {
		err = l.Check()
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// errCleaned means that others read a directory, such as systemd-tmpfiles for a moment.
var errCleaned = errors.New("the directory is being read")

// flockDir locks a directory. Some network file systems can't: there the lock file is all.
func flockDir(dir *os.File, shared bool) error {
	if shared {
		if flock(dir, unix.LOCK_SH) == unix.EWOULDBLOCK {
			return ErrLocked
		}
		return nil
	}
	if flock(dir, unix.LOCK_EX) != unix.EWOULDBLOCK {
		return nil
	}
	if flock(dir, unix.LOCK_SH) != nil {
		return ErrLocked
	}
	_ = flock(dir, unix.LOCK_UN)
	return errCleaned
}

func (l *dirLock) lockPath() string { return filepath.Join(l.path, LockName) }

// Check implements [DirLock].
func (l *dirLock) Check() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	switch same, err := stillAt(l.file, l.lockPath()); {
	case same:
		return nil
	case !errors.Is(err, fs.ErrNotExist):
		return errors.Join(lost(l.lockPath()), err)
	}
	if same, err := stillAt(l.dir, l.path); !same {
		return errors.Join(lost(l.path), err)
	}
	file, err := l.open.openLocked(l.lockPath(), false)
	if err != nil {
		return errors.Join(lost(l.lockPath()), err)
	}
	l.file.Close()
	l.file = file
	return nil
}

// Clear implements [Clearer].
func (l *dirLock) Clear() error {
	if _, err := l.dir.Seek(0, io.SeekStart); err != nil {
		return err
	}
	names, _ := l.dir.Readdirnames(0) // a deleted directory can't be read, and is empty
	for _, name := range names {
		err := again(func() error { return unix.Unlinkat(int(l.dir.Fd()), name, 0) })
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return &os.PathError{Op: "remove", Path: filepath.Join(l.path, name), Err: err}
		}
	}
	return nil
}

// stillAt says whether an open file has that path.
func stillAt(f *os.File, path string) (same bool, err error) {
	var open, there unix.Stat_t
	if err := again(func() error { return unix.Stat(path, &there) }); err != nil {
		return false, err
	}
	err = unix.Fstat(int(f.Fd()), &open)
	return open.Dev == there.Dev && open.Ino == there.Ino, err
}

// Close implements [DirLock]. A process that was forked meanwhile may have the files too, so they are unlocked first.
func (l *dirLock) Close() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range []*os.File{l.file, l.dir} {
		if f != nil {
			_ = flock(f, unix.LOCK_UN)
			err = errors.Join(err, f.Close())
		}
	}
	return err
}
