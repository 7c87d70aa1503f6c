package engine

import (
	"cmp"
	"slices"
)

// DevicesBySeen collects the devices that were seen last, or not for the longest time.
type DevicesBySeen struct {
	Newest bool
	Limit  int
	rows   []seenRow
}

type seenRow struct{ primary, seen uint32 }

// SortDevices adds devices that fit a filter, from a row on, in steps like [Core.FindDevices].
func (c *Core) SortDevices(f *DeviceFilter, from uint32, by *DevicesBySeen) (next uint32) {
	for n := from; n < c.deviceTable.Rows(); n++ {
		if n-from == deviceScanRows {
			return n
		}
		cl := client{n, c.device(n)}
		if cl.row.flags&flagSecondary != 0 || !c.fits(f, cl) {
			continue
		}
		seen := uint32(0)
		c.streams(cl, func(_ uint32, d *deviceRow) bool {
			seen = max(seen, d.lastSeen)
			return true
		})
		if by.rows = append(by.rows, seenRow{n, seen}); len(by.rows) >= 2*by.Limit {
			by.cut()
		}
	}
	by.cut()
	return 0
}

// cut leaves those that come first.
func (by *DevicesBySeen) cut() {
	slices.SortStableFunc(by.rows, func(a, b seenRow) int {
		if by.Newest {
			a, b = b, a
		}
		return cmp.Compare(a.seen, b.seen)
	})
	by.rows = by.rows[:min(len(by.rows), by.Limit)]
}

// DevicesSorted are the devices that were collected, in order.
func (c *Core) DevicesSorted(by *DevicesBySeen) (list []DeviceView) {
	for _, r := range by.rows {
		if v, err := c.Device(c.device(r.primary).uuid); err == nil { // else its place went to another one meanwhile
			list = append(list, *v)
		}
	}
	return list
}
