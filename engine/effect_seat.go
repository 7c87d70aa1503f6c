package engine

// seatEffect gives a seat its new content.
type seatEffect struct {
	place place
	seat  seat
}

func (e *seatEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSeat), uint32(e.place))
	b = le.AppendUint32(b, e.seat.item)
	b = le.AppendUint32(b, e.seat.activeUntil)
	b = le.AppendUint32(b, e.seat.days)
	b = le.AppendUint16(b, e.seat.lastDay)
	b = le.AppendUint16(b, e.seat.project)
	b = le.AppendUint16(b, e.seat.detail)
	return le.AppendUint16(b, e.seat.flags)
}

func (e *seatEffect) read(r *reader) { *e = seatEffect{place(r.u32()), r.seat()} }

func (r *reader) seat() seat {
	return seat{item: r.u32(), activeUntil: r.u32(), days: r.u32(), lastDay: r.u16(), project: r.u16(), detail: r.u16(), flags: r.u16()}
}

func (e *seatEffect) apply(c *Core) {
	s := c.editSeat(e.place)
	if c.derived {
		if s.item != 0 {
			c.shares.seatEnds(s.item, uint32(s.project), s.activeUntil, -s.occupies())
		}
		c.shares.countSeat(&e.seat)
	}
	*s = e.seat
}

// seatRowEffect begins a row of further seats of a client.
type seatRowEffect struct {
	row, owner uint32
	previous   uint32 // seat row + 1 that points to it, 0: the owner's device row does
}

func (e *seatRowEffect) append(b []byte) []byte {
	b = le.AppendUint32(append(b, effSeatRow), e.row)
	b = le.AppendUint32(b, e.owner)
	return le.AppendUint32(b, e.previous)
}

func (e *seatRowEffect) read(r *reader) { *e = seatRowEffect{r.u32(), r.u32(), r.u32()} }

func (e *seatRowEffect) apply(c *Core) {
	c.seatTable.Edit(e.row, c.index)
	if e.previous == 0 {
		c.editDevice(e.owner).moreSeats = e.row + 1
		return
	}
	(*seatRow)(c.seatTable.Edit(e.previous-1, c.index)).next = e.row + 1
}
