package engine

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
	if !c.making || r.key != (counterKey{}) { // cells of the row's former key
		c.lineCache = lineCache{}
	}
	if c.derived && r.key != (counterKey{}) {
		c.keys.remove(r.key, e.row)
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
		sh.uses += e.delta
		c.shares.touch(sh.of)
	case k.span == spanDisputed && k.project == 0 && e.value == disputedOpen:
		c.shares.itemState(k.item).disputed += e.delta
		c.shares.touch(c.shares.itemState(k.item))
	}
}
