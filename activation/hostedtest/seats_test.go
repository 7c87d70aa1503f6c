package hostedtest

import (
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
)

func (b *bed) staffFree(e api.Entitlement, s *spool.Spool) error {
	return b.Call("POST", "entitlements/"+e.License+"/free-seat", api.SeatToFree{Item: Item, Device: s.UUID()}, nil)
}

func TestStaffCanAlwaysFreeASeat(t *testing.T) { // [SEAT-3]
	b := newBed(t)
	e := b.sold("perpetual", "maria@example.org", "Quota", "1")
	key := b.key(e)
	old := b.licensed(key, "PC")
	for range 3 {
		b.must(b.staffFree(e, old))
		b.checkIn(old, protocol.OK) // it still runs
		next := b.licensed(key, "PC")
		b.checkIn(old, protocol.LimitExceeded)
		if old.Valid() {
			t.Fatal("the freed PC goes on")
		}
		old = next
	}
	if seats := b.use(e).Seats; seats.FreeLeft != 1 {
		t.Errorf("the buyer can free %d seats, want 1", seats.FreeLeft)
	}
}

func TestNewCodeFreesAllSeats(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	e := b.sold("perpetual", "maria@example.org", "Quota", "2", "FreeCap", "0")
	for range 2 {
		key := b.key(e)
		b.licensed(key, "first")
		b.licensed(key, "second")
		b.checkIn(b.device(key, "third", license.UUID{}), protocol.LimitExceeded)
		var next api.ActivationCode
		b.must(b.Call("POST", "entitlements/"+e.License+"/code", nil, &next))
		b.must(b.Arrived(e.License))
		e.Code = next.Code
		if used := b.use(e).Used; used != 0 {
			t.Fatalf("%d seats are held under the old code", used)
		}
	}
}

func TestBuyerChoosesAmongFewerSeats(t *testing.T) { // [SEAT-1]
	b := newBed(t)
	e := b.sold("perpetual", "maria@example.org", "Quota", "2", "FreeCap", "0")
	devices := map[license.UUID]*spool.Spool{}
	for range 2 {
		s := b.licensed(b.key(e), "PC")
		devices[s.UUID()] = s
	}
	b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "1"}})
	use := b.use(e)
	goes, stays := use.Seats.Holders[0], use.Seats.Holders[1]
	if stays.Surplus {
		goes, stays = stays, goes
	}
	if !goes.Surplus || stays.Surplus || !stays.Freeable || use.Status.Text != "over the limit" {
		t.Fatalf("the buyer sees %+v with %+v", use.Status, use.Seats)
	}
	b.checkIn(devices[goes.Device], protocol.LimitExceeded)
	b.must(b.Buyer(e.Code)("POST", "licenses/"+e.License+"/free-seat", api.SeatToFree{Item: Item, Device: stays.Device}, nil))
	b.checkIn(devices[goes.Device], protocol.OK)
	b.checkIn(devices[stays.Device], protocol.LimitExceeded)
}
