package engine

import "muster/engine/catalog"

// A held seat moves to the project of its client's check-in, if that project has room [SEAT-6]. Otherwise it stays and
// is renewed in its former project, since a client has only one seat on an item [CLI-9].

// mayMove says whether a held seat is in another project than p, and p has room for it with a weight of asked.
func (c *Core) mayMove(uuid *[16]byte, held *seat, p *catalog.Project, item *catalog.Item, asked uint64) bool {
	if uint32(held.project) == p.Ordinal {
		return false
	}
	if c.loanOf(uuid, item.Ordinal) != (loan{}) {
		asked = max(asked, uint64(held.weight())) // its grant may still be in use
		if c.lendable(item, p, uuid, asked, lendingLimit(item), c.second) != (shortage{}) {
			return false
		}
	}
	return c.stock(item, p, renewable(held)).Has(asked) || held.covers(asked) && c.fitsReserve(item, p, asked)
}

// fitsReserve says whether a project's unused reserve covers some seats. They can move there even while the item has
// a surplus, because the ranking has left that reserve free.
func (c *Core) fitsReserve(item *catalog.Item, p *catalog.Project, seats uint64) bool {
	sh := c.shareWithReserves(item, p)
	return seats <= sh.unused && item.HonorsReserves(sh.of.reserves.all)
}

// moveSeat moves a held seat with its loan to the client's place in another project, whose content is st. Each place
// keeps its days of use.
func (c *Core) moveSeat(from, to place, st seat) {
	former, lent, borrowers := *c.seatAt(from), c.loans.at(from), c.loans.borrowers(from)
	st.activeUntil, st.flags = former.activeUntil, former.flags&^seatSurplus
	former.standBeside(former.activeUntil)
	c.setSeat(from, former)
	c.setSeat(to, st)
	if lent != (loan{}) {
		c.endLoan(from)
		c.putLoan(to, lent, borrowers)
		c.countLoan(to)
	}
}

// standBeside makes a place the record of a grant whose seat is held in another project.
func (st *seat) standBeside(until uint32) {
	st.activeUntil = until
	st.flags = st.flags&^(seatLeaving|seatSurplus|seatDismissed) | seatBeside
}
