package bench

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// choosePortLate lets connect choose the local port, instead of bind. Then all addresses have all
// ports, and no search passes over the closed connections of other devices (ip(7)).
func choosePortLate(_, _ string, c syscall.RawConn) (err error) {
	fault := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1)
	})
	return cmp.Or(fault, err)
}
