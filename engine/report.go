package engine

import (
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/license"
	"muster/protocol"
)

// report counts usage [CLI-3]. It is the hot path: no allocation, no index. A
// report in its place is always taken, over any limit and after any end: only
// the next authorization fails [SCAN-2], [EXH-1].
func (c *Core) report(d *Decision) {
	r := &d.Request
	row := c.next(d)
	if row == nil {
		return
	}
	p := c.catalog.ProjectAt(d.Project)
	outdated := row.outdated(p)
	if outdated && c.recallOutdated(d, row, p) {
		return
	}
	first := c.isFirst(row)
	if first && c.countedElsewhere(r) {
		c.step(d, r.Stream-1)
		c.accept(d, r.Seq)
		return
	}
	at, st := c.reportSeat(row, d)
	if st == nil {
		c.refuseReport(d)
		return
	}
	freed := st.flags&(seatFreed|seatDismissed) != 0 && c.isFreed(st)
	released := st.flags&seatEnded != 0 && c.mayMissRelease(row, st.item) || d.module != 0 && c.missedEnd(d, row)
	blocked := row.flags&(flagBlocked|flagSecondary) != 0 && c.blocked(d)
	project := uint32(st.project)
	item, uses := c.countReport(d, at, st)
	if first { // without what was disputed: countReport has taken that out of the lines
		c.noteFirst(r, project)
	}
	if freed { // counted all the same, but the device has to check in again [DEV-4]
		c.refuse(d, protocol.SeatFreed, c.catalog.ItemAt(r.Item), r.Stream)
		return
	}
	if outdated && c.tellRevoked(d) {
		return
	}
	// The same answer, but no denial: the device gave the seat back itself, or its next check-in is refused [DEV-5].
	if released || blocked && !hasCredit(item) {
		c.answerRefused(d, protocol.SeatFreed, item, r.Stream)
		return
	}
	c.accept(d, r.Seq)
	if item != nil && item.ChargeWay.Metered() && c.mayBeUsedUp(item, project, uses) {
		c.tellUsedUp(d, project)
	}
	if r.Terms&protocol.TermRemaining != 0 {
		c.tellRemaining(d, project)
	}
	if r.Kind == protocol.KindReportReceipt {
		c.receipt(d, project)
	}
}

// mayMissRelease says whether a client has given its seat on an item back, through any project, and has another stream
// that may have done so [SOLD-6].
func (c *Core) mayMissRelease(row *deviceRow, item uint32) bool {
	if i := c.catalog.ItemAt(item); row.isOnlyStream() || i == nil || !i.TakesSeats() {
		return false
	}
	seats := c.clientSeats(&row.uuid)
	_, held := seats.held(item)
	_, released := seats.find(func(st *seat) bool { return st.item == item && st.flags&seatReleased != 0 })
	return held == nil && released != nil
}

func (d *deviceRow) isOnlyStream() bool { return d.flags&flagSecondary == 0 && d.nextStream == 0 }

// mayBeUsedUp spares most reports the work of tellUsedUp. uses are all that were counted of the item.
func (c *Core) mayBeUsedUp(item *catalog.Item, project uint32, uses uint64) bool {
	p := c.catalog.ProjectAt(project)
	st := c.shares.items[item.Ordinal]
	return uses+st.setAside+st.life.NotReported >= item.Quota ||
		p != nil && len(p.Shares) > 0 || len(c.catalog.Reserves(item)) > 0
}

// tellUsedUp adds a flag to an accepted report if no more of its item can be authorized in a project, and
// nothing is set aside for its stream [SCAN-2].
func (c *Core) tellUsedUp(d *Decision, project uint32) {
	item, p := c.catalog.ItemAt(d.Request.Item), c.catalog.ProjectAt(project)
	if item == nil || p == nil || !item.ChargeWay.Metered() || c.quotaLeft(item, p) > 0 {
		return
	}
	if accepted := d.Answer(); accepted.Credit == 0 {
		a := d.detail(protocol.KindAccepted)
		a.Seq, a.Limited, a.Flags = accepted.Seq, accepted.Limited, protocol.QuotaUsedUp
	}
}

// tellRemaining adds the remaining uses to an accepted report [VAL-1].
func (c *Core) tellRemaining(d *Decision, project uint32) {
	item, p := c.catalog.ItemAt(d.Request.Item), c.catalog.ProjectAt(project)
	if item == nil || p == nil || !item.ChargeWay.Metered() {
		return
	}
	a := d.Reply.Detail
	if a == nil {
		a = d.detail(protocol.KindAccepted)
		a.Seq = d.Reply.Seq
	}
	a.HasRemaining, a.Remaining = true, c.remaining(item, p)+uint64(a.Credit)
}

// receipt answers a report that was counted with a signed receipt [LEDG-4]. A report that is
// sent again gets none: its first receipt is no longer known.
func (c *Core) receipt(d *Decision, project uint32) {
	r := &d.Request
	item, p := c.catalog.ItemAt(r.Item), c.catalog.ProjectAt(project)
	if item == nil || p == nil {
		return
	}
	receipt := license.Receipt{
		Client: r.UUID, Stream: r.Stream, Sequence: r.Seq, Project: p.ID,
		LicenseID: item.License.File.LicenseID, ItemID: item.ID, Counted: c.now,
	}
	for _, l := range r.Lines {
		receipt.Uses += uint64(l.Count)
	}
	accepted := d.Answer()
	a := d.detail(protocol.KindReceipt)
	a.Seq, a.Limited, a.Credit, a.Flags = r.Seq, accepted.Limited, accepted.Credit, accepted.Flags
	a.HasRemaining, a.Remaining = accepted.HasRemaining, accepted.Remaining
	c.grants.addReceipt(d, &receipt)
}

// reportSeat finds the client's place that a report names by its item: that of
// the session's project, or the one of another project that was granted before
// the device got its present license key. A device reports only for items it
// was granted at some time.
func (c *Core) reportSeat(row *deviceRow, d *Decision) (place, *seat) {
	r := &d.Request
	if first := &row.seat; first.item == r.Item && uint32(first.project) == d.Project && row.flags&flagSecondary == 0 && first.held(c.second) && r.Item != 0 {
		return place(r.Stream - 1), first
	}
	if r.Item == 0 {
		return 0, nil
	}
	seats := c.clientSeats(&r.UUID)
	at, st := seats.of(r.Item, d.Project)
	if st == nil {
		at, st = seats.onItem(r.Item)
	}
	if heldAt, held := seats.held(r.Item); held != nil && held != st {
		c.refreshHeld(d, heldAt, held)
	}
	return at, st
}

// refreshHeld refreshes a seat that is held through another project than the
// one that the report comes through.
func (c *Core) refreshHeld(d *Decision, at place, held *seat) {
	if until := c.refreshed(d, held); until != held.activeUntil {
		kept := *held
		kept.activeUntil = until
		c.setSeat(at, kept)
	}
}

// refuseReport takes the number of a report that names an item the device never
// held: resending it would change nothing.
func (c *Core) refuseReport(d *Decision) {
	c.step(d, d.Request.Stream-1)
	c.refuse(d, protocol.InvalidItem, c.catalog.ItemAt(d.Request.Item), d.Request.Stream)
}

// countReport returns the report's item, and all uses that were counted of it.
func (c *Core) countReport(d *Decision, at place, st *seat) (*catalog.Item, uint64) {
	r := &d.Request
	item, project := c.catalog.ItemAt(r.Item), uint32(st.project)
	undated := c.date(r.Lines)
	c.nameModules(r.Lines)
	var e reportEffect // filled in place: see reportEffect.apply
	e.row, e.seq, e.tag, e.project = r.Stream-1, r.Seq, r.Tag, project
	e.item, e.place, e.lines = r.Item, at, r.Lines
	e.until, e.flags, e.detail = c.refreshed(d, st), st.flags|seatUsed, st.detail
	disputed, reported := uint64(0), uint64(0)
	credits := item != nil && (item.Credit > 0 || len(c.creditIndex.first) > 0) // a revision may have dropped the term
	if credits {
		for i := range r.Lines {
			reported += uint64(r.Lines[i].Count)
		}
	}
	if item != nil && item.Ceiling != 0 {
		disputed = c.applyCeiling(item, &e, undated > 0)
	}
	if credits {
		c.dateByCredit(r, item, c.catalog.ProjectAt(project))
	}
	e.find(c)
	e.record = c.nextReport(project)
	c.body = e.append(c.body)
	e.apply(c)
	if disputed > 0 {
		c.dispute(project, r, disputed)
	}
	if credits {
		c.settleCredit(d, item, reported, st.activeUntil)
	}
	if undated > 0 {
		c.count(counterKey{item: r.Item}, valueUndated, undated)
	}
	c.countDays(at, st, &r.UUID, r.Lines)
	if c.counting.byDevice && !c.counting.dayFull {
		c.countReported(r.Stream, useKeyOf(&r.UUID, project, r.Item), r.Lines)
	}
	if item != nil && item.ChargeWay.BySlot() {
		c.countSlots(item, at, st, &r.UUID, r.Lines)
	}
	c.tally.add(project, protocol.OK)
	return item, e.itemUses
}

// nameModules counts what names a module that no license has as of none in
// particular: modules are given to devices, not made by them.
func (c *Core) nameModules(lines []protocol.Line) {
	for i := range lines {
		if int(lines[i].Module) >= len(c.catalog.Modules) {
			lines[i].Module = 0
		}
	}
}

// countDays counts a client once for each day of a report [STAT-1].
func (c *Core) countDays(at place, st *seat, uuid *[16]byte, lines []protocol.Line) {
	for i := range lines {
		day := uint16(lines[i].Slot / slotsPerDay)
		if st.usedOn(day) || uint32(day)+LateSeconds/calendar.DaySeconds < c.day() { // so far back only by dateByCredit
			continue
		}
		e := dayUseEffect{place: at, day: day, project: uint32(st.project), item: st.item}
		e.scope = c.firstIn(uuid, st, func(_ place, other *seat) bool { return other.usedOn(day) })
		e.find(c)
		c.body = e.append(c.body)
		e.apply(c)
	}
}

// firstIn says where a client was not counted yet, st being its place in
// question: in the item, in the project, if none of its other places counted there.
func (c *Core) firstIn(uuid *[16]byte, st *seat, counted func(place, *seat) bool) scope {
	s := ofBoth | ofItem | ofProject
	seats := c.clientSeats(uuid)
	seats.each(func(p place, other *seat) bool {
		if other != st && other.item != 0 && counted(p, other) {
			if other.item == st.item {
				s &^= ofItem
			}
			if other.project == st.project {
				s &^= ofProject
			}
		}
		return true
	})
	return s
}

// refreshed is a held seat's new end after use [DEV-1]; an ended one stays ended
// [EXH-1], and that of a device which gets no further grant too.
func (c *Core) refreshed(d *Decision, st *seat) uint32 {
	if st.activeUntil <= c.second || st.flags&(seatReleased|seatLeaving|seatSurplus|seatDismissed) != 0 {
		return st.activeUntil
	}
	until := c.renewal.until(c, st.item, uint32(st.project))
	if until <= st.activeUntil || c.blocked(d) {
		return st.activeUntil
	}
	return until
}

// renewal remembers the last result of until: most reports of an entry have the same item and
// project. For items with a period, nothing else than these fields goes into it.
type renewal struct {
	catalog       *catalog.Catalog
	now           int64
	item, project uint32
	end           uint32
}

// until is until when a use now keeps a seat; 0: it does not. Leases and slots are renewed by
// check-ins alone [SRVR-1], [CDEV-3].
func (r *renewal) until(c *Core, item, project uint32) uint32 {
	if r.catalog == c.catalog && r.now == c.now && r.item == item && r.project == project {
		return r.end
	}
	*r = renewal{c.catalog, c.now, item, project, 0}
	i, p := c.catalog.ItemAt(item), c.catalog.ProjectAt(project)
	if i != nil && i.ChargeWay.Period() > 0 && i.Validity(c.now) == protocol.OK && p != nil && !p.Disabled {
		r.end = c.spanEnd(i)
	}
	return r.end
}

// blocked says whether the operator has blocked the device that sends a report [DEV-5].
func (c *Core) blocked(d *Decision) bool {
	row := c.device(d.Request.Stream - 1)
	if row.flags&flagSecondary != 0 {
		cl, _ := c.client(&d.Request.UUID)
		row = cl.row
	}
	return row.flags&flagBlocked != 0
}

// reportEffect says that a report counted: the step of its stream, its seat after it, and
// its counts, so that either all of it is applied or nothing.
type reportEffect struct {
	stepEffect
	item   uint32
	place  place  // of the seat that the report refreshes
	until  uint32 // the seat's activeUntil after it
	flags  uint16 // the seat's flags after it
	detail uint16 // the same
	record uint32 // place among the latest reports
	lines  []protocol.Line

	// Not on disk.
	cells    []lineCells // of each line
	quotaRow uint32      // of a report without lines
	itemUses uint64      // all of the item, after apply
}

// What a report takes without its lines, and a line of it.
const (
	reportHeadBytes = 38
	reportLineBytes = 10
)

func (e *reportEffect) append(b []byte) []byte {
	b = e.appendAs(b, effReport)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint32(b, uint32(e.place))
	b = le.AppendUint32(b, e.until)
	b = le.AppendUint16(b, e.flags)
	b = le.AppendUint16(b, e.detail)
	b = le.AppendUint32(b, e.record)
	b = append(b, byte(len(e.lines)))
	for _, l := range e.lines {
		b = le.AppendUint32(b, l.Slot)
		b = le.AppendUint16(b, l.Module)
		b = le.AppendUint32(b, l.Count)
	}
	return b
}

// report reads a report of either kind. An old one has no detail.
// report reads either kind of report: effReportOld lacks the seat's detail.
func (r *reader) report(kind uint8, lines []protocol.Line) reportEffect {
	e := reportEffect{}
	e.stepEffect.read(r)
	e.item, e.place, e.until, e.flags = r.u32(), place(r.u32()), r.u32(), r.u16()
	if kind == effReport {
		e.detail = r.u16()
	}
	e.record = r.u32()
	for range r.u8() {
		lines = append(lines, protocol.Line{Slot: r.u32(), Module: r.u16(), Count: r.u32()})
	}
	e.lines = lines
	return e
}

func (e *reportEffect) find(c *Core) {
	key := func(l *protocol.Line) lineKey { return lineKey{e.project, e.item, l.Slot, uint32(l.Module)} }
	switch len(e.lines) {
	case 0:
		e.quotaRow = c.counters.rowOf(counterKey{item: e.item})
	case 1:
		e.cells = c.counters.lineCells(key(&e.lines[0]))
	default:
		givenUp := c.counters.rowsGivenUp
		c.cells = c.cells[:0]
		for i := range e.lines {
			c.cells = append(c.cells, c.counters.lineCells(key(&e.lines[i]))[0])
		}
		e.cells = c.cells
		if c.counters.rowsGivenUp != givenUp { // a line may have taken the row of an earlier one
			e.find(c)
		}
	}
}

func (e *reportEffect) apply(c *Core) {
	s := &e.take(c).seat
	if e.place != place(e.row) {
		s = c.editSeat(e.place)
	}
	if c.derived && e.until != s.activeUntil {
		w := s.occupies()
		c.shares.seatEnds(e.item, e.project, s.activeUntil, -w)
		c.shares.seatEnds(e.item, e.project, e.until, w)
	}
	s.activeUntil, s.flags, s.detail = e.until, e.flags, e.detail
	sum := uint64(0)
	for i := range e.lines {
		n := uint64(e.lines[i].Count)
		e.cells[i].open(&c.counters)
		e.cells[i].add(n)
		sum += n
	}
	var quota *[counterValues]uint64
	if len(e.cells) > 0 {
		quota = e.cells[0].quotas
	} else {
		quota = c.counters.valuesAt(e.quotaRow)
	}
	quota[valueReports]++
	quota[valueUses] += sum
	e.itemUses = quota[valueUses]
	if c.derived {
		sh := c.shares.share(e.item, e.project)
		sh.life.Counted += sum
		if sh.of.period.next != 0 {
			for _, l := range e.lines {
				sh.addToPeriod(Uses, l.Slot/slotsPerDay, uint64(l.Count))
			}
		}
		c.shares.changed(sh)
	}
	// Field by field: a copy of what was just written would wait for every store
	// before it that misses the cache.
	r := c.records.editRecord(e.record)
	r.uuid, r.time, r.item = c.device(e.row).uuid, c.second, uint16(e.item)
	r.slot, r.detail, r.count = 0, 0, 0
	if len(e.lines) > 0 {
		r.slot, r.detail, r.count = e.lines[0].Slot, moduleOf(e.lines), uint32(min(sum, 1<<32-1))
	}
}

// SeveralModules stands for the module of a report that has more than one.
const SeveralModules = 1<<16 - 1

func moduleOf(lines []protocol.Line) uint16 {
	for _, l := range lines[1:] {
		if l.Module != lines[0].Module {
			return SeveralModules
		}
	}
	return lines[0].Module
}

// prefetchReports does for the reports that a body begins with what prefetch does
// for requests, and returns how many bytes they take.
func (c *Core) prefetchReports(body []byte) (n int) {
	for range prefetchWindow {
		b := body[n:]
		if len(b) < reportHeadBytes || b[0] != effReport {
			break
		}
		c.prefetched += c.deviceTable.Touch(le.Uint32(b[1:]))
		n = min(n+reportHeadBytes+int(b[reportHeadBytes-1])*reportLineBytes, len(body))
	}
	return n
}
