//go:build unix

package main

import (
	"os/exec"
	"syscall"
)

// ownGroup puts a driver and its children into a process group, which gets the signals.
func ownGroup(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// kill ends the process as kill -9 does, at whatever it is doing.
func (d *driver) kill() { _ = syscall.Kill(-d.command.Process.Pid, syscall.SIGKILL) }

func (d *driver) signal(s syscall.Signal) { must(syscall.Kill(-d.command.Process.Pid, s)) }

func (d *driver) suspend() { d.signal(syscall.SIGSTOP) }

func (d *driver) resume() { d.signal(syscall.SIGCONT) }
