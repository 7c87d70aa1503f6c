package socket

import (
	"errors"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Set is a set of sockets that tells which of them are ready: a level-triggered epoll(7) instance.
// One goroutine may be in [Set.Wait] while another uses the rest.
type Set struct {
	fd int
	// alarm is a second instance that has only the first one in it, and only during a Wait. The Go runtime
	// watches the alarm. If it watched the set itself, each event would wake a thread, also outside a Wait.
	alarm *os.File
	raw   syscall.RawConn // of alarm
}

// Event says that a socket is ready.
type Event = unix.EpollEvent

// NewSet returns an empty set.
func NewSet() (*Set, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	alarm, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		Close(fd)
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	err = errors.Join(unix.SetNonblock(alarm, true), control(alarm, unix.EPOLL_CTL_ADD, fd, unix.EPOLLONESHOT))
	s := &Set{fd: fd, alarm: os.NewFile(uintptr(alarm), "epoll")}
	if err == nil {
		err = s.alarm.SetDeadline(time.Time{}) // fails if the runtime does not watch it
	}
	if err == nil {
		s.raw, err = s.alarm.SyscallConn()
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func control(set, operation, fd int, events uint32) error {
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(set, operation, fd, &Event{Events: events, Fd: int32(fd)}))
}

// Add adds a socket, which is ready when it can be read. It leaves the set when it is closed.
func (s *Set) Add(fd int) error { return control(s.fd, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN) }

// Remove takes a socket out.
func (s *Set) Remove(fd int) error { return control(s.fd, unix.EPOLL_CTL_DEL, fd, 0) }

// WatchWrites sets whether a socket is also ready when it can be written to.
func (s *Set) WatchWrites(fd int, watch bool) error {
	events := uint32(unix.EPOLLIN)
	if watch {
		events |= unix.EPOLLOUT
	}
	return control(s.fd, unix.EPOLL_CTL_MOD, fd, events)
}

// Ready fills events with the sockets that are ready, without waiting.
func (s *Set) Ready(events []Event) []Event { return ready(s.fd, events) }

func ready(set int, events []Event) []Event {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(set), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), 0, 0, 0)
	if errno != 0 { // EINTR
		return nil
	}
	return events[:n]
}

// Wait returns when a socket may be ready. The error is [net.ErrClosed] after [Set.Interrupt].
func (s *Set) Wait() (err error) {
	var fired [1]Event
	armed := false
	closed := s.raw.Read(func(alarm uintptr) bool {
		if !armed {
			armed, err = true, control(int(alarm), unix.EPOLL_CTL_MOD, s.fd, unix.EPOLLIN|unix.EPOLLONESHOT)
			return err != nil || len(ready(int(alarm), fired[:])) > 0
		}
		ready(int(alarm), fired[:]) // disarms it
		return true
	})
	if closed != nil {
		return net.ErrClosed
	}
	return err
}

// Interrupt ends this and every later Wait. Any goroutine may call it.
func (s *Set) Interrupt() { _ = s.alarm.Close() }

// Close frees a set after its last use. Its sockets stay open.
func (s *Set) Close() {
	s.Interrupt()
	Close(s.fd)
}
