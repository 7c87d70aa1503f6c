package accept

import (
	"errors"
	"fmt"
	"net"
	"runtime"

	"muster/internal/errno"
)

// ListenError says why a port could not be opened and what to do. The setting is what names the address.
func ListenError(setting, address string, err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without the address once more
	}
	return fmt.Errorf("%s %s: %w; %s", setting, address, err, listenRemedy(err))
}

func listenRemedy(err error) string {
	const anyHost = ", or leave out the host for all of them (:PORT)"
	switch {
	case errors.Is(err, errno.InUse):
		return "another program, perhaps another muster, has this port: stop that, or choose another port"
	case errors.Is(err, errno.NotAvailable):
		return "this machine does not have that address: give one that it has" + anyHost
	case errors.Is(err, errno.Forbidden) && runtime.GOOS == "linux":
		return "ports below 1024 are for privileged programs: choose a higher one, or add the lines " +
			"AmbientCapabilities=CAP_NET_BIND_SERVICE, CapabilityBoundingSet=CAP_NET_BIND_SERVICE and " +
			`PrivateUsers=no under [Service] with "systemctl edit", and restart the service`
	case errors.Is(err, errno.Forbidden):
		return "the system reserves this port: choose another port"
	case errors.As(err, new(*net.DNSError)):
		return "give an IP address of this machine" + anyHost
	}
	return "choose another address"
}
