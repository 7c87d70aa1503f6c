//go:build unix

package job

import (
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const shell = "/bin/sh"

// interruptIgnored is read before main catches the signal. A shell starts its background jobs so.
var interruptIgnored = signal.Ignored(os.Interrupt)

// catchSignals receives the signals that are meant for the program. Those that were ignored stay so, also for it.
func catchSignals() <-chan os.Signal {
	if interruptIgnored {
		signal.Ignore(os.Interrupt)
	}
	signals := make(chan os.Signal, 8)
	for _, s := range []os.Signal{
		unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGTERM, unix.SIGUSR1, unix.SIGUSR2, unix.SIGALRM,
	} {
		if !signal.Ignored(s) {
			signal.Notify(signals, s)
		}
	}
	signal.Notify(make(chan os.Signal, 1), unix.SIGPIPE) // a warning to a closed pipe must not end the job
	return signals
}

// fromTerminal says whether a signal is that of a key, which the terminal has sent to the whole process group.
func fromTerminal(s os.Signal) bool { return (s == unix.SIGINT || s == unix.SIGQUIT) && inForeground() }

func inForeground() bool {
	terminal, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(terminal)
	foreground, err := unix.IoctlGetInt(terminal, unix.TIOCGPGRP)
	own, _ := unix.Getpgid(0)
	return err == nil && foreground == own
}

func inOwnGroup(pid int) bool {
	own, _ := unix.Getpgid(0)
	its, err := unix.Getpgid(pid)
	return err == nil && its == own
}

// send signals a process, which may just have ended.
func send(pid int, s syscall.Signal) { _ = unix.Kill(pid, s) }

const canPause = true

func suspend(pid int) { send(pid, unix.SIGSTOP) }

func resume(pid int) { send(pid, unix.SIGCONT) }

func resumeProgram(program *os.Process) { _ = program.Signal(unix.SIGCONT) }

func collectZombie(pid int) { _, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil) }

func askToEnd(program *os.Process) { _ = program.Signal(unix.SIGTERM) }

// tie prepares a program for the case that this process is killed. The program and its children inherit the lock of
// the job's directory, so that no other job takes over the seat while one of them runs.
func tie(program *exec.Cmd, lock io.Closer) (untie func(), err error) {
	program.SysProcAttr = endsWithParent()
	if file, ok := lock.(interface{ Fd() uintptr }); ok {
		_, err = unix.FcntlInt(file.Fd(), unix.F_SETFD, 0) // Cmd.ExtraFiles would replace an inherited descriptor 3
	}
	return func() {}, err
}

// fatalSignal is the signal that has ended a process, or nil.
func fatalSignal(state *os.ProcessState) os.Signal {
	if state == nil {
		return nil
	}
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return status.Signal()
	}
	return nil
}

// endBy ends this process by a signal. Where that fails, as in the first process of a container, it returns the
// code that shells show for the signal.
func endBy(s os.Signal) error {
	number := s.(syscall.Signal)
	if restoreDefault(number) && unix.Kill(os.Getpid(), number) == nil && os.Getpid() != 1 {
		time.Sleep(time.Second) // until the signal arrives
	}
	return Ended(128 + int(number))
}
