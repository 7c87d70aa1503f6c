package engine

import "muster/engine/table"

// newUseEffect is newEffect for the kinds of this file.
func newUseEffect(kind uint8) effect {
	switch kind {
	case effUseRow:
		return &useRowEffect{}
	case effUse:
		return &useEffect{}
	case effHeld:
		return &heldEffect{}
	case effUseSettled:
		return &useSettledEffect{}
	case effUseDeleted:
		return &useDeletedEffect{}
	case effUseSetBack:
		return &useSetBackEffect{}
	case effRefusal:
		return &refusalEffect{}
	case effShortage:
		return &shortageEffect{}
	}
	return nil
}

// useRowEffect gives a device a row in a period. The first row of a page takes the whole page.
type useRowEffect struct {
	row   uint32
	key   useKey
	owner usePageOwner
}

func (e *useRowEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effUseRow), e.row)
	b = append(b, e.key.uuid[:]...)
	b = le.AppendUint16(le.AppendUint16(b, e.key.item), e.key.project)
	return append(le.AppendUint32(b, uint32(e.owner.period)), byte(e.owner.group))
}

func (e *useRowEffect) read(r *reader) {
	e.row, e.key = r.u32(), useKey{[16]byte(r.take(16)), r.u16(), r.u16()}
	e.owner = usePageOwner{UsePeriod(r.u32()), useGroup(r.u8())}
}

func (e *useRowEffect) apply(c *Core) {
	if e.row%table.RowsPerPage == 0 {
		e.takePage(c, e.row/table.RowsPerPage)
	}
	*c.editUse(e.row) = useRow{useKey: e.key}
	if c.derived {
		c.uses.addRow(e.row)
	}
}

func (e *useRowEffect) takePage(c *Core, page uint32) {
	if c.derived && int(page) < c.useTable.Pages() {
		c.uses.removePage(page)
	}
	c.useTable.Begin(page, e.owner.tag(), c.index)
	if c.derived {
		c.uses.addPage(page)
	}
}

// useValue names a value of a [useRow].
type useValue uint8

// The values, frozen.
const (
	useOnTime useValue = iota // reported and arrived
	useReported
	useArrived
	useBooked
	useDisputed
	useWaited
	useRefusals
)

// useEffect adds to a value of a device's day and month. No value falls below zero: a correction may be for uses from
// before the row.
type useEffect struct {
	rows  [2]uint32 // each may be noRow
	value useValue
	delta int64
}

func (e *useEffect) append(b []byte) []byte {
	b = le.AppendUint32(le.AppendUint32(append(b, effUse), e.rows[0]), e.rows[1])
	return le.AppendUint64(append(b, byte(e.value)), uint64(e.delta))
}

func (e *useEffect) read(r *reader) {
	*e = useEffect{[2]uint32{r.u32(), r.u32()}, useValue(r.u8()), int64(r.u64())}
}

func (e *useEffect) apply(c *Core) {
	for _, row := range e.rows {
		if row == noRow {
			continue
		}
		switch r := c.editUse(row); e.value {
		case useOnTime:
			r.reported, r.arrived = plus(r.reported, e.delta), plus(r.arrived, e.delta)
		case useArrived:
			r.arrived = plus(r.arrived, e.delta)
		case useReported:
			r.reported = plus(r.reported, e.delta)
		case useBooked:
			r.booked = plus(r.booked, e.delta)
		case useDisputed:
			r.disputed = plus(r.disputed, e.delta)
		case useWaited:
			r.waited = plus(r.waited, e.delta)
		case useRefusals:
			r.refusals = plus(r.refusals, e.delta)
		}
	}
}

// plus adds within the range of the type.
func plus[T uint32 | uint64](n T, delta int64) T {
	return T(min(uint64(max(0, int64(n)+delta)), uint64(^T(0))))
}

// heldEffect sets the time for which a device holds a seat in a period.
type heldEffect struct{ row, held, until uint32 }

func (e *heldEffect) append(b []byte) []byte {
	return le.AppendUint32(le.AppendUint32(le.AppendUint32(append(b, effHeld), e.row), e.held), e.until)
}

func (e *heldEffect) read(r *reader) { *e = heldEffect{r.u32(), r.u32(), r.u32()} }

func (e *heldEffect) apply(c *Core) {
	r := c.editUse(e.row)
	r.held, r.heldUntil = e.held, e.until
}

// useSettledEffect ends the disputes of all devices on an item.
type useSettledEffect struct {
	item     uint16
	accepted bool
}

func (e *useSettledEffect) append(b []byte) []byte {
	return appendBool(le.AppendUint16(append(b, effUseSettled), e.item), e.accepted)
}

func (e *useSettledEffect) read(r *reader) { *e = useSettledEffect{r.u16(), r.u8() != 0} }

func (e *useSettledEffect) apply(c *Core) {
	for n := range c.useTable.Rows() {
		if r := c.useRow(n); r.item != e.item || r.disputed == 0 {
			continue
		}
		r := c.editUse(n)
		if e.accepted {
			r.booked = plus(r.booked, int64(r.disputed))
		}
		r.disputed = 0
	}
}

// useDeletedEffect empties the table of use by device.
type useDeletedEffect struct{}

func (*useDeletedEffect) append(b []byte) []byte { return append(b, effUseDeleted) }

func (*useDeletedEffect) read(*reader) {}

func (*useDeletedEffect) apply(c *Core) {
	for page := range uint32(c.useTable.Pages()) {
		c.useTable.Begin(page, table.Tag{}, c.index)
	}
	if c.derived {
		c.uses.indexAll()
	}
}

// useSetBackEffect comes before a clockEffect. It takes back the time that was booked in advance, and moves refusals
// out of the future.
type useSetBackEffect struct{ from, to uint32 } // unix seconds

func (e *useSetBackEffect) append(b []byte) []byte {
	return le.AppendUint32(le.AppendUint32(append(b, effUseSetBack), e.from), e.to)
}

func (e *useSetBackEffect) read(r *reader) { *e = useSetBackEffect{r.u32(), r.u32()} }

func (e *useSetBackEffect) apply(c *Core) {
	for n := range c.useTable.Rows() {
		if c.useRow(n).heldUntil > e.to {
			r, start := c.editUse(n), c.uses.owner(n/table.RowsPerPage).period.Start()
			r.held, r.heldUntil = r.heldAt(max(int64(e.from), start), 1), 0
		}
	}
	for n := uint32(0); n < c.refusalTable.Rows(); n += rowsPerRefusal {
		if c.refusalRow(n).last > e.to {
			r := (*refusalRow)(c.refusalTable.Edit(n, c.index))
			r.since, r.last = min(r.since, e.to), e.to
		}
	}
	for n := range c.shortageTable.Rows() {
		if c.shortageRow(n).last > e.to { // it counts again with its next attempt
			r := (*shortageRow)(c.shortageTable.Edit(n, c.index))
			r.seats = 0
		}
	}
}

// refusalEffect sets the latest refusal of a device in a project.
type refusalEffect struct {
	row     uint32 // first of the two
	refusal refusalRow
	asked   askedRow
}

func (e *refusalEffect) append(b []byte) []byte {
	r := &e.refusal
	b = append(le.AppendUint32(append(b, effRefusal), e.row), r.uuid[:]...)
	for _, v := range [...]uint32{r.project, r.item, r.since, r.last, r.times} {
		b = le.AppendUint32(b, v)
	}
	b = appendBool(le.AppendUint16(le.AppendUint16(b, r.code), r.cause), r.served)
	return append(append(b, e.asked.length), e.asked.bytes()...)
}

func (e *refusalEffect) read(r *reader) {
	e.row = r.u32()
	e.refusal = refusalRow{
		refusalKey: refusalKey{[16]byte(r.take(16)), r.u32()}, item: r.u32(), since: r.u32(), last: r.u32(),
		times: r.u32(), code: r.u16(), cause: r.u16(), served: r.u8() != 0,
	}
	e.asked.length = uint8(copy(e.asked.text[:], r.take(int(r.u8()))))
}

func (e *refusalEffect) apply(c *Core) {
	r := (*refusalRow)(c.refusalTable.Edit(e.row, c.index))
	if c.derived && !e.refusal.served && *r != e.refusal { // an erasure changes only the text
		c.refusals.touch(e.row, r.refusalKey, e.refusal.refusalKey)
	}
	*r = e.refusal
	*(*askedRow)(c.refusalTable.Edit(e.row+1, c.index)) = e.asked
}

// shortageEffect sets when an item last had no room for a device.
type shortageEffect struct {
	row      uint32
	shortage shortageRow
}

func (e *shortageEffect) append(b []byte) []byte {
	s := &e.shortage
	b = append(le.AppendUint32(append(b, effShortage), e.row), s.uuid[:]...)
	for _, v := range [...]uint32{s.item, s.last, s.lastOverQuota, s.seats, s.wantedUntil} {
		b = le.AppendUint32(b, v)
	}
	return b
}

func (e *shortageEffect) read(r *reader) {
	e.row = r.u32()
	e.shortage = shortageRow{
		seatKey: seatKey{[16]byte(r.take(16)), r.u32()}, last: r.u32(), lastOverQuota: r.u32(), seats: r.u32(),
		wantedUntil: r.u32(),
	}
}

func (e *shortageEffect) apply(c *Core) {
	r := (*shortageRow)(c.shortageTable.Edit(e.row, c.index))
	if c.derived {
		c.shortages.touch(e.row, r.seatKey, e.shortage.seatKey)
		c.countWanted(r, -1)
		c.countWanted(&e.shortage, 1)
	}
	*r = e.shortage
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}
