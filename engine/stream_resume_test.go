package engine

import (
	"testing"

	"muster/protocol"
)

// recalled is a device whose stream was retired by a revision.
func (b *bed) recalled() *unit {
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	d.report(1)
	b.revise([]string{"Quota", "200"})
	equal(b.t, "the answer to a report", d.send(d.reportRequest(1)).Kind, protocol.KindNoStream)
	return d
}

// ask is a check-in that asks for the device's place in its stream.
func (d *unit) ask() protocol.Request {
	r := d.change(protocol.KindCheckIn)
	r.Seq, r.CheckIn = 0, want("DBR")
	return r
}

func TestRecordedAskResumesNoStream(t *testing.T) { // [CLI-9]
	d := newBed(t).recalled()
	a := d.sendOnce(d.ask())
	if a.Kind != protocol.KindNoStream || a.Challenge == 0 {
		t.Errorf("got type %d and the challenge %d, want a challenge", a.Kind, a.Challenge)
	}
}

func TestLateCopyOfAReportCountsOnceAfterAResume(t *testing.T) { // [CLI-3] [CLI-9]
	b := newBed(t)
	d := b.recalled()
	report, ask := d.reportRequest(5), d.ask()
	d.send(ask) // the answer is lost
	d.send(report)
	equal(t, "the answer to a recording of the ask", d.sendOnce(ask).Kind, protocol.KindNoStream)

	a := d.send(ask)
	if a.Kind != protocol.KindGranted || a.Seq != d.seq || a.Token != d.token {
		t.Errorf("got type %d and sequence %d, want a grant with the former token and sequence %d", a.Kind, a.Seq, d.seq)
	}
	d.send(report)
	equal(t, "the uses", b.uses(1), 6)

	restored := d.send(d.ask()) // another ask: the device has really lost its place
	if restored.Kind != protocol.KindGranted || restored.Token == d.token {
		t.Errorf("got type %d, want a grant with a new token", restored.Kind)
	}
}

func TestDivergingReportEndsTheResume(t *testing.T) { // [CLI-5] [CLI-9]
	d := newBed(t).recalled()
	d.send(d.ask())
	d.seq-- // the device was restored from a backup
	equal(t, "the answer to its report", d.send(d.reportRequest(1)).Kind, protocol.KindNoStream)
	d.send(d.ask())
	if a := d.send(d.ask()); a.Kind != protocol.KindGranted || a.Token == d.token {
		t.Errorf("got type %d, want a grant with a new token", a.Kind)
	}
}
