package usage

import (
	"cmp"
	"maps"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/quota"
	"muster/protocol"
)

// quotaNeededDays is how many days before today the demand covers.
const quotaNeededDays = engine.DemandDays

// demand is the need for the seats of a pool from one day until today [STAT-7].
type demand struct {
	*peak
	pool     []*catalog.Item
	first    uint32 // day
	inPeriod *peak  // of the report's period, once a member has read it
	toOrder  uint64 // the peak, less the shortage that later purchases outside the pool have ended
	unknown  string // why a part of the last quotaNeededDays is not known; "" if all is
}

// demandKey names the demand of an item's pool since a day.
type demandKey struct{ item, first uint32 }

// demand reads the demand for an item's pool since a day, and at least in the last quotaNeededDays. It reads once for
// all members.
func (r *Reader) demand(i *catalog.Item, since uint32) *demand {
	recent := r.today() - quotaNeededDays
	first := min(recent, max(since, engine.Day.At(r.beginning)))
	if d := r.demands[demandKey{i.Ordinal, first}]; d != nil {
		return d
	}
	d := &demand{pool: r.cat.Pool(i), first: first}
	d.peak = r.peak(append(r.formerMembers(i), d.pool...), r.overlapping(d.pool), first, r.today())
	d.toOrder = r.stillNeeded(d, i)
	for _, member := range d.pool {
		d.unknown = cmp.Or(d.unknown, r.whyUnknown(member, recent, r.today()))
		if len(d.pool) > 1 {
			r.demands[demandKey{member.Ordinal, first}] = d
		}
	}
	if d.unknown == "" && r.sharedBeforeCounting(d.items, recent, r.today()) {
		d.unknown = "before its upgrade, the server did not count the seats of several items together"
	}
	return d
}

// stillNeeded takes the seats of later, wider items from the pool's earlier shortages. Those items count the same
// devices now.
func (r *Reader) stillNeeded(d *demand, i *catalog.Item) uint64 {
	most := sumOfQuotas(inForceWith(d.pool, i, r.now))
	if d.seats <= most {
		return d.seats
	}
	wider := widerItems(d.overlapping, i)
	if len(wider) == 0 {
		return d.seats
	}
	grain := r.finestGrain(i, d.first)
	first, last := r.intervalsSince(d.first, grain)
	for at, needed := range r.neededIn(d.items, grain, first, last) {
		for other, arrived := range wider {
			if arrived > (int64(first)+int64(at))*grain.Seconds() {
				needed = quota.Above(needed, other.Quota)
			}
		}
		most = max(most, needed)
	}
	return most
}

// overlapping finds the valid items outside a pool that serve some of its requests in one of its projects.
func (r *Reader) overlapping(pool []*catalog.Item) []*catalog.Item {
	i, found := pool[0], map[*catalog.Item]bool{}
	for _, project := range r.cat.ItemProjects(i) {
		r.endLongTurn()
		for _, other := range r.cat.ProjectAt(project).Items {
			if other.ChargeWay == i.ChargeWay && other.Overlaps(i) && other.Validity(r.now) == protocol.OK {
				found[other] = true
			}
		}
	}
	for _, member := range pool {
		delete(found, member)
	}
	return slices.Collect(maps.Keys(found))
}

// widerItems are those that permit all of an item's requests. It gives the unix second of each one's arrival, as far as
// that is known: a revision resets the time of the import.
func widerItems(overlapping []*catalog.Item, i *catalog.Item) map[*catalog.Item]int64 {
	wider := map[*catalog.Item]int64{}
	for _, other := range overlapping {
		switch {
		case !other.Covers(i):
		case other.License.File.Revision == 1:
			wider[other] = max(other.Start, other.License.Imported)
		default:
			wider[other] = other.Start
		}
	}
	return wider
}

// finestGrain is the shortest interval for which all of an item's demand is known since a day.
func (t *timeline) finestGrain(i *catalog.Item, day uint32) engine.Grain {
	known := func(m engine.Measure, g engine.Grain) bool {
		first, last := t.intervalsSince(day, g)
		return len(t.gaps(m, g, first, last)) == 0
	}
	switch {
	case i.ChargeWay.BySlot() && known(engine.Demand, engine.Slot):
		return engine.Slot
	case known(engine.Concurrency, engine.Hour):
		return engine.Hour
	}
	return engine.Day
}

// intervalsSince are the first interval of a day, and the current one.
func (t *timeline) intervalsSince(day uint32, g engine.Grain) (first, last uint32) {
	return g.At(engine.DayPeriod(day).Start()), g.At(t.now)
}

// neededIn reads the most seats that some items needed together, in each interval from first to last.
func (r *Reader) neededIn(items []*catalog.Item, g engine.Grain, first, last uint32) []uint64 {
	together, alone := make([]uint64, last-first+1), make([]uint64, last-first+1)
	for _, i := range items {
		scope := engine.Scope{Item: i.Ordinal}
		inUse := r.values(scope, engine.Concurrency, g, first, last)
		if g == engine.Slot && !itemwords.HasBudget(&i.Item) { // such a slot also counts devices that took turns
			clear(inUse)
		}
		for at, noted := range r.values(scope, engine.Demand, g, first, last) {
			together[at] += engine.DemandPart(noted, inUse[at])
			alone[at] = max(alone[at], inUse[at])
		}
	}
	for at := range together {
		together[at] = max(together[at], alone[at])
	}
	return together
}

// formerMembers are the items that have served a pool's requests, and are in no project any more.
func (r *Reader) formerMembers(i *catalog.Item) (former []*catalog.Item) {
	projects := r.cat.ItemProjects(i)
	if len(projects) == 0 {
		return nil
	}
	var used []uint32
	r.Do(func(c *engine.Core) { used = c.ItemsUsedBy(projects[0]) })
	for _, ordinal := range used {
		other := r.cat.ItemAt(ordinal)
		if other != nil && len(r.cat.ItemProjects(other)) == 0 && other.ChargeWay == i.ChargeWay && i.Covers(other) {
			former = append(former, other)
		}
	}
	return former
}

// hasShares says whether a project has a cap or a reserve on one of the pool's items.
func hasShares(cat *catalog.Catalog, pool []*catalog.Item) bool {
	return slices.ContainsFunc(pool, func(i *catalog.Item) bool {
		capped := func(project uint32) bool { return cat.ProjectAt(project).CapOf(i) < i.Quota }
		return len(cat.Reserves(i)) > 0 || slices.ContainsFunc(cat.ItemProjects(i), capped)
	})
}

// whyUnknown says why an item's demand may lack seats on the days from first to last; "" if it lacks none.
func (r *Reader) whyUnknown(i *catalog.Item, first, last uint32) string {
	var lost int64
	r.Do(func(c *engine.Core) { lost = c.LostDemand(i.Ordinal) })
	switch {
	case engine.Day.At(lost) >= first:
		return "more devices were refused than the server can tell apart"
	case len(r.gaps(engine.Concurrency, engine.Day, max(first, engine.Day.At(max(i.Start, 0))), last)) > 0:
		return "the server no longer has all use of that time"
	case r.earlierShortages(i, first, last+1).end != 0:
		return "before its upgrade, the server did not count the devices that got no seat"
	}
	return ""
}

// sharedBeforeCounting says whether several items of a pool were in use on one day under an older release.
func (r *Reader) sharedBeforeCounting(pool []*catalog.Item, first, last uint32) bool {
	last = min(last, engine.Day.At(r.history.CountedFrom()))
	if len(pool) == 1 || last < first {
		return false
	}
	used := make([]bool, last-first+1)
	for _, i := range pool {
		for day, n := range r.values(engine.Scope{Item: i.Ordinal}, engine.Concurrency, engine.Day, first, last) {
			if n > 0 && used[day] {
				return true
			}
			used[day] = used[day] || n > 0
		}
	}
	return false
}
