package judge

import (
	"cmp"
	"slices"
	"time"

	"muster/admin"
	"muster/protocol"
)

// Seats that the operator frees [SEAT-2], [SEAT-3].

func (w *world) free(args []string) bool {
	d, it := w.device(args[0]), w.item(args[1])
	if it == nil {
		return false
	}
	if w.editDevice(d, "free-seat", admin.SeatToFree{Item: it.name()}) {
		w.noteFreed(it, d)
		return true
	}
	switch {
	case !it.is(seats) || !w.shownAsHeld(it, d):
	case it.is(floating):
		w.breach("[SEAT-3] a floating seat can always be freed", "%s keeps item %s", d.name, it.id)
	case it.least(nil).sum() > it.limit():
		w.breach("[SEAT-1] a surplus can always be freed", "%s keeps item %s", d.name, it.id)
	}
	return false
}

// shownAsHeld asks the API whether a device holds a seat.
func (w *world) shownAsHeld(it *item, d *device) bool { return w.shownProject(it, d) != "" }

// shownProject asks the API in which project a device holds its seat; "" for none.
func (w *world) shownProject(it *item, d *device) string {
	var shown admin.Device
	w.call("GET", "/api/v1/devices/"+d.uuid.String(), nil, &shown)
	for _, s := range shown.Seats {
		if s.Item == it.name() && s.Held {
			return s.Project
		}
	}
	return ""
}

// noteFreed enters a freed seat in the book. It may stay taken until its grant ends.
func (w *world) noteFreed(it *item, d *device) {
	it.freed[d] = time.Now().Unix()
	it.userMayMove = it.userMayMove || d.name == anna
	if w.shownAsHeld(it, d) {
		it.seats[d].freed = true
	} else {
		it.seats[d] = &seat{}
	}
	d.forgetLoans()
}

// noteSuccessor follows a grant, for which a freed device that came back may have lost its seat again.
func (w *world) noteSuccessor(it *item, successor *device) {
	for _, d := range w.devices {
		lately := time.Since(time.Unix(it.freed[d], 0)) < 30*day
		if d != successor && lately && it.mayHold(d) > 0 && !w.shownAsHeld(it, d) {
			w.noteFreed(it, d)
		}
	}
}

// judgeFreed follows a program's check-in.
func (w *world) judgeFreed(p *program) {
	if p.offline || p.answer.Kind != protocol.KindRefused || !p.app.Valid() {
		return
	}
	it := w.item(p.app.Grant().ItemID)
	if it.freed[p.device] != 0 && (it.seats[p.device].taken.IsZero() || it.seats[p.device].freed) {
		w.breach("[SEAT-2] a freed device loses its grant at its next contact", "%v works on item %s", p, it.id)
	}
}

// replace frees the seat of a running device, which checks in again before its successor comes: d1 a d2. If the two
// are the same, the operator frees the seat once more.
func (w *world) replace(args []string) bool {
	d, it := w.device(args[0]), w.item(args[1])
	if it != nil && it.is(seats) && w.holder(it, d) == nil {
		w.step([]string{"check-in", d.name, "cad"})
	}
	if it == nil || w.holder(it, d) == nil || it.exceeds(it.most(nil)) {
		return false
	}
	old, next := w.holder(it, d), w.program(args[2], "cad")
	if !w.free(args) {
		return false
	}
	if next.device == d {
		w.freeAgain(it, old)
		return true
	}
	next.stopFor("")
	next.request, next.answer = protocol.CheckIn{}, protocol.Answer{}
	hadRoom := it.mayHold(d)+it.mayHold(next.device) == 0 && w.fits(it, next) && w.hasRoom(it, next)
	w.step([]string{"check-in", d.name, old.title})
	w.step([]string{"check-in", next.name, next.title})
	if hadRoom && next.answer.Code == protocol.LimitExceeded && time.Since(w.restarted) > 16*time.Second {
		w.breach("[SEAT-2] a freed device keeps no successor out", "%v is refused, after %v", next, old)
	}
	return true
}

func (w *world) freeAgain(it *item, p *program) {
	if w.checkIn(p, "") && p.app.Grant().ItemID == it.id && !w.free([]string{p.name, it.id}) {
		w.breach("[SEAT-2] a freeing is not counted if the device comes back", "%v keeps item %s", p, it.id)
	}
}

// judgeFreeCap counts the devices that work, with those whose seats were freed in the last weeks.
func (w *world) judgeFreeCap(it *item) {
	working := 0
	for d := range it.seats {
		counts := func(p *program) bool {
			lately := time.Since(time.Unix(it.freed[d], 0)) < 29*day
			return p.worksOn(it) && (lately || p.grant.Issued > it.freed[d])
		}
		if slices.ContainsFunc(d.programs, counts) {
			working++
		}
	}
	if w.revision == 1 && working-it.mostSeats > number(cmp.Or(it.terms["FreeCap"], "1")) {
		w.breach("[SOLD-1] freeing gains no more than FreeCap", "item %s: %d work", it.id, working)
	}
}
