package job

import (
	"os"
	"os/signal"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: unix.SIGKILL} }

// adoptOrphans keeps the job's processes below this one when their parents end. The channel reports ended children.
func adoptOrphans() <-chan os.Signal {
	if hasProcessList() { // collecting them needs the list
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // some emulators lack it
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, unix.SIGCHLD)
	return ended
}

// restoreDefault gives a signal its default action, without a core dump. After signal.Reset, Go would still ignore
// some signals, and print its stacks at others.
func restoreDefault(s syscall.Signal) bool {
	if s == unix.SIGKILL {
		return true
	}
	const maskBytes = 8
	var action [4]uint64 // a struct sigaction of zeros is SIG_DFL
	_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION,
		uintptr(s), uintptr(unsafe.Pointer(&action)), 0, maskBytes, 0, 0)
	return errno == 0 && unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) == nil
}
