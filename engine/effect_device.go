package engine

import (
	"muster/engine/table"
	"muster/protocol"
)

// streamEffect says that a stream row was made, or given to another stream.
type streamEffect struct {
	row        uint32
	uuid       [16]byte
	generation uint16
	flags      uint16
	lastSeq    uint32
	lastTag    uint32
	project    uint32
}

func (e *streamEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effStream), e.row)
	b = append(b, e.uuid[:]...)
	b = le.AppendUint16(b, e.generation)
	b = le.AppendUint16(b, e.flags)
	b = le.AppendUint32(b, e.lastSeq)
	b = le.AppendUint32(b, e.lastTag)
	return le.AppendUint32(b, e.project)
}

func (e *streamEffect) read(r *reader) {
	*e = streamEffect{
		row: r.u32(), uuid: [16]byte(r.take(16)), generation: r.u16(), flags: r.u16(), lastSeq: r.u32(), lastTag: r.u32(), project: r.u32(),
	}
}

func (e *streamEffect) apply(c *Core) {
	d := c.editDevice(e.row)
	another := d.firstSeen == 0 || d.uuid != e.uuid // the row was another client's, or has no owner
	indexed := another && c.derived
	if indexed && d.firstSeen != 0 && d.flags&flagSecondary == 0 {
		c.byUUID.Remove(&d.uuid, &c.deviceTable)
	}
	if another {
		d.firstSeen = uint16(c.day())
	}
	d.uuid, d.generation, d.flags = e.uuid, e.generation, e.flags
	d.lastSeq, d.lastTag, d.project, d.lastSeen = e.lastSeq, e.lastTag, uint16(e.project), c.second
	if indexed && e.flags&flagSecondary == 0 {
		c.byUUID.Add(&e.uuid, e.row, &c.deviceTable)
	}
}

// linkEffect names a stream row's successor: the client's next stream.
type linkEffect struct{ row, next uint32 }

func (e *linkEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effLink), e.row)
	return le.AppendUint32(b, e.next)
}

func (e *linkEffect) read(r *reader) { *e = linkEffect{r.u32(), r.u32()} }

func (e *linkEffect) apply(c *Core) { c.editDevice(e.row).nextStream = e.next }

// flagsEffect sets the flags of a stream row.
type flagsEffect struct {
	row   uint32
	flags uint16
}

func (e *flagsEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effFlags), e.row)
	return le.AppendUint16(b, e.flags)
}

func (e *flagsEffect) read(r *reader) { *e = flagsEffect{r.u32(), r.u16()} }

func (e *flagsEffect) apply(c *Core) { c.editDevice(e.row).flags = e.flags }

// stepEffect says that a change of a stream took its sequence number.
type stepEffect struct {
	row, seq, tag, project uint32
}

func (e *stepEffect) append(b []byte) []byte { return e.appendAs(b, effStep) }

func (e *stepEffect) appendAs(b []byte, kind byte) []byte {
	b = le.AppendUint32(append(b, kind), e.row)
	b = le.AppendUint32(b, e.seq)
	b = le.AppendUint32(b, e.tag)
	return le.AppendUint32(b, e.project)
}

func (e *stepEffect) read(r *reader) {
	*e = stepEffect{row: r.u32(), seq: r.u32(), tag: r.u32(), project: r.u32()}
}

func (e *stepEffect) apply(c *Core) { e.take(c) }

// take is apply; it returns the stream's row.
func (e *stepEffect) take(c *Core) *deviceRow {
	d := c.editDevice(e.row)
	d.lastSeq, d.lastTag, d.project, d.lastSeen = e.seq, e.tag, uint16(e.project), c.second
	return d
}

// seatEffect gives a seat its new content.
type seatEffect struct {
	place place
	seat  seat
}

func (e *seatEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSeat), uint32(e.place))
	b = le.AppendUint32(b, e.seat.item)
	b = le.AppendUint32(b, e.seat.activeUntil)
	b = le.AppendUint32(b, e.seat.days)
	b = le.AppendUint16(b, e.seat.lastDay)
	b = le.AppendUint16(b, e.seat.project)
	b = le.AppendUint16(b, e.seat.detail)
	return le.AppendUint16(b, e.seat.flags)
}

func (e *seatEffect) read(r *reader) { *e = seatEffect{place(r.u32()), r.seat()} }

func (r *reader) seat() seat {
	return seat{item: r.u32(), activeUntil: r.u32(), days: r.u32(), lastDay: r.u16(), project: r.u16(), detail: r.u16(), flags: r.u16()}
}

func (e *seatEffect) apply(c *Core) {
	s := c.editSeat(e.place)
	if c.derived {
		if s.item != 0 {
			c.shares.seatEnds(s.item, uint32(s.project), s.activeUntil, -s.occupies())
			c.shares.items[s.item].demand.followSeat(e.place, &e.seat)
		}
		c.shares.countSeat(&e.seat)
	}
	*s = e.seat
}

// holdEffect gives a hold its new content. The first one of a row gives the row to a client.
type holdEffect struct {
	place holdPlace
	owner uint32 // primary device row
	hold  hold
}

func (e *holdEffect) append(b []byte) []byte {
	b = le.AppendUint32(le.AppendUint32(append(b, effHold), uint32(e.place)), e.owner)
	for _, v := range [...]uint16{e.hold.item, e.hold.module, e.hold.weight, e.hold.flags} {
		b = le.AppendUint16(b, v)
	}
	return le.AppendUint32(b, e.hold.until)
}

func (e *holdEffect) read(r *reader) {
	*e = holdEffect{holdPlace(r.u32()), r.u32(), hold{r.u16(), r.u16(), r.u16(), r.u16(), r.u32()}}
}

func (e *holdEffect) apply(c *Core) {
	n := uint32(e.place) / holdsPerRow
	isNew := n == c.holdTable.Rows()
	row := (*holdRow)(c.holdTable.Edit(n, c.index))
	h := &row.holds[e.place%holdsPerRow]
	if c.derived {
		if isNew {
			c.holdIndex.link(n, e.owner)
		}
		c.holdIndex.count(h, -1)
		c.holdIndex.count(&e.hold, 1)
	}
	row.owner, *h = e.owner, e.hold
}

// seatRowEffect begins a row of further seats of a client.
type seatRowEffect struct {
	row, owner uint32
	previous   uint32 // seat row + 1 that points to it, 0: the owner's device row does
}

func (e *seatRowEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSeatRow), e.row)
	b = le.AppendUint32(b, e.owner)
	return le.AppendUint32(b, e.previous)
}

func (e *seatRowEffect) read(r *reader) { *e = seatRowEffect{r.u32(), r.u32(), r.u32()} }

func (e *seatRowEffect) apply(c *Core) {
	c.seatTable.Edit(e.row, c.index)
	if e.previous == 0 {
		c.editDevice(e.owner).moreSeats = e.row + 1
		return
	}
	(*seatRow)(c.seatTable.Edit(e.previous-1, c.index)).next = e.row + 1
}

// labelEffect gives a device the label that it has sent, or takes it away: no text.
type labelEffect struct {
	row     uint32 // first of the two
	owner   uint32 // primary device row
	project uint32
	text    []byte
}

func (e *labelEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effLabel), e.row)
	b = le.AppendUint32(b, e.owner)
	b = le.AppendUint32(b, e.project)
	return append(append(b, byte(len(e.text))), e.text...)
}

func (e *labelEffect) read(r *reader) {
	*e = labelEffect{row: r.u32(), owner: r.u32(), project: r.u32()}
	e.text = r.take(int(r.u8()))
}

func (e *labelEffect) apply(c *Core) {
	rest := e.text
	for i := range uint32(rowsPerLabel) {
		half := labelRow{owner: e.owner, mark: protocol.LabelMark(e.text), project: uint16(e.project)}
		rest = rest[copy(half.text[:], rest):]
		*(*labelRow)(c.labelTable.Edit(e.row+i, c.index)) = half
	}
	if c.derived {
		c.labelRows[e.owner] = e.row
	}
}

// noLabelsEffect takes away all labels that came through a project. Each row says by itself
// whether it is one of them.
type noLabelsEffect struct{ project uint32 }

func (e *noLabelsEffect) append(b []byte) []byte {
	return le.AppendUint32(append(b, effNoLabels), e.project)
}

func (e *noLabelsEffect) read(r *reader) { e.project = r.u32() }

func (e *noLabelsEffect) apply(c *Core) {
	c.refusedLabels.forget(e.project)
	for n := range c.labelTable.Rows() {
		if half := c.labelRow(n); uint32(half.project) == e.project {
			*(*labelRow)(c.labelTable.Edit(n, c.index)) = labelRow{owner: half.owner, mark: protocol.LabelMark(nil)}
		}
	}
}

// machineEffect notes on which machine a client is.
type machineEffect struct {
	owner uint32 // primary device row
	mark  uint64 // see [protocol.MachineMark], 0: not known
}

func (e *machineEffect) append(b []byte) []byte {
	return le.AppendUint64(le.AppendUint32(append(b, effMachine), e.owner), e.mark)
}

func (e *machineEffect) read(r *reader) { *e = machineEffect{r.u32(), r.u64()} }

func (e *machineEffect) apply(c *Core) {
	n := e.owner / machinesPerRow
	// The first license that binds machines may come when there are many devices. No page in
	// between is left out: a checkpoint has all of them up to the last one.
	for next := c.machineTable.Rows(); next < n && e.owner < c.deviceTable.Rows(); next = c.machineTable.Rows() {
		c.machineTable.Edit(min(n, next+table.RowsPerPage-1), c.index)
	}
	r := (*machineRow)(c.machineTable.Edit(n, c.index))
	r[e.owner%machinesPerRow] = e.mark
}

// creditEffect gives a credit its new content, and counts what that changes of the item.
type creditEffect struct {
	row           uint32
	credit        creditRow // after it
	project, item uint32    // whose counts change
	// By how much; both in two's complement.
	setAside, notReported uint64

	inItem, inProject [2]cell // not on disk
}

func (e *creditEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effCredit), e.row)
	for _, v := range [...]uint32{e.credit.stream, e.credit.item, e.credit.project, e.credit.until, e.credit.uses, e.credit.over, e.project, e.item} {
		b = le.AppendUint32(b, v)
	}
	return le.AppendUint64(le.AppendUint64(b, e.setAside), e.notReported)
}

func (e *creditEffect) read(r *reader) {
	e.row = r.u32()
	e.credit = creditRow{stream: r.u32(), item: r.u32(), project: r.u32(), until: r.u32(), uses: r.u32(), over: r.u32()}
	e.project, e.item, e.setAside, e.notReported = r.u32(), r.u32(), r.u64(), r.u64()
}

func (e *creditEffect) find(c *Core) {
	item, project := c.counters.rowOf(creditKey(0, e.item)), c.counters.rowOf(creditKey(e.project, e.item))
	e.inItem = [2]cell{{item, creditSetAside}, {item, creditNotReported}}
	e.inProject = [2]cell{{project, creditSetAside}, {project, creditNotReported}}
}

func (e *creditEffect) apply(c *Core) {
	r := (*creditRow)(c.creditTable.Edit(e.row, c.index))
	if c.derived {
		c.creditIndex.change(e.row, r, &e.credit)
		sh := c.shares.share(e.item, e.project)
		for _, a := range [...]*account{&sh.account, &sh.of.account} {
			a.setAside += e.setAside
			a.life.NotReported += e.notReported
		}
		sh.of.settled = true
		c.shares.changed(sh)
	}
	*r = e.credit
	for _, at := range [...]*[2]cell{&e.inItem, &e.inProject} {
		c.add(at[0], e.setAside)
		c.add(at[1], e.notReported)
	}
}
