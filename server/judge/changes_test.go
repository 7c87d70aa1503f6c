package judge

import (
	"context"
	"slices"
	"sync"
	"time"

	"muster/protocol"
)

// Limits that fall while seats are held [SEAT-1], and short outages [SEAT-4].

// crowd starts a program on every device, some seconds apart. The argument has their numbers, in order: 31524.
func (w *world) crowd(args []string) bool {
	for _, n := range args[0] {
		w.step([]string{"check-in", "d" + string(n), "cad"})
		w.letWaitersRun(2 * time.Second)
	}
	return true
}

// lower changes a limit, and lets all holders renew at once: a quota 2, a cap 1, or a reserve 1.
func (w *world) lower(args []string) bool {
	it := w.item(args[0])
	if it == nil || !it.is(seats) {
		return false
	}
	hadSurplus, heard := it.exceeds(it.most(nil)), map[*device]contact{}
	for _, d := range w.devices {
		heard[d] = d.heard
	}
	w.step(map[string][]string{
		"quota":   {"revise", it.id, "Quota=" + args[2]},
		"cap":     {"share", "P", it.id, "cap", args[2]},
		"reserve": {"share", "Q", it.id, "reserve", args[2]},
	}[args[1]])
	renewed, refused := w.renewHolders(it)
	w.judgeSurplus(it, renewed, refused)
	if !hadSurplus && it.is(byDevice) {
		w.judgeOrder(it, renewed, refused, heard)
	}
	return true
}

// contact bounds the time at which the server has last heard of a device.
type contact struct{ earliest, latest time.Time }

// exceeds says whether a use is beyond the quota, a cap, or what the reserves leave.
func (it *item) exceeds(u use) bool {
	beyond := func(project string) bool { return u[project] > 0 && it.left(project, u, it.seatLimit()) < 0 }
	return beyond("P") || beyond("Q")
}

// holder is a device's program that can renew its seat on an item, nil if there is none. A loan needs no renewal.
func (w *world) holder(it *item, d *device) *program {
	if s := it.seats[d]; s == nil || d.offline || s.lent.After(time.Now()) {
		return nil
	}
	for _, p := range d.programs {
		works := p.worksOn(it) && p.grant.Issued > it.freed[d] && !p.waits && !it.mayLackMachine(p)
		known := it.workingParts(d, anyProgramCounts).weight() == it.mayHold(d)
		if works && known && it.mostWith(d, p.use) == it.mayHold(d) && it.keepsWeight(p) {
			return p
		}
	}
	return nil
}

// keepsWeight says whether a program's renewal asks for what its grant has.
func (it *item) keepsWeight(p *program) bool {
	name, weight := it.partFor(p.use)
	return name == partOf(p.grant) && weight == it.seats[p.device].parts[name].weight
}

// renewHolders lets each holder of an item check in. Only a lack of seats counts as a refusal.
func (w *world) renewHolders(it *item) (renewed, refused []*device) {
	for _, d := range w.devices {
		p := w.holder(it, d)
		if p == nil {
			continue
		}
		ok := w.checkIn(p, "")
		w.askPrograms()
		lacksSeat := p.answer.Code == protocol.LimitExceeded && p.answer.Reason.Cause != protocol.CauseIdle
		switch {
		case ok && p.worksOn(it):
			renewed = append(renewed, d)
		case lacksSeat && w.fits(it, p):
			refused = append(refused, d)
		}
	}
	return renewed, refused
}

func (w *world) judgeSurplus(it *item, renewed, refused []*device) {
	stay, mayStay := use{}, it.most(nil)
	for _, d := range renewed {
		stay[it.seats[d].project] += it.mayHold(d)
	}
	overReserved := it.reserve["P"]+it.reserve["Q"] > it.quota() // then the order of arrival decides
	if it.exceeds(stay) && !overReserved {
		w.breach("[SEAT-1] the surplus is not renewed", "item %s was renewed for %v", it.id, stay)
	}
	for _, d := range refused {
		mayStay[it.seats[d].project] -= it.mayHold(d)
	}
	for _, d := range refused {
		if it.mayHold(d) <= it.left(it.seats[d].project, mayStay, it.limit()) {
			w.breach("[SEAT-1] only the surplus loses its seats", "%s has lost item %s beside %v", d.name, it.id, mayStay)
		}
	}
}

func (w *world) judgeOrder(it *item, renewed, refused []*device, heard map[*device]contact) {
	for _, goes := range refused {
		silentLonger := func(stays *device) bool {
			together := it.seats[stays].project == it.seats[goes].project
			return together && heard[stays].latest.Unix() < heard[goes].earliest.Unix()
		}
		if i := slices.IndexFunc(renewed, silentLonger); i >= 0 {
			w.breach("[SEAT-1] the devices that were silent longest go", "%s goes, %s stays", goes.name, renewed[i].name)
		}
	}
}

// outage lets a program run that counts nothing. After some time, its server is away for two minutes.
func (w *world) outage(p *program, after string) bool {
	if slices.ContainsFunc(w.programs(), func(p *program) bool { return p.waits }) || !w.checkIn(p, "") {
		return false
	}
	w.askPrograms()
	it, refusals := w.item(p.app.Grant().ItemID), p.refusals
	worked := w.runThroughOutage(p, duration(after))
	if !worked && p.refusals == refusals && time.Until(it.expiry()) > time.Hour {
		w.breach("[SEAT-4] an outage of two minutes stops nobody", "%v has lost item %s", p, it.id)
	}
	return true
}

func (w *world) runThroughOutage(p *program, after time.Duration) (worked bool) {
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	work.Go(func() { p.app.Run(ctx, func(error) {}) })
	const step = 3 * time.Second
	worked = true
	for passed := step; passed <= after+3*time.Minute; passed += step {
		w.letWaitersRun(step)
		p.offline = passed >= after && passed < after+2*time.Minute
		worked = worked && p.app.Valid()
	}
	return worked
}
