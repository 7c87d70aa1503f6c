package width

import (
	"time"

	"golang.org/x/sys/unix"
)

func threadID() int64 { return int64(unix.Gettid()) }

// threadCPU is the processor time that the calling thread has used.
func threadCPU() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // every Linux has this clock
	return time.Duration(t.Nano())
}
