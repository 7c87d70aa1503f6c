//go:build unix

package server

import "golang.org/x/sys/unix"

const (
	// DataDefault is the data directory unless another one is given.
	DataDefault = "./muster-data"
	// ServiceData is that of the service that the packages install.
	ServiceData = "/var/lib/muster"
	// ServiceSettings is the file with that service's settings.
	ServiceSettings = "/etc/muster/muster.yaml"
)

// openFilesMax raises the limit of open files as far as it goes and returns it;
// 0 if it is not known.
func openFilesMax() uint64 {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	if limit.Cur < limit.Max {
		raised := unix.Rlimit{Cur: limit.Max, Max: limit.Max}
		if unix.Setrlimit(unix.RLIMIT_NOFILE, &raised) == nil {
			return uint64(raised.Cur)
		}
	}
	return uint64(limit.Cur)
}
