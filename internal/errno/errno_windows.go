package errno

import (
	"errors"

	"golang.org/x/sys/windows"
)

// Errors of sockets.
const (
	InUse        = windows.WSAEADDRINUSE    // another program has the port
	NotAvailable = windows.WSAEADDRNOTAVAIL // the machine does not have the address
	Forbidden    = windows.WSAEACCES
	Refused      = windows.WSAECONNREFUSED // the port is closed
	TooLong      = windows.WSAEMSGSIZE     // a datagram does not fit into the memory for it
)

// DiskFull says whether the disk or the user's quota has no room.
func DiskFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}
