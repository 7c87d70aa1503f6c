package protocol

// SeatsMax bounds the items and the holders in one answer, so that it fits a record.
const SeatsMax = 32

// SeatList answers a [KindSeats] request [TOOL-2]. A request without an item gets Items, one with an item gets Holders.
type SeatList struct {
	// Next is Request.From of the request for the rest; 0: there is none.
	Next uint32
	// Named says that the project shows who holds its seats.
	Named   bool
	Items   []ItemSeats
	Holders []Holder
}

// ItemSeats is an item of the project that serves now.
type ItemSeats struct {
	Item                       uint32 // ordinal
	Name, Description, Product string
	ChargeWay                  uint8
	// Quota, Used and Free are seats, or scans and pages. Used is through all projects. Free is what this project can
	// still have within the quota.
	Quota, Used, Free uint64
	Waiting           uint64 // devices in the queue
}

// Holder is a client that holds a seat through the project.
type Holder struct {
	Label string // "" if it has none
	Seats uint32
	Until uint32 // unix second at which the seat is free, unless it is renewed
}

func appendSeatList(dst []byte, a *Answer) []byte {
	list, named := a.Seats, uint64(0)
	if list.Named {
		named = 1
	}
	dst = appendUint(appendUint(appendAnswerHead(dst, 6, a), uint64(list.Next)), named)
	dst = appendArray(dst, len(list.Items))
	for _, it := range list.Items {
		dst = appendUint(appendArray(dst, 9), uint64(it.Item))
		for _, text := range []string{it.Name, it.Description, it.Product} {
			dst = appendString(dst, []byte(text))
		}
		for _, n := range []uint64{uint64(it.ChargeWay), it.Quota, it.Used, it.Free, it.Waiting} {
			dst = appendUint(dst, n)
		}
	}
	dst = appendArray(dst, len(list.Holders))
	for _, h := range list.Holders {
		dst = appendString(appendArray(dst, 3), []byte(h.Label))
		dst = appendUint(appendUint(dst, uint64(h.Seats)), uint64(h.Until))
	}
	return dst
}

func (c *cursor) seatList() *SeatList {
	list := &SeatList{Next: c.uint32("next"), Named: c.uint("named") != 0}
	text := func(field string) string { return string(c.blob(MaxRecord, field)) }
	c.rows("items", 9, func() {
		list.Items = append(list.Items, ItemSeats{
			c.uint32("item"), text("item name"), text("description"), text("product"),
			uint8(min(c.uint("charge way"), 255)), c.uint("quota"), c.uint("used"), c.uint("free"), c.uint("waiting"),
		})
	})
	c.rows("holders", 3, func() {
		list.Holders = append(list.Holders, Holder{text("label"), c.uint32("seats"), c.uint32("until")})
	})
	return list
}

// rows reads a list of up to SeatsMax arrays, and skips the fields of each behind the known ones.
func (c *cursor) rows(field string, known int, read func()) {
	n := c.array(field)
	if n > SeatsMax {
		c.fail(field)
	}
	for ; n > 0 && c.fault == ""; n-- {
		fields := c.array(field)
		if fields < known {
			c.fail(field)
			return
		}
		read()
		c.skip(fields-known, field)
	}
}
