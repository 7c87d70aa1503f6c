package engine

import (
	"testing"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

func (d *unit) probe(in *protocol.CheckIn) protocol.Answer {
	return d.send(protocol.Request{Kind: protocol.KindProbe, UUID: d.uuid, CheckIn: in})
}

func TestProbeGivesTheVerdictAndTakesNoSeat(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "server", "Quota", "1"})
	a := b.device(p).probe(want("DBR"))
	equal(t, "the verdict with room", a.Code, protocol.OK)
	equal(t, "the item", string(a.ItemName), "1/i1")
	if _, err := license.ParseProof(a.Certificate); err != nil {
		t.Errorf("the certificate: %v", err)
	}

	b.device(p).mustCheckIn()
	a = b.device(p).probe(want("DBR"))
	equal(t, "the verdict without room", a.Code, protocol.LimitExceeded)
	equal(t, "its reason", a.Reason, protocol.Reason{Cause: protocol.CauseSeats, Amount: 1})

	b.editProject(p, catalog.ProjectEdit{Disabled: new(true)})
	equal(t, "the verdict of a disabled project", b.device(p).probe(want("DBR")).Code, protocol.ProjectDisabled)
}

func TestRefusalByTermsHasNoReason(t *testing.T) { // [SOLD-2]
	b := newBed(t)
	p := b.imported("1", []string{"Every", "month"})
	in := wantWith(protocol.TermReasons)
	in.Product = []byte("other")
	a := b.device(p).checkIn(in)
	equal(t, "the answer", a.Kind, protocol.KindRefused)
	equal(t, "the reason", a.Reason, protocol.Reason{})
}

func TestGrantHasTheTermsThatTheDeviceEnforces(t *testing.T) { // [SCAN-4] [CLI-13]
	b := newBed(t)
	d := b.device(b.imported("1", []string{"Credit", "10", "Machine", "bound"}))
	in := wantOn(1)
	in.Terms = protocol.TermCredit
	g := d.grantOf(d.granted(in))
	equal(t, "the credit", g.Credit, 10)
	equal(t, "the machine", g.Machine, in.Machine)
}

func TestStreamProvesItselfLater(t *testing.T) { // [CLI-10]
	b := newBed(t)
	first := b.device(b.imported("1", nil))
	key := first.granted(want("DBR")).DeviceKey
	second := first.in(first.p)
	for _, step := range []struct {
		name        string
		shown, want uint64
	}{
		{"no key", 0, 0},
		{"a wrong key", key + 1, 0},
		{"the device's key", key, key},
		{"no key after the proof", 0, key},
	} {
		b.keys[first.uuid] = step.shown
		equal(t, "the key in the answer to "+step.name, second.granted(want("DBR")).DeviceKey, step.want)
	}
}

func TestCheckInWithAWrongTokenGetsNoGrant(t *testing.T) { // [CLI-9]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	forged, unknown := *d, *d
	forged.token++
	unknown.stream++
	equal(t, "the answer to a wrong token", forged.checkIn(want("DBR")).Kind, protocol.KindNoStream)
	equal(t, "the answer to an unknown stream", unknown.checkIn(want("DBR")).Kind, protocol.KindNoStream)
	d.mustCheckIn()
}

func TestResentCheckInGainsNothing(t *testing.T) { // [CLI-3]
	t.Run("no grant without a credit that is new", func(t *testing.T) {
		b := newBed(t)
		d := b.device(b.imported("1", nil))
		d.mustCheckIn()
		a := d.resent(wantWith(protocol.TermCredit), func() { b.revise([]string{"Credit", "10"}) })
		equal(t, "the answer", a.Kind, protocol.KindAccepted)
	})
	t.Run("no grant for a refused loan", func(t *testing.T) {
		b := newBed(t)
		p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "Borrow", "14d"})
		b.device(p).granted(b.borrowing(want("DBR"), aDay))
		d := b.device(p)
		d.granted(want("DBR"))
		equal(t, "the answer", d.resent(b.borrowing(want("DBR"), aDay), func() {}).Kind, protocol.KindAccepted)
	})
	t.Run("no grant for another machine", func(t *testing.T) {
		b := newBed(t)
		d := b.device(b.imported("1", []string{"ChargeWay", "device-yearly", "Machine", "bound", "FreeCap", "0"}))
		d.granted(wantOn(1))
		equal(t, "the code", d.resent(wantOn(2), func() {}).Code, protocol.Clone)
	})
	t.Run("no longer grant", func(t *testing.T) {
		b := newBed(t)
		d := b.device(b.imported("1", []string{"ChargeWay", "device-yearly", "OfflineFor", "7d"}))
		first := d.mustCheckIn()
		again := d.grantOf(d.resent(want("DBR"), func() { b.tick(3 * aDay) }))
		if again.ActiveUntil > first.ActiveUntil+int64(aDay.Seconds()) {
			t.Errorf("the grant lasts until %d, the first one until %d", again.ActiveUntil, first.ActiveUntil)
		}
	})
}

func TestNoRequestIsDecidedAfterANewerEpoch(t *testing.T) { // [HA-10]
	b := newBed(t)
	d := b.device(b.imported("1", nil))
	d.mustCheckIn()
	b.core.cluster.newerEpoch.Store(&Epoch{})
	equal(t, "the code for a report", d.send(d.reportRequest(3)).Code, protocol.NotServing)
	equal(t, "the code for a release", d.release().Code, protocol.NotServing)
	equal(t, "the uses", b.uses(1), 0)
}

func TestGrantsOfLeasesEndWithinTheConfiguredTime(t *testing.T) {
	b := newBed(t)
	b.limit(Config{LeaseMaxSeconds: 20})
	g := b.device(b.imported("1", serverSeats)).mustCheckIn()
	equal(t, "the seconds of the grant", g.ActiveUntil-b.now.Unix(), 20)
}
