package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/engine"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/license/issue"
	"muster/protocol"
	"muster/sdk/testserver"
)

// The cases of this file change something while devices hold seats.

const slot = protocol.SlotSeconds * time.Second

// stepTo moves the server's clock forward to a time.
func (w *world) stepTo(t time.Time) { must(w.server.Step(max(0, t.Sub(w.server.Now())))) }

// nextSlot moves the server's clock to the beginning of a slot, and returns that.
func (w *world) nextSlot() time.Time {
	next := w.server.Now().Add(slot).Truncate(slot)
	w.stepTo(next)
	return next
}

// freeSeat frees the seat of the only device.
func (w *world) freeSeat() {
	must(w.server.Edit(func(c *engine.Core) error {
		found, _ := c.FindDevices(&engine.DeviceFilter{}, 0, 1)
		return c.FreeSeat(found[0].UUID, found[0].Seats[0].Item)
	}))
}

func (w *world) oneDeviceSeat(freeCap string) []any {
	return w.licensed("1002", testserver.Item("one", "Till", "device-monthly", "1",
		field("Tolerance", "0"), field("FreeCap", freeCap)))
}

// awaitReason waits until the client is not valid, with these words in its reason.
func (d *device) awaitReason(words string) {
	until("the reason says: "+words, func() bool {
		d.try("send") // some SDKs read the directory only then
		return strings.Contains(fmt.Sprint(d.do("valid")["text"]), words)
	})
}

// freedWithoutReports: a check-in ends the grant of all processes, and of the next run. [SEAT-2]
func freedWithoutReports(w *world) {
	options := w.oneDeviceSeat("5")
	d := w.launched("d", options...)
	beside := d
	if w.sdk.processes != 1 {
		beside = w.checkedIn("d", options...)
	}
	w.freeSeat()
	successor := w.checkedIn("successor", options...)
	d.refusedSaying("LIMIT_EXCEEDED", sentences.SeatsTaken, "checkIn")
	until("the event ended names the freed seat", func() bool {
		return strings.Contains(fmt.Sprint(d.heard()), "ended: "+sentences.SeatFreed)
	})
	beside.awaitReason(sentences.SeatFreed)
	d.reopen()
	d.awaitReason(sentences.SeatFreed)
	successor.do("release")
	for _, process := range []*device{d, beside} {
		process.do("checkIn")
		process.reason("")
	}
}

// freedByBuyer: the old PC stops, in the buyer's words. [SEAT-2]
func freedByBuyer(s *shop) {
	d := s.launched("old", s.sold.Code)
	d.do("checkIn") // with the label, so that the background work has nothing to ask
	old := api.SeatToFree{Item: hostedtest.Item, Device: s.use().Seats.Holders[0].Device}
	must(s.Buyer(s.sold.Code)(http.MethodPost, "licenses/"+s.sold.License+"/free-seat", old, nil))
	s.launched("new", s.sold.Code)
	d.refusedWith("LIMIT_EXCEEDED", "checkIn", sentences.SeatsTaken, s.page())
	d.hearsEnd(sentences.BuyerDeviceFreed, s.page())
	says("the reason", d.do("valid")["text"], sentences.BuyerDeviceFreed, s.page())
}

// replacedCode: the old code's grant ends at the next contact, also after a refund. The new code works. [SEAT-2]
func replacedCode(s *shop) {
	s.sell(issue.Perpetual, "2")
	d, later := s.launched("d", s.sold.Code), s.launched("later", s.sold.Code)
	var replaced api.ActivationCode
	must(s.Call(http.MethodPost, "entitlements/"+s.sold.License+"/code", nil, &replaced))
	must(s.Arrived(s.sold.License))
	d.refusedWith("BAD_CODE", "checkIn", "was replaced")
	d.hearsEnd("was replaced")
	d.do("close")
	d.refusedWith("BAD_CODE", "launch", "was replaced")
	d.do("launch", "licenseKey", replaced.Code)
	d.reason("")

	must(s.SetState(s.sold.License, api.Revoked))
	later.try("checkIn")
	later.reason("NO_GRANT")
}

// seatKept: a release beyond FreeCap succeeds, and the SDK logs that the seat stays taken. [DEV-6]
func seatKept(w *world) {
	if w.sdk.phone {
		panic(cannot{errors.New("an app has no standard error")})
	}
	options := w.oneDeviceSeat("1")
	for want, name := range []string{"first", "second"} {
		d := w.launched(name, options...)
		d.do("release")
		d.reason("NO_GRANT")
		d.end()
		if strings.Count(d.stderr.String(), sentences.SeatKept) != want {
			fail("the %s release logs %q, want %d times %q", name, &d.stderr, want, sentences.SeatKept)
		}
	}
}

// smallerQuota: only the surplus is refused. It keeps its grant, and is served again when there is room. [SEAT-1]
func smallerQuota(w *world) {
	seats := func(quota string) []license.Field {
		return testserver.Item("cad", "Cad", "concurrent-device", quota, field("OveruseBudget", "0"))
	}
	options := w.licensed("1002", seats("2"))
	holders := []*device{w.checkedIn("a", options...), w.checkedIn("b", options...)}
	must(w.server.Revise("1002", 2, seats("1")))
	must(w.server.Step(slot / 2)) // each grant lasts more than a slot
	var surplus []*device
	for _, d := range holders {
		if _, code := d.try("checkIn"); code != "" {
			surplus = append(surplus, d)
		}
		d.reason("")
	}
	if len(surplus) != 1 {
		fail("%d of 2 devices are refused under a quota of 1, want 1", len(surplus))
	}
	surplus[0].refusedSaying("LIMIT_EXCEEDED", sentences.SeatsTaken, "checkIn")
	must(w.server.Revise("1002", 3, seats("2")))
	surplus[0].do("checkIn")
}

// waitForServer: a time to wait also covers a server that has never answered. Each call gives up after 10 seconds, so
// the long wait has seen its first one fail when the short wait ends.
func waitForServer(w *world) {
	options := w.oneSeat()
	w.network.set(0, true)
	long, short := w.device("long", options...), w.device("short", options...)
	long.do("open")
	short.do("open")
	long.do("wait", "seconds", 600)
	began := time.Now()
	short.do("wait", "seconds", 11)
	until("the short wait is over", func() bool { _, code := short.try("waiting"); return code != "" })
	if waited := time.Since(began); waited < 10*time.Second { // a slow machine only makes it longer
		fail("a wait of 11 s has ended after %v", waited)
	}
	short.refused("UNREACHABLE", "waiting")
	short.end()
	w.network.set(0, false)
	long.awaitSeat()
}

// outages: one of two minutes begins at each tenth of a slot. The background work has to renew so early that the grant
// outlasts it, with time for the next request. Each core's own tests have the pauses between tries. [SEAT-4]
func outages(w *world) {
	const outage, request = 2 * time.Minute, 20 * time.Second
	options, first := w.oneSeat(), w.nextSlot()
	d := w.checkedIn("d", options...)
	for tenth := range time.Duration(10) {
		begins := first.Add(tenth * (slot + slot/10))
		d.worksAt(begins, outage+request)
		w.network.set(0, true)
		w.stepTo(begins.Add(outage))
		w.network.set(0, false)
		d.worksAt(begins.Add(outage), outage+request)
	}
}

// worksAt moves the clocks to a time, and waits until the grant has so much left. A new client learns the time with its
// first report.
func (d *device) worksAt(now time.Time, left time.Duration) {
	d.do("close")
	d.w.stepTo(now)
	d.do("open")
	d.do("add", "module", "", "count", 1)
	d.do("send")
	d.do("start")
	until(fmt.Sprintf("%v into a slot, the grant has %v left", now.Sub(now.Truncate(slot)), left), func() bool {
		end, _ := d.do("grant")["activeUntil"].(float64)
		return int64(end) >= now.Add(left).Unix()
	})
}
