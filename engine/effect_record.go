package engine

// detailPageEffect gives a page of details to a ring.
type detailPageEffect struct {
	page  uint32
	owner detailOwner
}

func (e *detailPageEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDetailPage), e.page)
	b = le.AppendUint32(b, e.owner.project)
	b = le.AppendUint16(b, e.owner.day)
	return append(b, byte(e.owner.kind), e.owner.part)
}

func (e *detailPageEffect) read(r *reader) {
	*e = detailPageEffect{r.u32(), detailOwner{r.u32(), r.u16(), RecordKind(r.u8()) % recordKinds, r.u8() % ringParts}}
}

func (e *detailPageEffect) apply(c *Core) { e.applyTo(&c.records) }

func (e *detailPageEffect) applyTo(l *records) {
	if l.derived {
		from := detailOwner{}
		if int(e.page) < l.detailTable.Pages() {
			from = l.detailsOwner(e.page)
		}
		l.rings.takePage(e.page, from, e.owner)
	}
	l.detailTable.Begin(e.page, e.owner.tag(), l.index)
}

// deniedEffect counts a check-in or report that was refused.
type deniedEffect struct {
	project uint32
	code    uint16
	item    uint16
	cause   uint16
	uuid    [16]byte
	record  uint32 // place among the latest denials

	// Not on disk.
	total, hour, day cell
}

func (e *deniedEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDenied), e.project)
	b = le.AppendUint16(b, e.code)
	b = le.AppendUint16(le.AppendUint16(b, e.item), e.cause)
	b = append(b, e.uuid[:]...)
	return le.AppendUint32(b, e.record)
}

func (e *deniedEffect) read(r *reader) {
	*e = deniedEffect{
		project: r.u32(), code: r.u16(), item: r.u16(), cause: r.u16(), uuid: [16]byte(r.take(16)), record: r.u32(),
	}
}

func (e *deniedEffect) find(c *Core) {
	e.total = cell{c.counters.rowOf(counterKey{project: e.project, module: e.code, span: spanDenials}), 0}
	e.hour = c.counters.series(e.project, 0, e.code, Denials, Hour, Hour.At(c.now))
	e.day = c.counters.series(e.project, 0, e.code, Denials, Day, Day.At(c.now))
}

func (e *deniedEffect) apply(c *Core) {
	for _, x := range [...]cell{e.total, e.hour, e.day} {
		c.add(x, 1)
	}
	*c.records.editRecord(e.record) = record{
		uuid: e.uuid, time: c.second, item: e.item, detail: e.code, count: uint32(e.cause),
	}
}

// disputedEffect says that a report had counts above the ceiling. They get a record of their own.
type disputedEffect struct {
	project, item uint32
	n             uint64
	record        uint32
	uuid          [16]byte
	slot          uint32
	module        uint16

	inItem, total cell // not on disk
}

func (e *disputedEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDisputed), e.project)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint64(b, e.n)
	b = le.AppendUint32(b, e.record)
	b = append(b, e.uuid[:]...)
	return le.AppendUint16(le.AppendUint32(b, e.slot), e.module)
}

func (e *disputedEffect) read(r *reader) {
	*e = disputedEffect{
		project: r.u32(), item: r.u32(), n: r.u64(), record: r.u32(),
		uuid: [16]byte(r.take(16)), slot: r.u32(), module: r.u16(),
	}
}

func (e *disputedEffect) find(c *Core) {
	e.inItem = cell{c.counters.rowOf(disputedKey(0, e.item)), disputedOpen}
	e.total = cell{c.counters.rowOf(disputedKey(e.project, e.item)), disputedOpen}
}

func (e *disputedEffect) apply(c *Core) {
	e.count(c)
	*c.records.editRecord(e.record) = record{
		uuid: e.uuid, time: c.second, slot: e.slot | recordDisputed, item: uint16(e.item), detail: e.module, count: uint32(min(e.n, 1<<32-1)),
	}
}

func (e *disputedEffect) count(c *Core) {
	c.add(e.inItem, e.n)
	c.add(e.total, e.n)
	if c.derived {
		c.shares.itemState(e.item).disputed += e.n
	}
}

// withdrawEffect says that the operator rejected a report after it was counted.
type withdrawEffect struct {
	record        uint32 // place among the latest reports; or noRow, for uses without a record
	slot          uint32 // of the record, with its flags after it
	project, item uint32
	n             uint64

	inItem, inProject cell // not on disk
}

func (e *withdrawEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effWithdraw), e.record)
	b = le.AppendUint32(b, e.slot)
	b = le.AppendUint32(b, e.project)
	b = le.AppendUint32(b, e.item)
	return le.AppendUint64(b, e.n)
}

func (e *withdrawEffect) read(r *reader) {
	*e = withdrawEffect{record: r.u32(), slot: r.u32(), project: r.u32(), item: r.u32(), n: r.u64()}
}

func (e *withdrawEffect) find(c *Core) {
	e.inItem = cell{c.counters.rowOf(creditKey(0, e.item)), creditWithdrawn}
	e.inProject = cell{c.counters.rowOf(creditKey(e.project, e.item)), creditWithdrawn}
}

func (e *withdrawEffect) apply(c *Core) {
	if e.record != noRow {
		(*recordRow)(c.detailTable.Edit(e.record/recordsPerRow, c.index))[e.record%recordsPerRow].slot = e.slot
	}
	c.add(e.inItem, e.n)
	c.add(e.inProject, e.n)
	if c.derived {
		sh := c.shares.share(e.item, e.project)
		sh.life.Rejected += e.n
		sh.of.life.Rejected += e.n
		sh.of.settled = true
		c.shares.changed(sh)
	}
}
