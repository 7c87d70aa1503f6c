package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
)

// shortages are the devices for which an item had no room in a period.
type shortages struct {
	engine.Shortages
	needed    uint64 // the most seats of its pool at a time; 0 unless the quota was too small
	knownFrom uint32 // see [Reader.shortagesKnownFrom]
}

// shortages reads those of an item. seats is nil for an item without seats.
func (r *Reader) shortages(i *catalog.Item, p Period, seats *demand) (s shortages) {
	r.Do(func(c *engine.Core) { s.Shortages = c.Shortages(i.Ordinal, p.from.Unix(), p.months) })
	s.knownFrom = r.shortagesKnownFrom(i, dayAt(p.from), dayAt(p.to))
	if seats == nil || s.OverQuota == 0 || s.knownFrom != 0 || s.Repeats {
		return s
	}
	last := dayAt(p.to) - 1
	first := min(max(dayAt(p.from), engine.Day.At(r.beginning)), last)
	s.needed = highest(r.neededIn(seats.counted, engine.Day, first, last))
	if items := seats.inForceWith(i, r.now); len(items) > 1 && s.needed <= sumOfQuotas(items) && seats.hasShares(r.cat) {
		s.OverQuota = 0 // another item of the pool has the seats
	}
	return s
}

// shortagesKnownFrom is the day after the last day on which an older release may have had no room on an item, or 0.
// It looks at the days between from and to; to is excluded.
func (r *Reader) shortagesKnownFrom(i *catalog.Item, from, to uint32) (day uint32) {
	from = max(from, engine.Day.At(max(i.Start, 0)))
	if r.history.CountedFrom() <= engine.DayPeriod(from).Start() {
		return 0
	}
	for _, project := range r.cat.ItemProjects(i) {
		days := r.uncountedShortages(project)
		if end, _ := slices.BinarySearch(days, to); end > 0 && days[end-1] >= from {
			day = max(day, days[end-1]+1)
		}
	}
	return day
}

// uncountedShortages are the days on which a project had no room for a device, and no item has counted that.
func (r *Reader) uncountedShortages(project uint32) []uint32 {
	days, known := r.uncounted[project]
	if known {
		return days
	}
	first := engine.Day.At(r.beginning)
	last := max(first, engine.Day.At(r.history.CountedFrom()))
	if all := r.noRoom(project, engine.Denials, first, last); all.values != nil {
		counted := r.noRoom(project, engine.ItemDenials, last, last)
		for day := first; day <= last; day++ {
			if sum(all.in(day, day+1)) > sum(counted.in(day, day+1)) {
				days = append(days, day)
			}
		}
	}
	r.uncounted[project] = days
	return days
}

func (r *Reader) noRoom(project uint32, m engine.Measure, first, last uint32) byDay {
	scope := engine.Scope{Project: project}
	for _, line := range r.series(span{scope: scope, measure: m, grain: engine.Day, first: first, last: last}) {
		if line.Code == engine.NoRoom {
			return byDay{first, line.Values}
		}
	}
	return byDay{}
}
