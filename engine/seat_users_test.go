package engine

import (
	"fmt"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// workplace is a user on one machine. It shares no key with the user's other machines.
type workplace struct {
	*unit
	machine uint64
}

func (b *bed) user(p *catalog.Project, name string, machine uint64) workplace {
	return workplace{&unit{b: b, p: p, uuid: protocol.UserUUID(p.Organization, name)}, machine * 0x0001_0001_0001_0001}
}

func (w workplace) request(kind uint8) protocol.Request {
	delete(w.b.keys, w.uuid)
	r := w.change(kind)
	r.Item, r.UserMachine = w.item, w.machine
	if kind == protocol.KindCheckIn {
		r.CheckIn = want("DBR")
		r.CheckIn.Machine = w.machine
	}
	return r
}

func (w workplace) gets(code protocol.Code) {
	w.b.t.Helper()
	a := w.send(w.request(protocol.KindCheckIn))
	if w.take(a); a.Code != code || (a.Kind == protocol.KindGranted) != (code == protocol.OK) {
		w.b.t.Fatalf("machine %x is answered type %d, %v; want %v", w.machine, a.Kind, a.Code, code)
	}
}

func (w workplace) leaves(held uint64) {
	w.b.t.Helper()
	w.send(w.request(protocol.KindRelease))
	w.seq++
	if w.b.held(w.item) != held {
		w.b.t.Fatalf("after the release of machine %x, %d seats are held, not %d", w.machine, w.b.held(w.item), held)
	}
}

func namedUsers(more ...string) []string {
	return append([]string{"ChargeWay", "device-monthly", "Quota", "1", "Tolerance", "0"}, more...)
}

func TestUserHasOneSeatOnSomeMachines(t *testing.T) { // [USER-1]
	b := newBed(t)
	p := b.imported("1", namedUsers("MachinesPerUser", "2", "Machine", "bound"))
	desk, laptop, home := b.user(p, "anna", 1), b.user(p, "Anna ", 2), b.user(p, "anna", 3)
	desk.gets(protocol.OK)
	laptop.gets(protocol.OK)
	b.user(p, "bob", 1).gets(protocol.LimitExceeded)
	b.recover()
	home.gets(protocol.TooManyMachines)
	b.user(p, "anna", 1).gets(protocol.OK) // a further program on a known machine

	laptop.leaves(1)
	home.gets(protocol.OK)
	refused := laptop.request(protocol.KindCheckIn)
	for range 2 { // the second time as a resend
		if a := laptop.send(refused); a.Kind == protocol.KindGranted {
			t.Fatal("a third machine is served")
		}
	}
	laptop.seq++

	b.tick(20 * 24 * time.Hour)
	home.gets(protocol.OK)
	laptop.gets(protocol.TooManyMachines)
	b.tick(11 * 24 * time.Hour) // the desk was silent for the active time
	laptop.gets(protocol.OK)
	laptop.leaves(1)
	home.leaves(0)
}

func TestBoundSeatStaysOnOneMachineOfItsUser(t *testing.T) { // [USER-1] [CLI-13]
	b := newBed(t)
	p := b.imported("1", namedUsers("Machine", "bound"))
	b.user(p, "anna", 1).gets(protocol.OK)
	second := b.user(p, "anna", 2)
	second.gets(protocol.TooManyMachines)
	b.edit(func(c *Core) error { return c.FreeSeat(second.uuid, 1) })
	second.gets(protocol.OK)
	b.user(p, "anna", 1).gets(protocol.TooManyMachines)
}

func TestMachinesChangeWithinFreeCap(t *testing.T) { // [USER-1] [DEV-6]
	b := newBed(t)
	p := b.imported("1", namedUsers("MachinesPerUser", "2", "FreeCap", "1"))
	b.user(p, "anna", 1).gets(protocol.OK)
	for machine := range uint64(2) {
		w := b.user(p, "anna", 2+machine)
		w.gets(protocol.OK)
		w.leaves(1)
	}
	b.user(p, "anna", 4).gets(protocol.TooManyMachines)
}

func TestUserWithoutLimitKeepsABoundedList(t *testing.T) { // [USER-1]
	b := newBed(t)
	p := b.imported("1", namedUsers())
	for machine := range uint64(3 * userMachinesMax) {
		b.user(p, "anna", 1+machine).gets(protocol.OK)
	}
	v, err := b.core.Device(protocol.UserUUID("2001", "anna"))
	if err != nil || v.Seats[0].Machines != userMachinesMax {
		t.Errorf("the user is %+v: %v", v, err)
	}
}

func TestUserUUIDWithoutItsMachineIsRefused(t *testing.T) { // [USER-1] [CLI-13]
	b := newBed(t)
	w := b.user(b.imported("1", namedUsers("Machine", "bound")), "anna", 1)
	for _, named := range []uint64{0, 7} {
		r := w.request(protocol.KindCheckIn)
		r.UserMachine = named
		if a := w.send(r); a.Code != protocol.Clone {
			t.Errorf("with the machine %d, the answer is %v", named, a.Code)
		}
	}
}

func TestServerOfAUserIsOneMachine(t *testing.T) { // [USER-1] [SRVR-1]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"})
	b.user(p, "anna", 1).gets(protocol.OK)
	b.user(p, "anna", 2).gets(protocol.TooManyMachines)
}

func TestUserOfAnotherOrganizationIsRefused(t *testing.T) { // [USER-1] [CLI-10]
	b := newBed(t)
	w := b.user(b.imported("1", namedUsers()), "anna", 1)
	w.uuid = protocol.UserUUID("2002", "anna")
	w.gets(protocol.ProjectOfOther)
}

func TestOldestMachinesStayAfterALowerLimit(t *testing.T) { // [USER-1]
	b := newBed(t)
	p := b.imported("1", namedUsers("MachinesPerUser", "2"))
	desk, laptop := b.user(p, "anna", 1), b.user(p, "anna", 2)
	desk.gets(protocol.OK)
	laptop.gets(protocol.OK)
	b.revise(namedUsers("MachinesPerUser", "1"))
	laptop.gets(protocol.TooManyMachines)
	desk.gets(protocol.OK)
}

func TestResentCheckInOfAUserGetsItsGrant(t *testing.T) { // [USER-1] [CLI-3]
	b := newBed(t)
	desk := b.user(b.imported("1", namedUsers()), "anna", 1)
	desk.gets(protocol.OK)
	r := desk.request(protocol.KindCheckIn)
	desk.send(r)
	equal(t, "the second answer", desk.send(r).Kind, protocol.KindGranted)
}

func TestReleaseOfAUserLeavesScansToTheOtherMachines(t *testing.T) { // [USER-1] [SOLD-4]
	b := newBed(t)
	p := b.imported("1", nil)
	desk, laptop := b.user(p, "anna", 1), b.user(p, "anna", 2)
	desk.gets(protocol.OK)
	laptop.gets(protocol.OK)
	laptop.leaves(1)
	b.revise([]string{"Quota", "200"})
	equal(t, "the answer to the desk's report", desk.send(desk.reportRequest(1)).Kind, protocol.KindNoStream)
}

func TestReleaseOfADeviceEndsItsGrantForScans(t *testing.T) { // [CLI-6]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	d.release()
	equal(t, "the devices with a grant", b.held(1), 0)
}

func TestMachinesWithALimitAreNeverDropped(t *testing.T) { // [USER-1]
	const items = userMachinesMax/license.MachinesPerUserMax + 1
	b := newBed(t)
	var terms [][]string
	for i := range items {
		limit := fmt.Sprint(license.MachinesPerUserMax)
		terms = append(terms, namedUsers("Product", fmt.Sprint("P", i), "MachinesPerUser", limit))
	}
	p := b.imported("1", terms...)
	for machine := range uint64(license.MachinesPerUserMax) {
		w := b.user(p, "anna", 1+machine)
		for i := range items {
			r := w.request(protocol.KindCheckIn)
			r.CheckIn.Product = fmt.Append(nil, "P", i)
			w.take(w.send(r))
		}
	}
	for _, seat := range b.user(p, "anna", 1).view().Seats {
		equal(t, "the machines", seat.Machines, license.MachinesPerUserMax)
	}
}
