package storage

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// Free is how many bytes are left for the data directory on its file system.
func (d *Dir) Free() (free uint64, err error) {
	path, err := windows.UTF16PtrFromString(d.Path)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(path, &free, nil, nil)
	}
	if err != nil {
		return 0, fmt.Errorf("free space of %s: %w", d.Path, err)
	}
	return free, nil
}

// volumeBytes is the size of the volume of a directory.
func volumeBytes(dir string) (total uint64, err error) {
	path, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(path, nil, &total, nil)
	}
	return total, err
}

// writable says whether this process may make files in a directory. Windows tells
// only when one is made.
func writable(string) error { return nil }
