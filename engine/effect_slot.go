package engine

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
	r := (*slotRow)(c.slotTable.Edit(e.row, c.index))
	*r = slotRow{owner: uint32(e.owner), item: e.item, bucket: e.bucket}
	if c.derived {
		c.slotRows[slotKey{e.owner, e.bucket % slotRowsCircle}] = e.row
	}
}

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
	bit := e.slot % slotsPerRow
	r.bits[bit/64] |= 1 << (bit % 64)
	c.add(e.inBoth, uint64(e.weight))
	c.add(e.inItem, uint64(e.weight))
	c.add(e.budget, uint64(e.overuse))
}
