package engine

import (
	"strconv"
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

func (d *unit) wantIdle(least, most time.Duration) {
	d.b.t.Helper()
	v, err := d.b.core.Device(d.uuid)
	if err != nil || v.Seats[0].IdleSeconds == nil {
		d.b.t.Fatalf("no idle time in %+v: %v", v, err)
	}
	if got := time.Duration(*v.Seats[0].IdleSeconds) * time.Second; got < least || got > most {
		d.b.t.Errorf("idle for %v, want %v to %v", got, least, most)
	}
}

func TestIdleTime(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "3"})
	busy, idle := b.device(p), b.device(p)
	for range 4 { // days, so that rows are packed
		for minute := range 20 {
			busy.mustCheckIn()
			idle.mustCheckIn()
			busy.report(1)
			if minute == 5 {
				idle.wantIdle(5*time.Minute, 5*time.Minute) // since it took the seat, not since yesterday
				idle.report(1)
			}
			b.tick(time.Minute)
		}
		busy.wantIdle(0, time.Minute)
		idle.wantIdle(12*time.Minute, 15*time.Minute)
		b.tick(24 * time.Hour)
	}
	idle.mustCheckIn()
	b.core.idle = idleWatch{} // as after a restart
	idle.wantIdle(0, 0)
}

func TestIdleWatchForgetsEndedSeats(t *testing.T) {
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "1", "OveruseBudget", "0"})
	for range 20 {
		b.device(p).mustCheckIn()
		b.tick(time.Hour)
	}
	if n := len(b.core.idle.seats); n != 1 {
		t.Errorf("%d seats are watched, want 1", n)
	}
}

func TestIdleTimeIsKnownOnlyWhereSilenceMeansSomething(t *testing.T) { // [USER-3]
	b := newBed(t)
	p := b.imported("1", []string{"ChargeWay", "concurrent-device", "Borrow", "14d"},
		[]string{"Product", "DCV", "ChargeWay", "device-yearly"})
	idle, busy, borrower, yearly := b.device(p), b.device(p), b.device(p), b.device(p)
	b.wantServed("++", idle, busy)
	borrower.granted(b.borrowing(want("DBR"), aDay))
	yearly.granted(want("DCV"))
	yearly.report(1)
	b.tick(10 * time.Minute)
	seconds := func(d *unit) string {
		if idle := d.view().Seats[0].IdleSeconds; idle != nil {
			return strconv.FormatInt(*idle, 10)
		}
		return "not known"
	}
	equal(t, "a seat of an item without reports", seconds(idle), "not known")
	busy.report(1)
	equal(t, "an idle seat", seconds(idle), "600")
	equal(t, "a seat in use", seconds(busy), "0")
	equal(t, "a borrowed seat", seconds(borrower), "not known")
	equal(t, "a yearly seat", seconds(yearly), "not known")
}

func TestIdleTimeBeginsWithTheSetting(t *testing.T) { // [USER-3]
	b := newBed(t)
	p, d := b.fullItem(floatingSeats, 1)
	for range 10 {
		b.tick(2 * time.Minute)
		d[0].mustCheckIn()
	}
	b.editProject(p, catalog.ProjectEdit{IdleSeconds: new(int64(600))})
	b.device(p).queue(want("DBR"))
	b.wantServed("++", d[0], d[0])
}

func TestIdleSettingLeavesServerSeatsAlone(t *testing.T) { // [USER-3]
	b := newBed(t)
	p, d := b.fullItem(serverSeats, 1)
	b.editProject(p, catalog.ProjectEdit{IdleSeconds: new(int64(600))})
	waiter := b.device(p)
	for range 10 {
		b.tick(2 * time.Minute)
		waiter.queue(want("DBR"))
		d[0].mustCheckIn()
	}
}
