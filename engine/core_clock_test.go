package engine

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/license"
	"muster/license/ledger"
	"muster/protocol"
)

// setBack is the operator accepting an earlier time.
func (b *bed) setBack(by time.Duration) {
	b.t.Helper()
	b.now = b.now.Add(-by)
	b.edit(func(c *Core) error { return c.SetBack(b.now.UnixNano()) })
}

// Without the operator's word time stands still when the clock goes back, by
// whatever it goes, and so does everything that ends.
func TestClockBackwardsEndsNothingLater(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, 24 * time.Hour, 365 * 24 * time.Hour} {
		b := newBed(t)
		p := b.imported("1", []string{"ChargeWay", "device-daily", "Quota", "1"})
		d := b.device(p)
		d.mustCheckIn()
		before := b.core.Unix()
		b.now = b.now.Add(-by)
		d.report(3)
		if b.core.Unix() != before {
			t.Errorf("back by %v: decided at %d, want %d", by, b.core.Unix(), before)
		}
		b.recover()
		b.batch(func() {})
		if b.core.Unix() != before {
			t.Errorf("back by %v and restarted: decided at %d, want %d", by, b.core.Unix(), before)
		}
		b.now = b.now.Add(by + 24*time.Hour)
		b.device(p).mustCheckIn() // the seat ended when it had to [DEV-2]
	}
}

// The clock was a year ahead: what was granted then ends in time, what was
// counted stays counted, and a restart comes to the same.
func TestClockSetBack(t *testing.T) {
	const ahead = 365 * 24 * time.Hour
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "device-daily", "Quota", "10", "Expiry", "2030-12-31"}, []string{"Product", "DLS", "ChargeWay", "concurrent-device", "Quota", "1", "Expiry", "2030-12-31"})
	early := b.device(p)
	early.mustCheckIn()
	early.report(1)
	truth := b.now
	b.tick(ahead)
	if b.held(1) != 0 {
		t.Fatalf("%d seats held a year later", b.held(1))
	}
	late, same := b.device(p), b.device(p)
	late.mustCheckIn()
	late.report(2)
	if a := same.checkIn(want("DLS")); a.Kind != protocol.KindGranted {
		t.Fatal(a.Code)
	}
	same.report(1)

	b.setBack(ahead)
	check := func(when string) {
		t.Helper()
		if b.held(1) != 2 {
			t.Errorf("%s: %d seats held, want those of both devices", when, b.held(1))
		}
		if got := b.uses(1); got != 3 {
			t.Errorf("%s: %d uses, want 3", when, got)
		}
		if now := b.core.Unix(); now != truth.Unix() {
			t.Errorf("%s: decided at %d, want %d", when, now, truth.Unix())
		}
	}
	check("set back")
	b.recover()
	check("restarted")
	late.report(4)
	b.wantDaily("of the day", Scope{Item: 1}, Uses, []int{0, 365}, 5, 2)
	b.wantDaily("that counted a device", Scope{Item: 1}, Devices, []int{0}, 2)
	late.report(1)
	b.tick(24*time.Hour + time.Second)
	if b.held(1) != 0 {
		t.Errorf("%d seats held a day later: what the later clock granted must end [DEV-2]", b.held(1))
	}
	late.mustCheckIn()
}

// TestClockStepsAreBounded: an expired license can't be revived again and again by
// earlier clocks. The steps are counted for good, and grants say that there were some.
func TestClockStepsAreBounded(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", nil)
	if g := b.device(p).mustCheckIn(); g.Flags&license.GrantClockBack != 0 {
		t.Error("a grant tells of a clock that was never set back")
	}
	for range 2 {
		b.setBack(199 * 24 * time.Hour)
		b.tick(198 * 24 * time.Hour)
		b.batch(func() {})
	}
	b.now = b.now.Add(-3 * 24 * time.Hour)
	b.batch(func() {
		if err := b.core.SetBack(b.now.UnixNano()); err == nil {
			t.Error("the time was taken back without end")
		}
	})
	b.recover()
	if steps := b.core.ClockSteps(); steps.Count != 2 || steps.Back != 2*199*24*time.Hour {
		t.Errorf("%+v after a restart", steps)
	}
	if s := b.statement(); s.Clock != (ledger.ClockSteps{Count: 2, Seconds: 2 * 199 * 86400}) {
		t.Errorf("the usage statement says %+v", s.Clock)
	}
	b.tick(10 * 24 * time.Hour)
	if g := b.device(p).mustCheckIn(); g.Flags&license.GrantClockBack == 0 {
		t.Error("a grant does not tell that the clock was set back")
	}
}

const tenYears = 3650 * 24 * time.Hour

// revisionAt is a revision of license 1, which has a single seat.
func (b *bed) revisionAt(issued time.Time, revision uint32) []byte {
	f := b.licenseOf("1", oneSeat)
	f.Issued, f.Activated, f.Revision = issued.Unix(), issued.Unix(), revision
	return b.sign(f)
}

var oneSeat = []string{"ChargeWay", "server", "Quota", "1", "Borrow", "14d"}

func (b *bed) importing(text []byte) {
	b.t.Helper()
	b.edit(func(c *Core) error {
		_, err := importText(c, text, catalog.ImportTarget{})
		return err
	})
}

func (b *bed) staysAhead(of time.Time, want string) {
	b.t.Helper()
	b.batch(func() {
		if err := b.core.SetBack(of.UnixNano()); err == nil || !strings.Contains(err.Error(), want) {
			b.t.Fatalf("got %v, want %q", err, want)
		}
	})
}

func TestClockFarAheadHasAWayBack(t *testing.T) {
	const askVendor = "a new revision of license 1,"
	b := newBed(t)
	p := b.imported("1", oneSeat)
	in := want("DBR")
	in.BorrowUntil = uint64(b.now.Add(12 * 24 * time.Hour).Unix())
	b.device(p).checkIn(in)
	truth := b.now.Add(time.Hour)
	b.tick(tenYears)
	b.tick(time.Hour)
	b.staysAhead(truth, askVendor) // the file that was here proves nothing
	b.staysAhead(truth, truth.UTC().Format("clock says 2 Jan 2006, 15:04 UTC,"))
	b.staysAhead(truth.Add(-time.Hour), askVendor)

	proof := b.revisionAt(truth, 2)
	b.importing(proof)
	b.staysAhead(truth.Add(-time.Minute), askVendor)
	b.staysAhead(truth.Add(8*24*time.Hour), askVendor)
	b.setBack(b.now.Sub(truth))
	b.recover()
	if steps := b.core.ClockSteps(); b.core.Unix() != truth.Unix() || steps.Count != 1 || steps.Back > 24*time.Hour {
		t.Errorf("decided at %d, want %d; %+v", b.core.Unix(), truth.Unix(), steps)
	}
	b.tick(11 * 24 * time.Hour)
	b.device(p).refused(want("DBR"), protocol.LimitExceeded) // the borrowed seat is still held

	b.tick(tenYears)
	b.importing(proof)
	b.staysAhead(truth, askVendor) // a file proves it once
}

func TestProofOfThePresentNeedsEachVendor(t *testing.T) {
	b := newBed(t)
	b.imported("1", oneSeat)
	truth := b.now
	own, err := license.GenerateKey(b.vendor.Public().Vendor, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	b.vendor = own
	forged := b.sign(b.licenseOf("2", nil))
	b.tick(tenYears)
	b.edit(func(c *Core) error {
		c.Edit.AddVendorKey(&catalog.ParsedVendorKey{Key: own.Public()})
		return nil
	})
	b.importing(forged)
	b.staysAhead(truth, "a new revision of license 1,")
}

func TestFileThatWasHeldBackGainsNoTime(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("2", []string{"Quota", "1000", "Expiry", "2030-12-31"}))
	issued := b.now
	heldBack := b.revisionAt(issued, 1)
	for range setBackDays + 2 {
		b.tick(24 * time.Hour)
		d.mustCheckIn()
	}
	b.importing(heldBack)
	b.staysAhead(issued, issued.UTC().Format("clock says 2 Jan 2006, 15:04 UTC,"))
	b.staysAhead(issued, "has served devices on 401 or more later days")
}

func TestLaterTimeIsNoStepBack(t *testing.T) {
	b := newBed(t)
	b.imported("1", nil)
	b.edit(func(c *Core) error { return c.SetBack(b.now.Add(time.Hour).UnixNano()) })
	equal(t, "the steps", b.core.ClockSteps(), ClockSteps{})
	equal(t, "the time", b.core.Unix(), b.now.Unix())
}

func TestProvenStepCountsOnlyTheLaterDays(t *testing.T) {
	b := newBed(t)
	d := b.device(b.imported("1", oneSeat))
	for range 5 {
		d.granted(want("DBR"))
		b.tick(aDay)
	}
	truth := b.now.Add(time.Hour)
	b.tick(tenYears)
	b.importing(b.revisionAt(truth, 2))
	b.setBack(b.now.Sub(truth))
	equal(t, "the time that was taken back", b.core.ClockSteps().Back, 0)
}

func TestNoContactLiesAfterATimeThatWasSetBack(t *testing.T) {
	b := newBed(t)
	p, d := b.fullItem(nodeLocked, 1)
	b.tick(aDay)
	b.device(p).refused(want("DBR"), protocol.LimitExceeded)
	d[0].mustCheckIn()
	b.setBack(aDay)
	equal(t, "the last contact", d[0].view().Streams[0].LastSeen, b.now.Unix())
	refusals, _ := b.core.Refusals(0, 0)
	equal(t, "the time of the refusal", refusals[0].Time, b.now.Unix())
}

func TestEndedLoanIsKeptWhileTheClockCanGoBackToIt(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	p := b.imported("1", oneSeat, []string{"Product", "DCV", "Expiry", "2030-12-31"})
	b.device(p).granted(b.borrowing(want("DBR"), aDay))
	scanner := b.device(p)
	for day := range setBackDays + 5 {
		b.tick(aDay)
		scanner.granted(want("DCV"))
		if day == setBackDays-5 {
			equal(t, "the stored loans within the limit", len(b.core.loans.places()), 1)
		}
	}
	equal(t, "the stored loans beyond it", len(b.core.loans.places()), 0)
}
