package engine

import (
	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// What check-ins and time do with loans [BORROW-1], [ALONE-2].

func (c *Core) putLoan(at place, l loan, list []borrower) {
	b := le.AppendUint32(le.AppendUint32(le.AppendUint32(l.uuid[:], l.item), l.borrowed), l.licensed)
	b = le.AppendUint64(b, l.machine)
	for _, by := range list {
		b = le.AppendUint64(le.AppendUint32(b, by.stream), by.use)
	}
	c.PutObject(loanKey(at), b)
}

// loanOf is the loan of a client's seat on an item.
func (c *Core) loanOf(uuid *[16]byte, item uint32) loan {
	if !c.loans.everAny() {
		return loan{}
	}
	seats := c.clientSeats(uuid)
	if at, st := seats.held(item); st != nil {
		return c.loans.at(at)
	}
	return loan{}
}

// lend adds a loan to that of a seat. A grant that was given before may still be in use, so no loan gets shorter.
func (c *Core) lend(at place, l loan) {
	before := c.loans.at(at)
	if before.licensed != 0 {
		l.machine = before.machine
	}
	l.borrowed, l.licensed = max(l.borrowed, before.borrowed), max(l.licensed, before.licensed)
	c.putLoan(at, l, c.loans.borrowers(at))
	c.countLoan(at)
}

func (c *Core) endLoan(at place) {
	if len(c.Object(loanKey(at))) > 0 {
		c.PutObject(loanKey(at), nil)
	}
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
	if c.loans.visitedSlot != c.slot() {
		c.loans.visitedSlot, c.loans.due = c.slot(), c.loans.places()
	}
	for range min(choresPerBatch, len(c.loans.due)) {
		at := c.loans.due[0]
		c.loans.due = c.loans.due[1:]
		switch l := c.loans.at(at); {
		case l == loan{} && !c.mayRevive(c.loans.stored(at)):
			c.endLoan(at)
		case l != loan{}:
			c.countLoan(at)
			c.bookHeld(&l.uuid, c.catalog.ItemAt(l.item))
		}
	}
}

// mayRevive says whether a loan has ended by a clock that the operator can still take back.
func (c *Core) mayRevive(l loan) bool {
	return l.until() <= c.second && c.maySetBackBefore(int64(l.until()))
}

// countLoan counts a seat of a concurrent item in the present slot, as a report would. A later report of that slot does
// not count it again.
func (c *Core) countLoan(at place) {
	l := c.loans.at(at)
	if item := c.catalog.ItemAt(l.item); item.ChargeWay.BySlot() {
		c.countSlots(item, at, c.seatAt(at), &l.uuid, []protocol.Line{{Slot: c.slot()}})
	}
}

// keepLoans gives seats with a loan their ends back, after the clock was set back: their grants last.
func (c *Core) keepLoans() {
	for _, at := range c.loans.places() {
		if st, l := *c.seatAt(at), c.loans.stored(at); max(st.activeUntil, c.second) < l.until() {
			st.activeUntil = l.until()
			c.setSeat(at, st)
		}
	}
}
