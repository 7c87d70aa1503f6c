//go:build unix

package backups

import (
	"os"
	"syscall"
)

func dirIDOf(path string) (dirID, error) {
	info, err := os.Stat(path)
	if err != nil {
		return dirID{}, err
	}
	stat := info.Sys().(*syscall.Stat_t)
	return dirID{Disk: uint64(stat.Dev), Number: stat.Ino}, nil
}
