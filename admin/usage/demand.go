package usage

import (
	"cmp"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/quota"
	"muster/protocol"
)

// quotaNeededDays is how many days before today the demand covers.
const quotaNeededDays = engine.DemandDays

// demand is the need for the seats of a pool in the last quotaNeededDays [STAT-7].
type demand struct {
	pool    []*catalog.Item
	counted []*catalog.Item // the pool, and its former members
	most    uint64          // seats at a time
	toOrder uint64          // the same, less the shortage that later purchases outside the pool have ended
	unknown string          // why most may be too low, "" if it is exact
}

// demand reads the demand for an item's pool, once for all its members.
func (r *Reader) demand(i *catalog.Item) *demand {
	if d := r.demands[i.Ordinal]; d != nil {
		return d
	}
	d := &demand{pool: r.cat.Pool(i)}
	d.counted = append(r.formerMembers(i), d.pool...)
	grain := engine.Day
	if len(d.counted) > 1 { // items that were counted apart may have had their peaks at different hours
		grain = engine.Hour
	}
	d.most = highest(r.needed(d.counted, grain))
	d.toOrder = r.stillNeeded(d, i)
	for _, member := range d.pool {
		d.unknown = cmp.Or(d.unknown, r.whyUnknown(member))
		if len(d.pool) > 1 {
			r.demands[member.Ordinal] = d
		}
	}
	if d.unknown == "" && r.sharedBeforeCounting(d.counted) {
		d.unknown = "before its upgrade, the server did not count the seats of several items together"
	}
	return d
}

// stillNeeded takes the seats of later, wider items from the pool's earlier shortages. Those items count the same
// devices now.
func (r *Reader) stillNeeded(d *demand, i *catalog.Item) uint64 {
	most := sumOfQuotas(d.inForceWith(i, r.now))
	if d.most <= most {
		return d.most
	}
	wider := r.widerItems(d, i)
	if len(wider) == 0 {
		return d.most
	}
	grain := r.finestGrain(i)
	first, _ := r.demandSpan(grain)
	for at, needed := range r.needed(d.counted, grain) {
		for other, arrived := range wider {
			if arrived > (int64(first)+int64(at))*grain.Seconds() {
				needed = quota.Above(needed, other.Quota)
			}
		}
		most = max(most, needed)
	}
	return most
}

// widerItems finds the valid items outside the pool that serve an item's requests in one of its projects. It gives the
// unix second of each one's arrival, as far as that is known: a revision resets the time of the import.
func (r *Reader) widerItems(d *demand, i *catalog.Item) map[*catalog.Item]int64 {
	wider := map[*catalog.Item]int64{}
	for _, project := range r.cat.ItemProjects(i) {
		r.endLongTurn()
		for _, other := range r.cat.ProjectAt(project).Items {
			serves := other.ChargeWay == i.ChargeWay && other.Covers(i) && other.Validity(r.now) == protocol.OK
			if !serves || slices.Contains(d.pool, other) {
				continue
			}
			wider[other] = other.Start
			if other.License.File.Revision == 1 {
				wider[other] = max(other.Start, other.License.Imported)
			}
		}
	}
	return wider
}

// finestGrain is the shortest interval for which all of an item's demand is known.
func (t *timeline) finestGrain(i *catalog.Item) engine.Grain {
	first, last := t.demandSpan(engine.Slot)
	if i.ChargeWay.BySlot() && len(t.gaps(engine.Demand, engine.Slot, first, last)) == 0 {
		return engine.Slot
	}
	return engine.Hour
}

// demandSpan are the first and the last interval that the demand covers.
func (t *timeline) demandSpan(g engine.Grain) (first, last uint32) {
	return g.At(engine.DayPeriod(t.today() - quotaNeededDays).Start()), g.At(t.now)
}

// needed reads the most seats that some items needed together, in each interval that the demand covers.
func (r *Reader) needed(items []*catalog.Item, g engine.Grain) []uint64 {
	first, last := r.demandSpan(g)
	return r.neededIn(items, g, first, last)
}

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
func (d *demand) hasShares(cat *catalog.Catalog) bool {
	return slices.ContainsFunc(d.pool, func(i *catalog.Item) bool {
		capped := func(project uint32) bool { return cat.ProjectAt(project).CapOf(i) < i.Quota }
		return len(cat.Reserves(i)) > 0 || slices.ContainsFunc(cat.ItemProjects(i), capped)
	})
}

func (r *Reader) whyUnknown(i *catalog.Item) string {
	first, last := r.demandSpan(engine.Day)
	var lost int64
	r.Do(func(c *engine.Core) { lost = c.LostDemand(i.Ordinal) })
	switch {
	case engine.Day.At(lost) >= first:
		return "more devices were refused than the server can tell apart"
	case len(r.gaps(engine.Concurrency, engine.Day, max(first, engine.Day.At(max(i.Start, 0))), last)) > 0:
		return "the server no longer has all use of that time"
	case r.shortagesKnownFrom(i, first, last+1) != 0:
		return "before its upgrade, the server did not count the devices that got no seat"
	}
	return ""
}

// sharedBeforeCounting says whether several items of a pool were in use on one day under an older release.
func (r *Reader) sharedBeforeCounting(pool []*catalog.Item) bool {
	first, _ := r.demandSpan(engine.Day)
	last := engine.Day.At(r.history.CountedFrom())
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

// inForceWith are the members of the pool that are in force now, or at the item's start, the longest-lasting first.
func (d *demand) inForceWith(i *catalog.Item, now int64) []*catalog.Item {
	at := max(now, i.Start)
	list := slices.DeleteFunc(slices.Clone(d.pool), func(member *catalog.Item) bool {
		return member.Validity(at) != protocol.OK || at >= member.Expiry
	})
	slices.SortFunc(list, func(a, b *catalog.Item) int {
		return -cmp.Or(cmp.Compare(a.Expiry, b.Expiry), cmp.Compare(a.Ordinal, b.Ordinal))
	})
	return list
}

// partOf divides the demand among the items in force, so that their parts add up to it. The longest-lasting item also
// gets the missing seats, and the item that ends first gives up the spare ones.
func (d *demand) partOf(i *catalog.Item, now int64) uint64 {
	items := d.inForceWith(i, now)
	if len(items) == 0 {
		return d.toOrder
	}
	missing := quota.Above(d.toOrder, sumOfQuotas(items))
	rest := d.toOrder
	for _, member := range items {
		part := min(rest, member.Quota+missing)
		if member.Ordinal == i.Ordinal {
			return part
		}
		rest, missing = rest-part, 0
	}
	return 0
}
