package engine

// detailPageEffect gives a page of details to a ring.
type detailPageEffect struct {
	page  uint32
	owner detailOwner
}

func (e *detailPageEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effDetailPage), e.page)
	b = le.AppendUint32(b, e.owner.project)
	b = le.AppendUint16(b, e.owner.day)
	return append(b, byte(e.owner.kind), e.owner.part)
}

func (e *detailPageEffect) read(r *reader) {
	*e = detailPageEffect{r.u32(), detailOwner{r.u32(), r.u16(), RecordKind(r.u8()) % recordKinds, r.u8() % ringParts}}
}

func (e *detailPageEffect) apply(c *Core) { e.applyTo(&c.records) }

func (e *detailPageEffect) applyTo(l *records) {
	if l.derived {
		from := detailOwner{}
		if int(e.page) < l.detailTable.Pages() {
			from = l.detailsOwner(e.page)
		}
		l.rings.takePage(e.page, from, e.owner)
	}
	l.detailTable.Begin(e.page, e.owner.tag(), l.index)
}
