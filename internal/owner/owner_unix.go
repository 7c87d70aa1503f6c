//go:build unix

package owner

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// Hand gives root's files at and below path to the owner of a directory: root may have made them for a service.
// Other users can't, and need not.
func Hand(path, dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return hand(path, int(owner.Uid), int(owner.Gid))
}

// HandToUser is [Hand] for a user by name. It does nothing if there is no such user.
func HandToUser(path, name string) error {
	u, err := user.Lookup(name)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	uid, _ := strconv.Atoi(u.Uid) // decimal on all Unix systems
	gid, _ := strconv.Atoi(u.Gid)
	return hand(path, uid, gid)
}

func hand(path string, uid, gid int) error {
	if uid == 0 {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		err = handTree(path, uid, gid)
	} else {
		err = os.Lchown(path, uid, gid)
	}
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // a container's root without that right or that user, or a file system without owners
	}
	return err
}

// handTree stays inside the directory: its owner must not get other files of root's by linking to them.
func handTree(dir string, uid, gid int) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := root.Lstat(name)
		if err != nil {
			return err
		}
		stat := info.Sys().(*syscall.Stat_t)
		if stat.Uid != 0 || !info.IsDir() && stat.Nlink > 1 {
			return nil
		}
		return root.Lchown(name, uid, gid)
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
