package engine

import (
	"testing"

	"muster/engine/catalog"
	"muster/protocol"
)

// Seats that wait for the end of their grants, as they did before without a FreeCap in the
// license, are free after the next start. [FILE-6] [DEV-6]
func TestWaitingSeatsAreReleased(t *testing.T) {
	b := newBed(t)
	terms := []string{"ChargeWay", "device-yearly", "Quota", "3"}
	p := b.imported("1", append(terms, "FreeCap", "0"))
	for range 3 {
		d := b.device(p)
		d.mustCheckIn()
		if a := d.release(); a.Kind != protocol.KindAccepted {
			t.Fatalf("release: type %d", a.Kind)
		}
	}
	b.recover()
	b.batch(func() {})
	if b.held(1) != 3 {
		t.Fatalf("%d seats wait, want 3", b.held(1))
	}
	next := b.licenseOf("1", terms)
	next.Revision = 2
	text := b.sign(next)
	b.edit(func(c *Core) error {
		_, err := importText(c, text, catalog.ImportTarget{})
		return err
	})
	b.recover()
	b.batch(func() {})
	if b.held(1) != 0 {
		t.Errorf("%d seats still wait", b.held(1))
	}
	b.recover()
	if b.held(1) != 0 {
		t.Errorf("%d seats wait again after a restart", b.held(1))
	}
}
