package engine

// disputedOldEffect says that a report had counts above the ceiling, which are shown with the
// report. Clusters write it as long as nodes of an older release may lead.
type disputedOldEffect struct {
	project, item uint32
	n             uint64
	record        uint32 // of the report
	inItem, total cell   // not on disk
}

func (e *disputedOldEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDisputedOld), e.project)
	b = le.AppendUint32(b, e.item)
	b = le.AppendUint64(b, e.n)
	return le.AppendUint32(b, e.record)
}

func (e *disputedOldEffect) read(r *reader) {
	*e = disputedOldEffect{project: r.u32(), item: r.u32(), n: r.u64(), record: r.u32()}
}

func (e *disputedOldEffect) find(c *Core) {
	e.inItem = cell{c.counters.rowOf(disputedKey(0, e.item)), disputedOpen}
	e.total = cell{c.counters.rowOf(disputedKey(e.project, e.item)), disputedOpen}
}

func (e *disputedOldEffect) apply(c *Core) {
	e.count(c)
	r := c.records.editRecord(e.record)
	r.count = uint32(min(uint64(r.count)+e.n, 1<<32-1))
}

func (e *disputedOldEffect) count(c *Core) {
	c.add(e.inItem, e.n)
	c.add(e.total, e.n)
	if c.derived {
		c.shares.itemState(e.item).disputed += e.n
	}
}

// disputedEffect is the same with a record of its own: what was counted can be told from it.
type disputedEffect struct {
	disputedOldEffect
	uuid   [16]byte
	slot   uint32
	module uint16
}

func (e *disputedEffect) append(b []byte) []byte {
	at := len(b)
	b = e.disputedOldEffect.append(b)
	b[at] = effDisputed
	b = append(b, e.uuid[:]...)
	return le.AppendUint16(le.AppendUint32(b, e.slot), e.module)
}

func (e *disputedEffect) read(r *reader) {
	e.disputedOldEffect.read(r)
	e.uuid, e.slot, e.module = [16]byte(r.take(16)), r.u32(), r.u16()
}

func (e *disputedEffect) apply(c *Core) {
	e.count(c)
	*c.records.editRecord(e.record) = record{
		uuid: e.uuid, time: c.second, slot: e.slot | recordDisputed, item: uint16(e.item), detail: e.module, count: uint32(min(e.n, 1<<32-1)),
	}
}
