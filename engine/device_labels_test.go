package engine

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// name checks in with a label.
func (d *unit) name(label string) protocol.Answer {
	d.b.t.Helper()
	in := want("DBR")
	in.Label = []byte(label)
	a := d.checkIn(in)
	if a.Kind != protocol.KindGranted {
		d.b.t.Fatalf("a check-in with the label %q is answered %d %v, want a grant", label, a.Kind, a.Code)
	}
	return a
}

// labels are the operator's and the device's own.
func (d *unit) labels() [2]string {
	d.b.t.Helper()
	v := d.view()
	return [2]string{v.Label, v.OwnLabel}
}

func (b *bed) wantLabels(p *catalog.Project, wanted bool) {
	b.t.Helper()
	b.editProject(p, catalog.ProjectEdit{DeviceLabels: &wanted})
}

// TestOwnLabel: a device's label is kept only where the project wants it, and only if a
// person can read it. The answer says which one the server has.
func TestOwnLabel(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	d := b.device(p)
	if a := d.name("not wanted"); a.LabelMark != 0 || d.labels() != [2]string{} {
		t.Errorf("nobody wants labels: the answer has the mark %d, the device the labels %q", a.LabelMark, d.labels())
	}
	b.wantLabels(p, true)
	long := strings.Repeat("ü", protocol.LabelMax/2)
	for _, step := range []struct{ sent, kept string }{
		{"gate-3", "gate-3"}, {"two\nlines", "gate-3"}, {long, long}, {long + "x", long}, {"x", "x"}, {"", ""}, {"gate-3", "gate-3"},
	} {
		a := d.name(step.sent)
		if d.labels()[1] != step.kept || a.LabelMark != protocol.LabelMark([]byte(step.kept)) {
			t.Errorf("sent %q: the device has %q with the mark %#x, want %q", step.sent, d.labels(), a.LabelMark, step.kept)
		}
	}
	d.mustCheckIn()
	b.edit(func(c *Core) error { return c.LabelDevice(d.uuid, "Gate 3") })
	if got := d.labels(); got != [2]string{"Gate 3", "gate-3"} {
		t.Errorf("the labels are %q", got)
	}
	for _, part := range []string{"gate 3", "gate-3"} {
		if found, _ := b.core.FindDevices(&DeviceFilter{Label: part}, 0, 10); len(found) != 1 {
			t.Errorf("%d devices are called %q, want 1", len(found), part)
		}
	}
}

// A check-in without a label, and one with the label that is known, write nothing for it.
func TestOwnLabelIsWrittenOnce(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	b.wantLabels(p, true)
	d := b.device(p)
	size := func(in *protocol.CheckIn) int {
		d.checkIn(in)
		return len(b.journal[len(b.journal)-1].body)
	}
	d.name("gate-3")
	silent, again := want("DBR"), want("DBR")
	again.Label = []byte("gate-3")
	if without, with := size(silent), size(again); with != without {
		t.Errorf("an entry of %d bytes with the label that is known, of %d without it", with, without)
	}
}

// Who only knows a client UUID can't name the device, nor learn its label.
func TestStrangerSendsNoLabel(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	b.wantLabels(p, true)
	d := b.device(p)
	d.name("gate-3")
	delete(b.keys, d.uuid)
	stranger := b.device(p)
	stranger.uuid = d.uuid
	if a := stranger.name("mine"); a.LabelMark != 0 || d.labels()[1] != "gate-3" {
		t.Errorf("a stranger is answered the mark %#x, and the device's label is %q", a.LabelMark, d.labels()[1])
	}
}

// TestUnwantedLabelsAreDeleted: when a project wants no labels any more, those that came
// through it go, and others stay.
func TestUnwantedLabelsAreDeleted(t *testing.T) {
	b := newBed(t)
	p, other := b.imported("1", nil), b.imported("2", nil)
	b.wantLabels(p, true)
	b.wantLabels(other, true)
	var devices []*unit
	for range 100 { // on several pages
		devices = append(devices, b.device(p), b.device(other))
	}
	for _, d := range devices {
		d.name("gate")
	}
	b.edit(func(c *Core) error { return c.LabelDevice(devices[0].uuid, "Gate 3") })
	b.wantLabels(p, false)
	check := func() {
		t.Helper()
		for n, d := range devices {
			expected := [2]string{"", "gate"}
			if d.p == p {
				expected[1] = ""
			}
			if n == 0 {
				expected[0] = "Gate 3"
			}
			if got := d.labels(); got != expected {
				t.Fatalf("device %d has the labels %q, want %q", n, got, expected)
			}
		}
	}
	check()
	b.recover()
	check()
	b.wantLabels(p, true)
	if a := devices[0].checkIn(want("DBR")); a.LabelMark != protocol.LabelMark(nil) {
		t.Errorf("the mark is %#x: the device will not send its label again", a.LabelMark)
	}
}

// Who gets a device's place does not get its labels, and a device that is removed loses them.
func TestLabelsGoWithTheDevice(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "device-daily", "Quota", "5000", "FreeCap", "100000"})
	b.wantLabels(p, true)
	label := func(d *unit) {
		d.name("gate-3")
		b.edit(func(c *Core) error { return c.LabelDevice(d.uuid, "Gate 3") })
	}
	removed := b.device(p)
	label(removed)
	removed.release()
	b.edit(func(c *Core) error { return c.RemoveDevice(removed.uuid) })
	if got := removed.labels(); got != [2]string{} {
		t.Errorf("a removed device has the labels %q", got)
	}
	for b.core.Streams() < devicesMax {
		d := b.device(p)
		label(d)
		b.tick(100 * time.Second)
	}
	b.tick(40 * 24 * time.Hour)
	for range 50 {
		d := b.device(p)
		d.mustCheckIn()
		if got := d.labels(); got != [2]string{} {
			t.Fatalf("a newcomer has the labels %q", got)
		}
	}
}

// Only a device that can send a missing label pays for the switch with a check-in.
func TestLabelSwitchSparesOtherReports(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	b.wantLabels(p, true)
	d := b.device(p)
	d.name("gate-3")
	b.edit(func(c *Core) error {
		c.setFlags(0, c.device(0).flags&^markBits) // as 1.1.0 has stored it
		return nil
	})
	for _, wanted := range []bool{true, false} {
		b.wantLabels(p, wanted)
		d.report(1) // fails unless it is accepted
	}
}

func TestRefusedDeviceIsAskedForItsLabel(t *testing.T) {
	b := newBed(t)
	p, holders := b.fullItem(serverSeats, 1)
	b.wantLabels(p, true)
	d := b.device(p)
	equal(t, "the mark in the first refusal", d.checkIn(wantWith(protocol.TermLabel)).LabelMark, protocol.LabelNow)
	equal(t, "the mark in the second", d.checkIn(labeled("gate-3")).LabelMark, protocol.LabelMark([]byte("gate-3")))
	equal(t, "the label of the refused device", b.core.RefusedLabel(d.uuid), "gate-3")

	holders[0].release()
	d.mustCheckIn()
	equal(t, "that label after a grant", b.core.RefusedLabel(d.uuid), "")
}

func TestRefusedLabelsGoWithTheProjectsSetting(t *testing.T) {
	b := newBed(t)
	office, _ := b.fullItem(serverSeats, 1)
	lab := b.second(office)
	b.wantLabels(office, true)
	b.wantLabels(lab, true)
	desk, bench := b.device(office), b.device(lab)
	desk.checkIn(labeled("desk"))
	bench.checkIn(labeled("bench"))
	b.wantLabels(office, false)
	equal(t, "the label in the office", b.core.RefusedLabel(desk.uuid), "")
	equal(t, "the label in the lab", b.core.RefusedLabel(bench.uuid), "bench")
}

func TestOnlyTheNewestRefusedLabelsAreKept(t *testing.T) {
	b := newBed(t)
	p, _ := b.fullItem(serverSeats, 1)
	b.wantLabels(p, true)
	requests := b.crowd(p, refusedLabelsMax+1, func(i int) *protocol.CheckIn { return labeled(strconv.Itoa(i)) })
	equal(t, "the oldest label", b.core.RefusedLabel(requests[0].Request.UUID), "")
	equal(t, "the next label", b.core.RefusedLabel(requests[1].Request.UUID), "1")
}
