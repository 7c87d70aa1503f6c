//go:build unix

package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// Only root can give files away, and other users need not. The functions stay inside a directory that they have
// opened: its owner must not get other files of root's by linking to them.

// HandInside gives root's files in a directory to the directory's owner, if it exists.
func HandInside(dir string) error {
	err := inside(dir, func(root *os.Root) error {
		info, err := root.Stat(".")
		if err != nil {
			return err
		}
		return handTree(root, ".", statOf(info))
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Hand gives root's files at and below path to the owner of a directory.
func Hand(path, dir string) error {
	return inside(filepath.Dir(path), func(root *os.Root) error {
		info, err := os.Stat(dir)
		if err != nil {
			return err
		}
		return handTree(root, filepath.Base(path), statOf(info))
	})
}

// HandToUser gives root's files in a directory to a user, if there is one of that name. It leaves out a directory
// whose parent is not root's: that one got the owner of its parent.
func HandToUser(dir, name string) error {
	u, err := user.Lookup(name)
	parent, statErr := os.Stat(filepath.Dir(dir))
	if err != nil || statErr != nil || statOf(parent).Uid != 0 {
		return statErr
	}
	uid, _ := strconv.ParseUint(u.Uid, 10, 32) // decimal on all Unix systems
	gid, _ := strconv.ParseUint(u.Gid, 10, 32)
	to := &syscall.Stat_t{Uid: uint32(uid), Gid: uint32(gid)}
	return inside(dir, func(root *os.Root) error { return handTree(root, ".", to) })
}

// CheckLink keeps root from writing where another user's link leads, unless that place is the same user's.
func CheckLink(path string) error {
	link, err := os.Lstat(filepath.Clean(path))
	if err != nil || os.Geteuid() != 0 || statOf(link).Uid == 0 {
		return nil
	}
	if target, err := os.Stat(path); err == nil && statOf(target).Uid == statOf(link).Uid {
		return nil
	}
	return fmt.Errorf("%s is another user's link: check where it leads, and name that directory itself", path)
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// inside runs f on a directory, if this process is root.
func inside(dir string, f func(*os.Root) error) error {
	if os.Geteuid() != 0 {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	err = f(root)
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // a container's root without that right or that user, or a file system without owners
	}
	return err
}

func handTree(root *os.Root, top string, to *syscall.Stat_t) error {
	if to.Uid == 0 {
		return nil
	}
	return fs.WalkDir(root.FS(), top, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := root.Lstat(name)
		if err != nil || statOf(info).Uid != 0 || !info.IsDir() && statOf(info).Nlink > 1 {
			return err
		}
		return root.Lchown(name, int(to.Uid), int(to.Gid))
	})
}

// Remedy says how this process gets a data directory that it may not use.
func Remedy(dir string) string {
	owner := strconv.Itoa(os.Geteuid())
	if u, err := user.Current(); err == nil {
		owner = u.Username + ":"
	}
	return `for a command on a service's data, use sudo; to serve it as this user, run "chown -R ` +
		owner + " " + dir + `/" as root`
}
