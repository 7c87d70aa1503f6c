package job

import (
	"os"
	"slices"
	"syscall"
	"time"
)

// follow pauses, continues or ends the job.
func (v *supervisor) follow(c change) {
	switch {
	case c.lost != nil:
		v.endForLoss(c.lost)
	case c.paused:
		v.pause()
	default:
		v.unpause()
	}
}

// pause stops the job's processes, parents first, so that no shell sees its child stop. The supervisor repeats it: a
// process may just have made a child, and "fg" continues them all.
func (v *supervisor) pause() {
	suspend(v.program.Process.Pid)
	for _, pid := range v.children() {
		suspend(pid)
	}
	v.paused = time.After(look)
}

func (v *supervisor) unpause() {
	if v.paused == nil {
		return
	}
	v.paused = nil
	for _, pid := range slices.Backward(v.children()) {
		resume(pid)
	}
	resumeProgram(v.program.Process)
}

// endSoon lets the job act on a signal to end, for a limited time.
func (v *supervisor) endSoon() {
	v.interrupted, v.changes = true, nil
	v.killAt, v.overdue = time.Now().Add(stopTime), time.After(stopTime)
	v.unpause()
}

// asksToEnd says whether a signal ends a paused job. Other signals stay pending until it continues.
func asksToEnd(s os.Signal) bool {
	return s == syscall.SIGTERM || s == syscall.SIGINT || s == syscall.SIGHUP || s == syscall.SIGQUIT
}
