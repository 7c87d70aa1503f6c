//go:build !linux || packagenet

package front

import (
	"net"
	"net/netip"

	"muster/internal/accept"
)

// accept hands connections over until the listener is closed.
func (p *Port) accept(l net.Listener, take func(net.Conn)) {
	l = accept.Patiently(l, p.notOpened)
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		take(c)
	}
}

// addrOf is the IP address of a peer by TCP.
func addrOf(peer net.Addr) netip.Addr {
	tcp, _ := peer.(*net.TCPAddr)
	return tcp.AddrPort().Addr().Unmap()
}
