package main

import (
	"errors"
	"os/exec"
	"strconv"
	"syscall"
)

func ownGroup(*exec.Cmd) {}

// kill ends the shell and the driver that it has started, at whatever they are doing.
func (d *driver) kill() {
	_ = exec.Command("taskkill", "/F", "/T", "/PID", strconv.Itoa(d.command.Process.Pid)).Run()
}

func (d *driver) signal(syscall.Signal) {
	panic(cannot{errors.New("signals can't be sent on Windows")})
}

func (d *driver) suspend() { d.signal(0) }

func (d *driver) resume() { d.signal(0) }
