package bench

import (
	"runtime"
	"syscall"
)

// start starts the process so that it ends with this one, even after kill -9. Linux sends the signal when the starting
// thread ends, so that thread is reserved for as long as the child runs.
func (c *Child) start(cpu int) error {
	c.cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := Pinned(cpu, c.cmd.Start)
		started <- err
		if err == nil {
			<-c.ended
		}
	}()
	return <-started
}
