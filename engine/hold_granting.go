package engine

import (
	"cmp"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// What a check-in needs of an item, and the hold that it gets.

// keepsHolds says whether the seats of an item have holds. While an overuse budget lasts, a device counts with its latest
// number of instances, so that the budget does not pay for an earlier one [INST-2].
func (c *Core) keepsHolds(item *catalog.Item) bool {
	return item.IsTokenPool() ||
		item.ChargeWay == license.ConcurrentInstance && c.cluster.agreed >= catalog.LevelHolds && c.strict(item)
}

// need combines a check-in's request for an item with the client's seat on it.
type need struct {
	seats uint64 // the weight of the client's seat after a grant
	own   *seat  // that the client holds; nil: none
	lent  loan   // of that seat; in a token pool, of the module

	// Of an item that keeps holds:
	wanted  hold                  // without an end
	covered hold                  // the longest one that permits the check-in; zero: none
	modules []license.GrantModule // of the grant
}

// renews says whether the client has a seat for the check-in; in a token pool, for its module.
func (n *need) renews(item *catalog.Item) bool {
	return n.own != nil && item.TakesSeats() && (n.wanted.module == 0 || n.covered != hold{})
}

// needOf also answers for a waiter whose module a revision has removed: it needs nothing more.
func (c *Core) needOf(seats *clientSeats, item *catalog.Item, in *protocol.CheckIn) need {
	n := need{seats: seatsAsked(item, in.Instances), modules: item.GrantModules}
	at, own := seats.held(item.Ordinal)
	n.own = own
	if own != nil && c.loans.everAny() {
		n.lent = c.loans.at(at)
	}
	if item.IsTokenPool() {
		i := item.ModuleIndex(in)
		if i < 0 {
			return need{own: own}
		}
		n.seats, n.modules = uint64(item.Tokens[i].Tokens), item.GrantModules[i:i+1]
		n.wanted.module = n.modules[0].Ordinal
	}
	if n.seats <= instancesMax && c.keepsHolds(item) {
		n.wanted.item, n.wanted.weight = uint16(item.Ordinal), uint16(n.seats)
		c.addHolds(&n, seats)
	}
	return n
}

// addHolds completes a need by the holds of its seat.
func (c *Core) addHolds(n *need, seats *clientSeats) {
	if n.own == nil {
		return
	}
	var sum holdWeight
	found := false
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if h.item != n.wanted.item || !h.counted(c.second) {
			continue
		}
		found = true
		if h.permits(&n.wanted) && h.until > n.covered.until {
			n.covered = *h
		}
		if h.module == 0 || h.module != n.wanted.module { // a revised cost applies from the renewal
			sum.add(h)
		}
	}
	if !found {
		sum.add(new(holdOfSeat(n.own)))
	}
	sum.add(&n.wanted)
	n.seats = sum.total()
	if n.wanted.module != 0 {
		n.lent = n.covered.loan()
	}
}

func (h *hold) permits(wanted *hold) bool {
	return h.module == wanted.module && (h.module != 0 || h.weight >= wanted.weight)
}

func (h *hold) loan() loan {
	if h.flags&holdLent == 0 {
		return loan{}
	}
	return loan{item: uint32(h.item), borrowed: h.until}
}

// holdOfSeat stands for the grants of a seat that was taken while its item kept no holds.
func holdOfSeat(st *seat) hold {
	return hold{item: uint16(st.item), weight: uint16(st.weight()), until: st.activeUntil}
}

// holdsFull says that a client has no place for another hold, and can have no more.
func (c *Core) holdsFull(seats *clientSeats, n *need) bool {
	if n.wanted == (hold{}) || n.covered.module != 0 || !seats.known {
		return false
	}
	taken := 0
	for _, h := range c.holdIndex.of(seats.cl.primary) {
		if h.until > c.second {
			taken++
		}
	}
	return taken >= HoldsMax
}

// takeHold writes the hold of a grant, and makes it the one that covers the need. It comes before the seat changes.
func (c *Core) takeHold(seats *clientSeats, m *match, seatUntil uint32) {
	primary, h := seats.cl.primary, m.need.wanted
	if h == (hold{}) {
		c.endHolds(seats, m.item.Ordinal, holdReleased)
		return
	}
	if own := m.need.own; own != nil && m.need.covered == (hold{}) && c.sumHolds(seats, own.item).weight == 0 {
		c.putHold(primary, withLoan(holdOfSeat(own), c.loanOf(&seats.cl.row.uuid, own.item) != loan{}))
	}
	lent := m.loan != loan{} || m.need.lent != loan{}
	h.until = seatUntil
	if h.module != 0 { // each module has its own end
		asked := cmp.Or(m.loan.until(), c.activeUntil(m.item, &seats.cl.row.uuid))
		h.until = max(asked, m.need.covered.until)
		lent = m.loan != loan{} || lent && h.until == m.need.covered.until
	}
	m.need.covered = withLoan(h, lent)
	c.putHold(primary, m.need.covered)
	c.raiseTokens(moduleKey{h.item, h.module})
}

func withLoan(h hold, lent bool) hold {
	if lent {
		h.flags |= holdLent
	}
	return h
}

// putHold writes a hold in place of the one that it continues, or else into a free place.
func (c *Core) putHold(primary uint32, h hold) {
	at := holdPlace(c.holdTable.Rows() * holdsPerRow)
	for place, other := range c.holdIndex.of(primary) {
		same := other.item == h.item && other.module == h.module
		switch {
		case same && other.counted(c.second) && other.until == h.until && other.weight > h.weight && h.module == 0:
			return
		case same && h.permits(other):
			c.setHold(primary, place, other, h)
			return
		case other.until <= c.second:
			at = place
		}
	}
	c.setHold(primary, at, &hold{}, h)
}

// setHold writes a hold as an effect, unless its place has it already.
func (c *Core) setHold(primary uint32, at holdPlace, before *hold, h hold) {
	if *before == h {
		return
	}
	e := holdEffect{at, primary, h}
	c.body = e.append(c.body)
	e.apply(c)
}

// narrow makes a grant that of the hold which covers a need. In a token pool, SDKs keep the releases and loans of modules
// apart by the number of the item, so the module's ordinal is its upper half.
func (n *need) narrow(g *license.Grant) {
	if n.covered == (hold{}) {
		return
	}
	g.Item, g.Instances = n.covered.grantItem(), uint32(n.wanted.weight)
	g.ActiveUntil = min(g.ActiveUntil, int64(n.covered.until))
	if n.covered.module != 0 {
		g.Instances = uint32(n.covered.weight)
	}
}

// loanOfGrant is the loan under which a need is granted. A token pool lends each module by itself.
func (c *Core) loanOfGrant(uuid *[16]byte, item uint32, n *need) loan {
	if n.covered.module != 0 {
		return n.covered.loan()
	}
	return c.loanOf(uuid, item)
}

// grantItem is how grants, reports and releases name a hold.
func (h *hold) grantItem() uint32 { return uint32(h.item) | uint32(h.module)<<16 }

// raiseTokens notes the most tokens that a module has held at a time, in the current hour and day [STAT-1].
func (c *Core) raiseTokens(k moduleKey) {
	if k.module == 0 {
		return
	}
	m, hour := c.holdIndex.module(k), Hour.At(c.now)
	m.peak.enter(hour, 0)
	if m.held <= m.peak.written {
		return
	}
	m.peak.written = m.held
	c.counters.rowOf(counterKey{item: uint32(k.item), module: k.module}) // by which queries find the module
	for _, g := range [...]Grain{Hour, Day} {
		c.raiseCell(c.counters.series(0, uint32(k.item), k.module, Tokens, g, g.At(c.now)), m.held)
	}
}
