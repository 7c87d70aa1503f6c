package engine

import (
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// Seats that are held without contact: borrowed by an application [BORROW-1], or taken by a device license [ALONE-2]. Such
// a seat is an ordinary one that ends late. Its loan says why, and is kept beside it as an object, since few seats have one.

// loan is why a seat is held without contact. The zero value is none.
type loan struct {
	uuid     [16]byte
	item     uint32
	borrowed uint32 // until this unix second
	licensed uint32 // by a device license, until this unix second; the seat can't be freed earlier [ALONE-4]
	machine  uint64 // mark of the machine that has the device license
}

func (l *loan) until() uint32 { return max(l.borrowed, l.licensed) }

func loanKey(at place) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectLoan, ID: uint32(at) + 1}
}

// loanBytes is the size of a loan in its object.
const loanBytes = 16 + 4 + 4 + 4 + 8

func (c *Core) putLoan(at place, l loan, list []borrower) {
	b := le.AppendUint32(le.AppendUint32(le.AppendUint32(l.uuid[:], l.item), l.borrowed), l.licensed)
	b = le.AppendUint64(b, l.machine)
	for _, by := range list {
		b = le.AppendUint64(le.AppendUint32(b, by.stream), by.use)
	}
	c.PutObject(loanKey(at), b)
}

func readLoan(data []byte) loan {
	if len(data) < loanBytes {
		return loan{}
	}
	r := reader{b: data}
	return loan{[16]byte(r.take(16)), r.u32(), r.u32(), r.u32(), r.u64()}
}

// storedLoan is the last loan of a seat, also after its end.
func (c *Core) storedLoan(at place) loan {
	l := readLoan(c.Object(loanKey(at)))
	if l.item == 0 || c.seatAt(at).item != l.item || c.seatAt(at).flags&seatEnded != 0 {
		return loan{}
	}
	return l
}

// loanAt is the loan of a seat, as far as it lasts now.
func (c *Core) loanAt(at place) loan {
	l := c.storedLoan(at)
	if l.until() <= c.second || !c.seatAt(at).held(c.second) {
		return loan{}
	}
	if l.borrowed <= c.second {
		l.borrowed = 0
	}
	if l.licensed <= c.second {
		l.licensed, l.machine = 0, 0
	}
	return l
}

// hadLoans spares the search for loans on a server that never had one.
func (c *Core) hadLoans() bool { return c.objects.NextID(catalog.ObjectLoan) > 1 }

// loanOf is the loan of a client's seat on an item.
func (c *Core) loanOf(uuid *[16]byte, item uint32) loan {
	if !c.hadLoans() {
		return loan{}
	}
	seats := c.clientSeats(uuid)
	if at, st := seats.held(item); st != nil {
		return c.loanAt(at)
	}
	return loan{}
}

// lend adds a loan to that of a seat. A grant that was given before may still be in use, so no loan gets shorter.
func (c *Core) lend(at place, l loan) {
	before := c.loanAt(at)
	if before.licensed != 0 {
		l.machine = before.machine
	}
	l.borrowed, l.licensed = max(l.borrowed, before.borrowed), max(l.licensed, before.licensed)
	c.putLoan(at, l, c.borrowers(at))
	if c.catalog.ItemAt(l.item).ChargeWay.BySlot() {
		c.countLoan(at)
	}
}

func (c *Core) endLoan(at place) {
	if len(c.Object(loanKey(at))) > 0 {
		c.PutObject(loanKey(at), nil)
	}
}

// loanIndex is derived from the objects of loans and device licenses.
type loanIndex struct {
	ofItem      map[uint32]map[place]bool
	licenseEnds map[uint32]int64 // unix seconds, by serial number
}

func (c *Core) indexLoans() {
	c.loanIndex = loanIndex{map[uint32]map[place]bool{}, map[uint32]int64{}}
	for _, kind := range []catalog.ObjectKind{catalog.ObjectLoan, catalog.ObjectDeviceLicense} {
		for _, id := range c.objects.IDs(kind) {
			c.indexLoan(catalog.ObjectKey{Kind: kind, ID: id}, nil)
		}
	}
}

// indexLoan follows an object that was written, of any kind.
func (c *Core) indexLoan(key catalog.ObjectKey, before []byte) {
	switch x := &c.loanIndex; key.Kind {
	case catalog.ObjectDeviceLicense:
		delete(x.licenseEnds, key.ID)
		if l, err := c.DeviceLicense(key.ID); err == nil {
			x.licenseEnds[key.ID] = l.Until
		}
	case catalog.ObjectLoan:
		at, item := place(key.ID-1), readLoan(c.Object(key)).item
		delete(x.ofItem[readLoan(before).item], at)
		if item == 0 {
			return
		}
		if x.ofItem[item] == nil {
			x.ofItem[item] = map[place]bool{}
		}
		x.ofItem[item][at] = true
	}
}

// loans are the places of all seats that have a loan, or an ended one that is still kept.
func (c *Core) loans() []place {
	ids := c.objects.IDs(catalog.ObjectLoan)
	places := make([]place, len(ids))
	for i, id := range ids {
		places[i] = place(id - 1)
	}
	return places
}

// borrowing is the loan that a check-in asks for.
func (c *Core) borrowing(d *Decision, item *catalog.Item) loan {
	until := int64(d.Request.CheckIn.BorrowUntil) // Project.Permits has bounded it
	if until <= c.now {
		return loan{}
	}
	return loan{uuid: d.Request.UUID, item: item.Ordinal, borrowed: uint32(min(until, item.GrantsEnd(c.now)))}
}

// fitGrant marks the grant of a borrowed seat. A device license does not make the grants of check-ins longer.
func (l *loan) fitGrant(g *license.Grant, ordinary uint32) {
	if l.licensed != 0 {
		g.ActiveUntil = min(g.ActiveUntil, int64(max(ordinary, l.borrowed)))
	}
	if g.ActiveUntil <= int64(l.borrowed) {
		g.Flags |= license.GrantBorrowed
	}
}

// passLoans goes through the loans once in each slot: obsolete ones go, and those of concurrent items count as used.
// With many, it takes several batches.
func (c *Core) passLoans() {
	if c.loanSlot != c.slot() {
		c.loanSlot, c.loansDue = c.slot(), c.loans()
	}
	for range min(choresPerBatch, len(c.loansDue)) {
		at := c.loansDue[0]
		c.loansDue = c.loansDue[1:]
		switch l := c.loanAt(at); {
		case l == loan{} && !c.mayRevive(c.storedLoan(at)):
			c.endLoan(at)
		case l != loan{} && c.catalog.ItemAt(l.item).ChargeWay.BySlot():
			c.countLoan(at)
		}
	}
}

// mayRevive says whether a loan has ended by a clock that the operator can still take back.
func (c *Core) mayRevive(l loan) bool {
	return l.until() <= c.second && c.maySetBackBefore(int64(l.until()))
}

// countLoan counts a seat in the present slot, as a report would. A later report of that slot does not count it again.
func (c *Core) countLoan(at place) {
	l := c.loanAt(at)
	c.countSlots(c.catalog.ItemAt(l.item), at, c.seatAt(at), &l.uuid, []protocol.Line{{Slot: c.slot()}})
}

// keepLoans gives seats with a loan their ends back, after the clock was set back: their grants last.
func (c *Core) keepLoans() {
	for _, at := range c.loans() {
		if st, l := *c.seatAt(at), c.storedLoan(at); max(st.activeUntil, c.second) < l.until() {
			st.activeUntil = l.until()
			c.setSeat(at, st)
		}
	}
}
