package client_test

import (
	"testing"
	"time"

	"muster/client"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/server/sim"
)

func TestReturnsFromHTTPToTCP(t *testing.T) { // [APP-5]
	s := startServerWith(sim.Options{HTTP: true})
	defer s.Close()
	key, direct := s.key, s.key.Addresses[0]
	closed, web := direct, direct
	closed.HostPort, web.Transport, web.HostPort = freeport.Must(t), "http", s.HTTPAddr().String()
	key.Addresses = []license.Address{closed, web}
	open := func(state client.State) *client.Client {
		c := must(client.New(client.Options{LicenseKey: key.String(), Vendor: s.Ring, State: state}))
		t.Cleanup(func() { c.Close() })
		return c
	}
	running := open(client.State{})
	for range 2 {
		must(running.Ping(t.Context()))
	}
	if running.Transport() != "http" {
		t.Fatalf("without TCP, the client uses %s", running.Transport())
	}

	newNetworkAt(t, closed.HostPort, direct)
	running.SetClock(func() time.Time { return time.Now().Add(3 * time.Minute) })
	for name, c := range map[string]*client.Client{"the same run": running, "the next run": open(running.State())} {
		proof.Until(t, name+" uses TCP again", func() bool {
			must(c.Ping(t.Context()))
			return c.State().Reached == "tcp "+closed.HostPort
		})
	}
}
