package engine

// clockEffect says that the clock was set back: what the operator accepted.
// Seats that were granted by the later clock end at most their item's time from
// now on, and use on days after today is forgotten.
type clockEffect struct {
	time  int64 // unix nanoseconds, from now on
	items []clockLimit
}

// clockLimit is when seats on an item end at the latest.
type clockLimit struct {
	item  uint32
	until uint32 // unix seconds
}

func (e *clockEffect) append(b []byte) []byte {
	b = le.AppendUint64(append(b, effClock), uint64(e.time))
	b = le.AppendUint32(b, uint32(len(e.items)))
	for _, l := range e.items {
		b = le.AppendUint32(le.AppendUint32(b, l.item), l.until)
	}
	return b
}

func (e *clockEffect) read(r *reader) {
	e.time = int64(r.u64())
	for range min(int(r.u32()), len(r.b)/8) {
		e.items = append(e.items, clockLimit{r.u32(), r.u32()})
	}
}

func (e *clockEffect) apply(c *Core) {
	c.begin(c.index, e.time)
	until := map[uint32]uint32{}
	for _, l := range e.items {
		until[l.item] = l.until
	}
	for n := range c.deviceTable.Rows() {
		c.setSeatBack(place(n), &c.device(n).seat, until)
		if d := c.device(n); d.lastSeen > c.second {
			e := c.editDevice(n)
			e.lastSeen, e.firstSeen = c.second, min(e.firstSeen, uint16(c.day()))
		}
	}
	for n := range c.seatTable.Rows() * seatsPerRow {
		c.setSeatBack(inSeats|place(n), &c.seatRow(n / seatsPerRow).seats[n%seatsPerRow], until)
	}
	for n := range c.creditTable.Rows() {
		if limit, known := until[c.credit(n).item]; known && c.credit(n).until > limit {
			(*creditRow)(c.creditTable.Edit(n, c.index)).until = limit
		}
	}
	if c.derived {
		c.derive()
	}
}

// setSeatBack changes a seat only if the later clock shows in it: most rows of a
// large table stay as they are.
func (c *Core) setSeatBack(p place, s *seat, until map[uint32]uint32) {
	limit, known := until[s.item]
	today := uint16(c.day())
	if known && s.activeUntil > limit {
		c.editSeat(p).activeUntil = limit
	}
	if s.lastDay > today {
		e := c.editSeat(p)
		e.days >>= e.lastDay - today
		e.lastDay = today
	}
}

// clockStepEffect says that an earlier clock was accepted, with the difference.
type clockStepEffect struct{ seconds uint32 }

func (e *clockStepEffect) append(b []byte) []byte {
	return le.AppendUint32(append(b, effClockStep), e.seconds)
}

func (e *clockStepEffect) read(r *reader) { e.seconds = r.u32() }

func (e *clockStepEffect) apply(c *Core) {
	m := (*metaRow)(c.metaTable.Edit(0, c.index))
	m.steps, m.back = m.steps+1, m.back+e.seconds
}
