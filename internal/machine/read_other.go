//go:build !linux && !windows

package machine

import (
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// read knows two facts, too few to bind a grant or a server to. Device licenses of released versions rely on that.
func read() (raw [count]string) {
	if raw[BoardSerial] = hostID(); raw[BoardSerial] == "" && runtime.GOOS != "darwin" {
		raw[MachineID], _ = os.Hostname()
	}
	raw[MAC] = first(cards())
	return raw
}

// hostID is the platform UUID of a Mac, or the id of another system. The host name is none: macOS takes it from the
// network.
var hostID = sync.OnceValue(func() string {
	if runtime.GOOS == "darwin" {
		// The output counts, not the error: a host's handler for SIGCHLD may take the exit status.
		listing, _ := exec.Command("/usr/sbin/ioreg", "-rd1", "-c", "IOPlatformExpertDevice").Output()
		return platformUUID(string(listing))
	}
	hostid, _ := os.ReadFile("/etc/hostid")
	machineID, _ := os.ReadFile("/etc/machine-id")
	return serial(strings.TrimSpace(string(hostid)), strings.TrimSpace(string(machineID)))
})

// cards are the hardware addresses that makers have given to network cards, lowest first.
func cards() []string {
	interfaces, _ := net.Interfaces()
	var found []string
	for _, i := range interfaces {
		if i.Flags&net.FlagLoopback == 0 && len(i.HardwareAddr) == 6 && i.HardwareAddr[0]&2 == 0 {
			found = append(found, i.HardwareAddr.String())
		}
	}
	slices.Sort(found)
	return found
}
