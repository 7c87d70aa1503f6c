package engine

// creditEffect gives a credit its new content, and counts what that changes of the item.
type creditEffect struct {
	row           uint32
	credit        creditRow // after it
	project, item uint32    // whose counts change
	// By how much; both in two's complement.
	setAside, notReported uint64

	inItem, inProject [2]cell // not on disk
}

func (e *creditEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effCredit), e.row)
	for _, v := range [...]uint32{e.credit.stream, e.credit.item, e.credit.project, e.credit.until, e.credit.uses, e.credit.over, e.project, e.item} {
		b = le.AppendUint32(b, v)
	}
	return le.AppendUint64(le.AppendUint64(b, e.setAside), e.notReported)
}

func (e *creditEffect) read(r *reader) {
	e.row = r.u32()
	e.credit = creditRow{stream: r.u32(), item: r.u32(), project: r.u32(), until: r.u32(), uses: r.u32(), over: r.u32()}
	e.project, e.item, e.setAside, e.notReported = r.u32(), r.u32(), r.u64(), r.u64()
}

func (e *creditEffect) find(c *Core) {
	item, project := c.counters.rowOf(creditKey(0, e.item)), c.counters.rowOf(creditKey(e.project, e.item))
	e.inItem = [2]cell{{item, creditSetAside}, {item, creditNotReported}}
	e.inProject = [2]cell{{project, creditSetAside}, {project, creditNotReported}}
}

func (e *creditEffect) apply(c *Core) {
	r := (*creditRow)(c.creditTable.Edit(e.row, c.index))
	if c.derived {
		c.creditIndex.change(e.row, r, &e.credit)
		sh := c.shares.share(e.item, e.project)
		sh.credit += e.setAside + e.notReported
		sh.of.setAside, sh.of.notReported = sh.of.setAside+e.setAside, sh.of.notReported+e.notReported
		sh.of.settled = true
		c.shares.touch(sh.of)
	}
	*r = e.credit
	for _, at := range [...]*[2]cell{&e.inItem, &e.inProject} {
		c.add(at[0], e.setAside)
		c.add(at[1], e.notReported)
	}
}
