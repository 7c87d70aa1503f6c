package job

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// catchSignals receives Ctrl-C and the end of the console.
func catchSignals() <-chan os.Signal {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	return signals
}

// The console sends its events to all of its processes, and the job object of tie ends the children. So the
// supervisor needs no witness, and passes nothing on.

const shell = ""

// canPause is false: Windows has no documented call that pauses a process.
const canPause = false

func fromTerminal(os.Signal) bool    { return true }
func inOwnGroup(int) bool            { return true }
func adoptOrphans() <-chan os.Signal { return nil }
func send(int, syscall.Signal)       {}
func suspend(int)                    {}
func resumeProgram(*os.Process)      {}
func resume(int)                     {}
func collectZombie(int)              {}

// askToEnd kills the program: Windows has no signal for one process.
func askToEnd(program *os.Process) { _ = program.Kill() }

// tie puts this process into a job object, which the program and its children inherit. If this process ends,
// Windows closes the object and ends them all. After untie, it lets them go on.
func tie(*exec.Cmd, io.Closer) (untie func(), err error) {
	object, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, err
	}
	err = limit(object, windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)
	if err == nil {
		err = windows.AssignProcessToJobObject(object, windows.CurrentProcess())
	}
	if err != nil {
		return nil, errors.Join(err, windows.CloseHandle(object))
	}
	return func() { _ = limit(object, 0) }, nil
}

func limit(object windows.Handle, flags uint32) error {
	info := new(windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION)
	info.BasicLimitInformation.LimitFlags = flags
	var pinned runtime.Pinner // the call takes the address as a number
	pinned.Pin(info)
	defer pinned.Unpin()
	_, err := windows.SetInformationJobObject(object, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(info)), uint32(unsafe.Sizeof(*info)))
	return err
}

func fatalSignal(*os.ProcessState) os.Signal { return nil }

// endBy returns the code that shells show for a signal.
func endBy(s os.Signal) error { return Ended(128 + int(s.(syscall.Signal))) }
