package job

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/simtime"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

func linkToOneSeat(t *testing.T) *simtime.Link {
	strict := license.Field{Name: "OveruseBudget", Value: "0"}
	return simtime.NewLink(t, testserver.Item("cad", "Cad", "concurrent-device", "1", strict))
}

type exchangeFunc = func(context.Context, *protocol.Request) (*protocol.Answer, error)

func takenSeat(t *testing.T, link *simtime.Link, exchange exchangeFunc) *seat {
	t.Helper()
	vendor, err := spool.VendorKeys(link.Server.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	sp, err := spool.Open(spool.Options{
		Dir: t.TempDir(), LicenseKey: link.Key.String(), Vendor: vendor, Use: client.Use{Product: "Cad", Version: 3},
		UUID: license.UUID{90}, Exchange: exchange, // its grants end in the middle of a slot
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sp.Close() })
	if _, err := sp.CheckIn(t.Context()); err != nil {
		t.Fatal(err)
	}
	return &seat{request: &request{stderr: t.Output()}, spool: sp}
}

func TestJobEndsWhenServerStaysSilent(t *testing.T) {
	link := linkToOneSeat(t)
	began := link.Server.Now()
	exchange := func(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
		if time.Since(began) < time.Second {
			return link.Exchange(ctx, r)
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}
	simtime.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began))
		s := takenSeat(t, link, exchange)
		s.awaitEnd(t.Context())
		err := s.regain(t.Context(), briefly, 0)
		want := "no license server has answered in time: the grant ended at "
		if !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q and the time", err, want)
		}
	})
}

// Renewals are spread over the slot. Reports at a moment of their own would bring a fleet's peak back.
func TestJobReportsWithItsRenewal(t *testing.T) { // [GRANT-1]
	const slot = protocol.SlotSeconds * time.Second
	link := linkToOneSeat(t)
	began, seconds := link.Server.Now().Add(slot).Truncate(slot), map[uint8][]int64{}
	exchange := func(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
		if time.Since(began) >= 2*slot {
			seconds[r.Kind] = append(seconds[r.Kind], time.Now().Unix())
		}
		return link.Exchange(ctx, r)
	}
	simtime.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began))
		s := takenSeat(t, link, exchange)
		stop := s.hold(func(ctx context.Context) {
			if s.awaitEnd(ctx) {
				t.Errorf("the job lost its seat: %v", s.spool.Reason())
			}
		})
		time.Sleep(7 * slot)
		stop()
		reports, renewals := seconds[protocol.KindReport], seconds[protocol.KindCheckIn]
		near := func(report, renewal int64) bool { return report <= renewal && renewal <= report+30 }
		if len(reports) != 5 || !slices.EqualFunc(reports, renewals, near) {
			t.Errorf("in five slots, the job reports at %v and renews at %v", reports, renewals)
		}
	})
}
