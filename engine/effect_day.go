package engine

// dayUseEffect counts a seat on a day.
type dayUseEffect struct {
	place         place
	day           uint16
	project, item uint32
	scope         scope

	// Not on disk.
	cells [3]cell // by bit of scope
}

func (e *dayUseEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDayUse), uint32(e.place))
	b = le.AppendUint16(b, e.day)
	b = le.AppendUint32(b, e.project)
	b = le.AppendUint32(b, e.item)
	return append(b, byte(e.scope))
}

func (e *dayUseEffect) read(r *reader) {
	*e = dayUseEffect{place: place(r.u32()), day: r.u16(), project: r.u32(), item: r.u32(), scope: scope(r.u8())}
}

func (e *dayUseEffect) find(c *Core) {
	e.cells = e.scope.scoped(e.project, e.item, func(project, item uint32) cell {
		return c.counters.series(project, item, 0, Devices, Day, uint32(e.day))
	})
}

func (e *dayUseEffect) apply(c *Core) {
	c.editSeat(e.place).use(e.day)
	for _, x := range e.cells {
		c.add(x, 1)
	}
}
