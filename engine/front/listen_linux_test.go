package front

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// TestAllAddressesWithIPv6Only: net.ipv6.bindv6only makes sockets for all addresses refuse
// IPv4, unless the program says otherwise.
func TestAllAddressesWithIPv6Only(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root may make networks")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip (iproute2) is not installed")
	}
	const script = `ip link set lo up && echo 1 >/proc/sys/net/ipv6/bindv6only && exec "$0" -test.run='^TestAllAddresses' -test.skip=IPv6Only -test.v`
	again := exec.Command("sh", "-c", script, os.Args[0])
	again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
