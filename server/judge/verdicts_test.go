package judge

import (
	"cmp"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/client"
	"muster/license"
	"muster/protocol"
)

// observe judges an answer of the server, and enters it in the book.
func (w *world) observe(p *program, r *protocol.Request, a *protocol.Answer) {
	p.uuid = cmp.Or(r.UUID, p.uuid) // a ping has none
	if r.CheckIn != nil {
		p.request, p.answer = *r.CheckIn, *a
	}
	p.heard.latest = time.Now()
	if a.Kind == protocol.KindGranted && r.Seq != 0 {
		p.heard.earliest = time.Now()
	}
	if a.Item != 0 {
		w.meet(w.itemAt(a.Item))
	}
	switch {
	case a.Code == protocol.NotAllowed && r.CheckIn.Label == nil: // the SDK asks again, with its label
	case a.Kind == protocol.KindGranted:
		w.granted(p, r, a)
	case r.CheckIn != nil && a.Kind == protocol.KindRefused, a.QueuePosition > 0:
		w.refused(p, a)
	case r.Kind == protocol.KindReport && (a.Kind == protocol.KindAccepted || a.Code == protocol.SeatFreed):
		p.reported = true
		w.itemAt(r.Item).noteReport(p.device, r, a)
	}
}

// itemAt finds the item of a message. Those about a pool have a module in their upper half.
func (w *world) itemAt(number uint32) *item { return w.items[uint16(number)-1] }

func (w *world) judgeBusy(p *program, uuid license.UUID) {
	var device struct{ Streams []any } // one that was only refused has none
	if w.call("GET", "/api/v1/devices/"+uuid.String(), nil, &device) && len(device.Streams) > 0 {
		w.breach("[SOLD-5] a full table serves known devices", "%v was answered busy", p)
	}
}

func (w *world) meet(it *item) {
	w.terms[it.terms["ChargeWay"]] = true
	for name := range it.terms {
		w.terms[name] = true
	}
}

func (it *item) noteReport(d *device, r *protocol.Request, a *protocol.Answer) {
	if it.mayHold(d) > 0 {
		s := it.hold(d, time.Time{})
		for _, line := range r.Lines {
			s.used = later(s.used, time.Unix(int64(line.Slot)*protocol.SlotSeconds, 0))
		}
	}
	if !it.is(metered) {
		return
	}
	c, limited := it.credits[stream{d, r.Stream}]
	for _, line := range r.Lines {
		now, used := time.Now().UTC(), time.Unix(int64(line.Slot)*protocol.SlotSeconds, 0).UTC()
		it.vague = it.vague || now.Sub(used) > 29*day // [SLOT-1]
		it.reports = append(it.reports, &report{
			device: d, used: used, arrived: now, n: int(line.Count),
			earlierCredits: limited && c.first.Month() != used.Month(),
		})
	}
	if limited && a.Limited && it.terms["Credit"] != "" {
		it.noteCredit(d, r.Stream, a)
	}
}

func (it *item) noteCredit(d *device, n uint32, a *protocol.Answer) {
	c, known := it.credits[stream{d, n}]
	if !known {
		c.first = time.Now().UTC()
	}
	it.credits[stream{d, n}] = credit{int(a.Credit), time.Now(), c.first}
}

func (w *world) permits(it *item, use client.Use) bool {
	required := w.item(it.terms["DependsOn"])
	if required == nil {
		return it.permits(use)
	}
	onlyForModules := it.isAddOn() && required.lists("none") // [MOD-1]
	return it.permits(use) && required.inForce() && (len(use.Modules) > 0 || !onlyForModules)
}

// fits says whether an item is for a program's last check-in, if it has room.
func (w *world) fits(it *item, p *program) bool {
	if network := it.terms["Networks"]; network != "" && !netip.MustParsePrefix(network).Contains(p.address) {
		return false
	}
	if until := int64(p.request.BorrowUntil); until != 0 {
		if w.forbidden[p.project] || until > time.Now().Add(duration(it.terms["Borrow"])).Unix() {
			return false
		}
	}
	return !p.blocked && w.mayUse(p) && w.permits(it, useOfRequest(&p.request))
}

// useOfRequest is the use of a check-in. A program also sends those that other programs have left in the directory.
func useOfRequest(in *protocol.CheckIn) client.Use {
	use := useOf(map[uint32]string{4: "viewer"}[in.Version])
	if len(in.Modules) == 0 && in.Version != 0 {
		use = useOf("base")
	}
	use.Instances = in.Instances
	return use
}

// hasRoom is true if an item has room for a program's last check-in, even with the most that can be in use.
func (w *world) hasRoom(it *item, p *program) bool {
	if it.is(domain) {
		return true
	}
	use := useOfRequest(&p.request)
	limit, asked := it.limit(), it.mostWith(p.device, use)
	lends := p.request.BorrowUntil != 0 || it.seats[p.device] != nil && it.seats[p.device].lent.After(time.Now())
	if it.is(concurrent) && it.terms["OveruseBudget"] == "" && !lends {
		limit = it.seatLimit()
	}
	before := slices.ContainsFunc(w.programs(), func(waiter *program) bool {
		others := waiter != p || p.request.Wait == 0 || !reflect.DeepEqual(use, p.queuedFor) // or its abandoned wait
		servable := w.edited.After(waiter.queued) || it.couldServe(waiter, it.weightWith(nil, waiter.queuedFor))
		return others && servable && time.Since(waiter.queued) < 32*time.Second
	})
	taken := it.most(p.device)
	if s := it.seats[p.device]; s != nil && s.freed { // that seat is not renewed
		taken = it.most(nil)
	}
	return !it.vague && !before && !it.mayLackMachine(p) && asked <= it.quota() && asked <= it.left(p.project, taken, limit)
}

// couldServe says whether an item would have seats for a program if all were given back.
func (it *item) couldServe(p *program, asked int) bool {
	return it.is(seats) && asked <= it.quota() && asked <= it.left(p.project, use{}, it.seatLimit())
}

func (w *world) refused(p *program, a *protocol.Answer) {
	p.refusals++
	if a.QueuePosition > 0 {
		defer func() { p.queued, p.queuedFor = time.Now(), useOfRequest(&p.request) }()
	}
	w.judgeIdle(p, a)
	wish := time.Unix(int64(p.request.BorrowUntil), 0)
	for _, it := range w.items {
		switch {
		case it.mayLackMachine(p):
		case !w.fits(it, p) || w.keepsSeatsForWaiters():
		case p.request.BorrowUntil != 0 && (w.lentBeyond(p.device, it.expiry()) || w.lentBeyond(p.device, wish)):
		case w.hasRoom(it, p) && a.Kind == protocol.KindWaiting:
			w.breach("[SOLD-2] no device waits while there is room", "%v waits, and item %s has room", p, it.id)
		case w.hasRoom(it, p):
			w.breach("[SOLD-2] no refusal while there is room for "+it.unit(),
				"%v got %v, and item %s has at most %v in use", p, a.Code, it.id, it.most(p.device))
		case p.request.Wait > 0 && a.QueuePosition == 0 && it.couldServe(p, it.mostWith(p.device, useOfRequest(&p.request))):
			w.breach("[SOLD-2] a device that can wait is queued", "%v got %v at once", p, a.Code)
		}
	}
}

// lentBeyond says whether a device may have a loan that lasts beyond a time. A shorter one must not replace it.
func (w *world) lentBeyond(d *device, t time.Time) bool {
	return slices.ContainsFunc(w.items, func(it *item) bool { return it.seats[d] != nil && it.seats[d].lent.After(t) })
}

func (it *item) unit() string {
	if it.is(seats) {
		return "seats"
	}
	return "uses"
}

func (w *world) granted(p *program, r *protocol.Request, a *protocol.Answer) {
	g := must(license.DeviceLicense{Grant: a.Grant}.Peek())
	it, until := w.item(g.ItemID), time.Unix(g.ActiveUntil, 0)
	use := useOfRequest(&p.request)
	weight := it.weightWith(it.workingParts(p.device, anyProgramCounts), use)
	w.judgeModule(p, it, g)
	if !w.fits(it, p) {
		w.breach("[SOLD-1] a grant is within the terms", "%v got item %s", p, it.id)
	}
	w.noteSuccessor(it, p.device)
	project := w.judgeMove(p, it, r.Seq == 0)
	more := it.mostWith(p.device, use) > it.mayHold(p.device) && it.credits[stream{p.device, a.Stream}].n == 0 && !it.is(domain)
	if more && weight > it.left(project, it.least(p.device), it.seatLimit()) {
		w.breach("[SOLD-1] no grant without room for "+it.unit(), "%v got item %s beside %v", p, it.id, it.least(p.device))
	}
	if p.request.BorrowUntil != 0 {
		w.judgeLoan(p, it, until)
	}
	if a.Limited {
		it.noteCredit(p.device, a.Stream, a)
	}
	if it.is(seats) {
		s := it.hold(p.device, until)
		it.notePart(s, g)
		s.project, s.freed = project, false
		if g.Flags&license.GrantBorrowed != 0 {
			s.lent = later(s.lent, until)
		}
		if p.isUser() {
			w.judgeMachine(p, it, s)
		}
	}
}

func (w *world) judgeLoan(p *program, it *item, until time.Time) {
	lent := it.seats[p.device] != nil && it.seats[p.device].lent.After(time.Now())
	weight := it.weightWith(nil, useOfRequest(&p.request))
	if it.is(concurrent) && !lent && weight > it.left(p.project, it.lent(p.device), it.quota()) {
		w.breach("[SOLD-1] loans stay within quota and reserves",
			"%v borrowed item %s beside %v", p, it.id, it.lent(p.device))
	}
	wish := time.Unix(int64(p.request.BorrowUntil), 0)
	for _, better := range w.items {
		if until.Before(wish) && better.expiry().After(wish) && w.fits(better, p) && w.hasRoom(better, p) {
			w.breach("[SOLD-2] a loan is not cut short while an item covers it",
				"%v got item %s, not %s", p, it.id, better.id)
		}
	}
}

func (w *world) judgeDeviceLicense(p *program, it *item, order admin.NewDeviceLicense, issued admin.DeviceLicense) {
	w.meet(it)
	if last := issued.Until.Add(-time.Second).UTC().Format(time.DateOnly); last != order.LastDay {
		w.breach("[SOLD-3] a device license is what was ordered", "it lasts until %s, not %s", last, order.LastDay)
	}
	if issued.Serial <= w.serial { // the same order again
		return
	}
	w.serial = issued.Serial
	var taken use
	asked := int(issued.Uses)
	if it.is(seats) {
		s := it.hold(p.device, issued.Until)
		s.parts["#1"] = part{weight: 1, until: s.until}
		outlasts := func(p *program) bool { return p.withoutContact() && p.grant.ActiveUntil > s.lent.Unix() }
		taken = it.working(p.device, outlasts)
		if issued.Until.After(s.lent) {
			asked = 1
		}
		s.lent = later(s.lent, issued.Until)
	} else {
		taken = it.noteLicensed(p.device, asked, issued.Until)
	}
	if asked > 0 && taken.sum()+asked > it.quota() {
		w.breach("[SOLD-1] device licenses stay within the quota", "%s got item %s beside %v", p.name, it.id, taken)
	}
}

// noteLicensed enters the uses of a device license, and returns what their period had before. A license that ends in
// the next period takes them from there.
func (it *item) noteLicensed(d *device, n int, until time.Time) (before use) {
	before, used := it.least(nil), time.Now()
	if _, next, _ := it.period(); !next.IsZero() && until.After(next) {
		before, used = use{}, next
		for _, r := range it.reports {
			if r.used.Equal(next) {
				before[r.device.project] += r.n
			}
		}
	}
	it.made += n
	it.reports = append(it.reports, &report{device: d, used: used, n: n})
	return before
}

// judgeWords judges the text of a refusal, where the book knows its cause.
func (w *world) judgeWords(p *program, err error) {
	if client.CodeOf(err) != protocol.LimitExceeded || len(w.items) > 1 || w.items[0].vague {
		return
	}
	it, want := w.items[0], ""
	most, capped := it.caps[p.project]
	_, next, _ := it.period()
	asked := it.weightWith(nil, useOfRequest(&p.request))
	switch spare := it.most(nil).sum()+asked <= it.quota(); {
	case spare && capped && it.least(p.device)[p.project] >= most:
		want = "cap"
	case spare && !capped && it.left(p.project, it.least(p.device), it.seatLimit()) < asked:
		want = "reserved"
	case !next.IsZero() && it.least(nil).sum() >= it.limit():
		want = next.Format(time.DateOnly)
	}
	if !strings.Contains(err.Error(), want) {
		w.breach("[SOLD-2] a refusal names its cause "+strings.Trim(want, "-0123456789"),
			"%v read %q, without %q", p, err, want)
	}
}

// judgeRevision follows a program's report.
func (w *world) judgeRevision(p *program, reported *item) {
	if !p.reported || p.blocked || !p.app.Valid() || p.app.Grant().Revision == w.revision {
		return
	}
	g := p.app.Grant()
	switch it := w.item(g.ItemID); {
	case g.Issued <= it.freed[p.device]: // the server no longer knows of this grant
	case it.terms["Revoked"] != "":
		w.breach("[SOLD-4] a revoked item ends at the next contact", "%v works on item %s", p, it.id)
	case g.Issued <= w.listed[p.project]: // the server may not know its label yet, and leaves it to its next check-in
	case !w.mayUse(p): // its grant is from another project
	case it == reported && w.hasRoom(it, p) && it.terms["Networks"] == "":
		w.breach("[SOLD-4] a revision arrives at the next contact",
			"%v has revision %d of %d", p, g.Revision, w.revision)
	}
}

// judgeRemaining follows a program's start.
func (w *world) judgeRemaining(p *program) {
	g := p.app.Grant()
	if n, known := p.app.Remaining(); !known || n > 0 || p.offline {
		return
	}
	it := w.item(g.ItemID)
	from, _, _ := it.period()
	untouched := !it.revised && !it.vague && it.most(nil).sum() == 0 && len(it.caps)+len(it.reserve) == 0
	if g.Issued < from.Unix() && untouched && w.fits(it, p) {
		w.breach("[SOLD-4] a new period arrives at the next contact", "%v reads that nothing remains", p)
	}
}
