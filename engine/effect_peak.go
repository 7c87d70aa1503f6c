package engine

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
