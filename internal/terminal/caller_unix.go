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
	if session, _ := unix.Getsid(pid); session == pid { // no shell is above it, as under "ssh -t" or "docker exec -t"
		return Unknown
	}
	if started.foreground == pid {
		return Person
	}
	return Script
}
