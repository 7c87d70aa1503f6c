package bench

import (
	"bytes"

	"muster/internal/sdkspec/timing"
	"muster/protocol"
)

// RequestsPerSlot is how many requests a device would make in a slot, at the rate of the slot's busiest part: its
// report, and the renewal of a floating seat. The SDKs make both early in the slot; those of 1.0.0 spread them.
func (l *Load) RequestsPerSlot() float64 {
	switch l.Floating {
	case "":
		return 1
	case Datagram:
		return 2 * protocol.SlotSeconds / (timing.RenewalLead - timing.RenewalMargin).Seconds()
	}
	return 2
}

// floatingAct lets a device with a floating seat renew and report in turn. Neighbors are one step apart,
// so that every part of a run has as many renewals as reports.
func (g *gateway) floatingAct(number int) act {
	d := &g.devices[number]
	d.oddTurn = !d.oddTurn
	if d.oddTurn == (number%2 == 1) {
		return actCheckIn
	}
	return actReport
}

// prepareRenewal lets the next check-ins for a use show the ledger's position and ask for terms, as the SDKs do.
func (g *gateway) prepareRenewal(use uint16, granted *protocol.Answer) {
	ask := *g.asks[use] // a copy, since open requests point to the old one
	ask.Position = bytes.Clone(granted.Position)
	ask.Terms = protocol.TermExtended | protocol.TermRemaining | protocol.TermReasons
	g.asks[use] = &ask
}

// pad makes a check-in as long as a datagram may be, because its answer may not be longer.
func pad(r *protocol.Request) {
	const header = 1 // long padding has a longer header
	var room [256]byte
	size := protocol.RequestOverhead + len(protocol.AppendRequest(room[:0], r))
	r.Padding = max(0, protocol.MaxDatagram-size-header)
}
