package engine

import (
	"cmp"
	"slices"

	"muster/engine/catalog"
	"muster/engine/table"
)

// The latest reports, check-ins and refusals of every project and day are
// kept one by one [STAT-1], [STAT-4]: each kind in a ring of records that is a
// few pages long. Pages are used again after 35 days, the oldest first, and earlier if the table is full.

// RecordKind is what a ring holds.
type RecordKind uint8

// The kinds, frozen.
const (
	ReportRecords RecordKind = iota
	AuthorizationRecords
	DenialRecords
	recordKinds
)

const (
	recordsPerPage = table.RowsPerPage * recordsPerRow
	ringParts      = 8 // pages of a ring
	ringRecords    = ringParts * recordsPerPage
	detailDays     = 35
)

// The last 1,000 of each are kept, less the few reports that nextReport passes over.
var _ [ringRecords - 1000]struct{}

// detailOwner says in a page's header whose records the page holds.
type detailOwner struct {
	project uint32
	day     uint16 // 0: no owner
	kind    RecordKind
	part    uint8 // of the ring
}

// tag is the owner in a page's header, little-endian: project, day, kind, part.
func (o detailOwner) tag() (t table.Tag) {
	le.PutUint32(t[:], o.project)
	le.PutUint16(t[4:], o.day)
	t[6], t[7] = byte(o.kind), o.part
	return t
}

// detailsOwner is whose page n of the details is.
func (l *records) detailsOwner(n uint32) detailOwner {
	t := l.detailTable.Page(n).Tag()
	return detailOwner{project: le.Uint32(t[:]), day: le.Uint16(t[4:]), kind: RecordKind(t[6]), part: t[7]}
}

func (o detailOwner) ring() ringKey { return ringKey{o.project, o.day, o.kind} }

type ringKey struct {
	project uint32
	day     uint16
	kind    RecordKind
}

// ring is derived from its pages: which they are, and where the next record goes.
type ring struct {
	day   uint16
	next  uint32
	pages [ringParts]uint32 // page + 1, 0: none yet
}

// rings finds the rings. today's are found by project without hashing.
type rings struct {
	all   map[ringKey]*ring
	today [recordKinds][]*ring // by project; may be of an earlier day
	pages [recordKinds]aging   // by day
}

// records are the latest records of everything.
type records struct {
	*state
	rings    rings
	limit    uint32    // pages
	counters *counters // for the marks of counter_history.go
}

// indexDetails finds every ring by its pages.
func (l *records) indexDetails() {
	l.rings = rings{all: map[ringKey]*ring{}}
	for n := range uint32(l.detailTable.Pages()) {
		if o := l.detailsOwner(n); o.day != 0 {
			l.rings.ring(o.ring()).pages[o.part] = n + 1
			l.rings.pages[o.kind].add(uint32(o.day), n)
		}
	}
	for _, r := range l.rings.all {
		r.next = l.ringHead(r)
	}
}

func (r *rings) ring(k ringKey) *ring {
	found := r.all[k]
	if found == nil {
		found = &ring{day: k.day}
		r.all[k] = found
	}
	return found
}

// ringHead is the place behind a ring's newest record: the first free one or, where all are taken, that behind
// the latest time. Among records of the same second any order is as good.
func (l *records) ringHead(r *ring) (head uint32) {
	newest := uint32(0)
	for n := range uint32(ringRecords) {
		rec, next := l.recordAt(r, n), l.recordAt(r, (n+1)%ringRecords)
		if rec == nil {
			return n
		}
		if rec.time >= newest && (next == nil || next.time < rec.time) {
			head, newest = (n+1)%ringRecords, rec.time
		}
	}
	return head
}

// recordAt is record n of a ring, nil if there is none.
func (l *records) recordAt(r *ring, n uint32) *record {
	page := r.pages[n/recordsPerPage]
	if page == 0 {
		return nil
	}
	at := (page-1)*recordsPerPage + n%recordsPerPage
	rec := &(*recordRow)(l.detailTable.At(at / recordsPerRow))[at%recordsPerRow]
	if rec.time == 0 {
		return nil
	}
	return rec
}

// nextRecord is the place of the next record of a kind in a project, today.
func (l *records) nextRecord(kind RecordKind, project uint32) (at uint32) {
	k := ringKey{project, uint16(l.day()), kind}
	return l.nextIn(l.rings.of(k), k)
}

func (l *records) nextIn(r *ring, k ringKey) (at uint32) {
	n := r.next
	r.step(n)
	part := n / recordsPerPage
	if r.pages[part] == 0 {
		l.newDetailPage(detailOwner{project: k.project, day: k.day, kind: k.kind, part: uint8(part)})
	}
	return (r.pages[part]-1)*recordsPerPage + n%recordsPerPage
}

// A report that took a tenth of its item's quota, or more, is not written over on its day, so that the operator can
// reject it however many others follow. keptMost bounds how many are passed over at once.
const (
	keptShare = 10
	keptMost  = 100
)

// nextReport is the place of the next report in a project, today.
func (c *Core) nextReport(project uint32) (at uint32) {
	k := ringKey{project, uint16(c.day()), ReportRecords}
	r := c.records.rings.of(k)
	for range keptMost {
		if rec := c.records.recordAt(r, r.next); rec == nil || !c.keeps(rec) {
			break
		}
		r.step(r.next)
	}
	return c.records.nextIn(r, k)
}

func (c *Core) keeps(r *record) bool { return r.slot&^recordSlot == 0 && c.isLarge(r) }

func (c *Core) isLarge(r *record) bool {
	item := c.catalog.ItemAt(uint32(r.item))
	return item != nil && item.Quota > 0 && item.ChargeWay.Metered() && uint64(r.count) > item.Quota/keptShare
}

// of finds a ring that is written to, today's without hashing.
func (r *rings) of(k ringKey) *ring {
	today := &r.today[k.kind]
	for uint32(len(*today)) <= k.project {
		catalog.MustBeOrdinal(k.project)
		*today = append(*today, nil)
	}
	found := (*today)[k.project]
	if found == nil || found.day != k.day {
		found = r.ring(k)
		(*today)[k.project] = found
	}
	return found
}

// step says that record n was written: the next one goes behind it.
func (r *ring) step(n uint32) {
	if r.next = n + 1; r.next == ringRecords {
		r.next = 0
	}
}

// editRecord is a record for an effect to write. Where entries are followed, its ring
// learns from it where the next one goes.
func (l *records) editRecord(at uint32) *record {
	if l.derived && !l.leading {
		o := l.detailsOwner(at / recordsPerPage)
		l.rings.of(o.ring()).step(uint32(o.part)*recordsPerPage + at%recordsPerPage)
	}
	return &(*recordRow)(l.detailTable.Edit(at/recordsPerRow, l.index))[at%recordsPerRow]
}

// newDetailPage gives a ring a page: the oldest when its time is over, else a new one, or one of a full table.
func (l *records) newDetailPage(owner detailOwner) {
	n, reused := l.oldestPage(l.firstUsual(), ReportRecords, AuthorizationRecords, DenialRecords)
	if !reused && uint32(l.detailTable.Pages()) >= l.limit {
		n, reused = l.leastNeededPage()
	}
	if reused {
		from := l.detailsOwner(n)
		l.counters.raiseMark(recordHorizonsKey, uint8(from.kind), uint32(from.day)+1)
	} else {
		n = uint32(l.detailTable.Pages())
	}
	e := detailPageEffect{page: n, owner: owner}
	l.body = e.append(l.body)
	e.applyTo(l)
}

// firstUsual is the first day whose time is not over.
func (l *records) firstUsual() uint32 { return max(l.day(), detailDays) - detailDays }

const anyDay = 1 << 16

// leastNeededPage is the page that a full table gives up. Denials outlast the other kinds: they alone say when a device
// was refused. Today's pages go last, so that a report can still be rejected.
func (l *records) leastNeededPage() (page uint32, found bool) {
	for _, end := range [...]uint32{l.day(), anyDay} {
		if n, ok := l.oldestPage(end, AuthorizationRecords, ReportRecords); ok {
			return n, true
		}
		if n, ok := l.oldestPage(end, DenialRecords); ok {
			return n, true
		}
	}
	return 0, false
}

// oldestPage finds the oldest page of some kinds, of a day before end.
func (l *records) oldestPage(end uint32, kinds ...RecordKind) (page uint32, found bool) {
	for _, kind := range kinds {
		n, ok := l.rings.pages[kind].oldest(end, func(n, day uint32) bool {
			o := l.detailsOwner(n)
			return o.kind == kind && uint32(o.day) == day
		})
		if ok {
			page, found, end = n, true, uint32(l.detailsOwner(n).day)
		}
	}
	return page, found
}

// pagesInUse leaves out the pages whose time is over.
func (l *records) pagesInUse() uint32 {
	n := uint32(l.detailTable.Pages())
	for kind := range recordKinds {
		n -= l.rings.pages[kind].before(l.firstUsual())
	}
	return n
}

// takePage notes that a page went from its ring to another.
func (r *rings) takePage(n uint32, from, to detailOwner) {
	r.ring(to.ring()).pages[to.part] = n + 1
	if from.day != to.day || from.kind != to.kind {
		r.pages[from.kind].remove(uint32(from.day))
		r.pages[to.kind].add(uint32(to.day), n)
	}
	if from.day == 0 {
		return
	}
	old := r.ring(from.ring())
	old.pages[from.part] = 0
	if old.pages == ([ringParts]uint32{}) {
		delete(r.all, from.ring())
		old.day = 0 // so that it does not pass for today's
	}
}

// Record is one of the latest reports, check-ins or refusals.
type Record struct {
	UUID   [16]byte
	Time   int64  // unix seconds
	Item   uint32 // ordinal, 0: of no item
	Slot   uint32 // that a report's first line names
	Count  uint32 // scans or pages of a report, instances of a check-in
	Module uint16 // ordinal of a report's module, 0: none in particular, or [SeveralModules]
	Code   Code   // of a denial
	Cause  Cause  // of a denial; older releases kept none
	// Of a report: above the ceiling, or rejected after it was counted.
	Disputed, Withdrawn bool
}

func (r *record) view(kind RecordKind) Record {
	v := Record{UUID: r.uuid, Time: int64(r.time), Item: uint32(r.item), Slot: r.slot & recordSlot, Count: r.count}
	if kind == DenialRecords {
		v.Code, v.Cause, v.Count = Code(r.detail), Cause(r.count), 0
		return v
	}
	v.Module, v.Disputed, v.Withdrawn = r.detail, r.slot&recordDisputed != 0, r.slot&recordWithdrawn != 0
	return v
}

// Records returns the latest records of a project on a day (days since 1970),
// newest first. It runs in the decider.
func (c *Core) Records(kind RecordKind, project, day uint32) []Record {
	r := c.records.rings.all[ringKey{project, uint16(day), kind}]
	if r == nil {
		return nil
	}
	var out []Record
	for back := range uint32(ringRecords) {
		rec := c.records.recordAt(r, (r.next+ringRecords-1-back)%ringRecords)
		if rec == nil {
			continue // not written yet, or its page went to another day
		}
		out = append(out, rec.view(kind))
	}
	slices.SortStableFunc(out, func(a, b Record) int { return cmp.Compare(b.Time, a.Time) }) // some are kept longer
	return out
}

// LostRecord is the unix second up to which a project's day may have lost records of a kind to newer ones, or 0.
func (c *Core) LostRecord(kind RecordKind, project, day uint32) int64 {
	r := c.records.rings.all[ringKey{project, uint16(day), kind}]
	if r == nil || c.records.recordAt(r, ringRecords-1) == nil {
		return 0
	}
	oldest := uint32(0)
	for n := range uint32(keptMost + 1) { // large reports outlast newer ones
		if rec := c.records.recordAt(r, (r.next+n)%ringRecords); rec != nil {
			oldest = max(oldest, rec.time)
			if kind != ReportRecords || !c.isLarge(rec) {
				break
			}
		}
	}
	return int64(oldest)
}
