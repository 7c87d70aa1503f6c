package engine

import (
	"testing"

	"muster/engine/catalog"
	"muster/protocol"
)

func labeled(label string) *protocol.CheckIn {
	in := want("DBR")
	in.Label = []byte(label)
	return in
}

func (b *bed) allow(p *catalog.Project, entries ...string) {
	b.editProject(p, catalog.ProjectEdit{DeviceLabels: new(true), Allow: entries})
}

func TestAllowListAdmitsByLabel(t *testing.T) { // [USER-2]
	b := newBed(t)
	p := b.imported("1", nil)
	b.allow(p, "anna@*")
	anna, bob := b.device(p), b.device(p)
	anna.granted(labeled("anna@laptop"))
	anna.granted(want("DBR")) // a label is sent only when it changes
	anna.refused(labeled("eve@laptop"), protocol.NotAllowed)

	a := bob.checkIn(labeled("bob@desk"))
	equal(t, "the code for an unlisted device", a.Code, protocol.NotAllowed)
	equal(t, "the label that the operator sees", b.core.RefusedLabel(bob.uuid), "bob@desk")
	equal(t, "the mark that asks for the label again", a.LabelMark, protocol.LabelMark(nil))
}

func TestAllowListAdmitsByTheOperatorsLabel(t *testing.T) { // [USER-2]
	b := newBed(t)
	p := b.imported("1", nil)
	press, other := b.device(p), b.device(p)
	b.wantServed("++", press, other)
	b.edit(func(c *Core) error { return c.LabelDevice(press.uuid, "press-4") })
	b.allow(p, "press-*")
	b.wantServed("+-", press, other)
}

func TestStoredLabelOfAUserAdmitsNoOtherMachine(t *testing.T) { // [USER-2]
	b := newBed(t)
	p := b.imported("1", namedUsers())
	b.allow(p, "anna@laptop")
	laptop := b.user(p, "anna", 1)
	r := laptop.request(protocol.KindCheckIn)
	r.CheckIn.Label = []byte("anna@laptop")
	equal(t, "the answer to the laptop", laptop.send(r).Kind, protocol.KindGranted)
	b.user(p, "anna", 2).gets(protocol.NotAllowed)
}
