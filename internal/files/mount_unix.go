//go:build unix

package files

import (
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// IsMountPoint says whether a disk, a volume or a folder of one is mounted at a path. A link is no mount point.
func IsMountPoint(path string) bool {
	var at, above unix.Stat_t
	if unix.Lstat(path, &at) != nil || at.Mode&unix.S_IFMT == unix.S_IFLNK {
		return false
	}
	if unix.Stat(filepath.Join(path, ".."), &above) == nil && at.Dev != above.Dev && at.Mode&unix.S_IFMT == unix.S_IFDIR {
		return true
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // only Linux lists a mounted folder of the same disk
	path = resolve(path)
	point, _ := mountOf(string(mounts), path)
	return point != "" && point == path
}

// CheckMovable fails for a folder that this process can't move into another: see EACCES in rename(2).
func CheckMovable(path string) error {
	if info, err := os.Lstat(path); err != nil || !info.IsDir() {
		return err
	}
	if err := unix.Access(path, unix.W_OK); err != nil {
		return &fs.PathError{Op: "move", Path: path, Err: err}
	}
	return nil
}
