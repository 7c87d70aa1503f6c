package engine

import (
	"encoding/binary"
	"testing"
	"time"

	"muster/engine/table"
	"muster/protocol"
)

// [CLI-13] The first license that binds machines comes when there are many devices: the marks of the others'
// machines begin with it, and a checkpoint finds all of their pages.
func TestFirstBoundLicense(t *testing.T) {
	b := newBed(t)
	c := b.config()
	c.DevicesMax = 100_000
	b.core = New(c)
	if err := b.core.Start(0); err != nil {
		t.Fatal(err)
	}
	p := b.imported("1", []string{"Quota", "100000"}, []string{"Product", "DCV", "ChargeWay", "device-daily", "Quota", "70000", "Machine", "bound"})
	const devices, together = 34_000, 1000
	for n := 0; n < devices; n += together {
		list := make([]Decision, together)
		for i := range list {
			r := protocol.Request{Kind: protocol.KindCheckIn, Tag: 1, CheckIn: want("DBR")}
			binary.LittleEndian.PutUint32(r.UUID[:], uint32(n+i+1))
			list[i] = Decision{Request: r, Project: p.Ordinal, Generation: p.Generation, Greeted: true}
		}
		b.batch(func() { b.core.Decide(list) })
		b.journal = nil
	}
	b.tick(time.Minute)
	in := want("DCV")
	in.Machine = 0x0001_0002_0003_0004
	if a := b.device(p).checkIn(in); a.Kind != protocol.KindGranted {
		t.Fatalf("the device is answered %+v", a)
	}
	pages, ids, machines := make([]table.Page, 1000), make([]table.PageID, 1000), 0
	b.core.BeginCheckpoint(false)
	for done := false; !done; {
		var n int
		n, done = b.core.Tables().Step(pages, ids)
		for _, id := range ids[:n] {
			if int(id.Table) == tableMachines {
				machines++
			}
		}
	}
	if want := b.core.machineTable.Pages(); machines != want || want < devices/machinesPerRow/table.RowsPerPage {
		t.Errorf("a checkpoint has %d of %d pages", machines, want)
	}
}

// [CLI-13] [CLI-10] Who knows nothing of a device but its UUID moves no seat, and uses up no cap.
func TestStrangerMovesNoSeat(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Product", "DCV", "ChargeWay", "device-daily", "Quota", "70", "FreeCap", "5", "Machine", "bound"})
	d := b.device(p)
	on := func(machine uint64) *protocol.CheckIn {
		in := want("DCV")
		in.Machine = machine
		return in
	}
	const here, there = 0x0001_0002_0003_0004, 0x0005_0006_0007_0008
	if a := d.checkIn(on(here)); a.Kind != protocol.KindGranted {
		t.Fatalf("the device is answered %+v", a)
	}
	key := b.keys[d.uuid]
	stranger := &unit{b: b, p: p, uuid: d.uuid}
	for range 3 {
		delete(b.keys, d.uuid)
		if a := stranger.checkIn(on(there)); a.Code != protocol.Clone {
			t.Errorf("the stranger is answered %+v, want 151", a)
		}
	}
	if n, _ := b.core.FreedSeats(b.core.Catalog().ItemAt(1)); n != 0 {
		t.Errorf("%d seats were freed early", n)
	}
	b.keys[d.uuid] = key
	if a := d.checkIn(on(there)); a.Kind != protocol.KindGranted {
		t.Errorf("the device that has moved is answered %+v", a)
	}
}

// A seat counts as freed early when it moves, not when a full server says that it is busy.
func TestBusyMovesNoSeat(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Product", "DCV", "ChargeWay", "device-daily", "Quota", "70", "FreeCap", "5", "Machine", "bound"})
	on := func(machine uint64) *protocol.CheckIn {
		in := want("DCV")
		in.Machine = machine
		return in
	}
	d := b.device(p)
	if a := d.checkIn(on(0x0001_0002_0003_0004)); a.Kind != protocol.KindGranted {
		t.Fatal(a)
	}
	for range StreamRowsMax { // they take the reserve of known devices
		b.device(p).checkIn(on(0x0001_0002_0003_0004))
	}
	b.limit(Config{DevicesMax: 1})
	second := &unit{b: b, p: p, uuid: d.uuid} // another application, on the new machine
	if a := second.checkIn(on(0x0005_0006_0007_0008)); a.Kind != protocol.KindBusy {
		t.Fatalf("%+v from a full server", a)
	}
	if n, _ := b.core.FreedSeats(b.core.Catalog().ItemAt(1)); n != 0 {
		t.Errorf("%d seats count as freed", n)
	}
}

var boundSeats = []string{"ChargeWay", "device-yearly", "Machine", "bound", "FreeCap", "5"}

func TestOnlyAMoveToAnotherMachineCountsAgainstFreeCap(t *testing.T) { // [CLI-13] [DEV-6]
	b := newBed(t)
	d := b.device(b.imported("1", boundSeats))
	d.granted(wantOn(1))
	d.granted(wantOn(1))
	b.wantFreed(0)
	d.granted(wantOn(2))
	b.wantFreed(1)
}
