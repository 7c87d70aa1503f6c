package priority

import (
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// Set gives the calling goroutine a thread of its own with a nice value, for the rest of its life.
// Nothing breaks where that is not allowed.
func Set(nice int) {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), nice)
}

// NoWakeupPreemption gives the process the policy SCHED_BATCH, unless the operator has chosen another (sched(7)). A
// thread that wakes then waits until the running one blocks, or has used its time slice. Later threads inherit the
// policy. Nothing breaks where it is not allowed.
func NoWakeupPreemption() {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if attr, err := unix.SchedGetAttr(id, 0); err == nil && attr.Policy == unix.SCHED_NORMAL {
			_ = unix.SchedSetAttr(id, &unix.SchedAttr{Policy: unix.SCHED_BATCH, Nice: attr.Nice}, 0)
		}
	}
}
