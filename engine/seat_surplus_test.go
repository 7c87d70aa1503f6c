package engine

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

var (
	nodeLocked    = []string{"ChargeWay", "device-yearly", "Tolerance", "0", "FreeCap", "1"}
	floatingSeats = []string{"ChargeWay", "concurrent-device", "OveruseBudget", "0"}
	serverSeats   = []string{"ChargeWay", "server"}
)

// fullItem imports an item, and fills it with devices that come a second apart.
func (b *bed) fullItem(terms []string, quota int) (*catalog.Project, []*unit) {
	p := b.imported("1", slices.Concat(terms, []string{"Quota", strconv.Itoa(quota)}))
	var holders []*unit
	for i := range quota {
		holders = append(holders, b.device(p))
		holders[i].granted(want("DBR"))
		b.tick(time.Second)
	}
	return p, holders
}

func (b *bed) reviseQuota(terms []string, quota int) {
	b.revise(slices.Concat(terms, []string{"Quota", strconv.Itoa(quota)}))
}

func (b *bed) capAt(p *catalog.Project, most uint64) {
	b.editProject(p, catalog.ProjectEdit{Shares: []catalog.Share{{Item: 1, Cap: &most}}})
}

// wantServed lets devices check in. The pattern has + for a grant, and - for a refusal.
func (b *bed) wantServed(pattern string, devices ...*unit) {
	b.t.Helper()
	got := ""
	for _, d := range devices {
		got += map[bool]string{true: "+", false: "-"}[d.checkIn(want("DBR")).Kind == protocol.KindGranted]
	}
	if got != pattern {
		b.t.Fatalf("the devices are served as %s, want %s", got, pattern)
	}
}

func TestSmallerLimitTakesTheSurplus(t *testing.T) { // [SEAT-1]
	for _, terms := range [][]string{nodeLocked, floatingSeats, serverSeats} {
		b := newBed(t)
		p, d := b.fullItem(terms, 4)
		d[0].mustCheckIn()
		b.capAt(p, 3)
		b.wantServed("+-++-", append(d, b.device(p))...)

		b.tick(time.Second)
		b.wantServed("+-+", d[0], d[1], d[3])
		b.reviseQuota(terms, 2)
		b.recover() // as at an upgrade: the new surplus has no flag yet
		b.wantServed("+--+", d...)

		b.reviseQuota(terms, 4)
		b.capAt(p, 4)
		b.wantServed("++++", d...)
	}
}

func TestReportsKeepNoSurplusSeat(t *testing.T) {
	b, terms := newBed(t), []string{"ChargeWay", "device-daily"}
	p, d := b.fullItem(terms, 2)
	b.capAt(p, 1)
	for range 3 {
		b.tick(9 * time.Hour)
		d[0].report(1)
		d[1].report(1)
	}
	if b.held(1) != 1 {
		t.Errorf("%d seats are held after a day, want 1", b.held(1))
	}
}

func TestFreeingOthersSavesTheSurplus(t *testing.T) {
	b := newBed(t)
	_, d := b.fullItem(nodeLocked, 4)
	b.reviseQuota(nodeLocked, 2)
	b.wantServed("--++", d...)
	b.freeSeatOf(d[3])
	b.wantServed("+-+-", d...)
	d[2].release()
	b.wantServed("++--", d...)
	b.wantFreed(0)
}

// A ranking of a large fleet takes several batches.
func TestSurplusOfLargeFleet(t *testing.T) {
	const fleet = rankingStep + 1000
	b := newBed(t)
	b.limit(Config{DevicesMax: 2 * fleet})
	p := b.imported("1", slices.Concat(nodeLocked, []string{"Quota", strconv.Itoa(fleet)}))
	b.crowd(p, fleet, anyDevice)
	b.reviseQuota(nodeLocked, 3000)
	batches := 0
	for ; b.core.HasChores() && batches < 100; batches++ {
		b.batch(func() {})
	}
	var counts DeviceCounts
	for next, more := uint32(0), true; more; more = next != 0 {
		next = b.core.CountDevices(&DeviceFilter{Surplus: true}, next, &counts)
	}
	if counts.All != fleet-3000 || batches < 10 || batches == 100 {
		t.Errorf("%d of %d seats are surplus after %d batches", counts.All, b.held(1), batches)
	}
}

func TestBorrowedSeatsAreTheLastToGo(t *testing.T) { // [SEAT-1]
	b, terms := newBed(t), []string{"ChargeWay", "server", "Borrow", "14d"}
	_, d := b.fullItem(terms, 2)
	d[0].granted(b.borrowing(want("DBR"), aDay))
	b.tick(time.Minute)
	b.wantServed("+", d[1])
	b.reviseQuota(terms, 1)
	b.wantServed("-+", d[1], d[0])
}

func TestPreviewNamesTheSurplus(t *testing.T) { // [SEAT-1]
	b := newBed(t)
	_, d := b.fullItem(nodeLocked, 3)
	smaller := *b.item(1)
	smaller.Quota = 2
	var got [][16]byte
	done := b.core.FindSurplus(b.core.Rank(&smaller), func(uuid [16]byte) { got = append(got, uuid) })
	if want := [][16]byte{d[0].uuid}; !done || !slices.Equal(got, want) {
		t.Errorf("got %x, done %v; want the device that was silent longest, %x", got, done, want)
	}
}

func TestSpentOveruseBudgetMakesASurplus(t *testing.T) { // [SEAT-1] [CDEV-3]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "OveruseBudget", "1"})
	first, second := b.device(p), b.device(p)
	b.wantServed("++", first, second)
	b.tick(time.Second)
	first.report(1)
	b.tick(time.Second)
	second.report(1)
	b.tick(time.Second)
	b.wantServed("-+", first, second)
}

func TestSeatThatIsTakenAgainIsNoSurplus(t *testing.T) { // [SEAT-1]
	b := newBed(t)
	p, d := b.fullItem(serverSeats, 2)
	b.capAt(p, 1)
	b.wantServed("-+", d...)
	b.tick(time.Hour)
	b.wantServed("++-", d[0], d[0], d[1])
	var surplus DeviceCounts
	b.core.CountDevices(&DeviceFilter{Surplus: true}, 0, &surplus)
	equal(t, "the seats over the limit", surplus.All, 0)
}

func TestReservesBeyondTheQuotaTakeNoSeats(t *testing.T) { // [SEAT-1] [PRJ-7]
	b := newBed(t)
	office := b.imported("1", slices.Concat(nodeLocked, []string{"Quota", "6"}))
	d := []*unit{b.device(office), b.device(office)}
	b.wantServed("++", d...)
	b.reserve(b.second(office), 4)
	b.reviseQuota(nodeLocked, 3)
	b.wantServed("++", d...)
	b.freeSeatOf(d[0])
	equal(t, "the held seats after a freeing", b.held(1), 1)
}

func TestDismissedDeviceCanTakeASeatAgain(t *testing.T) { // [SEAT-3]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 2)
	b.capAt(p, 1)
	b.freeSeatOf(d[0]) // deferred, since the project is over its cap
	b.reviseQuota(nodeLocked, 3)
	b.capAt(p, 3)
	d[0].mustCheckIn()
	if seat := d[0].view().Seats[0]; seat.Freed || seat.Surplus {
		t.Errorf("got %+v, want an ordinary seat", seat)
	}
	d[0].report(1)
}
