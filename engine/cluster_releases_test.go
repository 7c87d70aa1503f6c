package engine

import (
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// readByAll fails if an entry has an effect at which a node of the cluster would end.
func (b *bed) readByAll(body []byte) {
	b.t.Helper()
	for r := (reader{b: body}); len(r.b) > 0; {
		kind := r.u8()
		if !b.core.reads(kind) {
			b.t.Errorf("effect kind %d is written, and a node of level %d ends at it", kind, b.core.cluster.agreed)
		}
		if kind == effReport || kind == effReportOld {
			r.report(kind, nil)
			continue
		}
		newEffect(kind).read(&r)
	}
}

// A cluster that is half upgraded writes what its oldest node reads, whatever a license asks for, and everything once
// all nodes are upgraded. [HA-7]
func TestOldNodesReadEverything(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "10000", "SlotCeiling", "100", "Credit", "500", "Machine", "bound"}, []string{"Product", "DCV", "ChargeWay", "device-daily", "Quota", "70", "FreeCap", "5", "Machine", "bound"})
	b.core.InEpoch(Epoch{})
	scans, seats := want("DBR"), want("DCV")
	scans.Terms, scans.Machine, seats.Machine = protocol.TermCredit, 0x0001_0002_0003_0004, 0x0001_0002_0003_0004
	for _, step := range []struct {
		release catalog.Level
		credit  uint32
		machine bool
		rejects bool
	}{{catalog.Level2, 0, false, false}, {catalog.Level3, 500, true, true}, {catalog.OwnLevel, 500, true, true}} {
		b.core.Agree(step.release, b.now.Unix())
		d, seat := b.device(p), b.device(p)
		for range 2 { // the second one is answered again
			if a := d.checkIn(scans); a.Kind != protocol.KindGranted || a.Credit != step.credit {
				t.Errorf("level %d: a device is answered kind %d, credit %d", step.release, a.Kind, a.Credit)
			}
		}
		if a := seat.checkIn(seats); a.Kind != protocol.KindGranted {
			t.Errorf("level %d: a device with a seat is answered %+v", step.release, a)
		}
		cl, _ := b.core.client(&seat.uuid)
		if known := b.core.machineOf(cl.primary) != 0; known != step.machine {
			t.Errorf("level %d: the machine is known: %v", step.release, known)
		}
		before := b.uses(1)
		d.report(150)
		if n := b.uses(1) - before; n != 100 || b.core.Disputes(Scope{Item: 1}).Open%50 != 0 {
			t.Errorf("level %d: %d uses are counted, %+v", step.release, n, b.core.Disputes(Scope{Item: 1}))
		}
		b.tick(time.Second)
		b.edit(func(c *Core) error {
			list, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix() - 100, To: b.now.Unix() + 100})
			if rejected := err == nil && len(list) == 1 && list[0].Uses == 100; rejected != step.rejects {
				t.Errorf("level %d: rejected %v, %v", step.release, list, err)
			}
			return nil
		})
		b.tick(time.Hour)
	}
	b.recover()
	b.core.Agree(0, 0) // nodes of Release3 have written without asking
	if !b.core.reads(effCredit) || b.core.reads(effDisputed) {
		t.Errorf("a state with credits is that of nodes of level %d", b.core.Agreed())
	}
}

// An older leader may write the first credits after a node has looked at the agreement. When that node leads, they count.
func TestCreditsOfAnOlderLeader(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "10000", "Credit", "10"})
	b.core.InEpoch(Epoch{})
	in := want("DBR")
	in.Terms = protocol.TermCredit
	d := b.device(p)
	b.core.Agree(catalog.Level3, 0)
	for range StreamRowsMax {
		application := unit{b: b, p: p, uuid: d.uuid}
		application.checkIn(in)
	}
	b.core.Agree(0, 0)
	application := unit{b: b, p: p, uuid: d.uuid}
	if a := application.checkIn(in); a.Kind != protocol.KindGranted || a.Credit != 10 { // the first one's credit is forgotten for it
		t.Errorf("one more application is answered %+v", a)
	}
}

// What was reported before all nodes had agreed has its disputes in the same record. No more is rejected than was counted.
func TestWithdrawsFromBeforeTheAgreement(t *testing.T) {
	b := newBed(t)
	b.core.InEpoch(Epoch{})
	b.core.Agree(catalog.Level3, 0)
	p := b.imported("1", []string{"Quota", "100000", "SlotCeiling", "1000"})
	d, other := b.device(p), b.device(p)
	d.mustCheckIn()
	d.report(1500)
	b.core.Agree(catalog.OwnLevel, b.now.Unix()+1)
	other.mustCheckIn()
	other.report(900)
	b.tick(time.Second)
	b.edit(func(c *Core) error {
		if list, err := c.Withdraw(Withdrawal{UUID: d.uuid, From: b.now.Unix() - 100, To: b.now.Unix() + 100}); err != nil || list[0].Uses != 1000 {
			t.Errorf("rejected %v, %v; want 1000", list, err)
		}
		return nil
	})
}

// Records are exact from the first agreement on that, whichever upgrades follow.
func TestLaterUpgradesKeepRecordsExact(t *testing.T) {
	b := newBed(t)
	b.core.InEpoch(Epoch{})
	b.core.Agree(catalog.Level3, 1)
	b.tick(time.Hour)
	want := b.core.Unix() + 1
	for _, release := range []catalog.Level{catalog.Level4, catalog.Level5} {
		b.core.Agree(release, b.core.ExactSince())
		b.tick(time.Hour)
		if got := b.core.ExactSince(); got != want {
			t.Errorf("level %d: records are exact since %d, want %d", release, got, want)
		}
	}
}

// Devices queue in a cluster from the release on that has queues, and in every later one. [HA-7] [WAIT-1]
func TestQueuesStayOnInLaterReleases(t *testing.T) {
	for release := catalog.Level2; release <= catalog.OwnLevel+1; release++ {
		b := newBed(t)
		p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"})
		b.core.Agree(release, 0)
		b.device(p).mustCheckIn()
		in := want("DBR")
		in.Wait = 60
		if got, want := b.device(p).checkIn(in).QueuePosition > 0, release >= catalog.Level4; got != want {
			t.Errorf("release %d: a device waits: %v, want %v", release, got, want)
		}
	}
}

// levelOf panics for a new kind of effect until it has a line there.
func TestEveryEffectHasItsRelease(t *testing.T) {
	for kind := range uint8(255) {
		if newEffect(kind) != nil && levelOf(kind) > catalog.OwnLevel {
			t.Errorf("effect %d is of release %d, want at most %d", kind, levelOf(kind), catalog.OwnLevel)
		}
	}
}
