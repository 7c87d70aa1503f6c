//go:build !linux

package bench

import "syscall"

func choosePortLate(_, _ string, _ syscall.RawConn) error { return nil }
