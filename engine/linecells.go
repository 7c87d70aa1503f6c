package engine

import "muster/protocol"

// lineKey is what a report line counts for.
type lineKey struct {
	project, item uint32
	slot          uint32
	module        uint32
}

// lineCells are the counters of a report line.
type lineCells struct {
	quota, total    uint32 // rows: of the item alone, and of project, item and module
	slot, hour, day cell

	// Pointers to these counters, valid during one journal entry; see open.
	entry                 uint64 // its index
	quotas, totals        *[counterValues]uint64
	inSlot, inHour, inDay *uint64
}

// lineCache remembers the cells of the lines seen last: the reports of a batch
// concern few projects, items and modules, and one or two slots.
type lineCache struct {
	keys  [256]lineKey // an item is never 0, so a zero cell never answers
	cells [256]lineCells

	authorized authorizedCells // found last
}

// lineCells finds the counters of a line; outside of a replay it makes missing ones. It returns
// one element of the cache, not a copy, which is valid until any other counter is looked up.
func (c *counters) lineCells(k lineKey) []lineCells {
	h := (uint64(k.project)<<32|uint64(k.item))*0x9E3779B97F4A7C15 ^ (uint64(k.module)<<32|uint64(k.slot))*0xC2B2AE3D27D4EB4F
	at := h >> 56
	if c.lineCache.keys[at] != k {
		module, second := uint16(k.module), int64(k.slot)*protocol.SlotSeconds
		cells := lineCells{
			quota: c.rowOf(counterKey{item: k.item}),
			total: c.rowOf(counterKey{project: k.project, item: k.item, module: module}),
			slot:  c.series(k.project, k.item, module, Uses, Slot, k.slot),
			hour:  c.series(k.project, k.item, module, Uses, Hour, Hour.At(second)),
			day:   c.series(k.project, k.item, module, Uses, Day, Day.At(second)),
		}
		if cells.quota == noRow || cells.total == noRow {
			k = lineKey{} // rows that may be made later
		}
		c.lineCache.keys[at], c.lineCache.cells[at] = k, cells
	}
	return c.lineCache.cells[at : at+1]
}

// open sets the pointers, and marks their pages as changed by the current journal entry. Once for
// each entry is enough: checkpoints copy pages only between entries.
func (l *lineCells) open(c *counters) {
	if l.entry == c.index {
		return
	}
	l.entry = c.index
	l.quotas, l.totals = c.valuesAt(l.quota), c.valuesAt(l.total)
	l.inSlot, l.inHour, l.inDay = &c.valuesAt(l.slot.row)[l.slot.at], &c.valuesAt(l.hour.row)[l.hour.at], &c.valuesAt(l.day.row)[l.day.at]
}

// valuesAt are the values of a row, to be changed; those of noRow are dropped.
func (c *counters) valuesAt(row uint32) *[counterValues]uint64 {
	if row == noRow {
		return &c.dropped
	}
	return &c.editCounter(row).values
}

// add counts n uses for the line.
func (l *lineCells) add(n uint64) {
	l.totals[valueUses] += n
	l.totals[valueReports]++
	*l.inSlot += n
	*l.inHour += n
	*l.inDay += n
}
