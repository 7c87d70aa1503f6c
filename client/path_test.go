package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"muster/client"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/protocol"
	"muster/server/sim"
)

// hangUp hangs up, and waits until the client knows that datagrams get through.
func hangUp(t *testing.T, c *client.Client) {
	t.Helper()
	c.HangUp()
	if !c.AwaitPong(time.Minute) {
		t.Fatal("no Pong came")
	}
}

func mustReportBy(t *testing.T, c *client.Client, transport string) {
	t.Helper()
	mustReport(t, c)
	if got := c.Transport(); got != transport {
		t.Fatalf("a report went by %s, want %s", got, transport)
	}
}

func mustCount(t *testing.T, s *testServer, want uint64) {
	t.Helper()
	if got := s.uses(2); got != want {
		t.Errorf("%d scans counted, want %d", got, want)
	}
}

// stoppedClock gives a client a clock that the test sets.
func stoppedClock(c *client.Client) *time.Time {
	now := time.Now()
	c.SetClock(func() time.Time { return now })
	return &now
}

// With a license key that has a TCP address only, a client hangs up by itself and reports by datagram. Check-ins and
// releases take a connection. [FLEET-3]
func TestFindsDatagrams(t *testing.T) {
	t.Parallel()
	s := startServer()
	defer s.Close()
	c := must(client.New(client.Options{LicenseKey: s.Key, Vendor: s.Ring}))
	defer c.Close()
	mustWork(t, c)
	proof.Until(t, "it has hung up, and its Ping is answered", func() bool {
		return s.Main.Stats.Connections.Load() == 0 && s.Main.UDP.Sent.Load() > 0
	})
	connections := s.Main.Stats.Accepted.Load()
	for range 3 {
		mustReportBy(t, c, "udp")
	}
	if n := s.Main.Stats.Accepted.Load() - connections; n != 0 || s.Main.UDP.TooLarge.Load() != 0 {
		t.Errorf("%d connections for reports, %d answers too large; want none", n, s.Main.UDP.TooLarge.Load())
	}
	c.SetLinger(time.Hour)
	if _, err := c.CheckIn(t.Context(), scan); err != nil || c.Transport() != "tcp" {
		t.Errorf("a renewal by %s: %v; want tcp", c.Transport(), err)
	}
	mustReportBy(t, c, "tcp") // the connection is open
	hangUp(t, c)
	if err := c.Release(t.Context()); err != nil || c.Transport() != "tcp" {
		t.Errorf("a release by %s: %v; want tcp", c.Transport(), err)
	}
	mustCount(t, s, 5)
	mustShake(t, s, 1)
}

// A network that drops datagrams gets a few Pings and no report. [FLEET-3]
func TestNetworkDropsDatagrams(t *testing.T) {
	for name, named := range map[string]bool{"TCP address": false, "UDP address": true} {
		t.Run(name, func(t *testing.T) {
			s := startServer()
			defer s.Close()
			n := newNetwork(t, s.Address(s.Main))
			n.drops.Store(true)
			addresses := []license.Address{n.Address}
			if named {
				addresses = append(addresses, byUDP(n.Address, n.HostPort))
			}
			c := clientFor(t, s, addresses...)
			now := stoppedClock(c)
			neverWaits(t, c)
			mustWork(t, c)
			for range 2 * client.LossesMax {
				c.HangUp()
				mustReportBy(t, c, "tcp")
			}
			proof.Until(t, "the Pings have come", func() bool { return len(n.datagrams()) >= client.LossesMax })
			n.drops.Store(false)
			*now = now.Add(client.LossRest)
			hangUp(t, c)
			if got := len(n.datagrams()); got != client.LossesMax+1 {
				t.Errorf("%d datagrams, want %d Pings and one after the rest", got, client.LossesMax)
			}
			mustReportBy(t, c, "udp")
			mustCount(t, s, 2*client.LossesMax+2)
		})
	}
}

// When datagrams stop getting through, the same call goes on by TCP. Later ones do not try them until a Ping is
// answered again. [FLEET-3] [CLI-3]
func TestDatagramsStop(t *testing.T) {
	t.Parallel()
	s := startServer()
	defer s.Close()
	n := newNetwork(t, s.Address(s.Main))
	c := clientFor(t, s, n.Address)
	neverWaits(t, c)
	mustWork(t, c)
	hangUp(t, c)
	mustReportBy(t, c, "udp")
	n.drops.Store(true)
	before := len(n.datagrams())
	mustReportBy(t, c, "tcp")
	sent := len(n.datagrams())
	if sent-before > 2 {
		t.Errorf("%d datagrams before the connection, want at most 2", sent-before)
	}
	c.HangUp()
	mustReportBy(t, c, "tcp")
	proof.Until(t, "the Ping has come", func() bool { return len(n.datagrams()) > sent })
	n.drops.Store(false)
	hangUp(t, c)
	if got := len(n.datagrams()) - sent; got != 2 {
		t.Errorf("%d datagrams after they were given up, want 2 Pings", got)
	}
	mustReportBy(t, c, "udp")
	mustCount(t, s, 5)
}

// listenAgain opens the port of a server that was stopped. It answers 100 until Recover.
func (s *testServer) listenAgain() {
	s.Server = must(sim.Listen(sim.Options{Dir: s.path, Trusted: s.Ring, Listen: s.key.Addresses[0].HostPort}))
}

// Devices come back to a restarted server without a connection. [FLEET-3] [CLI-3]
func TestRestartUnderDatagrams(t *testing.T) {
	s := startServer()
	defer s.Close()
	c := clientWith(t, s, client.Options{Timeout: time.Minute}, s.Address(s.Main))
	mustWork(t, c)
	hangUp(t, c)
	check(s.Server.Close())
	steps := []func(){func() {}, s.listenAgain, func() { check(s.Recover()) }}
	c.SetSleep(func(context.Context, time.Duration) error {
		steps[0]()
		steps = steps[1:]
		return nil
	})
	mustReportBy(t, c, "udp")
	if n := s.Main.Stats.Accepted.Load(); n != 0 {
		t.Errorf("%d connections to the restarted server, want none", n)
	}
	mustCount(t, s, 2)
}

// A server that answers 100 for long is asked on a connection too, but not in each round.
func TestLongRefusalByDatagram(t *testing.T) {
	s := startServer()
	defer s.Close()
	c := clientFor(t, s, s.Address(s.Main))
	now := stoppedClock(c)
	c.SetSleep(func(context.Context, time.Duration) error { return errors.New("no wait") })
	mustWork(t, c)
	hangUp(t, c)
	s.Main.Suspend()
	for _, want := range []uint64{1, 1, 2, 2, 3} {
		err := c.Report(t.Context(), client.Count{Count: 1})
		if n := s.Main.Stats.Accepted.Load(); client.CodeOf(err) != protocol.NotServing || n != want {
			t.Fatalf("error %v after %d connections, want 100 after %d", err, n, want)
		}
		*now = now.Add(client.RefusalDoubt / 2)
	}
	s.Main.Resume()
	mustReportBy(t, c, "udp")
	mustCount(t, s, 7)
}

// A ticket that the server does not know gets silence. The client learns the reason by TCP.
func TestUnknownTicketByDatagram(t *testing.T) {
	t.Parallel()
	s := startServer()
	defer s.Close()
	c := clientFor(t, s, s.Address(s.Main))
	neverWaits(t, c)
	mustWork(t, c)
	hangUp(t, c)
	other := s.front()
	check(s.StopFront(s.Main))
	s.Serve(other)
	newNetworkAt(t, s.key.Addresses[0].HostPort, s.Address(other))
	mustReportBy(t, c, "tcp")
	hangUp(t, c)
	mustReportBy(t, c, "udp")
	mustCount(t, s, 3)
}

// Hanging up does not change where a client asks first: it stays on the standby for its time. [CLI-7]
func TestStandbyByDatagram(t *testing.T) {
	s := startServer()
	defer s.Close()
	second := s.front()
	s.Serve(second)
	c := clientFor(t, s, s.Address(s.Main), standby(s.Address(second)))
	now := stoppedClock(c)
	neverWaits(t, c)
	mustWork(t, c)
	hangUp(t, c)
	s.Main.Suspend()
	mustReportBy(t, c, "tcp")
	s.Main.Resume()
	hangUp(t, c)
	mustReportBy(t, c, "udp")
	if n := s.Main.Stats.Accepted.Load(); n != 1 || c.Address() != second.Addr().String() {
		t.Errorf("served at %s after %d connections to the main, want the standby and 1", c.Address(), n)
	}
	*now = now.Add(client.MainRetry)
	mustReport(t, c)
	if c.Address() != s.Main.Addr().String() {
		t.Errorf("served at %s, want the main", c.Address())
	}
	mustCount(t, s, 4)
}

// Reports by datagram show the ledger's position at first, and then once an hour. [LEDG-3]
func TestDatagramsShowPosition(t *testing.T) {
	s := startServer()
	defer s.Close()
	first := newClient(t, s, client.State{})
	mustWork(t, first)
	state := first.State()
	state.Position = make([]byte, 24)
	n := newNetwork(t, s.Address(s.Main))
	c := clientWith(t, s, client.Options{State: state}, n.Address)
	now := stoppedClock(c)
	mustReport(t, c)
	hangUp(t, c)
	size := func() int {
		mustReportBy(t, c, "udp")
		sizes := n.datagrams()
		return sizes[len(sizes)-1]
	}
	const slack = 12 // random numbers differ in length
	atFirst, later := size(), size()
	*now = now.Add(client.ShowEvery)
	inAnHour := size()
	s.Main.Suspend()
	c.SetSleep(func(context.Context, time.Duration) error {
		s.Main.Resume()
		return nil
	})
	afterFailure := size()
	if min(atFirst, inAnHour, afterFailure) < later+slack {
		t.Errorf("reports of %d bytes at first, %d in an hour and %d after a failure; want each above the usual %d",
			atFirst, inAnHour, afterFailure, later)
	}
}

// After an answer with a retry time, the device keeps its connection for the retry.
func TestWaitKeepsConnection(t *testing.T) {
	open := make(chan struct{}, 1)
	waiting := answering(func(*protocol.Request) protocol.Answer {
		return protocol.Answer{Kind: protocol.KindWaiting, QueuePosition: 1, RetryAfter: 10_000}
	})
	c := clientFor(t, noServer(), stubPort(t, func(n net.Conn) {
		open <- struct{}{}
		waiting(n)
		<-open
	}))
	c.SetLinger(0)
	mustPing(t, c)
	proof.Stays(t, "the connection is open", 100*time.Millisecond, func() bool { return len(open) == 1 })
}

// A closed client sends nothing.
func TestCloseStopsTheTimer(t *testing.T) {
	s := startServer()
	defer s.Close()
	c := clientFor(t, s, s.Address(s.Main))
	mustWork(t, c)
	check(c.Close())
	if c.HangsUpLater() {
		t.Error("the timer runs after Close")
	}
}

// Where Pings are answered and reports are lost, datagrams get a rest. [FLEET-3]
func TestOnlyPingsPass(t *testing.T) {
	t.Parallel()
	s := startServer()
	defer s.Close()
	n := newNetwork(t, s.Address(s.Main))
	c := clientFor(t, s, n.Address)
	now := stoppedClock(c)
	mustWork(t, c)
	lose := func(reports int) {
		c.Hurry()
		defer c.Relax()
		for range reports {
			hangUp(t, c)
			n.drops.Store(true)
			mustReportBy(t, c, "tcp")
			n.drops.Store(false)
		}
	}
	lose(client.LossesMax - 1)
	hangUp(t, c)
	mustReportBy(t, c, "udp") // the count begins again
	lose(client.LossesMax)
	c.HangUp()
	if c.AwaitPong(time.Minute) {
		t.Fatal("datagrams are in use after 3 lost reports, want a rest")
	}
	mustReportBy(t, c, "tcp")
	*now = now.Add(client.LossRest)
	hangUp(t, c)
	mustReportBy(t, c, "udp")
	mustCount(t, s, 2*client.LossesMax+3)
}

func mustRenewBy(t *testing.T, c *client.Client, transport string) {
	t.Helper()
	_, err := c.CheckInWith(t.Context(), scan, client.Extras{Background: true})
	if got := c.Transport(); err != nil || got != transport {
		t.Fatalf("a renewal went by %s with error %v, want %s and none", got, err, transport)
	}
}

// A renewal in the background goes by datagram, unless the grant would end during the wait. [FLEET-3]
func TestRenewsByDatagram(t *testing.T) {
	s := startServer()
	defer s.Close()
	s.importItems("1002", "Brief", []license.Field{
		{Name: "ItemId", Value: "brief"}, {Name: "Product", Value: "Reader"}, {Name: "Modules", Value: "1D, QR"},
		{Name: "ChargeWay", Value: "scan"}, {Name: "Quota", Value: "1000"}, {Name: "OfflineFor", Value: "1h"},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
	})
	c := clientFor(t, s, s.Address(s.Main))
	mustWork(t, c)
	hangUp(t, c)
	mustRenewBy(t, c, "udp")
	mustRenewBy(t, c, "udp")
	check(c.SetServerTime(time.Unix(c.Grant().ActiveUntil-3, 0)))
	mustRenewBy(t, c, "tcp")
}

// Where only small datagrams pass, renewals get a rest, and reports stay on UDP. [FLEET-3]
func TestLargeDatagramsAreLost(t *testing.T) {
	t.Parallel()
	s := startServer()
	defer s.Close()
	n := newNetwork(t, s.Address(s.Main))
	n.dropsLarge.Store(true)
	c := clientFor(t, s, n.Address)
	now := stoppedClock(c)
	mustWork(t, c)
	for range client.LossesMax {
		hangUp(t, c)
		mustReportBy(t, c, "udp")
		c.Hurry()
		mustRenewBy(t, c, "tcp")
		c.Relax()
	}
	n.dropsLarge.Store(false)
	hangUp(t, c)
	mustReportBy(t, c, "udp")
	mustRenewBy(t, c, "tcp")
	*now = now.Add(client.LossRest)
	hangUp(t, c)
	mustRenewBy(t, c, "udp")
}

// A grant that fits no datagram is renewed on a connection, and renewals by datagram get a rest.
func TestGrantTooLargeForDatagram(t *testing.T) {
	s := startServer()
	defer s.Close()
	modules := "1D, QR"
	for n := range license.ListMax - 2 {
		modules += fmt.Sprintf(", Module%020d", n)
	}
	s.importItems("1002", "Wide", []license.Field{
		{Name: "ItemId", Value: "wide"}, {Name: "Product", Value: "Reader"}, {Name: "Modules", Value: modules},
		{Name: "ChargeWay", Value: "scan"}, {Name: "Quota", Value: "1000"},
		{Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
	})
	c := clientFor(t, s, s.Address(s.Main))
	mustWork(t, c)
	for range client.LossesMax {
		hangUp(t, c)
		mustRenewBy(t, c, "tcp")
	}
	hangUp(t, c)
	tried := s.Main.UDP.TooLarge.Load()
	mustRenewBy(t, c, "tcp")
	if all := s.Main.UDP.TooLarge.Load(); tried < client.LossesMax || all != tried {
		t.Errorf("%d answers were too large, and %d during the rest; want %d and 0", tried, all-tried, client.LossesMax)
	}
}

// A renewal that is refused by datagram is repeated on a connection, and later ones take that way at once.
func TestRenewalRefusedByDatagram(t *testing.T) {
	s := startServer()
	defer s.Close()
	c := clientFor(t, s, s.Address(s.Main))
	mustWork(t, c)
	hangUp(t, c)
	_, err := c.CheckInWith(t.Context(), client.Use{Product: "Writer"}, client.Extras{Background: true})
	if client.CodeOf(err) != protocol.ProductMismatch || c.Transport() != "tcp" {
		t.Errorf("error %v by %s, want 106 by tcp", err, c.Transport())
	}
	hangUp(t, c)
	mustRenewBy(t, c, "tcp")
}

// A load balancer sends connections to the leader, and datagrams to a follower. Datagrams get a rest.
func TestDatagramsReachFollower(t *testing.T) {
	leader := stubPort(t, answering(func(r *protocol.Request) protocol.Answer {
		return protocol.Answer{Kind: protocol.KindAccepted, Seq: r.Seq}
	}))
	follower := stubUDPPort(t, answering(func(r *protocol.Request) protocol.Answer {
		if r.Kind == protocol.KindPing {
			return protocol.Answer{Kind: protocol.KindPong}
		}
		return protocol.Answer{Kind: protocol.KindRefused, Code: protocol.NotServing, ItemName: []byte(leader.HostPort)}
	}))
	c := clientFor(t, noServer(), leader, follower)
	retries := 0
	c.SetSleep(func(context.Context, time.Duration) error {
		retries++
		return nil
	})
	for range 3 * client.LossesMax {
		check(c.ReportLines(t.Context(), 1, []protocol.Line{{Count: 1}}))
		c.HangUp()
		c.AwaitPong(time.Minute)
	}
	if retries != client.LossesMax {
		t.Errorf("%d reports went to the follower first, want %d", retries, client.LossesMax)
	}
}
