package client_test

import (
	"slices"
	"testing"

	"muster/bench"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// traffic is what one device makes a server do.
type traffic struct {
	connections, datagrams uint64
}

type startDevice func(key string, ring *license.KeyRing) (checkIn, report func())

// trafficOf lets a device make first contact and then report three times. It returns the traffic of both, and the
// length of the shortest report.
func trafficOf(t *testing.T, start startDevice) (first, reports traffic, bytes int) {
	s := startServer()
	defer s.Close()
	n, key := newNetwork(t, s.key.Addresses[0]), s.key
	key.Addresses = []license.Address{n.Address}
	checkIn, report := start(key.String(), s.Ring)
	during := func(work func()) traffic {
		before := traffic{s.Main.Stats.Accepted.Load(), s.Main.UDP.Received.Load()}
		work()
		return traffic{s.Main.Stats.Accepted.Load() - before.connections, s.Main.UDP.Received.Load() - before.datagrams}
	}
	first = during(func() {
		checkIn()
		proof.Until(t, "it has hung up, and its Ping is answered", func() bool {
			return s.Main.Stats.Connections.Load() == 0 && s.Main.UDP.Sent.Load() > 0
		})
	})
	reports = during(func() {
		for range 3 {
			report()
		}
	})
	mustCount(t, s, 3)
	n.mu.Lock()
	defer n.mu.Unlock()
	return first, reports, slices.Min(n.sizes[1:]) // behind the Ping; some show the ledger's position too
}

// The published figures hold only while the load tool's devices do what this SDK does. [FLEET-1]
func TestLoadToolBehavesAsSDK(t *testing.T) {
	sdkFirst, sdkReports, sdkBytes := trafficOf(t, func(key string, ring *license.KeyRing) (checkIn, report func()) {
		c := must(client.New(client.Options{LicenseKey: key, Vendor: ring}))
		t.Cleanup(func() { c.Close() })
		return func() {
			must(c.CheckIn(t.Context(), scan))
			hangUp(t, c)
		}, func() { mustReport(t, c) }
	})
	first, reports, bytes := trafficOf(t, func(key string, _ *license.KeyRing) (checkIn, report func()) {
		load := bench.Load{Way: bench.Datagram, Devices: 1, Conns: 1, PerRecord: 1, Uses: []client.Use{scan}, Module: "QR"}
		fleet := must(bench.NewFleet(t.Context(), key, load))
		t.Cleanup(fleet.Close)
		return func() { check(fleet.CheckIn(t.Context())) }, func() { check(fleet.Report(t.Context())) }
	})
	if first != sdkFirst {
		t.Errorf("first contact of the load tool: %+v, of the SDK: %+v", first, sdkFirst)
	}
	// On a busy machine, either may send a datagram again.
	if reports.connections != sdkReports.connections || reports.datagrams < 3 || sdkReports.datagrams < 3 {
		t.Errorf("three reports of the load tool: %+v, of the SDK: %+v", reports, sdkReports)
	}
	const numbers = 6 // random numbers differ in length
	if bytes < sdkBytes-numbers || bytes > sdkBytes+numbers {
		t.Errorf("a report of the load tool has %d bytes, one of the SDK %d", bytes, sdkBytes)
	}
}
