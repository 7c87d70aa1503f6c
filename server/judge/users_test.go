package judge

import (
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/protocol"
)

// The user anna is one device of the book, in project P. Her programs run on the machines u1 to u3.
const anna = "u0"

// program finds one by its machine and title.
func (w *world) program(machine, title string) *program {
	if machine[0] != 'u' {
		return w.device(machine).program(title)
	}
	d := w.device(anna)
	if d.disks[machine] == nil {
		d.disks[machine] = newDisk()
	}
	p := d.program(title + "@" + machine)
	p.machine, p.disk = machine, d.disks[machine]
	return p
}

func (p *program) isUser() bool { return p.name == anna }

// machineLimit is how many machines a user may have, 0 for any number [USER-1].
func (t terms) machineLimit() int {
	if t["MachinesPerUser"] == "" && (t["Machine"] == "bound" || t.is([]string{"server", "concurrent-instance"})) {
		return 1
	}
	return number(t["MachinesPerUser"])
}

// otherMachines is the most that the user may have on the item, beside that of a program.
func (it *item) otherMachines(p *program) (n int) {
	if it.mayHold(p.device) == 0 {
		return 0
	}
	for machine, until := range it.seats[p.device].machines {
		if machine != p.machine && until.After(time.Now()) {
			n++
		}
	}
	return n
}

func (it *item) mayLackMachine(p *program) bool {
	return p.isUser() && it.machineLimit() > 0 && it.otherMachines(p) >= it.machineLimit()
}

// judgeMachine follows a grant to the user.
func (w *world) judgeMachine(p *program, it *item, s *seat) {
	if it.userMayMove && it.machineLimit() == 1 && it.mayLackMachine(p) { // the old machine gives way [SEAT-2]
		it.freed[p.device], it.userMayMove = time.Now().Unix(), false
	}
	working := map[string]bool{p.machine: true}
	for _, other := range p.programs {
		if other.worksOn(it) && other.grant.Issued > it.freed[p.device] && other.grant.Revision == w.revision {
			working[other.machine] = true
		}
	}
	if most := it.machineLimit(); most > 0 && len(working) > most {
		w.breach("[USER-1] a user works on no more machines than were sold", "%v got item %s beside %v", p, it.id, working)
	}
	if s.machines == nil {
		s.machines = map[string]time.Time{}
	}
	s.machines[p.machine] = s.until
}

// allowLists are the patterns that are drawn, with the machines that each admits.
var allowLists = map[string][]string{
	"anna@*": {"u1", "u2", "u3"}, "*@u1": {"u1"}, "*@d1": {"d1"}, "d*": {"d1", "d2", "d3", "d4", "d5"},
}

// allow sets the allow list of a project: P anna@* *@d1. The word "all" empties it.
func (w *world) allow(args []string) bool {
	list := slices.Clone(args[1 : len(args)-1])
	if list[0] == "all" {
		list = []string{}
	} else {
		w.listed[args[0]] = time.Now().Unix()
	}
	w.allowed[args[0]], w.edited = list, time.Now()
	return w.editProject(args[0], admin.ProjectChange{Allow: &list, DeviceLabels: new(true)})
}

func (w *world) mayUse(p *program) bool {
	list := w.allowed[p.project]
	return len(list) == 0 || slices.ContainsFunc(list, func(pattern string) bool {
		return slices.Contains(allowLists[pattern], p.machine)
	})
}

// setIdle sets a project's time for idle seats: P 10m.
func (w *world) setIdle(args []string) bool {
	w.idle[args[0]], w.edited = duration(args[1]), time.Now()
	return w.editProject(args[0], admin.ProjectChange{IdleSeconds: new(int64(duration(args[1]).Seconds()))})
}

// renewAll lets running programs keep their seats for a quarter of an hour, without a use.
func (w *world) renewAll([]string) bool {
	for range 6 {
		w.letWaitersRun(150 * time.Second)
		for _, p := range w.programs() {
			if p.app != nil && !p.waits && !p.released && p.app.Valid() && strings.HasPrefix(p.title, "cad") {
				w.askPrograms()
				w.checkIn(p, "")
			}
		}
	}
	return true
}

// judgeIdle follows a refusal that takes a seat back [USER-3].
func (w *world) judgeIdle(p *program, a *protocol.Answer) {
	if a.Reason.Cause != protocol.CauseIdle {
		return
	}
	s, idle := w.itemAt(a.Item).seats[p.device], w.idle[p.project]
	waits := slices.ContainsFunc(w.programs(), func(other *program) bool {
		return other.device != p.device && time.Since(other.queued) < 32*time.Second
	})
	if idle == 0 || !waits || time.Since(s.used) < idle || time.Since(s.taken) < idle-time.Second {
		w.breach("[USER-3] only an idle seat is taken back, and only for a waiter", "%v has lost its seat", p)
	}
}
