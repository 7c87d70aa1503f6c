package engine

import (
	"slices"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// [SCAN-4] When an application's place goes to another one, its credit stays charged:
// no application can report it any more. The newcomer has a credit of its own.
func TestCreditOfAForgottenStream(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "10000", "Credit", "10"})
	in := want("DBR")
	in.Terms = protocol.TermCredit
	d := b.device(p)
	first := *d
	for n := range StreamRowsMax + 8 {
		application := unit{b: b, p: p, uuid: d.uuid}
		if a := application.checkIn(in); a.Kind != protocol.KindGranted || a.Credit != 10 {
			t.Fatalf("application %d is answered type %d, credit %d", n, a.Kind, a.Credit)
		}
		application.report(4)
		if n == 0 {
			first = application
		}
	}
	u := b.item(1).Usage
	const all = StreamRowsMax + 8
	if u.Uses.Load() != 4*all || u.SetAside.Load() != 10*StreamRowsMax || u.NotReported.Load() != 10*8 {
		t.Errorf("%d used, %d set aside, %d not reported", u.Uses.Load(), u.SetAside.Load(), u.NotReported.Load())
	}
	if a := first.send(first.reportRequest(3)); a.Kind != protocol.KindNoStream {
		t.Errorf("the forgotten application is answered type %d", a.Kind)
	}
	before := [...]uint64{u.SetAside.Load(), u.NotReported.Load()}
	b.recover()
	if u = b.item(1).Usage; before != [...]uint64{u.SetAside.Load(), u.NotReported.Load()} {
		t.Errorf("after a restart %d are set aside and %d not reported, before %v", u.SetAside.Load(), u.NotReported.Load(), before)
	}
}

// Renewals of a credit take no memory.
func TestRenewedCreditEndsOnce(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "10000", "Credit", "10"})
	d := b.device(p)
	for range 100 {
		d.mustCheckIn()
		b.now = b.now.Add(time.Second)
	}
	if n := b.core.creditIndex.ends.Len(); n != 1 {
		t.Errorf("1 credit has %d ends", n)
	}
}

// Uses that are reported after a revision dropped the term draw quota once.
func TestLateReportAfterCreditWasDropped(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"Quota", "1000", "Credit", "10", "OfflineFor", "1d"})
	in := want("DBR")
	in.Terms = protocol.TermCredit
	d := b.device(p)
	if a := d.checkIn(in); a.Kind != protocol.KindGranted {
		t.Fatal(a)
	}
	b.tick(48 * time.Hour)
	next := b.licenseOf("1", []string{"Quota", "1000", "OfflineFor", "1d"})
	next.Revision = 2
	text := b.sign(next)
	b.edit(func(c *Core) error { _, err := importText(c, text, catalog.ImportTarget{}); return err })
	d.report(10)
	if u := b.item(1).Usage; u.Uses.Load() != 10 || u.NotReported.Load() != 0 {
		t.Errorf("%d uses and %d not reported, 10 were made", u.Uses.Load(), u.NotReported.Load())
	}
}

var withCredit = []string{"Quota", "1000", "Credit", "10", "OfflineFor", "1d"}

func (b *bed) wantCredits(item uint32, setAside, notReported uint64) {
	b.t.Helper()
	u := b.item(item).Usage
	if u.SetAside.Load() != setAside || u.NotReported.Load() != notReported {
		b.t.Errorf("item %d: %d uses are set aside and %d not reported, want %d and %d",
			item, u.SetAside.Load(), u.NotReported.Load(), setAside, notReported)
	}
}

func TestCreditIsNotRefilledForADeviceThatGetsNoGrant(t *testing.T) { // [SCAN-4]
	for name, bar := range map[string]func(*bed, *unit){
		"a blocked device":   (*bed).block,
		"a disabled project": func(b *bed, d *unit) { b.editProject(d.p, catalog.ProjectEdit{Disabled: new(true)}) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			d := b.device(b.imported("1", withCredit))
			d.granted(wantWith(protocol.TermCredit))
			d.report(3)
			b.wantCredits(1, 10, 0)
			bar(b, d)
			d.report(3)
			b.wantCredits(1, 7, 0)
		})
	}
}

func TestCreditFollowsTheDeviceToAnotherProject(t *testing.T) { // [SCAN-4] [PRJ-7]
	b := newBed(t)
	office := b.imported("1", withCredit)
	d := b.device(office)
	b.capAt(office, 10)
	d.granted(wantWith(protocol.TermCredit))
	b.wantServed("-", b.device(office))
	d.p = b.second(office)
	d.granted(wantWith(protocol.TermCredit))
	b.wantCredits(1, 10, 0)
	b.wantServed("+", b.device(office))
}

func TestCreditIsNotChargedAfterTheTermWasDropped(t *testing.T) { // [SCAN-4]
	b := newBed(t)
	b.device(b.imported("1", withCredit)).granted(wantWith(protocol.TermCredit))
	b.revise([]string{"Quota", "1000"})
	b.tick(2 * aDay)
	b.wantCredits(1, 0, 0)
}

func TestCreditsOfOneStreamEndSeparately(t *testing.T) { // [SCAN-4]
	b := newBed(t)
	other := slices.Concat(withCredit, []string{"Product", "DCV"})
	d := b.device(b.imported("1", withCredit, other))
	for _, product := range []string{"DBR", "DCV"} {
		in := wantWith(protocol.TermCredit)
		in.Product = []byte(product)
		d.granted(in)
	}
	b.revise([]string{"Quota", "1000"}, other)
	d.granted(wantWith(protocol.TermCredit))
	b.wantCredits(1, 0, 0)
	b.recover()
	b.revise(withCredit, other)
	d.granted(wantWith(protocol.TermCredit))
	b.wantCredits(1, 10, 0)
	b.wantCredits(2, 10, 0)
	equal(t, "the rows of credits", b.core.creditTable.Rows(), 2)
}

func TestDeviceShowsItsCredit(t *testing.T) { // [SCAN-4]
	b := newBed(t)
	d := b.device(b.imported("1", withCredit))
	d.granted(wantWith(protocol.TermCredit))
	equal(t, "the uses set aside", d.view().Seats[0].SetAside, 10)
	b.tick(2 * aDay)
	equal(t, "the uses not reported", d.view().Seats[0].NotReported, 10)
}

func TestCreditChargedByAWrongClockIsSetAsideAgain(t *testing.T) { // [SCAN-4]
	for name, ahead := range map[string]time.Duration{"granted before the jump": 0, "granted after it": 30 * aDay} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			d := b.device(b.imported("1", withCredit))
			b.tick(ahead)
			d.granted(wantWith(protocol.TermCredit))
			b.tick(3 * aDay)
			b.wantCredits(1, 0, 10)
			b.setBack(ahead + 3*aDay)
			b.tick(time.Second)
			b.wantCredits(1, 10, 0)
			b.tick(aDay)
			b.wantCredits(1, 0, 10)
		})
	}
}

func TestGrantsOfOlderSDKsAreCountedAsUnlimited(t *testing.T) { // [SCAN-4]
	b := newBed(t)
	p := b.imported("1", withCredit)
	b.device(p).granted(wantWith(protocol.TermCredit))
	b.device(p).granted(want("DBR"))
	equal(t, "the grants without a limit", b.item(1).Usage.Unlimited.Load(), 1)
}

func TestReportMovesACreditIntoTheNewPeriod(t *testing.T) { // [SCAN-4] [PER-1]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"Credit", "10", "Every", "month", "OfflineFor", "30d"}))
	d.granted(wantWith(protocol.TermCredit | protocol.TermExtended))
	b.tick(10 * aDay) // into December
	d.report(3)
	b.wantCredits(1, 10, 0)
	equal(t, "the uses of December", b.uses(1), 3)
}

func TestDroppedCreditGivesNoRoom(t *testing.T) { // [SCAN-4]
	b := newBed(t)
	p := b.imported("1", withCredit)
	holder := b.device(p)
	holder.granted(wantWith(protocol.TermCredit))
	b.revise([]string{"Quota", "10", "Tolerance", "0"})
	holder.refused(wantWith(protocol.TermCredit), protocol.LimitExceeded)
	if a := holder.send(holder.reportRequest(1)); a.Limited {
		t.Errorf("a report is told of a credit of %d", a.Credit)
	}
}
