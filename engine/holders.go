package engine

// Holder is a device that holds a seat on an item.
type Holder struct {
	UUID      [16]byte
	FirstSeen int64 // unix seconds, the day's first
	LastSeen  int64 // unix seconds, by any of its applications
	LastUse   int64 // unix seconds, begin of the newest day that a report counted for the item, 0: none
}

// Holders visits the devices that hold a seat on an item, from a row of the device table
// on. It looks at a bounded number of rows, so that decisions go on: next is where to go
// on, 0 when it is through.
func (c *Core) Holders(item, from uint32, visit func(*Holder)) (next uint32) {
	end := min(from+deviceScanRows, c.deviceTable.Rows())
	for n := from; n < end; n++ {
		d := c.device(n)
		if d.flags&flagSecondary != 0 {
			continue
		}
		seats := clientSeats{c, client{n, d}, true}
		if _, held := seats.held(item); held == nil {
			continue
		}
		h := Holder{UUID: d.uuid}
		c.streams(seats.cl, func(_ uint32, d *deviceRow) bool {
			if first := int64(d.firstSeen) * 86400; h.FirstSeen == 0 || first < h.FirstSeen {
				h.FirstSeen = first
			}
			h.LastSeen = max(h.LastSeen, int64(d.lastSeen))
			return true
		})
		seats.each(func(_ place, s *seat) bool { // also uses through other projects
			if s.item == item {
				h.LastUse = max(h.LastUse, int64(s.lastDay)*86400)
			}
			return true
		})
		visit(&h)
	}
	if end == c.deviceTable.Rows() {
		return 0
	}
	return end
}

// FreedSeats says how many seats of an item were freed or given back early in the last 30
// days, and from when on one of them does not count any more, unix seconds; 0: there are none.
func (c *Core) FreedSeats(item uint32) (n uint64, again int64) {
	for back := range uint32(freeDays) {
		if freed := c.counters.value(counterKey{item: item, bucket: c.day() - back, span: spanFreed}, 0); freed > 0 {
			n, again = n+freed, int64(c.day()-back+freeDays)*86400
		}
	}
	return n, again
}
