//go:build !unix

package front

import "syscall"

const canPaceAccepts = false

func hasWaiting(syscall.RawConn) bool { return false }
