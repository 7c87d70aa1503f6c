package spool_test

import (
	"context"
	"errors"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/simtime"
	"muster/protocol"
	"muster/sdk/testserver"
)

// A folder has usage, and behind it the check-in of a start that got no answer. Another program sends the usage. The
// check-in takes no seat, and its number stays exact: whether it has arrived, was lost, or arrives late. [APP-12]
func TestCheckInInDoubtTakesNoSeat(t *testing.T) {
	for name, c := range map[string]struct {
		arrives, arrivesLate bool
		seats                uint64
	}{
		"lost": {}, "late": {arrivesLate: true}, "unanswered": {arrives: true, seats: 1},
	} {
		t.Run(name, func(t *testing.T) {
			link := simtime.NewLink(t, testserver.Item("mesh", "Mesh", "device-yearly", "1"))
			dir, mesh := t.TempDir(), client.Use{Product: "Mesh", Version: 3}
			var held *protocol.Request
			loses := false
			lossy := func(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
				if !loses {
					return link.Exchange(ctx, r)
				}
				held = r
				if c.arrives {
					must(link.Exchange(ctx, r))
				}
				return nil, client.ErrNoAnswer
			}
			failing := openLinked(t, link, dir, mesh, lossy)
			g := must(failing.CheckIn(t.Context()))
			check(failing.Release(t.Context()))
			check(failing.AddUnder(g, 3))
			loses = true
			if _, err := failing.CheckIn(t.Context()); !errors.Is(err, client.ErrNoAnswer) {
				t.Fatalf("the check-in gave %v, want no answer", err)
			}
			failing.Die()

			watched := func(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
				a := must(link.Exchange(ctx, r))
				if c.arrivesLate && r.Kind != protocol.KindPing {
					must(link.Exchange(ctx, held))
				}
				if a.Kind == protocol.KindNoStream || a.Kind == protocol.KindOutOfStep {
					t.Errorf("the stream has lost its place: answer %d to change %d", a.Kind, r.Seq)
				}
				return a, nil
			}
			mustSend(t, openLinked(t, link, dir, client.Use{Product: "Base"}, watched))
			uses, seats := must(link.Server.Uses("mesh")), must(link.Server.Seats("mesh"))
			if uses != 3 || seats != c.seats {
				t.Errorf("%d uses and %d seats, want 3 and %d", uses, seats, c.seats)
			}
		})
	}
}

type exchangeFunc = func(context.Context, *protocol.Request) (*protocol.Answer, error)

func openLinked(t *testing.T, link *simtime.Link, dir string, use client.Use, exchange exchangeFunc) *spool.Spool {
	vendor := must(spool.VendorKeys(link.Server.VendorKey))
	sp := must(spool.Open(spool.Options{
		Dir: dir, LicenseKey: link.Key.String(), Vendor: vendor, Use: use, Exchange: exchange,
	}))
	t.Cleanup(func() { sp.Close() })
	return sp
}
