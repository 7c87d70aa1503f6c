package engine

import (
	"muster/engine/catalog"
	"muster/protocol"
)

// match is the outcome of looking for an item.
type match struct {
	item  *catalog.Item
	holds bool // the client holds an active seat on it
	need  need // of the check-in that is granted
	shortage
	// moving are the items whose seats come along from another machine, see isCopy.
	moving    []uint32
	full      []*catalog.Item // that would serve but for their seats; valid until the next check-in
	overQuota bool            // an item had no room for another reason than a cap or a reserve
	loan      loan            // with which the seat is taken
	replaces  *predecessor    // that loses its seat for this one
}

// refusing is the match of a check-in that is refused. item may be nil.
func refusing(code protocol.Code, item *catalog.Item) match {
	return match{item: item, shortage: shortage{code: code}}
}

// candidate is an item that could serve a check-in. Its fields are in the order in which they decide.
type candidate struct {
	item *catalog.Item
	// asked is false for an add-on, if the program asks for no module and has not borrowed it [MOD-1].
	asked bool
	// borrowed is until when the client would work without contact, by its loan or by the one that it asks for.
	borrowed uint32
	inForce  bool // not in its grace: the license that follows may be there, also for a device that holds a seat
	renews   bool
	room     room
}

func (c *Core) candidate(d *Decision, item *catalog.Item, n *need, room room) candidate {
	asked := !item.IsAddOnFor(d.Request.CheckIn) || n.lent.borrowed != 0 && c.isBorrower(d, item.Ordinal)
	borrowed := max(n.lent.borrowed, c.borrowing(d, item).borrowed)
	return candidate{item, asked, borrowed, c.now < item.Expiry, n.renews(item), room}
}

// consider takes another candidate if it is better. Of equal ones, the first in the usage order stays.
func (best *candidate) consider(other candidate) (better bool) {
	better = other.room > best.room
	switch {
	case other.room == roomNone || best.item == nil:
	case other.asked != best.asked:
		better = other.asked
	case other.borrowed != best.borrowed:
		better = other.borrowed > best.borrowed
	case other.inForce != best.inForce:
		better = other.inForce
	case other.renews != best.renews:
		better = other.renews
	}
	if better {
		*best = other
	}
	return better
}

// find looks for the item that serves a check-in [PRJ-6], [EXH-1]. Without one it says why, by the item that got
// furthest.
func (c *Core) find(p *catalog.Project, d *Decision, seats *clientSeats, stream uint32) match {
	var best candidate
	var bestNeed need
	m, furthest := refusing(protocol.NothingFits, nil), catalog.Stage(-1)
	longest := uint32(0) // of the loans that the client has
	overQuota := false
	c.full = c.full[:0]
	for _, item := range p.Items {
		at, code := p.Permits(item, d.Request.CheckIn, d.Client, c.now)
		var n need
		if at == catalog.StageBorrow {
			n = c.needOf(seats, item, d.Request.CheckIn)
		}
		if d.Request.CheckIn.BorrowUntil != 0 && c.candidate(d, item, &n, roomNone).asked {
			longest = max(longest, n.lent.borrowed)
		}
		why := shortage{code: code}
		if code == protocol.OK {
			var room room
			room, why = c.roomFor(d, p, item, &n, stream)
			if why.queues(item) {
				c.full = append(c.full, item)
			}
			overQuota = overQuota || LacksRoom(why.code) && !ByShare(why.cause)
			if best.consider(c.candidate(d, item, &n, room)) {
				bestNeed = n
			}
			at = catalog.StageQuota
		}
		if why.code != protocol.OK && at > furthest || why.cause == protocol.CauseIdle {
			m, furthest = match{item: item, shortage: why}, at
		}
	}
	if best.item != nil && best.borrowed >= longest { // a refusal leaves the device its longer loan
		m = match{item: best.item, holds: bestNeed.own != nil && best.item.TakesSeats(), need: bestNeed}
	} else if former := c.findPredecessor(d, p, &m); former != nil && longest == 0 {
		m = match{item: former.item, need: c.needOf(new(clientSeats), former.item, d.Request.CheckIn), replaces: former}
	}
	m.full, m.overQuota = c.full, overQuota
	return m
}

// reason explains a refusal to the device [SOLD-2].
func (c *Core) reason(m match) protocol.Reason {
	if m.cause == 0 {
		return protocol.Reason{}
	}
	if m.cause == protocol.CauseQuota && m.item.TakesSeats() { // a new device does not know what the item counts
		m.cause = protocol.CauseSeats
	}
	return protocol.Reason{Cause: m.cause, Amount: m.amount, NextPeriod: m.item.NextPeriod(c.now)}
}

// Which machine a client is on [CLI-13]. Where a license says "Machine: bound", its grants hold on
// one machine, and a client that holds a seat is served there. The same client on another machine
// is a copy of its files, not one application more. It can have the seat when the first machine's
// grant is over, or before that within the cap on seats that are free early [DEV-6].

// machineOf is the mark of the machine that a client is on, 0 if it is not known.
func (c *Core) machineOf(primary uint32) uint64 {
	if row := primary / machinesPerRow; row < c.machineTable.Rows() {
		return (*machineRow)(c.machineTable.At(row))[primary%machinesPerRow]
	}
	return 0
}

func (c *Core) setMachine(primary uint32, mark uint64) {
	if c.machineOf(primary) == mark {
		return
	}
	c.write(&machineEffect{owner: primary, mark: mark})
}

// noteMachine records the machine of a client that was granted something. A stream that has not
// proved its device can report a new part, as after a new installation, but not another machine.
func (c *Core) noteMachine(d *Decision, proven bool) {
	cl, ok := c.client(&d.Request.UUID)
	if !ok || d.Request.CheckIn.Machine == 0 {
		return
	}
	if known := c.machineOf(cl.primary); proven || known != 0 && protocol.SameMachine(known, d.Request.CheckIn.Machine) {
		c.setMachine(cl.primary, d.Request.CheckIn.Machine)
	}
}

// elsewhere says whether a check-in comes from another machine than the one that its client is on.
func (c *Core) elsewhere(d *Decision, seats *clientSeats) bool {
	here := d.Request.CheckIn.Machine
	if here == 0 || !seats.known {
		return false
	}
	known := c.machineOf(seats.cl.primary)
	return known != 0 && !protocol.SameMachine(known, here)
}

// isCopy says whether a check-in comes from another machine than the one that holds the client's
// seats. If all of them may move, they do when it is granted, which counts as freeing them early: moving
// has their items. A device that knows only the client's UUID moves nothing.
func (c *Core) isCopy(d *Decision, seats *clientSeats, stream uint32) (moving []uint32, is bool) {
	if !c.elsewhere(d, seats) {
		return nil, false
	}
	proven := stream != 0 && c.device(stream-1).flags&flagUnproven == 0 || d.Request.CheckIn.DeviceKey == c.deviceKey(&d.Request.UUID)
	_, stays := seats.find(func(st *seat) bool {
		item := c.catalog.ItemAt(st.item)
		if item == nil || !item.MachineBound || !item.TakesSeats() || !st.held(c.second) || st.flags&seatUnproven != 0 || st.grantEnd() <= c.second {
			return false
		}
		moving = append(moving, st.item)
		return !proven || !item.ProtectsSeats() || !c.mayFreeEarly(item) ||
			c.loanOf(&d.Request.UUID, st.item).licensed != 0
	})
	return moving, stays != nil
}
