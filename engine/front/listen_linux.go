package front

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// deferAccept lets the kernel keep a connection until its first bytes arrive, or for a second (tcp(7)). Devices speak
// first, so the server wakes once for both.
func deferAccept(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, 1) // the port also works without it
	})
}
