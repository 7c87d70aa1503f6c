package judge

import (
	"time"
)

// Devices and users that change their project [SEAT-6].

// move gives a device or the user the license key of the other project. Its running programs start again, and check in.
func (w *world) move(args []string) bool {
	d := w.device(args[0])
	var ran []*program
	for _, p := range d.programs {
		if !p.waits && p.app != nil {
			ran = append(ran, p)
		}
		p.stop()
	}
	d.project, w.edited = other(d.project), time.Now()
	for _, it := range w.items { // the book has uses by device, and not by project
		it.vague = it.vague || it.is(metered) && len(d.programs) > 0
		if s := it.seats[d]; s != nil && s.lent.After(time.Now()) && len(d.programs) > 1 {
			s.leftBehind = true
		}
	}
	for _, p := range ran {
		w.askPrograms()
		if w.launch(p) == nil {
			w.checkIn(p, "")
		}
	}
	return true
}

// judgeMove follows a grant to a device that may hold its seat in the other project. It returns the seat's project.
func (w *world) judgeMove(p *program, it *item, repeated bool) string {
	if it.mayHold(p.device) == 0 || it.seats[p.device].project == p.project {
		return p.project
	}
	if w.shownProject(it, p.device) != projectID(p.project) {
		if !repeated && w.hasRoom(it, p) {
			w.breach("[SEAT-6] a seat follows to a project with room", "%v keeps item %s elsewhere", p, it.id)
		}
		return other(p.project)
	}
	others, weight := it.least(p.device), it.weightWith(nil, useOfRequest(&p.request))
	reserved := others[p.project]+weight <= it.reserve[p.project]
	if !reserved && weight > it.left(p.project, others, it.seatLimit()) {
		w.breach("[SEAT-6] a move passes no cap or reserve", "%v has moved item %s beside %v", p, it.id, others)
	}
	return p.project
}
