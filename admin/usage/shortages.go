package usage

import (
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
)

// shortages are the devices for which an item had no room in a period.
type shortages struct {
	engine.Shortages
	needed    *peak  // of its pool; nil unless the quota was too small
	knownFrom uint32 // the first day from which the devices are complete; 0: all are
}

// shortages reads those of an item. seats is nil for an item without seats.
func (r *Reader) shortages(i *catalog.Item, p Period, seats *demand) (s shortages) {
	r.Do(func(c *engine.Core) { s.Shortages = c.Shortages(i.Ordinal, p.from.Unix(), p.months) })
	if earlier := r.earlierShortages(i, dayAt(p.from), dayAt(p.to)); earlier.end != 0 {
		if earlier.lacksRecords || s.Devices > 0 { // a device may be among both
			s.knownFrom = earlier.end
		}
		s.Devices = max(s.Devices, uint64(len(earlier.devices)))
		s.OverQuota = max(s.OverQuota, uint64(len(earlier.overQuota)))
		return s
	}
	if seats == nil || s.OverQuota == 0 || s.Repeats {
		return s
	}
	if seats.inPeriod == nil {
		last := dayAt(p.to) - 1
		first := min(max(dayAt(p.from), engine.Day.At(r.beginning)), last)
		seats.inPeriod = r.peak(seats.items, seats.overlapping, first, last)
	}
	s.needed = seats.inPeriod
	items := inForceWith(seats.pool, i, r.now)
	if len(items) > 1 && s.needed.seats <= sumOfQuotas(items) && hasShares(r.cat, seats.pool) {
		s.OverQuota = 0 // another item of the pool has the seats
	}
	return s
}

// earlierShortages are those of a release that did not count them by item. Its records name the item while they last.
type earlierShortages struct {
	end                uint32 // the day after the last one on which the item may have had no room; 0: there is none
	lacksRecords       bool
	devices, overQuota map[[16]byte]bool
}

// earlierShortages looks at the days between from and to; to is excluded.
func (r *Reader) earlierShortages(i *catalog.Item, from, to uint32) (s earlierShortages) {
	from = max(from, engine.Day.At(max(i.Start, 0)))
	if r.history.CountedFrom() <= engine.DayPeriod(from).Start() {
		return s
	}
	s.devices, s.overQuota = map[[16]byte]bool{}, map[[16]byte]bool{}
	for _, project := range r.cat.ItemProjects(i) {
		for _, day := range r.uncountedShortages(project) {
			if from <= day && day < to {
				s.addDay(r, i, project, day)
			}
		}
	}
	return s
}

func (s *earlierShortages) addDay(r *Reader, i *catalog.Item, project, day uint32) {
	unrecorded := sum(r.noRoom(engine.Scope{Project: project}, engine.Denials, engine.Day, day, day))
	for _, rec := range r.records(engine.DenialRecords, project, day) {
		if !engine.LacksRoom(rec.Code) {
			continue
		}
		unrecorded = quota.Above(unrecorded, 1)
		if rec.Item == i.Ordinal {
			s.end, s.devices[rec.UUID] = max(s.end, day+1), true
		}
		if rec.Item == i.Ordinal && !engine.ByShare(rec.Cause) {
			s.overQuota[rec.UUID] = true
		}
	}
	if unrecorded > 0 {
		s.end, s.lacksRecords = max(s.end, day+1), true
	}
}

// uncountedShortages are the days on which a project had no room for a device, and no item has counted that.
func (r *Reader) uncountedShortages(project uint32) []uint32 {
	days, known := r.uncounted[project]
	if known {
		return days
	}
	first := engine.Day.At(r.beginning)
	last := max(first, engine.Day.At(r.history.CountedFrom()))
	scope := engine.Scope{Project: project}
	all := r.noRoom(scope, engine.Denials, engine.Day, first, last)
	counted := byDay{last, r.noRoom(scope, engine.ItemDenials, engine.Day, last, last)}
	for at, n := range all {
		if day := first + uint32(at); n > sum(counted.in(day, day+1)) {
			days = append(days, day)
		}
	}
	r.uncounted[project] = days
	return days
}

// noRoom reads the refusals that a larger quota or share would have avoided. It is nil if there never was one.
func (r *Reader) noRoom(scope engine.Scope, m engine.Measure, g engine.Grain, first, last uint32) (values []uint64) {
	for _, line := range r.series(span{scope: scope, measure: m, grain: g, first: first, last: last}) {
		if engine.LacksRoom(line.Code) {
			values = addAligned(values, line.Values)
		}
	}
	return values
}
