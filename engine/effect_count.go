package engine

import "muster/internal/quota"

// scope says for which of a seat's counters something is new: another of the
// client's seats may have counted there already.
type scope uint8

const (
	ofBoth    scope = 1 << iota // of the project and the item together
	ofItem                      // of the item, in all projects
	ofProject                   // of the project, all its items
)

// scoped calls cell for every bit of the scope, with the project and item that
// the bit stands for.
func (s scope) scoped(project, item uint32, of func(project, item uint32) cell) (cells [3]cell) {
	keys := [3][2]uint32{{project, item}, {0, item}, {project, 0}}
	for i, k := range keys {
		cells[i].row = noRow
		if s>>i&1 != 0 {
			cells[i] = of(k[0], k[1])
		}
	}
	return cells
}

// counterEffect gives a counter row to a key.
type counterEffect struct {
	row uint32
	key counterKey
}

func (e *counterEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effCounter), e.row)
	b = le.AppendUint32(b, e.key.project)
	b = le.AppendUint32(b, e.key.item)
	b = le.AppendUint32(b, e.key.bucket)
	b = le.AppendUint16(b, e.key.module)
	return le.AppendUint16(b, e.key.span)
}

func (e *counterEffect) read(r *reader) {
	*e = counterEffect{r.u32(), counterKey{r.u32(), r.u32(), r.u32(), r.u16(), r.u16()}}
}

func (e *counterEffect) apply(c *Core) { e.applyTo(&c.counters) }

func (e *counterEffect) applyTo(c *counters) {
	r := c.editCounter(e.row)
	if !c.leading || r.key != (counterKey{}) { // cells of the row's former key
		c.lineCache = lineCache{}
	}
	if c.derived && r.key != (counterKey{}) {
		c.keys.remove(r.key)
	}
	*r = counterRow{key: e.key}
	c.keys.add(e.key, e.row)
}

// countEffect counts something else than a report.
type countEffect struct {
	row   uint32
	value uint8
	delta uint64
}

func (e *countEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effCount), e.row)
	return le.AppendUint64(append(b, e.value), e.delta)
}

func (e *countEffect) read(r *reader) { *e = countEffect{r.u32(), r.u8() % counterValues, r.u64()} }

func (e *countEffect) apply(c *Core) {
	c.add(cell{e.row, e.value}, e.delta)
	if !c.derived {
		return
	}
	switch k := c.counter(e.row).key; {
	case k.span == spanTotal && k.project != 0 && k.item != 0 && e.value == valueUses:
		sh := c.shares.share(k.item, k.project)
		sh.life.Counted += e.delta
		c.shares.changed(sh)
	case k.span == spanDisputed && k.project == 0 && e.value == disputedOpen:
		c.shares.itemState(k.item).disputed += e.delta
		c.shares.touch(c.shares.itemState(k.item))
	case k.span == spanQueue:
		st := c.shares.itemState(k.item)
		st.queued = true
		c.shares.touch(st)
	case k.span >= spanSeries && k.project != 0:
		if g, _ := k.grain(); g == Day && sumFor(&quota.Use{}, k.measure()) != nil {
			sh := c.shares.share(k.item, k.project)
			sh.addToPeriod(k.measure(), k.bucket*counterValues+uint32(e.value), e.delta)
			c.shares.changed(sh)
		}
	}
}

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

// slotRowEffect begins a row that remembers in which slots a seat was used.
type slotRowEffect struct {
	row    uint32
	owner  place
	item   uint32
	bucket uint32
}

func (e *slotRowEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSlotRow), e.row)
	b = le.AppendUint32(b, uint32(e.owner))
	b = le.AppendUint32(b, e.item)
	return le.AppendUint32(b, e.bucket)
}

func (e *slotRowEffect) read(r *reader) {
	*e = slotRowEffect{r.u32(), place(r.u32()), r.u32(), r.u32()}
}

func (e *slotRowEffect) apply(c *Core) {
	c.slotIndex.set(e.row, slotRow{owner: uint32(e.owner), item: e.item, bucket: e.bucket})
}

// slotsPackedEffect gives a row the packed slots of two.
type slotsPackedEffect struct {
	row    uint32
	packed slotRow
}

func (e *slotsPackedEffect) append(b []byte) []byte {
	b = append(b, effSlotsPacked)
	for _, v := range [...]uint32{e.row, e.packed.owner, e.packed.item, e.packed.bucket, e.packed.span} {
		b = le.AppendUint32(b, v)
	}
	for _, word := range e.packed.bits {
		b = le.AppendUint64(b, word)
	}
	return b
}

func (e *slotsPackedEffect) read(r *reader) {
	*e = slotsPackedEffect{r.u32(), slotRow{owner: r.u32(), item: r.u32(), bucket: r.u32(), span: r.u32()}}
	for i := range e.packed.bits {
		e.packed.bits[i] = r.u64()
	}
}

func (e *slotsPackedEffect) apply(c *Core) { c.slotIndex.set(e.row, e.packed) }

// slotUseEffect counts a seat in a slot [SLOT-1].
type slotUseEffect struct {
	row           uint32 // of the seat's slots
	slot          uint32
	project, item uint32
	weight        uint32 // 1, or instances
	overuse       uint32 // drawn from the item's budget
	scope         scope

	// Not on disk.
	inBoth, inItem, budget cell
}

func (e *slotUseEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSlotUse), e.row)
	b = le.AppendUint32(b, e.slot)
	b = le.AppendUint32(b, e.project)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint32(b, e.weight)
	b = le.AppendUint32(b, e.overuse)
	return append(b, byte(e.scope))
}

func (e *slotUseEffect) read(r *reader) {
	*e = slotUseEffect{row: r.u32(), slot: r.u32(), project: r.u32(), item: r.u32(), weight: r.u32(), overuse: r.u32(), scope: scope(r.u8())}
}

func (e *slotUseEffect) find(c *Core) {
	e.inBoth, e.inItem, e.budget = cell{row: noRow}, cell{row: noRow}, cell{row: noRow}
	if e.scope&ofBoth != 0 {
		e.inBoth = c.counters.series(e.project, e.item, 0, Concurrency, Slot, e.slot)
	}
	if e.scope&ofItem != 0 {
		e.inItem = c.counters.series(0, e.item, 0, Concurrency, Slot, e.slot)
	}
	if e.overuse != 0 {
		e.budget = c.counters.total(0, e.item, valueOveruse)
	}
}

func (e *slotUseEffect) apply(c *Core) {
	r := (*slotRow)(c.slotTable.Edit(e.row, c.index))
	r.bits.set(e.slot % slotsPerRow)
	c.add(e.inBoth, uint64(e.weight))
	c.add(e.inItem, uint64(e.weight))
	c.add(e.budget, uint64(e.overuse))
}

// peakEffect says that more are in use at a time than before in an hour or a day.
type peakEffect struct {
	project, item uint32
	hour          uint32
	n             uint64

	// Not on disk.
	inHour, inDay cell
}

func (e *peakEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effPeak), e.project)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint32(b, e.hour)
	return le.AppendUint64(b, e.n)
}

func (e *peakEffect) read(r *reader) {
	*e = peakEffect{project: r.u32(), item: r.u32(), hour: r.u32(), n: r.u64()}
}

func (e *peakEffect) find(c *Core) {
	e.inHour = c.counters.series(e.project, e.item, 0, Concurrency, Hour, e.hour)
	e.inDay = c.counters.series(e.project, e.item, 0, Concurrency, Day, e.hour/24)
}

func (e *peakEffect) apply(c *Core) {
	for _, x := range [...]cell{e.inHour, e.inDay} {
		if x.row != noRow {
			v := &c.editCounter(x.row).values[x.at]
			*v = max(*v, e.n)
		}
	}
}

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
	if c.derived && !c.leading { // the leader does it before the seat is taken
		c.supersede(&c.device(e.row).uuid, e.item)
	}
}
