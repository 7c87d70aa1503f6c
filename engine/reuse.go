package engine

import (
	"time"

	"muster/engine/catalog"
)

// Rows of the device table are used again: who checks in and goes away again
// and again can't fill it for good. What was counted stays; a device that comes back
// after its row was given away counts as new once more.

const (
	// reuseSeconds is for how long a client has been silent whose rows may go to
	// another: no late report is to be expected of it any more [SLOT-1].
	reuseSeconds = LateSeconds
	// removeSeconds is the same for a client that the operator has removed. No entry
	// that a start may have to replay is so old: applying one reads whose the row is.
	removeSeconds = 86400
	// newDevicesMin is what every project may add in a day to a table that is nearly full.
	newDevicesMin = 10_000
	// reuseRows is how many rows are looked at for a new device.
	reuseRows = 4096
)

// reusable says whether a client's rows may go to another one: it was silent for long,
// holds nothing, and nothing stands against it.
func (c *Core) reusable(cl client) bool {
	silent := uint32(reuseSeconds)
	if cl.row.flags&flagRemoved != 0 {
		silent = removeSeconds
	}
	free := true
	c.streams(cl, func(_ uint32, d *deviceRow) bool {
		free = d.flags&(flagBlocked|flagClone) == 0 && d.lastSeen+silent < c.second
		return free
	})
	seats := clientSeats{c, cl, true}
	seats.each(func(_ place, s *seat) bool {
		free = free && !s.held(c.second)
		return free
	})
	return free
}

// reuse gives the rows of a client that may be forgotten to a new one, and returns the
// first of them. It looks at a bounded number, from where it found the last one.
func (c *Core) reuse(e streamEffect) (n uint32, ok bool) {
	for range min(reuseRows, c.deviceTable.Rows()) {
		at := c.reuseAt % c.deviceTable.Rows()
		c.reuseAt = at + 1
		row := c.device(at)
		if cl := (client{at, row}); row.flags&flagSecondary == 0 && c.reusable(cl) {
			c.take(cl, e)
			return cl.primary, true
		}
	}
	return 0, false
}

// take makes the rows of a client those of another. Further streams stay with them, as
// retired ones whose tokens are unknown everywhere, and so do places for seats.
func (c *Core) take(cl client, e streamEffect) {
	c.forgetLabels(cl.primary)
	c.setMachine(cl.primary, 0)
	seats := clientSeats{c, cl, true}
	seats.each(func(at place, s *seat) bool {
		if s.item != 0 {
			c.setSeat(at, seat{})
		}
		return true
	})
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		c.forgetCredits(n)
		given := e
		given.row, given.generation = n, d.generation+1
		if n != cl.primary {
			given.flags = flagSecondary | flagRetired
		}
		c.addStream(&given)
		return true
	})
}

// mayAdd says whether a project may bring one more device that was never here: up to
// what the operator allows it in a day, and of the last quarter of the table no more
// than a hundredth of all a day, so that one license key can't take it all.
func (c *Core) mayAdd(project uint32) bool {
	most := uint64(1<<64 - 1)
	if p := c.catalog.ProjectAt(project); p != nil && p.NewDevicesMax > 0 {
		most = p.NewDevicesMax
	}
	if all := uint64(c.config.DevicesMax); 4*uint64(c.deviceTable.Rows()) > 3*all {
		most = min(most, max(newDevicesMin, all/100))
	}
	k, at := seriesKey(project, 0, 0, NewDevices, Day, c.day())
	return c.counters.value(k, int(at)) < most
}

// RemoveDevice has a client forgotten that holds no seat: after a day its place in the
// device table may go to another one, instead of after 30. If it comes before, it stays.
// Its labels are deleted at once.
func (c *Core) RemoveDevice(uuid [16]byte) error {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return err
	}
	seats := clientSeats{c, cl, true}
	if _, held := seats.find(func(s *seat) bool { return s.item != 0 && s.held(c.second) }); held != nil {
		return catalog.Refuse(catalog.ErrConflict, "", "device %s holds a seat or a grant until %s: free the seat first, or wait", uuidText(uuid), time.Unix(int64(held.activeUntil), 0).UTC().Format(time.DateTime))
	}
	if cl.row.flags&flagRemoved == 0 {
		c.forgetLabels(cl.primary)
		c.setFlags(cl.primary, cl.row.flags|flagRemoved)
	}
	return nil
}
