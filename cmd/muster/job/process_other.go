//go:build unix && !linux

package job

import (
	"os"
	"os/signal"
	"syscall"
)

// endsWithParent is nil: macOS has no signal for the death of a parent.
func endsWithParent() *syscall.SysProcAttr { return nil }

// adoptOrphans does nothing: orphans go to the first process.
func adoptOrphans() <-chan os.Signal { return nil }

// restoreDefault gives a signal its default action. Go can do that only for some.
func restoreDefault(s syscall.Signal) bool {
	signal.Reset(s)
	return s == syscall.SIGHUP || s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGKILL
}
