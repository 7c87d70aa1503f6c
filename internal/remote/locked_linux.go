package remote

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// locksKnown says whether [isLocked] can tell.
const locksKnown = true

// isLocked reports whether a process holds the lock of a file. Trying the lock would keep a
// server from starting.
func isLocked(path string) bool {
	var file syscall.Stat_t
	locks, err := os.ReadFile("/proc/locks")
	if err != nil || syscall.Stat(path, &file) != nil {
		return false
	}
	return strings.Contains(string(locks), ":"+strconv.FormatUint(file.Ino, 10)+" ") // device:inode; some file systems have several devices
}
