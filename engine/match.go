package engine

import (
	"cmp"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// match is the outcome of looking for an item.
type match struct {
	item  *catalog.Item
	holds bool // the client holds an active seat on it
	code  protocol.Code
	// moving are the items whose seats come along from another machine, see isCopy.
	moving []uint32
	full   []*catalog.Item // that would serve but for their seats; valid until the next check-in
	loan   loan            // with which the seat is taken
}

// found are the items that could serve a check-in: the first of each kind.
type found struct{ held, free, tolerated *catalog.Item }

func (f *found) add(item *catalog.Item, holds bool, room room) {
	to := &f.free
	switch {
	case holds:
		to = &f.held
	case room == roomTolerated:
		to = &f.tolerated
	}
	if *to == nil {
		*to = item
	}
}

// best is the one the device already sits on, else the first with use below its quota, else the first within its
// tolerance.
func (f *found) best() match {
	return match{item: cmp.Or(f.held, f.free, f.tolerated), holds: f.held != nil}
}

// find looks for the item that serves a check-in [PRJ-6], [EXH-1]. One that has expired and serves its grace comes last, also
// for a device that sits on it: the license that follows may be there. Without one it says why, by the item that got furthest.
func (c *Core) find(p *catalog.Project, d *Decision, seats *clientSeats, stream uint32) match {
	var inForce, inGrace found
	best, furthest := match{code: protocol.NothingFits}, catalog.Stage(-1)
	c.full = c.full[:0]
	for _, item := range p.Items {
		at, code := p.Permits(item, d.Request.CheckIn, d.Client, c.now)
		if code == protocol.OK {
			_, own := seats.held(item.Ordinal)
			var room room
			room, code = c.roomFor(d, p, item, own, stream)
			if code == protocol.LimitExceeded && item.TakesSeats() && own == nil {
				c.full = append(c.full, item)
			}
			if room != roomNone {
				to := &inForce
				if c.now >= item.Expiry {
					to = &inGrace
				}
				to.add(item, own != nil && item.TakesSeats(), room)
			}
			at = catalog.StageQuota
		}
		if code != protocol.OK && at > furthest {
			best, furthest = match{item: item, code: code}, at
		}
	}
	for _, f := range []*found{&inForce, &inGrace} {
		if m := f.best(); m.item != nil {
			best = m
			break
		}
	}
	best.full = c.full
	return best
}

// roomFor is room for one check-in: its stream may have a credit, and waiters or loans may have the seats.
func (c *Core) roomFor(d *Decision, p *catalog.Project, item *catalog.Item, own *seat, stream uint32) (room, protocol.Code) {
	room, code := c.room(p, item, d.Request.CheckIn.Instances, own)
	switch credit := c.creditLeft(stream, item); {
	case credit > 0 && room != roomFree && hardlyAny(credit, item):
		return roomTolerated, protocol.OK
	case credit > 0:
		return roomFree, protocol.OK
	case room != roomNone && !(c.mayPass(p, item, d, own) && c.mayBorrow(item, d, own)):
		return roomNone, protocol.LimitExceeded
	}
	return room, code
}

// hardlyAny says that so little of a credit is left that a device is better off with an item that has more.
func hardlyAny(left uint32, item *catalog.Item) bool { return 4*left < item.Credit }

// room is what an item has left for one more.
type room int

const (
	roomNone      room = iota
	roomTolerated      // within the tolerance: when nothing else is left
	roomFree           // below the quota
)

// room checks the quota, and the project's share of it, for a client that asks
// for so many instances; own is its held seat on the item, nil if it has none.
func (c *Core) room(p *catalog.Project, item *catalog.Item, instances uint32, own *seat) (room, protocol.Code) {
	switch {
	case item.ChargeWay == license.Domain:
		return roomFree, protocol.OK
	case item.ChargeWay.BySlot():
		return c.roomBySlot(p, item, instances, own)
	case own != nil && item.TakesSeats():
		return roomFree, protocol.OK
	case c.shareUsed(item, p) >= p.CapOf(item):
		return roomNone, protocol.LimitExceeded
	}
	switch used := c.used(item) + c.reserved(item, p); {
	case used < item.Quota:
		return roomFree, protocol.OK
	case used < item.Limit():
		return roomTolerated, protocol.OK
	}
	return roomNone, protocol.LimitExceeded
}

// roomBySlot: any number may be authorized until the overuse budget is spent,
// then at most the quota is reserved at a time [CDEV-1], [CDEV-3], [INST-1], [INST-3].
// A project's cap holds before and after.
func (c *Core) roomBySlot(p *catalog.Project, item *catalog.Item, instances uint32, own *seat) (room, protocol.Code) {
	asked, most := uint64(1), p.CapOf(item)
	if item.ChargeWay == license.ConcurrentInstance {
		asked = max(1, uint64(instances))
		if asked > min(item.Quota, most, instancesMax) {
			return roomNone, protocol.MoreThanQuota
		}
	}
	others, inProject := c.shares.itemState(item.Ordinal).held, c.shareUsed(item, p)
	if own != nil {
		others -= uint64(own.weight())
		if uint32(own.project) == p.Ordinal {
			inProject -= uint64(own.weight())
		}
	}
	switch {
	case inProject+asked > most:
		return roomNone, protocol.LimitExceeded
	case c.strict(item) && others+asked+c.reserved(item, p) > item.Quota:
		return roomNone, protocol.LimitExceeded
	}
	return roomFree, protocol.OK
}

func (c *Core) shareUsed(item *catalog.Item, p *catalog.Project) uint64 {
	return c.shares.itemState(item.Ordinal).shareOf(p.Ordinal).used(item)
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
		return !proven || !item.ProtectsSeats() || c.counters.freedEarly(st.item) >= item.FreeCapSeats() ||
			c.loanOf(&d.Request.UUID, st.item).licensed != 0
	})
	return moving, stays != nil
}
