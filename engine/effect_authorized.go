package engine

// authorizedEffect counts a check-in that was granted.
type authorizedEffect struct {
	row           uint32 // of the stream
	project, item uint32
	instances     uint32
	record        uint32 // place among the latest authorizations
	scope         scope  // where the client is new

	// Not on disk.
	cells              authorizedCells
	newTotals, newDays [3]cell // by bit of scope
}

// authorizedCells are the counters of authorizations of an item through a project, in an hour:
// of the item, of both, and of both in the hour and in its day.
type authorizedCells struct {
	project, item, hour uint32
	counters            [4]cell
}

// authorizedCells finds the counters of an authorization now; outside of a replay it makes missing
// ones. It remembers the last result: most check-ins of a batch have the same item and project.
func (c *counters) authorizedCells(project, item uint32) authorizedCells {
	hour := Hour.At(c.now)
	if last := &c.lineCache.authorized; last.project == project && last.item == item && last.hour == hour {
		return *last
	}
	cells := authorizedCells{project, item, hour, [4]cell{
		c.total(0, item, valueAuthorizations),
		c.total(project, item, valueAuthorizations),
		c.series(project, item, 0, Authorizations, Hour, hour),
		c.series(project, item, 0, Authorizations, Day, Day.At(c.now)),
	}}
	if cells.counters[0].row != noRow && cells.counters[1].row != noRow {
		c.lineCache.authorized = cells
	}
	return cells
}

func (e *authorizedEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effAuthorized), e.row)
	b = le.AppendUint32(b, e.project)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint32(b, e.instances)
	b = le.AppendUint32(b, e.record)
	return append(b, byte(e.scope))
}

func (e *authorizedEffect) read(r *reader) {
	*e = authorizedEffect{row: r.u32(), project: r.u32(), item: r.u32(), instances: r.u32(), record: r.u32(), scope: scope(r.u8())}
}

func (e *authorizedEffect) find(c *Core) {
	e.cells = c.counters.authorizedCells(e.project, e.item)
	if e.scope == 0 { // nearly always
		return
	}
	e.newTotals = e.scope.scoped(e.project, e.item, func(project, item uint32) cell { return c.counters.total(project, item, valueDevices) })
	e.newDays = e.scope.scoped(e.project, e.item, func(project, item uint32) cell {
		return c.counters.series(project, item, 0, NewDevices, Day, Day.At(c.now))
	})
}

func (e *authorizedEffect) apply(c *Core) {
	if e.row >= c.deviceTable.Rows() {
		c.fault = errNoRow
		return
	}
	for _, x := range e.cells.counters {
		c.add(x, 1)
	}
	for i := range e.newDays {
		if e.scope>>i&1 != 0 {
			c.add(e.newTotals[i], 1)
			c.add(e.newDays[i], 1)
		}
	}
	*c.records.editRecord(e.record) = record{uuid: c.device(e.row).uuid, time: c.second, item: uint16(e.item), count: e.instances}
}
