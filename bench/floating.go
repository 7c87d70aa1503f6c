package bench

import (
	"bytes"
	"container/heap"
	"math/rand/v2"
	"time"

	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// RequestsPerSlot is how many requests a device makes in a slot: its report, and the renewal of a floating seat.
func (l *Load) RequestsPerSlot() float64 {
	if l.Floating == "" {
		return 1
	}
	return 2
}

// appointment is when a device that follows its grants makes its next request.
type appointment struct {
	at      int64 // unix nanoseconds
	device  int32
	renewal bool // the second request of its slot
}

// appointments is a heap with the earliest on top. A device without an open request has one.
type appointments []appointment

func (h appointments) Len() int           { return len(h) }
func (h appointments) Less(i, j int) bool { return h[i].at < h[j].at }
func (h appointments) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *appointments) Push(x any)        { *h = append(*h, x.(appointment)) }

func (h *appointments) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// planNext gives a device its next appointment after an answer. As in the SDKs, it reports when its renewal is due,
// and then renews.
func (g *gateway) planNext(number int, a *protocol.Answer, now time.Time) {
	d, next := &g.devices[number], now.Add(timing.RetryMax)
	if a.Kind == protocol.KindAccepted {
		next = now
	} else if grant, err := (license.DeviceLicense{Grant: a.Grant}).Peek(); err == nil {
		if d.lapsed(now) {
			g.lapses++
		}
		end := time.Unix(grant.ActiveUntil, 0)
		lead := max(end.Sub(now)/2, timing.RenewalLead)
		d.until, next = uint32(grant.ActiveUntil), end.Add(rand.N(lead-timing.RenewalMargin)-lead)
	}
	heap.Push(&g.appointments, appointment{next.UnixNano(), int32(number), a.Kind == protocol.KindAccepted})
}

func (d *device) lapsed(now time.Time) bool { return d.until != 0 && now.Unix() >= int64(d.until) }

// dueRequest makes the request of an appointment that has come; nil if there is none.
func (g *gateway) dueRequest(now time.Time) *protocol.Request {
	if len(g.appointments) == 0 || g.appointments[0].at > now.UnixNano() || !g.hasFlight() {
		return nil
	}
	next, a := heap.Pop(&g.appointments).(appointment), actCheckIn
	if !next.renewal {
		a = g.fleet.load.Mix.draw()
	}
	return g.requestOf(int(next.device), time.Unix(0, next.at), now, a)
}

// Lapses counts the grants that ended before their renewal, under [Load.ByGrants]. The fleet must not be running.
func (f *Fleet) Lapses() (n int) {
	now := time.Now()
	for _, g := range f.conns {
		n += g.lapses
		for i := range g.devices {
			if g.devices[i].lapsed(now) {
				n++
			}
		}
	}
	return n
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
