package engine

import (
	"crypto/rand"
	"slices"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

func (b *bed) freeSeatOf(d *unit) {
	b.t.Helper()
	b.edit(func(c *Core) error { return c.FreeSeat(d.uuid, 1) })
}

func (b *bed) wantFreed(want uint64) {
	b.t.Helper()
	if n, _ := b.core.FreedSeats(b.item(1)); n != want {
		b.t.Fatalf("%d seats count against FreeCap, want %d", n, want)
	}
}

// wantGrantEnded demands a refusal that ends the device's grant.
func (d *unit) wantGrantEnded(code protocol.Code) {
	d.b.t.Helper()
	in := want("DBR")
	in.Terms = protocol.TermReasons
	a := d.checkIn(in)
	if a.Code != code || !slices.Contains(a.Ended, protocol.EndedGrant{Item: 1, Revision: protocol.EveryRevision}) {
		d.b.t.Fatalf("got code %d and the ended grants %v, want %d and that of item 1", a.Code, a.Ended, code)
	}
}

func TestFreedDeviceGivesWay(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 1)
	old, next := d[0], b.device(p)
	b.freeSeatOf(old)
	b.tick(48 * time.Hour)
	old.mustCheckIn()
	b.wantFreed(0)
	b.recover()
	b.wantServed("+-+-", next, old, next, b.device(p))
	b.wantFreed(1)
	old.wantGrantEnded(protocol.LimitExceeded)
	b.edit(func(c *Core) error { return c.BlockDevice(old.uuid, true) })
	old.wantGrantEnded(protocol.ClientBlocked)

	b.tick(30 * 24 * time.Hour)
	b.freeSeatOf(next)
	next.mustCheckIn()
	b.tick(30 * 24 * time.Hour)
	b.wantServed("-+", b.device(p), next)
}

func TestFreedMachineOfUserGivesWay(t *testing.T) { // [SEAT-2] [USER-1]
	b := newBed(t)
	p := b.imported("1", namedUsers("MachinesPerUser", "1", "FreeCap", "3"))
	old, next := b.user(p, "anna", 1), b.user(p, "anna", 2)
	old.gets(protocol.OK)
	b.freeSeatOf(old.unit)
	old.gets(protocol.OK)
	next.gets(protocol.OK)
	old.gets(protocol.TooManyMachines)
	b.wantFreed(1)
}

func TestCopyOfFreedDeviceIsCounted(t *testing.T) { // [SEAT-2] [CLI-13]
	b := newBed(t)
	d := b.device(b.imported("1", slices.Concat(nodeLocked, []string{"Quota", "1", "Machine", "bound"})))
	for i, machine := range []uint64{1, 1, 2} {
		if i > 0 {
			b.freeSeatOf(d)
		}
		in := want("DBR")
		in.Machine = machine * 0x0001_0001_0001_0001
		d.grantOf(d.checkIn(in))
		b.wantFreed(machine - 1)
	}
}

func TestFloatingSeatCanAlwaysBeFreed(t *testing.T) { // [SEAT-3]
	for _, terms := range [][]string{floatingSeats, serverSeats} {
		b := newBed(t)
		p, d := b.fullItem(terms, 2)
		first, second := b.device(p), b.device(p)
		b.freeSeatOf(d[0])
		b.freeSeatOf(d[1])
		b.recover()
		b.wantServed("+-", first, second)
		d[1].wantGrantEnded(protocol.LimitExceeded)
		if a := d[1].send(d[1].reportRequest(1)); a.Code != protocol.SeatFreed {
			t.Errorf("a report gets code %d, want 160", a.Code)
		}
		for range 6 {
			b.tick(150 * time.Second)
			first.mustCheckIn()
		}
		second.mustCheckIn()
	}
}

func TestCapIsNoWayAroundFreeCap(t *testing.T) { // [SEAT-1] [SOLD-1]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 2)
	b.capAt(p, 1)
	b.freeSeatOf(d[1])
	b.wantServed("+-", d...)
	b.wantFreed(0)
	b.capAt(p, 2)
	b.wantServed("-", b.device(p))
	b.freeSeatOf(d[1])
	b.wantFreed(1)
	b.wantServed("+", b.device(p))
}

func TestFreeingAfterTheGrantIsNotCounted(t *testing.T) { // [DEV-6]
	b := newBed(t)
	b.tick(60 * 24 * time.Hour) // older files ignore OfflineFor
	_, d := b.fullItem(slices.Concat(nodeLocked, []string{"OfflineFor", "1d"}), 2)
	b.tick(48 * time.Hour)
	b.freeSeatOf(d[0])
	b.freeSeatOf(d[1])
	b.wantFreed(0)
}

func TestReleaseSaysThatTheSeatIsKept(t *testing.T) { // [DEV-6]
	_, d := newBed(t).fullItem(nodeLocked, 2)
	if first, second := d[0].release().Flags, d[1].release().Flags; first != 0 || second != protocol.SeatKept {
		t.Errorf("the flags are %d and %d, want only the second seat kept", first, second)
	}
}

func TestOnlyTheVendorWaivesFreeCap(t *testing.T) { // [SEAT-3]
	b := newBed(t)
	operator, _ := license.GenerateKey(b.vendor.Public().Vendor, rand.Reader)
	if err := b.ring.Add(operator.Public()); err != nil {
		t.Fatal(err)
	}
	_, d := b.fullItem(nodeLocked, 2)
	server, device := b.server.UUID(), license.UUID(d[0].uuid)
	signed := func(k license.SigningKey, server license.UUID, id string, device license.UUID) license.Waiver {
		w, _ := license.SignWaiver(k, server, id, &device)
		return w
	}
	good := signed(b.vendor, server, "1", device)
	for name, w := range map[string]license.Waiver{
		"no signature":    {},
		"another key":     signed(operator, server, "1", device),
		"another server":  signed(b.vendor, license.UUID{1}, "1", device),
		"another license": signed(b.vendor, server, "2", device),
		"another device":  signed(b.vendor, server, "1", d[1].uuid),
		"widened to all":  {Signature: good.Signature},
	} {
		b.batch(func() {
			if b.core.FreeSeatForVendor(device, 1, w) == nil {
				t.Errorf("%s: the seat was freed", name)
			}
		})
	}
	b.edit(func(c *Core) error { return c.FreeSeatForVendor(device, 1, good) })
	b.wantFreed(0)
	b.wantServed("+", b.device(d[0].p))
}

func TestRefusedFreeingSaysWhenItIsPossibleAgain(t *testing.T) { // [DEV-4]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 2)
	b.freeSeatOf(d[0])
	b.device(p).mustCheckIn()
	b.wantRefusal("wait until 2026-12-23", func(c *Core) error { return c.FreeSeat(d[1].uuid, 1) })
}

func TestOnlyHeldSeatsCanBeFreed(t *testing.T) { // [DEV-4]
	b := newBed(t)
	p := b.imported("1", serverSeats, []string{"Product", "DCV"})
	seated, scanning := b.device(p), b.device(p)
	seated.mustCheckIn()
	scanning.granted(want("DCV"))
	equal(t, "freeing a held seat", seated.view().Seats[0].Freeing, FreeingCounted)
	equal(t, "freeing a grant for scans", scanning.view().Seats[0].Freeing, FreeingRefused)
	b.tick(time.Hour)
	equal(t, "freeing an ended seat", seated.view().Seats[0].Freeing, FreeingRefused)
}

func TestRefusalEndsNoGrantThatWasNotFreed(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	_, d := b.fullItem(serverSeats, 1)
	b.tick(time.Hour)
	b.block(d[0])
	equal(t, "the ended grants", len(d[0].checkIn(wantWith(protocol.TermReasons)).Ended), 0)
}

func TestReturnOfAFreedDeviceUndoesItsCount(t *testing.T) { // [SEAT-2]
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 1)
	b.retaken(d[0])
	b.wantFreed(0)
	d[0].release()
	d[0].mustCheckIn() // it is no longer a predecessor
	b.tick(30 * aDay)
	b.wantServed("-+", b.device(p), d[0])
}
