package client_test

import (
	"testing"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// A check-in that has reached no server is dropped, and the next change takes its number. [APP-12]
func TestUnwrittenCheckInIsDropped(t *testing.T) {
	s := startServer()
	defer s.Close()
	first := newClient(t, s, client.State{})
	g := must(first.CheckIn(t.Context(), scan))

	var kept client.State
	keep := func(s client.State) error {
		kept = s
		return nil
	}
	starting := s.Address(s.front()) // it answers no handshake
	offline := clientWith(t, s, client.Options{State: first.State(), Keep: keep, Timeout: time.Second}, starting)
	_, err := offline.CheckIn(t.Context(), client.Use{Product: "Reader", ChargeWay: license.DeviceYearly})
	if err == nil || len(kept.Queue) > 0 {
		t.Fatalf("error %v, and %+v waits; want an error, and nothing", err, kept.Queue)
	}

	kept.Grant = nil
	next := newClient(t, s, kept)
	check(next.ReportLines(t.Context(), g.Item, []protocol.Line{{Count: 2}}))
	seats := s.Core.Catalog().Items[1].Usage.Held.Load()
	if seq := next.State().Seq; seq != 1 || s.uses(2) != 2 || seats != 0 {
		t.Errorf("number %d, %d scans and %d seats; want 1, 2 and 0", seq, s.uses(2), seats)
	}
}
