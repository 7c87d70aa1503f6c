package spool_test

import (
	"context"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/internal/testing/simtime"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

const (
	slot   = protocol.SlotSeconds * time.Second
	outage = 2 * time.Minute
)

// outageNetwork is a link that fails for two minutes.
type outageNetwork struct {
	*simtime.Link
	swallows bool // requests during the outage; otherwise it refuses them
	from     time.Time
}

func newOutageNetwork(t *testing.T, item []license.Field) *outageNetwork {
	return &outageNetwork{Link: simtime.NewLink(t, item)}
}

func (n *outageNetwork) exchange(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
	now := time.Now()
	if now.Before(n.from) || now.Sub(n.from) >= outage {
		return n.Exchange(ctx, r)
	}
	if n.swallows {
		<-ctx.Done()
	}
	return nil, client.ErrNoAnswer
}

// application begins to work, and returns how to ask whether it may.
type application func(*testing.T, *outageNetwork) (valid func() bool)

// survives lets an outage begin at each tenth of a slot, in the application's second slot.
func (n *outageNetwork) survives(t *testing.T, start application) {
	for tenth := range time.Duration(10) {
		began := n.Server.Now().Add(2 * slot).Truncate(slot)
		n.from = began.Add(slot + tenth*slot/10)
		simtime.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(began))
			for valid := start(t, n); time.Since(n.from) < outage+slot; time.Sleep(time.Second) {
				if !valid() {
					t.Fatalf("tenth %d: the grant has ended %v after the outage began", tenth, time.Since(n.from))
				}
			}
		})
	}
}

var cadUse = client.Use{Product: "Cad", Version: 3}

func inBackground(timeout, loan time.Duration) application {
	return func(t *testing.T, n *outageNetwork) func() bool {
		sp := must(spool.Open(spool.Options{
			Dir: t.TempDir(), LicenseKey: n.Key.String(), Vendor: must(spool.VendorKeys(n.Server.VendorKey)),
			Use: cadUse, Exchange: n.exchange, Timeout: timeout,
		}))
		t.Cleanup(func() { sp.Close() })
		must(sp.CheckIn(t.Context()))
		if loan > 0 {
			must(sp.Borrow(t.Context(), time.Now().Add(loan)))
		}
		runs(t, sp)
		return sp.Valid
	}
}

// byHand is the loop in the comment of package client.
func byHand(t *testing.T, n *outageNetwork) func() bool {
	vendor := must(spool.VendorKeys(n.Server.VendorKey))
	c := must(client.New(client.Options{LicenseKey: n.Key.String(), Vendor: vendor, Exchange: n.exchange}))
	var next time.Time
	return func() bool {
		if time.Now().Before(next) {
			return c.Valid()
		}
		if !c.Now().Before(c.RenewAt()) {
			_, _ = c.CheckIn(t.Context(), cadUse)
		}
		next = time.Now().Add(slot)
		if left := c.RenewAt().Sub(c.Now()); left > 0 {
			next = time.Now().Add(min(slot, left))
		}
		return c.Valid()
	}
}

// An outage of two minutes stops no application, whatever its grant. [SEAT-4]
func TestOutage(t *testing.T) {
	proof.Slow(t)
	strict := testserver.Item("cad", "Cad", "concurrent-device", "100",
		license.Field{Name: "OveruseBudget", Value: "0"}, license.Field{Name: "Borrow", Value: "1d"})
	lease := testserver.Item("cad", "Cad", "server", "100", license.Field{Name: "ActiveTime", Value: "7m"})
	for name, c := range map[string]struct {
		item  []license.Field
		start application
	}{
		"strict":          {strict, inBackground(0, 0)},
		"a long time-out": {strict, inBackground(5*time.Minute, 0)},
		"a loan":          {strict, inBackground(0, 6*time.Minute)},
		"a lease":         {lease, inBackground(0, 0)},
		"by hand":         {strict, byHand},
	} {
		t.Run(name, func(t *testing.T) {
			n := newOutageNetwork(t, c.item)
			n.survives(t, c.start)
			n.swallows = true
			n.survives(t, c.start)
		})
	}
}
