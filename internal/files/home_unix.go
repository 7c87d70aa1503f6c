//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package files

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"muster/internal/sdkspec/sentences"
)

// InHome is the disk for a path in a user's home. For root in another user's home, as under sudo, each new file belongs
// to the owner of its directory, and that user's links lead only to that user's directories [APP-6].
func InHome(path string) Disk {
	if os.Geteuid() != 0 {
		return OS{}
	}
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		var entry, target unix.Stat_t
		if unix.Lstat(path, &entry) == nil && entry.Uid != 0 || unix.Stat(path, &target) == nil && target.Uid != 0 {
			return otherHome{}
		}
	}
	return OS{}
}

// otherHome works relative to open directories, since the user can replace any part of a path at any time.
type otherHome struct{ OS }

var errLink = errors.New(sentences.OthersLink + ": " + sentences.OthersLinkRemedy)

// inParent calls f with the open directory of a path and the path's last name.
func inParent(op, path string, f func(dir int, name string) error) error {
	dir, err := openDir(filepath.Dir(path))
	if err == nil {
		defer unix.Close(dir)
		err = again(func() error { return f(dir, filepath.Base(path)) })
	}
	if err != nil {
		return &os.PathError{Op: op, Path: path, Err: err}
	}
	return nil
}

const dirFlags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC

func openDir(path string) (int, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return -1, err
	}
	dir, err := unix.Open("/", dirFlags, 0)
	if err != nil {
		return -1, err
	}
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		next, err := enter(dir, name)
		unix.Close(dir)
		if err != nil {
			return -1, err
		}
		dir = next
	}
	return dir, nil
}

// enter opens a directory inside another. People link their dot folders elsewhere, so it follows a link that root
// could not be misled by: one of root's own, or one to a directory of the link's owner.
func enter(dir int, name string) (int, error) {
	next, err := unix.Openat(dir, name, dirFlags|unix.O_NOFOLLOW, 0)
	var link, after, target unix.Stat_t
	if err == nil || !isLink(dir, name, &link) {
		return next, err
	}
	if next, err = unix.Openat(dir, name, dirFlags, 0); err != nil {
		return -1, errLink
	}
	unchanged := isLink(dir, name, &after) && after.Ino == link.Ino && after.Ctim == link.Ctim
	if !unchanged || unix.Fstat(next, &target) != nil || link.Uid != 0 && link.Uid != target.Uid {
		unix.Close(next)
		return -1, errLink
	}
	return next, nil
}

func isLink(dir int, name string, entry *unix.Stat_t) bool {
	return unix.Fstatat(dir, name, entry, unix.AT_SYMLINK_NOFOLLOW) == nil && entry.Mode&unix.S_IFMT == unix.S_IFLNK
}

// handOver gives a new file to the owner of its directory. Containers and some file systems refuse that.
func handOver(dir, file int) {
	var owner unix.Stat_t
	if unix.Fstat(dir, &owner) == nil && owner.Uid != 0 {
		_ = unix.Fchown(file, int(owner.Uid), int(owner.Gid))
	}
}

// openIn gives away only a file that it has made itself: an existing one may be a hard link.
func openIn(dir int, name string, flags int) (int, error) {
	flags |= unix.O_NOFOLLOW | unix.O_CLOEXEC
	if flags&unix.O_CREAT != 0 {
		file, err := unix.Openat(dir, name, flags|unix.O_EXCL, 0o600)
		if err == nil {
			handOver(dir, file)
		}
		if !errors.Is(err, unix.EEXIST) || flags&unix.O_EXCL != 0 {
			return file, err
		}
	}
	file, err := unix.Openat(dir, name, flags&^unix.O_CREAT, 0)
	if err != nil && isLink(dir, name, new(unix.Stat_t)) {
		err = errLink
	}
	return file, err
}

func (otherHome) open(path string, flags int) (f *os.File, err error) {
	err = inParent("open", path, func(dir int, name string) error {
		file, err := openIn(dir, name, flags)
		if err == nil {
			f = os.NewFile(uintptr(file), path)
		}
		return err
	})
	return f, err
}

// Create implements Disk.
func (h otherHome) Create(path string) (File, error) {
	if err := h.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return h.open(path, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
}

// Read implements Disk.
func (h otherHome) Read(path string) ([]byte, error) {
	f, err := h.open(path, unix.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// MakeDir implements Disk.
func (h otherHome) MakeDir(path string) error {
	if _, err := os.Lstat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
		if err := h.MakeDir(filepath.Dir(path)); err != nil {
			return err
		}
	}
	return inParent("mkdir", path, func(dir int, name string) error {
		err := unix.Mkdirat(dir, name, 0o700)
		if errors.Is(err, unix.EEXIST) {
			return nil
		} else if err != nil {
			return err
		}
		made, err := openIn(dir, name, dirFlags)
		if err != nil {
			return err
		}
		handOver(dir, made)
		return unix.Close(made)
	})
}

// Rename implements Disk.
func (otherHome) Rename(from, to string) error {
	return inParent("rename", from, func(source int, oldName string) error {
		return inParent("to", to, func(target int, newName string) error {
			return unix.Renameat(source, oldName, target, newName)
		})
	})
}

// Remove implements Disk, for files.
func (otherHome) Remove(path string) error {
	return inParent("remove", path, func(dir int, name string) error { return unix.Unlinkat(dir, name, 0) })
}

// Lock implements Disk.
func (h otherHome) Lock(path string) (io.Closer, error) { return opener(h.open).lockFile(path) }

// LockDir implements Disk.
func (h otherHome) LockDir(path string) (DirLock, error) {
	l, err := opener(h.open).lockDir(path, false)
	if err != nil {
		return nil, err
	}
	return l, nil
}
