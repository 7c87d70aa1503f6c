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
	Waiting           uint64        // devices in the queue
	Modules           []ModuleSeats // of a token pool, whose numbers are tokens [MOD-3]
}

// ModuleSeats is a module of a token pool.
type ModuleSeats struct {
	Name       string
	Cost, Held uint64 // tokens: of one device, and of all
}

// ModulesMax bounds the modules of a token pool.
const ModulesMax = 64

// Holder is a client that holds a seat through the project.
type Holder struct {
	Label   string // "" if it has none
	Seats   uint32
	Until   uint32 // unix second at which the seat is free, unless it is renewed
	Modules uint64 // of a token pool: bit n is set if it holds module n of [ItemSeats]
}

func appendSeatList(dst []byte, a *Answer) []byte {
	list, named := a.Seats, uint64(0)
	if list.Named {
		named = 1
	}
	dst = appendUint(appendUint(appendAnswerHead(dst, 6, a), uint64(list.Next)), named)
	dst = appendArray(dst, len(list.Items))
	for _, it := range list.Items {
		dst = appendUint(appendArray(dst, 10), uint64(it.Item))
		for _, text := range []string{it.Name, it.Description, it.Product} {
			dst = appendString(dst, []byte(text))
		}
		for _, n := range []uint64{uint64(it.ChargeWay), it.Quota, it.Used, it.Free, it.Waiting} {
			dst = appendUint(dst, n)
		}
		dst = appendArray(dst, len(it.Modules))
		for _, m := range it.Modules {
			dst = appendUint(appendUint(appendString(appendArray(dst, 3), []byte(m.Name)), m.Cost), m.Held)
		}
	}
	dst = appendArray(dst, len(list.Holders))
	for _, h := range list.Holders {
		dst = appendString(appendArray(dst, 4), []byte(h.Label))
		dst = appendUint(appendUint(appendUint(dst, uint64(h.Seats)), uint64(h.Until)), h.Modules)
	}
	return dst
}

func (c *cursor) seatList() *SeatList {
	list := &SeatList{Next: c.uint32("next"), Named: c.uint("named") != 0}
	c.rows("items", SeatsMax, 9, func(further int) int {
		list.Items = append(list.Items, ItemSeats{
			c.uint32("item"), c.text("item name"), c.text("description"), c.text("product"),
			uint8(min(c.uint("charge way"), 255)), c.uint("quota"), c.uint("used"), c.uint("free"), c.uint("waiting"), nil,
		})
		if further == 0 {
			return 0
		}
		list.Items[len(list.Items)-1].Modules = c.moduleSeats()
		return 1
	})
	c.rows("holders", SeatsMax, 3, func(further int) int {
		list.Holders = append(list.Holders, Holder{c.text("label"), c.uint32("seats"), c.uint32("until"), 0})
		if further == 0 {
			return 0
		}
		list.Holders[len(list.Holders)-1].Modules = c.uint("held modules")
		return 1
	})
	return list
}

func (c *cursor) moduleSeats() (list []ModuleSeats) {
	c.rows("modules", ModulesMax, 3, func(int) int {
		list = append(list, ModuleSeats{c.text("module"), c.uint("cost"), c.uint("held")})
		return 0
	})
	return list
}

func (c *cursor) text(field string) string { return string(c.blob(MaxRecord, field)) }

// rows reads a list of arrays that have some required fields. read gets the number of further fields, and
// returns how many of these it has read. The rest is skipped.
func (c *cursor) rows(field string, most, required int, read func(further int) int) {
	n := c.array(field)
	if n > most {
		c.fail(field)
	}
	for ; n > 0 && c.fault == ""; n-- {
		further := c.array(field) - required
		if further < 0 {
			c.fail(field)
			return
		}
		c.skip(further-read(further), field)
	}
}
