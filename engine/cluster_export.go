package engine

import (
	"cmp"
	"encoding/binary"
	"iter"
	"maps"
	"math"
	"slices"

	"muster/protocol"
)

// DayUses sums up the reports for an item, a project and a module on a day. It names no device.
type DayUses struct {
	Item, Project uint32 // their ordinals
	Module, Day   uint16
	Lines         uint32
	Uses          uint64
}

func (a DayUses) compare(b DayUses) int {
	return cmp.Or(cmp.Compare(a.Item, b.Item), cmp.Compare(a.Project, b.Project), cmp.Compare(a.Module, b.Module),
		cmp.Compare(a.Day, b.Day))
}

// UsesIn sums up the reports in the body of an entry.
func UsesIn(body []byte) (sums []DayUses, err error) {
	var lines []DayUses
	err = eachEffect(body, func(e *reportEffect) { lines = e.appendUses(lines) }, func(effect) {})
	slices.SortFunc(lines, DayUses.compare)
	for _, l := range lines {
		if n := len(sums); n > 0 && sums[n-1].compare(l) == 0 {
			sums[n-1].Lines++
			sums[n-1].Uses += l.Uses
		} else {
			sums = append(sums, l)
		}
	}
	return sums, err
}

func (e *reportEffect) appendUses(list []DayUses) []DayUses {
	for _, l := range e.lines {
		day := uint16(min(Day.At(int64(l.Slot)*protocol.SlotSeconds), math.MaxUint16))
		list = append(list, DayUses{e.item, e.project, l.Module, day, 1, uint64(l.Count)})
	}
	return list
}

// Uncounted is what this core has counted, for the nodes that went on without it at a unix second (0: unknown).
func (c *Core) Uncounted(since int64) (u Uncounted) {
	if since == 0 {
		since = c.now - LateSeconds
	}
	u.Counts, u.Last = []Counted{}, c.LastChanges(since)
	catalog := c.Catalog()
	c.eachUse(since, func(k counterKey, day uint32, uses, lines uint64) {
		item, project := catalog.ItemAt(k.item), catalog.ProjectAt(k.project)
		if item != nil && project != nil {
			u.Counts = append(u.Counts, Counted{Item: item.Name(), Project: project.ID, Module: catalog.Modules[k.module], Day: day, Uses: uses, Lines: lines})
		}
	})
	return u
}

// LastChanges names the newest change of each stream that was used since a unix second.
func (c *Core) LastChanges(since int64) []LastChange {
	list := []LastChange{}
	for n := range c.deviceTable.Rows() {
		if d := c.device(n); int64(d.lastSeen) >= since {
			list = append(list, lastChange(d.uuid, d.lastTag))
		}
	}
	return list
}

func lastChange(uuid [16]byte, tag uint32) LastChange {
	return LastChange(binary.BigEndian.AppendUint32(uuid[:], tag))
}

// AddUses adds what reports have counted. It passes over what the core does not know.
func (u *Uncounted) AddUses(c *Core, list []DayUses) { u.adder(c)(list) }

// adder is AddUses for many calls.
func (u *Uncounted) adder(c *Core) func([]DayUses) {
	places := make(map[Counted]int, len(u.Counts))
	for i, counted := range u.Counts {
		counted.Uses, counted.Lines = 0, 0
		places[counted] = i
	}
	add := func(of Counted, uses, lines uint64) {
		at, known := places[of]
		if !known {
			at, places[of], u.Counts = len(u.Counts), len(u.Counts), append(u.Counts, of)
		}
		u.Counts[at].Uses += uses
		u.Counts[at].Lines += lines
	}
	catalog := c.Catalog()
	return func(list []DayUses) {
		for _, d := range list {
			item, project := catalog.ItemAt(d.Item), catalog.ProjectAt(d.Project)
			if item != nil && project != nil && int(d.Module) < len(catalog.Modules) {
				of := Counted{Item: item.Name(), Project: project.ID, Module: catalog.Modules[d.Module]}
				add(of, d.Uses, uint64(d.Lines))
				of.Day = uint32(d.Day)
				add(of, d.Uses, 0)
			}
		}
	}
}

// AddTail adds what the effects of the log's last entries report. The state may not have them yet: a server that others
// went on without is not told any more that they are final, and may have acknowledged them.
func (u *Uncounted) AddTail(c *Core, entries iter.Seq[[]byte]) error {
	add := u.adder(c)
	clients := map[uint32][16]byte{} // of streams that are new
	tags := map[uint32]uint32{}      // of the last change of each stream
	report := func(e *reportEffect) {
		tags[e.row] = e.tag
		add(e.appendUses(nil))
	}
	other := func(e effect) {
		switch e := e.(type) {
		case *streamEffect:
			clients[e.row] = e.uuid
		case *stepEffect:
			tags[e.row] = e.tag
		}
	}
	for body := range entries {
		if err := eachEffect(body, report, other); err != nil {
			return err
		}
	}
	for _, row := range slices.Sorted(maps.Keys(tags)) {
		uuid, isNew := clients[row]
		if !isNew && row < c.deviceTable.Rows() {
			uuid = c.device(row).uuid
		}
		u.Last = append(u.Last, lastChange(uuid, tags[row]))
	}
	return nil
}
