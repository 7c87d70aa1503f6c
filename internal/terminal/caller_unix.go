//go:build linux || darwin

package terminal

import (
	"os"

	"golang.org/x/sys/unix"
)

// process is what the system tells about a process.
type process struct {
	name       string
	parent     int
	foreground int // the process group that its terminal serves
}

// callerAt relies on job control: an interactive shell makes each typed command the leader of a new process group, and
// gives the terminal to that group. The commands of a script stay in the group of the script.
func callerAt(terminal *os.File) Caller {
	if _, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP); err != nil { // not the controlling terminal
		return Unknown
	}
	pid := os.Getpid()
	started, found := readProcess(pid)
	if !found {
		return Unknown
	}
	for { // sudo gives every command a terminal and a group of its own, so only its own place tells
		parent, found := readProcess(started.parent)
		if !found || parent.name != "sudo" && parent.name != "doas" {
			break
		}
		pid, started = started.parent, parent
	}
	// "ssh -t" and "docker exec -t" start a command as the leader of a session. They pass on the size of their own
	// terminal, so one without a size comes from a job that runs unattended.
	if session, _ := unix.Getsid(pid); session == pid && Width(terminal) == 0 {
		return Script
	}
	if started.foreground == pid {
		return Person
	}
	return Script
}
