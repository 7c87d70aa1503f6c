package socket

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Detach closes a listener and returns a descriptor of its socket. The connections inherit TCP_NODELAY from it.
func Detach(l *net.TCPListener) (fd int, err error) {
	defer l.Close()
	raw, err := l.SyscallConn()
	if err != nil {
		return 0, err
	}
	fault := raw.Control(func(watched uintptr) {
		if err = unix.SetsockoptInt(int(watched), unix.IPPROTO_TCP, unix.TCP_NODELAY, 1); err == nil {
			fd, err = unix.FcntlInt(watched, unix.F_DUPFD_CLOEXEC, 0)
		}
	})
	return fd, errors.Join(fault, err)
}

// Accept returns the next connection of a listener. The error is [unix.EAGAIN] if there is none.
func Accept(listener int) (fd int, peer netip.Addr, err error) {
	var name unix.RawSockaddrInet6 // or RawSockaddrInet4, by its family
	size := uint32(unix.SizeofSockaddrInet6)
	accepted, _, errno := unix.RawSyscall6(unix.SYS_ACCEPT4, uintptr(listener), uintptr(unsafe.Pointer(&name)),
		uintptr(unsafe.Pointer(&size)), unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0, 0)
	if errno != 0 {
		return 0, peer, errno
	}
	if name.Family == unix.AF_INET {
		return int(accepted), netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(&name)).Addr), nil
	}
	return int(accepted), netip.AddrFrom16(name.Addr).Unmap(), nil
}

// Receive reads what has come into p. open is false when the peer has closed the connection, or when it has failed.
func Receive(fd int, p []byte) (data []byte, open bool) {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))),
		uintptr(len(p)), unix.MSG_DONTWAIT, 0, 0)
	if errno != 0 {
		return nil, errno == unix.EAGAIN || errno == unix.EINTR
	}
	return p[:n], n > 0
}

// Close closes a socket. The descriptor is gone also after an error (close(2)).
func Close(fd int) { _, _, _ = unix.RawSyscall(unix.SYS_CLOSE, uintptr(fd), 0, 0) }

// Conn returns a connection of package net for a socket. The descriptor stays open.
func Conn(fd int) (net.Conn, error) {
	copied, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("fcntl", err)
	}
	file := os.NewFile(uintptr(copied), "socket")
	defer file.Close()
	return net.FileConn(file)
}
