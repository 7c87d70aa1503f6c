//go:build cgo && (linux || darwin)

package main

import (
	"os"
	"sync"
	"syscall"

	"muster/sdk/native"
)

// endSocket is the socket for the signal handler of end_unix.c, or -1. A byte on it calls [native.Finish], and a
// byte comes back after that.
var endSocket = sync.OnceValue(func() int {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return -1
	}
	syscall.CloseOnExec(ends[0])
	syscall.CloseOnExec(ends[1])
	_ = syscall.SetNonblock(ends[0], true) // else the read takes a thread
	go finishAtByte(os.NewFile(uintptr(ends[0]), "muster end"))
	return ends[1]
})

func finishAtByte(socket *os.File) {
	one := make([]byte, 1)
	if _, err := socket.Read(one); err == nil {
		native.Finish()
		_, _ = socket.Write(one)
	}
}
