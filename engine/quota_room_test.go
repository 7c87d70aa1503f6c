package engine

import (
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// A refusal names its cause to a device that asks for it, and in the record of the denial. [SOLD-2]
func TestCauses(t *testing.T) {
	floating := []string{"ChargeWay", "concurrent-device", "Quota", "1", "Borrow", "2d"}
	for _, c := range []struct {
		terms  []string
		cap    *uint64
		borrow bool
		cause  protocol.Cause
		amount uint64
	}{
		{terms: []string{"ChargeWay", "server", "Quota", "1"}, cause: protocol.CauseQuota, amount: 1},
		{terms: []string{"ChargeWay", "server", "Quota", "5"}, cap: new(uint64(1)), cause: protocol.CauseCap, amount: 1},
		{terms: []string{"Quota", "7", "Credit", "10"}, cause: protocol.CauseSetAside, amount: 7},
		{terms: floating, borrow: true, cause: protocol.CauseLoans, amount: 1},
	} {
		b := newBed(t)
		p, in := b.imported("1", c.terms), want("DBR")
		b.edit(func(core *Core) error {
			_, err := core.EditProject(p.ID, catalog.ProjectEdit{Shares: []catalog.Share{{Item: 1, Cap: c.cap}}})
			return err
		})
		if c.borrow {
			in.BorrowUntil = uint64(b.core.Unix() + 86400)
		}
		b.device(p).checkIn(in)
		if a := b.device(p).checkIn(in); a.Code != protocol.LimitExceeded || a.Reason != (protocol.Reason{}) {
			t.Errorf("%v: an older SDK got %v with %+v, want 120 alone", c.cause, a.Code, a.Reason)
		}
		in.Terms = protocol.TermReasons
		told := c.cause
		if told == protocol.CauseQuota {
			told = protocol.CauseSeats
		}
		if got := b.device(p).checkIn(in).Reason; got.Cause != told || got.Amount != c.amount {
			t.Errorf("the reason is %+v, want %v with %d", got, told, c.amount)
		}
		b.recover()
		if r := b.core.Records(DenialRecords, p.Ordinal, b.core.day())[0]; r.Cause != c.cause || r.Item != 1 {
			t.Errorf("the record is %+v, want %v on item 1", r, c.cause)
		}
	}
}

// A revision recalls a bounded number of streams in a second, and forgets none. [SOLD-4]
func TestRecallsArePaced(t *testing.T) {
	b := newBed(t)
	terms := []string{"Quota", "1000000"}
	p, fleet := b.imported("1", terms), make([]*unit, recallsPerSecond+5)
	for i := range fleet {
		fleet[i] = b.device(p)
		fleet[i].checkIn(want("DBR"))
	}
	revised := b.licenseOf("1", terms)
	revised.Revision++
	b.edit(func(c *Core) error {
		_, err := importText(c, b.sign(revised), catalog.ImportTarget{})
		return err
	})
	mustBeRecalled := func(devices []*unit) {
		for i, d := range devices {
			if a := d.send(d.reportRequest(1)); a.Kind != protocol.KindNoStream {
				t.Fatalf("device %d of %d got an answer of type %d, want a recall", i, len(devices), a.Kind)
			}
		}
	}
	mustBeRecalled(fleet[5:])
	for _, d := range fleet[:5] {
		d.report(1)
	}
	b.tick(time.Second)
	mustBeRecalled(fleet[:5])
}

func TestHolderGrowsUpToItsProjectsCap(t *testing.T) { // [PRJ-7]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-instance", "Quota", "10", "OveruseBudget", "0"})
	b.capAt(p, 4)
	d := b.device(p)
	d.granted(wantInstances(3))
	d.granted(wantInstances(4))
	equal(t, "the held seats", b.held(1), 4)
}
