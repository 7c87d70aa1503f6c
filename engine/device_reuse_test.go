package engine

import (
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// TestDeviceTableIsNotFilledForGood: who checks in and releases in a loop takes rows
// for a while. When they have been silent for long, newcomers get them; what was
// counted stays.
func TestDeviceTableIsNotFilledForGood(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "device-yearly", "Quota", "10", "FreeCap", "100000"})
	first := b.device(p)
	first.mustCheckIn()
	first.report(7)
	first.release()
	kept := b.device(p)
	kept.mustCheckIn()
	for b.core.Streams() < devicesMax {
		d := b.device(p)
		d.mustCheckIn()
		d.release()
		b.tick(200 * time.Second)
	}
	newcomer := b.device(p)
	ask := newcomer.change(protocol.KindCheckIn)
	ask.CheckIn = want("DBR")
	if a := newcomer.send(ask); a.Kind != protocol.KindBusy {
		t.Fatalf("the table is full: answered %d", a.Kind)
	}
	b.tick(31 * 24 * time.Hour)
	for range 50 {
		b.device(p).mustCheckIn2(t)
	}
	if b.core.Streams() != devicesMax || b.core.Clients() != devicesMax || b.uses(1) != 7 {
		t.Errorf("%d rows, %d clients, %d uses; want %d, %d and 7", b.core.Streams(), b.core.Clients(), b.uses(1), devicesMax, devicesMax)
	}
	if _, err := b.core.Device(first.uuid); err == nil {
		t.Error("the first one is still there")
	}
	kept.report(1)
	b.recover()
	if _, err := b.core.Device(kept.uuid); err != nil || b.core.Clients() != devicesMax {
		t.Errorf("after a restart: %v, %d clients", err, b.core.Clients())
	}
}

// mustCheckIn2 checks in and gives the seat back.
func (d *unit) mustCheckIn2(t *testing.T) {
	t.Helper()
	d.mustCheckIn()
	d.release()
}

// TestOneProjectCantTakeAll: of a table that is nearly full a project gets a little a
// day, and less if the operator says so.
func TestOneProjectCantTakeAll(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	few := uint64(3)
	b.edit(func(c *Core) error {
		_, err := c.EditProject(p.ID, catalog.ProjectEdit{NewDevicesMax: &few})
		return err
	})
	for n := range 5 {
		d := b.device(p)
		ask := d.change(protocol.KindCheckIn)
		ask.CheckIn = want("DBR")
		if a := d.send(ask); (a.Kind == protocol.KindGranted) != (n < 3) {
			t.Errorf("newcomer %d of a day is answered %d", n+1, a.Kind)
		}
	}
	b.tick(24 * time.Hour)
	b.device(p).mustCheckIn()
}

// TestRemovedDevice: its place is free after a day, unless it comes again.
func TestRemovedDevice(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "device-yearly"})
	gone, back := b.device(p), b.device(p)
	for _, d := range []*unit{gone, back} {
		d.mustCheckIn()
		if err := b.core.RemoveDevice(d.uuid); err == nil {
			t.Error("a device with a seat is removed")
		}
		d.release()
		b.edit(func(c *Core) error { return c.RemoveDevice(d.uuid) })
	}
	b.tick(25 * time.Hour)
	back.mustCheckIn()
	for _, d := range []*unit{gone, back} {
		cl, _ := b.core.client(&d.uuid)
		if got := b.core.reusable(cl); got != (d == gone) {
			t.Errorf("may its place go to another: %v", got)
		}
	}
}

// Rows go from forgotten devices to further streams of known ones, and back to new devices. [SOLD-5]
func TestKnownDevicesReuseRows(t *testing.T) {
	const places = 120
	b := newBed(t)
	b.limit(Config{DevicesMax: places})
	p := b.imported("1", endless)
	for _, streams := range []int{1, 3, 1} {
		for range places / streams {
			first := b.worker(p)
			for range streams - 1 {
				further := &unit{b: b, p: p, uuid: first.uuid}
				further.mustCheckIn()
				further.report(1)
			}
			first.report(1)
		}
		b.tick(time.Second)
		if c := b.core; c.Streams() != places || int(c.Clients()) != places/streams || b.inUse("devices") != places {
			t.Errorf("%d streams each: %d rows, %d clients, %v", streams, c.Streams(), c.Clients(), c.Limits()[0])
		}
		b.tick(40 * aDay)
		if n := b.inUse("devices"); n != 0 {
			t.Errorf("%d rows of silent devices are in use", n)
		}
	}
}

// Neither the daily limit nor a long run of devices that stay keeps a new device from a free row.
func TestTableThatWasFullOnce(t *testing.T) {
	const staying, leaving = reuseRows + 1, 2000
	b := newBed(t)
	b.limit(Config{DevicesMax: staying + leaving})
	p := b.imported("1", endless)
	arrive := func(n int) {
		for range n {
			b.core.newStream(&protocol.Request{UUID: b.device(p).uuid}, p.Ordinal)
		}
	}
	b.batch(func() { arrive(staying + leaving) })
	b.tick(40 * aDay)
	b.batch(func() {
		for n := range uint32(staying) {
			b.core.setFlags(n, flagBlocked)
		}
		b.core.countCell(b.core.counters.series(p.Ordinal, 0, 0, NewDevices, Day, b.core.day()), newDevicesMin)
	})
	b.worker(p)
	b.batch(func() { arrive(leaving / 2) })
	if a := b.device(p).checkIn(want("DBR")); a.Kind != protocol.KindBusy {
		t.Errorf("with three quarters in use, a device beyond the daily limit is answered %d", a.Kind)
	}
}

func TestDeviceWithASeatIsNotRemoved(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", serverSeats, []string{"Product", "DCV"})
	seated, scanning := b.device(p), b.device(p)
	seated.mustCheckIn()
	scanning.granted(want("DCV"))
	b.wantRefusal("free the seat first", func(c *Core) error { return c.RemoveDevice(seated.uuid) })
	b.wantRefusal("stop its applications", func(c *Core) error { return c.RemoveDevice(scanning.uuid) })
}

func TestNewDeviceInheritsNoPlaces(t *testing.T) {
	b := newBed(t)
	b.limit(Config{DevicesMax: 1})
	p := b.imported("1", serverSeats, []string{"Product", "DCV"})
	b.device(p).granted(want("DCV"))
	b.tick(60 * aDay)
	next := b.device(p)
	next.mustCheckIn()
	if seats := next.view().Seats; len(seats) != 1 || seats[0].Item != 1 {
		t.Errorf("got %+v, want only its own seat", seats)
	}
}
