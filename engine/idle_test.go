package engine

import (
	"testing"
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// Of three seats, one is in use and two are idle. One waiter gets one of these, and never a fourth.
func TestIdleSeatGoesToAWaiter(t *testing.T) { // [USER-3]
	for _, idleSeconds := range []int64{0, 600} {
		b := newBed(t)
		p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "3", "OveruseBudget", "0"})
		b.edit(func(c *Core) error {
			_, err := c.EditProject(p.ID, catalog.ProjectEdit{IdleSeconds: &idleSeconds})
			return err
		})
		busy, waiter, waiting := b.device(p), b.device(p), want("DBR")
		holders, yielded, served := []*unit{busy, b.device(p), b.device(p)}, map[*unit]bool{}, time.Duration(0)
		waiting.Wait = 3600
		for at := time.Duration(0); at < 30*time.Minute; at += 10 * time.Second {
			for _, d := range holders {
				in := want("DBR")
				in.Terms = protocol.TermReasons
				if at%time.Minute == 0 && d.checkIn(in).Reason.Cause == protocol.CauseIdle {
					yielded[d] = true
				}
			}
			busy.report(1)
			if at > time.Minute && served == 0 && waiter.checkIn(waiting).Kind == protocol.KindGranted {
				served = at
			}
			if b.tick(10 * time.Second); b.held(1) > 3 {
				t.Fatalf("after %v, %d seats are held", at, b.held(1))
			}
		}
		switch {
		case idleSeconds == 0 && (served != 0 || len(yielded) > 0):
			t.Error("a seat was taken back without the setting")
		case idleSeconds > 0 && (served < 10*time.Minute || served > 16*time.Minute || len(yielded) != 1 || yielded[busy]):
			t.Errorf("the waiter was served after %v, and %d seats were taken back", served, len(yielded))
		}
	}
}

func TestIdleSeatStaysWhileNobodyWaits(t *testing.T) { // [USER-3]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "OveruseBudget", "0"})
	b.edit(func(c *Core) error {
		_, err := c.EditProject(p.ID, catalog.ProjectEdit{IdleSeconds: new(int64(600))})
		return err
	})
	d := b.device(p)
	for range 20 {
		d.mustCheckIn()
		b.device(p).refused(want("DBR"), protocol.LimitExceeded)
		b.tick(2 * time.Minute)
	}
}
