//go:build unix

package storage

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Free is how many bytes are left for the data directory on its file system.
func (d *Dir) Free() (uint64, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(d.Path, &st); err != nil {
		return 0, fmt.Errorf("free space of %s: %w", d.Path, err)
	}
	return uint64(st.Bavail) * blockBytes(&st), nil
}

// volumeBytes is the size of the file system of a directory.
func volumeBytes(dir string) (uint64, error) {
	var st unix.Statfs_t
	err := unix.Statfs(dir, &st)
	return uint64(st.Blocks) * blockBytes(&st), err
}

// writable says whether this process may make files in a directory.
func writable(dir string) error { return unix.Access(dir, unix.W_OK|unix.X_OK) }
