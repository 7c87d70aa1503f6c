package engine

import (
	"cmp"
	"slices"

	"muster/engine/catalog"
	"muster/license"
	"muster/protocol"
)

// A seat for a person [USER-1]. A user is a client UUID that several machines have, see [protocol.UserUUID]. They share
// no secret, so each of their streams counts as proven. An object lists the machines on which the user has each seat:
// so they can be limited, and one machine can't give back a seat that another still uses.

// userMachine is a machine that has a user's seat on an item.
type userMachine struct {
	item  uint32
	until uint32 // unix seconds: the seat's end at the machine's last check-in
	mark  uint64 // see [protocol.UserMachine]
}

// userMachinesMax bounds the list of a user, over all items. Only machines without a limit are dropped for it.
const userMachinesMax = 4 * license.MachinesPerUserMax

func machinesKey(primary uint32) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectUserMachines, ID: primary}
}

// admitsUser refuses the user of another organization: one customer could otherwise act for another's people. It also
// refuses a user who does not name the machine to which the grant is bound. That is an application without a user,
// whose client UUID somebody has replaced, and all its copies would count as one machine.
func admitsUser(p *catalog.Project, r *protocol.Request) protocol.Code {
	switch bound := r.CheckIn.Machine; {
	case !protocol.IsUser(r.UUID):
	case !protocol.UserBelongs(r.UUID, p.Organization):
		return protocol.ProjectOfOther
	case r.Kind != protocol.KindProbe && (r.UserMachine == 0 || bound != 0 && bound != r.UserMachine):
		return protocol.Clone
	}
	return protocol.OK
}

// userMachines are those that count now. The machines of a seat end with it.
func (c *Core) userMachines(seats *clientSeats) []userMachine {
	return slices.DeleteFunc(c.storedMachines(seats), func(m userMachine) bool {
		_, held := seats.held(m.item)
		return held == nil
	})
}

// storedMachines also has the machines of a seat that was just freed.
func (c *Core) storedMachines(seats *clientSeats) (list []userMachine) {
	if !seats.known {
		return nil
	}
	for r := (reader{b: c.Object(machinesKey(seats.cl.primary))}); len(r.b) > 0 && !r.short; {
		if m := (userMachine{r.u32(), r.u32(), r.u64()}); m.until > c.second {
			list = append(list, m)
		}
	}
	return list
}

func (c *Core) putUserMachines(primary uint32, list []userMachine) {
	var b []byte
	for _, m := range list {
		b = le.AppendUint64(le.AppendUint32(le.AppendUint32(b, m.item), m.until), m.mark)
	}
	c.PutObject(machinesKey(primary), b)
}

// findMachine returns a machine's index in a list, or -1, and the number of other machines on the item.
func findMachine(list []userMachine, item uint32, mark uint64) (at, others int) {
	at = -1
	for i, m := range list {
		switch {
		case m.item != item:
		case at < 0 && protocol.SameDevice(m.mark, mark):
			at = i
		default:
			others++
		}
	}
	return at, others
}

// tooManyMachines says whether a request comes from a further machine of a user who has all that the item allows. After
// a revision with a lower limit, the oldest machines go on.
func (c *Core) tooManyMachines(r *protocol.Request, item *catalog.Item) bool {
	most := item.UserMachines()
	if most == 0 || !protocol.IsUser(r.UUID) || r.Kind == protocol.KindProbe { // a probe names no machine
		return false
	}
	seats := c.clientSeats(&r.UUID)
	list := c.userMachines(&seats)
	at, before := findMachine(list, item.Ordinal, r.UserMachine)
	if at >= 0 {
		_, before = findMachine(list[:at], item.Ordinal, r.UserMachine)
	}
	return before >= most
}

// machineUntil is until when the machine of a request has its user's seat; 0: it does not have it.
func (c *Core) machineUntil(r *protocol.Request, seats *clientSeats, item uint32) uint32 {
	list := c.userMachines(seats)
	if at, _ := findMachine(list, item, r.UserMachine); at >= 0 {
		return list[at].until
	}
	return 0
}

// takeUserSeat is takeSeat for a user.
func (c *Core) takeUserSeat(d *Decision, p *catalog.Project, m *match, proven bool) (st seat, new scope) {
	seats := c.clientSeats(&d.Request.UUID)
	list := c.userMachines(&seats) // before a seat that has ended is held again
	st, new = c.takeSeat(d, p, m, proven)
	here := userMachine{m.item.Ordinal, st.activeUntil, d.Request.UserMachine}
	if at, _ := findMachine(list, here.item, here.mark); at >= 0 {
		list[at] = here
	} else {
		list = append(c.withRoom(list), here)
	}
	c.putUserMachines(seats.cl.primary, list)
	return st, new
}

// withRoom drops from a full list the machine that ends first, among those of items without a limit.
func (c *Core) withRoom(list []userMachine) []userMachine {
	if len(list) < userMachinesMax {
		return list
	}
	unlimited := slices.DeleteFunc(slices.Clone(list), func(m userMachine) bool {
		return c.catalog.ItemAt(m.item).UserMachines() > 0
	})
	if len(unlimited) == 0 {
		return list
	}
	first := slices.MinFunc(unlimited, func(a, b userMachine) int { return cmp.Compare(a.until, b.until) })
	return slices.DeleteFunc(list, func(m userMachine) bool { return m == first })
}

// leaveMachine takes the machine of a user's release off the list, and says whether others keep the seat. A copy of its
// files could go on, so the place of a machine is free early within the same cap as a seat [DEV-6].
func (c *Core) leaveMachine(r *protocol.Request, seats *clientSeats) (kept bool) {
	if !protocol.IsUser(r.UUID) {
		return false
	}
	list, item := c.userMachines(seats), c.catalog.ItemAt(r.Item)
	if !item.TakesSeats() { // its machines are not listed, and a revision has to reach the others [SOLD-4]
		return true
	}
	at, others := findMachine(list, r.Item, r.UserMachine)
	if at < 0 || others == 0 {
		return others > 0
	}
	capped := item.ProtectsSeats() || item.FreeCap >= 0 && c.loanOf(&r.UUID, r.Item).borrowed != 0
	if item.UserMachines() == 0 || !capped || c.freeEarly(item) {
		c.putUserMachines(seats.cl.primary, slices.Delete(list, at, at+1))
	}
	return true
}

// machinesOn counts the machines of a user on an item.
func (c *Core) machinesOn(seats *clientSeats, item uint32) (n int) {
	for _, m := range c.userMachines(seats) {
		if m.item == item {
			n++
		}
	}
	return n
}
