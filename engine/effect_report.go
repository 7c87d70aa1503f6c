package engine

import "muster/protocol"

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
		c.cells = c.cells[:0]
		for i := range e.lines {
			c.cells = append(c.cells, c.counters.lineCells(key(&e.lines[i]))[0])
		}
		e.cells = c.cells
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
	if c.derived {
		sh := c.shares.share(e.item, e.project)
		sh.uses += sum
		c.shares.touch(sh.of)
	}
	// Field by field: a copy of what was just written would wait for every store
	// before it that misses the cache.
	r := c.records.editRecord(e.record)
	r.uuid, r.time, r.item = c.device(e.row).uuid, c.second, uint16(e.item)
	r.slot, r.detail, r.count = 0, 0, 0
	if len(e.lines) > 0 {
		r.slot, r.detail, r.count = e.lines[0].Slot, e.lines[0].Module, uint32(min(sum, 1<<32-1))
	}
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
