package engine

// withdrawEffect says that the operator rejected a report after it was counted.
type withdrawEffect struct {
	record        uint32 // place among the latest reports
	slot          uint32 // of the record, with its flags after it
	project, item uint32
	n             uint64

	inItem, inProject cell // not on disk
}

func (e *withdrawEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effWithdraw), e.record)
	b = le.AppendUint32(b, e.slot)
	b = le.AppendUint32(b, e.project)
	b = le.AppendUint32(b, e.item)
	return le.AppendUint64(b, e.n)
}

func (e *withdrawEffect) read(r *reader) {
	*e = withdrawEffect{record: r.u32(), slot: r.u32(), project: r.u32(), item: r.u32(), n: r.u64()}
}

func (e *withdrawEffect) find(c *Core) {
	e.inItem = cell{c.counters.rowOf(creditKey(0, e.item)), creditWithdrawn}
	e.inProject = cell{c.counters.rowOf(creditKey(e.project, e.item)), creditWithdrawn}
}

func (e *withdrawEffect) apply(c *Core) {
	(*recordRow)(c.detailTable.Edit(e.record/recordsPerRow, c.index))[e.record%recordsPerRow].slot = e.slot
	c.add(e.inItem, e.n)
	c.add(e.inProject, e.n)
	if c.derived {
		sh := c.shares.share(e.item, e.project)
		sh.credit -= e.n
		sh.of.withdrawn += e.n
		sh.of.settled = true
		c.shares.touch(sh.of)
	}
}
