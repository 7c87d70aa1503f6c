package session

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"muster/protocol"
)

func ticketOf(device int) (t protocol.Ticket) {
	binary.LittleEndian.PutUint64(t[12:], uint64(device))
	return t
}

// 100,000 devices behind one address start within 15 minutes. Each opens a connection for every report.
func TestSiteBehindOneAddress(t *testing.T) { // [FLEET-4]
	const devices, startSeconds = 100_000, 15 * 60
	var s sources
	s.init(Rates{}.withDefaults())
	site := netip.MustParseAddr("192.0.2.1")
	for now := range int64(2 * startSeconds) {
		for device := range devices {
			age := now - int64(device%startSeconds)
			if age < 0 || age%protocol.SlotSeconds != 0 {
				continue
			}
			if !s.allow(&s.connections, site, now) || age == 0 && !s.allow(&s.hellos, site, now) {
				t.Fatalf("device %d is turned away after %d s", device, now)
			}
			if age > 0 {
				ticket := ticketOf(device)
				s.returnConnection(site, &ticket, now)
			}
		}
	}
}

func TestRecordedTicketLiftsNoLimit(t *testing.T) {
	var s sources
	s.init(Rates{ConnectionRate: 1, ConnectionBurst: 10})
	source, ticket := netip.MustParseAddr("192.0.2.1"), ticketOf(1)
	allowed := 0
	for allowed < 100 && s.allow(&s.connections, source, 1) {
		allowed++
		s.returnConnection(source, &ticket, 1)
	}
	if allowed != 11 {
		t.Errorf("%d connections under one ticket, want the burst of 10 and a free one", allowed)
	}
}

// Twenty million devices report, each from its own address.
func TestPeersOfLargestFleet(t *testing.T) {
	var p Peers
	p.Init()
	const perSecond = 20_000_000 / protocol.SlotSeconds
	for device := range 20 * perSecond {
		ticket := ticketOf(device)
		address := netip.AddrFrom4([4]byte{10, byte(device >> 16), byte(device >> 8), byte(device)})
		if !p.Allow(&ticket, address, int64(device/perSecond)) {
			t.Fatalf("the report of device %d is dropped", device)
		}
	}
}
