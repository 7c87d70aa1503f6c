package decider

import (
	"net/netip"
	"testing"

	"muster/protocol"
)

// TestDenyNeverWaits: handshakes are answered without waiting for refusals that nothing
// has counted yet: newcomers waited for them, up to a second each.
func TestDenyNeverWaits(t *testing.T) {
	d := &Decider{Stats: newStats(), denials: make(chan denial, denialsMax), many: make(chan struct{}, 1)} // it does not run
	for range 2 * denialsMax {
		d.Deny(1, protocol.WrongPassword, nil, netip.Addr{})
	}
	if n := d.Stats.Uncounted.Load(); n != denialsMax {
		t.Errorf("%d are only counted, want %d", n, denialsMax)
	}
	select {
	case <-d.many:
	default:
		t.Error("the decider is not woken")
	}
}
