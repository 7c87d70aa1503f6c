//go:build linux && !packagenet

package front

import (
	"context"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/panjf2000/gnet/v2"
	"golang.org/x/sys/unix"
)

// reservePort listens on a port exclusively, and then lets gnet's listeners join. They use SO_REUSEPORT,
// and so would also join those of a second server.
func reservePort(address string) (net.Listener, error) {
	l, err := listenTCP(address, nil)
	if err != nil {
		return nil, err
	}
	socket, err := l.(*net.TCPListener).SyscallConn()
	if err == nil {
		_ = socket.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
	}
	if err != nil {
		_ = l.Close()
		return nil, os.NewSyscallError("setsockopt", err)
	}
	return l, nil
}

// gnetAddresses are the addresses on which the loops listen. Package net serves IPv4 on [::] too. gnet does that only
// for an address without a host, and only where it is the system's default (v2.10.0, GetTCPSockAddr).
type gnetAddresses []string

func addressesFor(a *net.TCPAddr) gnetAddresses {
	if !a.IP.Equal(net.IPv6unspecified) {
		return gnetAddresses{a.String()}
	}
	port := strconv.Itoa(a.Port)
	if v6only, _ := os.ReadFile("/proc/sys/net/ipv6/bindv6only"); strings.HasPrefix(string(v6only), "0") {
		return gnetAddresses{":" + port}
	}
	return gnetAddresses{"0.0.0.0:" + port, "[::]:" + port}
}

func urlOf(address string) string { return "tcp://" + address }

// forget frees the engines that began last. gnet keeps them, and with them the whole server, until this call (v2.10.0).
func (list gnetAddresses) forget() {
	for _, address := range list {
		_ = gnet.Stop(context.Background(), urlOf(address)) //lint:ignore SA1019 nothing else forgets an engine
	}
}

// loopCopies is how many event loops run for each one of [Config.Loops], at most: one for each address.
func loopCopies() int { return len(addressesFor(&net.TCPAddr{IP: net.IPv6unspecified})) }

// listener is a duplicate of the descriptor on which an engine listens. It is no [os.File], whose poller would wake up
// for each connection.
type listener int

const noListener listener = -1

// hasBacklog says whether a connection waits to be accepted.
func (l listener) hasBacklog() bool { return isReadable(int(l)) }

func (l listener) close() {
	if l != noListener {
		_ = unix.Close(int(l))
	}
}
