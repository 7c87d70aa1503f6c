package engine

import "muster/protocol"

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
// has their items. Who knows no more of the client than its UUID moves nothing.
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
		return !proven || !item.ProtectsSeats() || c.counters.freedEarly(st.item) >= item.FreeCapSeats()
	})
	return moving, stays != nil
}
