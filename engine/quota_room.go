package engine

import (
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/license"
	"muster/protocol"
)

// Whether an item has room, and why not [SOLD-1], [SOLD-2]. Check-ins, credits, queues, loans and device licenses all
// ask a [quota.Stock] that is made here.

// room is what an item has left for one more.
type room int

const (
	roomNone      room = iota
	roomTolerated      // within the tolerance: when nothing else is left
	roomFree           // below the quota
)

// shortage is why an item has no room. The zero value is none.
type shortage struct {
	code   protocol.Code
	cause  protocol.Cause
	amount uint64 // see [protocol.Reason]
}

// limit is how much of an item can be taken now.
func (c *Core) limit(item *catalog.Item) uint64 {
	if !item.ChargeWay.BySlot() { // spares the search for the counter
		return item.Limit()
	}
	return item.LimitAt(c.counters.overuse(item.Ordinal))
}

// stock is an item's stock for a project, as if a client had given back its own seat. own may be nil.
func (c *Core) stock(item *catalog.Item, p *catalog.Project, own *seat) quota.Stock {
	sh := c.shareWithReserves(item, p)
	s := quota.Stock{Limit: c.limit(item), Taken: c.used(item), Capped: true, Cap: p.CapOf(item), Own: sh.used(item)}
	unused := sh.of.reserves.unused - sh.unused
	if own != nil && item.TakesSeats() {
		held, holder := uint64(own.weight()), c.shares.share(item.Ordinal, uint32(own.project))
		s.Taken -= held
		if holder == sh {
			s.Own -= held
		} else { // the seat may go back to the reserve of its project
			unused += quota.Above(holder.reserve, holder.held-held) - holder.unused
		}
	}
	s.Reserved = sh.keptFrom(item, unused)
	return s
}

// stockOf is the stock if projects had taken some amounts, by their ordinals.
func (c *Core) stockOf(item *catalog.Item, p *catalog.Project, by map[uint32]uint64) quota.Stock {
	sh := c.shareWithReserves(item, p)
	s := quota.Stock{Limit: c.limit(item), Capped: true, Cap: p.CapOf(item), Own: by[p.Ordinal]}
	unused := sh.of.reserves.all - sh.reserve
	for project, n := range by {
		s.Taken += n
		if project != p.Ordinal {
			unused -= min(n, c.shares.share(item.Ordinal, project).reserve)
		}
	}
	s.Reserved = sh.keptFrom(item, unused)
	return s
}

// reserves are the sums of what projects have reserved of an item [PRJ-7]. They follow the use of each share, so that a
// request does not go through all projects.
type reserves struct {
	item        *catalog.Item
	list        []catalog.Reserve // from which the sums were made
	all, unused uint64
}

// shareWithReserves is a project's share, with the reserves of its item brought up to the catalog.
func (c *Core) shareWithReserves(item *catalog.Item, p *catalog.Project) *share {
	own, list := c.shares.share(item.Ordinal, p.Ordinal), c.catalog.Reserves(item)
	sums := &own.of.reserves
	if sums.item == item && len(sums.list) == len(list) && (len(list) == 0 || &sums.list[0] == &list[0]) {
		return own // the catalog copies a list that it changes
	}
	for _, r := range sums.list {
		sh := c.shares.share(item.Ordinal, r.Project)
		sh.reserve, sh.unused = 0, 0
	}
	*sums = reserves{item: item, list: list}
	for _, r := range list {
		sh := c.shares.share(item.Ordinal, r.Project)
		sh.reserve = r.Amount
		sums.all += r.Amount
		sh.countUnused()
	}
	return own
}

func (sh *share) countUnused() {
	sums := &sh.of.reserves
	sums.unused -= sh.unused
	sh.unused = quota.Above(sh.reserve, sh.used(sums.item))
	sums.unused += sh.unused
}

// keptFrom is how much of the unused reserves of others a share can't have. After a revision with a lower quota, more
// may be reserved than there is: each project can still use its own part then.
func (sh *share) keptFrom(item *catalog.Item, unused uint64) uint64 {
	return min(unused, quota.Above(item.Quota, sh.reserve))
}

// quotaLeft is how much a project can still have of an item that is charged by use.
func (c *Core) quotaLeft(item *catalog.Item, p *catalog.Project) uint64 {
	return c.stock(item, p, nil).Left()
}

// remaining is the same without the tolerance: the unused part of the quota [VAL-1].
func (c *Core) remaining(item *catalog.Item, p *catalog.Project) uint64 {
	return c.stock(item, p, nil).Within(item.Quota).Left()
}

// seatsAsked is how many seats of an item a device needs for its instances.
func seatsAsked(item *catalog.Item, instances uint32) uint64 {
	if item.ChargeWay == license.ConcurrentInstance {
		return uint64(max(1, instances))
	}
	return 1
}

// room checks the quota, and the project's share of it, for a client that asks for so many instances. own is its held
// seat on the item, nil if it has none.
func (c *Core) room(p *catalog.Project, item *catalog.Item, uuid *[16]byte, instances uint32, own *seat) (room, shortage) {
	bySlot, asked := item.ChargeWay.BySlot(), seatsAsked(item, instances)
	if item.ChargeWay == license.Domain {
		return roomFree, shortage{}
	}
	if item.ChargeWay == license.ConcurrentInstance {
		if why := c.beyondReach(item, p, asked); why.code != protocol.OK {
			return roomNone, why
		}
	}
	holder := p
	if own != nil && item.TakesSeats() {
		if own.covers(asked) && !c.isSurplus(own) || c.mayMove(uuid, own, p, item, asked) {
			return roomFree, shortage{}
		}
		holder = c.catalog.ProjectAt(uint32(own.project))
	}
	switch s := c.stock(item, holder, renewable(own)); {
	case !s.Has(asked):
		if asking := c.stock(item, p, renewable(own)); !asking.Has(asked) { // a refusal names the device's own project
			s = asking
		}
		return roomNone, c.shortageOf(item, s, asked)
	case bySlot || s.Within(item.Quota).Has(asked):
		return roomFree, shortage{}
	}
	return roomTolerated, shortage{}
}

// beyondReach refuses more instances than a project could have if all were free. Waiting for them would only keep
// seats from others.
func (c *Core) beyondReach(item *catalog.Item, p *catalog.Project, asked uint64) (why shortage) {
	switch empty := c.stockOf(item, p, nil); {
	case asked > min(item.Quota, instancesMax):
	case asked > empty.Cap:
		why = shortage{cause: protocol.CauseCap, amount: empty.Cap}
	case asked > 1 && !empty.Has(asked):
		why = shortage{cause: protocol.CauseReserve, amount: empty.Reserved}
	default:
		return shortage{}
	}
	why.code = protocol.MoreThanQuota
	return why
}

// shortageOf names the cause of a stock that has too little. A cap comes first, since a larger quota would not help.
func (c *Core) shortageOf(item *catalog.Item, s quota.Stock, asked uint64) shortage {
	switch setAside := c.shares.itemState(item.Ordinal).setAside; {
	case s.Own+asked > s.Cap && s.Cap < s.Limit:
		return shortage{protocol.LimitExceeded, protocol.CauseCap, s.Cap}
	case s.Taken+asked <= s.Limit:
		return shortage{protocol.LimitExceeded, protocol.CauseReserve, s.Reserved}
	case s.Taken+asked <= s.Limit+setAside:
		return shortage{protocol.LimitExceeded, protocol.CauseSetAside, setAside}
	}
	return shortage{protocol.LimitExceeded, protocol.CauseQuota, item.Quota}
}

// roomFor is room for one check-in: its stream may have a credit, and waiters or loans may have the seats. A borrowed
// seat stays the device's, whatever happens to the quota.
func (c *Core) roomFor(d *Decision, p *catalog.Project, item *catalog.Item, n *need, stream uint32) (room, shortage) {
	in, own, lent := d.Request.CheckIn, n.own, n.lent
	grows := !own.covers(n.seats)
	room, why := c.room(p, item, &d.Request.UUID, uint32(n.seats), own)
	switch credit := c.creditLeft(stream, item); {
	case c.tooManyMachines(&d.Request, item):
		return roomNone, shortage{code: protocol.TooManyMachines}
	case credit > 0 && room != roomFree && hardlyAny(credit, item):
		return roomTolerated, shortage{}
	case credit > 0:
		return roomFree, shortage{}
	case lent.until() != 0 && uint64(own.instances()) > item.Quota: // no device would verify the grant
		return roomNone, shortage{code: protocol.MoreThanQuota}
	case lent.borrowed != 0 && !grows && in.BorrowUntil <= uint64(lent.borrowed):
		return roomFree, shortage{}
	case room == roomNone:
		return room, why
	case !c.mayPass(p, item, d, n):
		return roomNone, shortage{code: protocol.LimitExceeded, cause: protocol.CauseWaiters}
	case own != nil && in.BorrowUntil == 0 && c.yieldsSeat(p, item, d.Request.UUID):
		return roomNone, shortage{protocol.LimitExceeded, protocol.CauseIdle, uint64(p.IdleSeconds / 60)}
	case in.BorrowUntil != 0 || lent.until() != 0 && grows:
		return c.roomToLend(d, p, item, n.seats, room)
	}
	return room, why
}

// hardlyAny says that so little of a credit is left that a device is better off with an item that has more.
func hardlyAny(left uint32, item *catalog.Item) bool { return 4*left < item.Credit }

// lendingLimit is how many seats can be borrowed. Concurrent items serve any number of devices while their budget
// lasts, but lend as if they were strict.
func lendingLimit(item *catalog.Item) uint64 {
	if item.ChargeWay.BySlot() {
		return item.Quota
	}
	return item.Limit()
}

// roomToLend narrows the room of an ordinary check-in to that of a loan.
func (c *Core) roomToLend(d *Decision, p *catalog.Project, item *catalog.Item, asked uint64, ordinary room) (room, shortage) {
	if why := c.lendable(item, p, &d.Request.UUID, asked, lendingLimit(item), c.second); why.code != protocol.OK {
		return roomNone, why
	}
	return ordinary, shortage{}
}

// lendable checks that a client's seats, and the loans of others that last beyond a second, stay within a limit.
func (c *Core) lendable(item *catalog.Item, p *catalog.Project, uuid *[16]byte, asked, most uint64, after uint32) shortage {
	if c.stock(item, p, nil).Within(most).Has(asked) { // every loan has a held seat
		return shortage{}
	}
	by := map[uint32]uint64{}
	for at := range c.loans.ofItem[item.Ordinal] {
		if l, st := c.loans.at(at), c.seatAt(at); l.uuid != *uuid && l.until() > after {
			by[uint32(st.project)] += uint64(st.weight())
		}
	}
	s := c.stockOf(item, p, by).Within(most)
	if s.Has(asked) {
		return shortage{}
	}
	why := c.shortageOf(item, s, asked)
	if why.cause == protocol.CauseQuota {
		why.cause = protocol.CauseLoans
	}
	return why
}

// hasLicenseSeat says whether a device can have a device license until a second. These get nothing of the tolerance,
// and one is extended only if the quota has room in the added time [ALONE-4].
func (c *Core) hasLicenseSeat(d *Decision, p *catalog.Project, item *catalog.Item, until uint32) bool {
	uuid := &d.Request.UUID
	n := c.needOf(new(c.clientSeats(uuid)), item, d.Request.CheckIn)
	asked, own := n.seats, n.own
	if room, _ := c.room(p, item, uuid, uint32(asked), own); room != roomFree || !c.mayPass(p, item, d, &n) {
		return false
	}
	switch licensed := c.loanOf(uuid, item.Ordinal).licensed; {
	case licensed != 0 && asked <= uint64(own.weight()):
		return until <= licensed || c.lendable(item, p, uuid, asked, item.Quota, licensed).code == protocol.OK
	case item.ChargeWay.BySlot():
		return c.lendable(item, p, uuid, asked, item.Quota, c.second).code == protocol.OK
	}
	s := c.stock(item, p, own)
	s.Reserved = c.stock(item, p, nil).Reserved // a seat that fills the reserve of another project can stay there
	return s.Within(item.Quota).Has(asked)
}
