package engine

// deniedEffect counts a check-in or report that was refused.
type deniedEffect struct {
	project uint32
	code    uint16
	item    uint32
	uuid    [16]byte
	record  uint32 // place among the latest denials

	// Not on disk.
	total, hour, day cell
}

func (e *deniedEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDenied), e.project)
	b = le.AppendUint16(b, e.code)
	b = le.AppendUint32(b, e.item)
	b = append(b, e.uuid[:]...)
	return le.AppendUint32(b, e.record)
}

func (e *deniedEffect) read(r *reader) {
	*e = deniedEffect{project: r.u32(), code: r.u16(), item: r.u32(), uuid: [16]byte(r.take(16)), record: r.u32()}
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
	*c.records.editRecord(e.record) = record{uuid: e.uuid, time: c.second, item: uint16(e.item), detail: e.code}
}
