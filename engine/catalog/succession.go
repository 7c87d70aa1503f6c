package catalog

import (
	"slices"

	"muster/internal/itemwords"
	"muster/internal/quota"
	"muster/protocol"
)

// Succession finds the items that take over when an item is full or ends. All warnings follow from it [STAT-8].
// It keeps its results, so it is for one goroutine and one moment.
type Succession struct {
	catalog *Catalog
	now     int64 // unix seconds

	supplies     map[*Item]*Supply
	predecessors map[*Item][]*Item
	reserves     map[*Item]reserveSums
}

// SuccessionAt returns the succession at a unix second.
func (c *Catalog) SuccessionAt(now int64) *Succession {
	return &Succession{c, now, map[*Item]*Supply{}, map[*Item][]*Item{}, map[*Item]reserveSums{}}
}

// Cover is what other items do for the devices of an item. The zero value is an item that stands alone.
type Cover struct {
	Supply    *Supply    // nil if no other quota adds to the item's
	Fallback  *Item      // has room for the requests that the item has no room for; nil if there is none
	Successor *Successor // nil if the item's end leaves devices without a license
}

// Renewed reports whether the item's end needs no warning.
func (c Cover) Renewed() bool { return c.Successor != nil && c.Successor.Renews }

// Of returns the cover of an item. Its cost grows with the size of the item's projects, so call it outside the decider.
func (s *Succession) Of(i *Item) (cover Cover) {
	projects := s.projects(i)
	substitutes := s.substitutes(i, projects)
	if len(substitutes) == 0 {
		return cover
	}
	cover.Successor = s.successor(i, substitutes, projects)
	if i.Validity(s.now) == protocol.OK && (i.TakesSeats() || i.ChargeWay.Metered()) {
		cover.Supply, cover.Fallback = s.supply(i, substitutes, projects), s.fallback(i, substitutes, projects)
	}
	return cover
}

// projects lists the enabled projects that may use an item.
func (s *Succession) projects(i *Item) (list []*Project) {
	for _, ordinal := range s.catalog.ItemProjects(i) {
		if p := s.catalog.ProjectAt(ordinal); !p.Disabled && p.CapOf(i) > 0 {
			list = append(list, p)
		}
	}
	return list
}

// substitutes lists the items that can replace an item, in usage order, whatever their dates and states.
func (s *Succession) substitutes(i *Item, projects []*Project) (list []*Item) {
	if len(projects) == 0 || i.Product == "" {
		return nil
	}
	for _, other := range projects[0].Items {
		if other.Ordinal != i.Ordinal && s.canReplace(other, i, projects) {
			list = append(list, other)
		}
	}
	return list
}

// canReplace reports whether another item permits all requests of an item, in each of the projects.
func (s *Succession) canReplace(other, i *Item, projects []*Project) bool {
	lacksOther := func(p *Project) bool {
		_, found := slices.BinarySearch(s.catalog.ItemProjects(other), p.Ordinal)
		return !found
	}
	return other.countsLike(i) && other.Covers(i) && other.Borrow >= i.Borrow && (i.UndatedRefused || !other.UndatedRefused) &&
		noStricter(other.UpdatesUntil, i.UpdatesUntil) && noStricter(other.MachinesPerUser, i.MachinesPerUser) &&
		!slices.ContainsFunc(projects, lacksOther)
}

// noStricter compares two upper limits, where 0 means no limit.
func noStricter[T int64 | uint8](a, b T) bool { return a == 0 || b != 0 && a >= b }

// servesAt reports whether an item is valid at a unix second, and has its required item in each of the projects.
func (i *Item) servesAt(second int64, projects []*Project) bool {
	lacksRequirement := func(p *Project) bool { return !p.HasRequirement(i, second) }
	return i.Validity(second) == protocol.OK && !slices.ContainsFunc(projects, lacksRequirement)
}

// fallback finds the first substitute that has room for each project. A queue proves that some requests fit nowhere.
func (s *Succession) fallback(i *Item, substitutes []*Item, projects []*Project) *Item {
	if i.Usage.Waiting.Load() > 0 {
		return nil
	}
	for _, other := range substitutes {
		isFull := func(p *Project) bool { return !s.stock(other, p).Has(1) }
		if other.servesAt(s.now, projects) && !slices.ContainsFunc(projects, isFull) {
			return other
		}
	}
	return nil
}

// stock is a project's current view of an item, without the tolerance.
func (s *Succession) stock(i *Item, p *Project) quota.Stock {
	level, own := i.Level(), i.UsedBy(p)
	stock := quota.Stock{Limit: i.Quota, Taken: level.Used + level.SetAside, Capped: true, Cap: p.CapOf(i), Own: own}
	stock.Reserved = quota.Above(s.reserved(i).unused, quota.Above(p.reserveOf(i), own))
	if itemwords.HasBudget(&i.Item) {
		stock.Limit, stock.Taken = i.LimitAt(level.Used), i.Usage.Held.Load()
	}
	return stock
}

// portions returns how much of an item's quota the caps and reserves leave to the most limited project, and to all
// the projects together.
func (s *Succession) portions(i *Item, projects []*Project) (least, together uint64) {
	unreserved, reserved := quota.Above(i.Quota, s.reserved(i).all), uint64(0)
	least = i.Quota
	for _, p := range projects {
		portion := min(p.CapOf(i), unreserved+p.reserveOf(i))
		least = min(least, portion)
		together = min(together+portion, i.Quota)
		reserved += p.reserveOf(i)
	}
	return least, min(together, unreserved+reserved)
}

// reserveSums adds up the reserves of all projects on one item.
type reserveSums struct{ all, unused uint64 }

func (s *Succession) reserved(i *Item) reserveSums {
	sums, known := s.reserves[i]
	if known || len(s.catalog.Reserves(i)) == 0 {
		return sums
	}
	for _, r := range s.catalog.Reserves(i) {
		sums.all += r.Amount
		sums.unused += quota.Above(r.Amount, i.UsedBy(s.catalog.ProjectAt(r.Project)))
	}
	s.reserves[i] = sums
	return sums
}

func (p *Project) reserveOf(i *Item) uint64 {
	for _, share := range p.Shares {
		if share.Item == i.Ordinal {
			return share.Reserve
		}
	}
	return 0
}
