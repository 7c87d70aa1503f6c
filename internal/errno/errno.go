//go:build !windows

package errno

import (
	"errors"
	"syscall"
)

// Errors of sockets.
const (
	InUse        = syscall.EADDRINUSE    // another program has the port
	NotAvailable = syscall.EADDRNOTAVAIL // the machine does not have the address
	Forbidden    = syscall.EACCES
	Refused      = syscall.ECONNREFUSED // the port is closed
	TooLong      = syscall.EMSGSIZE     // a datagram does not fit into the memory for it
)

// DiskFull says whether the disk or the user's quota has no room.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
