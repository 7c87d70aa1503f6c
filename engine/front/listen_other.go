//go:build !linux

package front

import "syscall"

// deferAccept needs Linux.
func deferAccept(_, _ string, _ syscall.RawConn) error { return nil }
