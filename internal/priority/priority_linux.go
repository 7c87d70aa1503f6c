package priority

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// Set gives the calling goroutine a thread of its own with a nice value, for the rest of its life.
// Nothing breaks where that is not allowed.
func Set(nice int) {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), nice)
}
