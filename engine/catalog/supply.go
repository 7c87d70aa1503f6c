package catalog

import (
	"cmp"
	"slices"

	"muster/internal/itemwords"
	"muster/internal/quota"
)

// Supply is the sum of the quotas that an item's devices can use now. Unlike a [Catalog.Pool], it has only active
// items, and these may permit more. An item that a cap or a reserve limits is only a [Cover.Fallback].
type Supply struct {
	quota.Level // of Counted

	Items []*Item
	// Counted leaves out used-up packs while another item has room. Otherwise, a tenth pack would start 90 % full.
	Counted []*Item
	Lead    *Item // the item that carries the warnings for all
}

// Level is how full the item is. For an item with an overuse budget, it describes that budget.
func (i *Item) Level() quota.Level {
	switch {
	case i.ChargeWay.Metered():
		used := i.Usage.Use().Used()
		return quota.Level{Used: used, SetAside: i.Usage.SetAside.Load(), Quota: i.Quota, Limit: i.Limit()}
	case itemwords.HasBudget(&i.Item):
		return quota.Level{Used: i.Usage.Overuse.Load(), Quota: i.OveruseSlots(), Limit: i.OveruseSlots()}
	}
	return quota.Level{Used: i.Usage.Held.Load(), Quota: i.Quota, Limit: i.Limit()}
}

// isPack reports whether the item is a number of scans or pages that never starts again.
func (i *Item) isPack() bool { return i.ChargeWay.Metered() && i.Every == 0 }

func (i *Item) isEmptyPack() bool { return i.isPack() && i.Usage.Use().Used() >= i.Quota }

func (s *Succession) supply(i *Item, substitutes []*Item, projects []*Project) *Supply {
	if known := s.supplies[i]; known != nil {
		return known
	}
	items := filter(substitutes, func(other *Item) bool { return s.addsTo(other, i, projects) })
	if len(items) == 0 {
		return nil
	}
	equals := filter(items, func(other *Item) bool { // they have the same supply
		theirs := s.projects(other)
		return s.canReplace(i, other, theirs) && s.addsTo(i, other, theirs)
	})
	if s.now < i.Expiry { // in its grace, devices prefer the other items
		items, equals = append(items, i), append(equals, i)
	}
	supply := newSupply(items, equals)
	for _, equal := range equals {
		s.supplies[equal] = supply
	}
	return supply
}

// addsTo reports whether each project can use the whole quota of a substitute now, in the same unit as the item's.
func (s *Succession) addsTo(other, i *Item, projects []*Project) bool {
	if s.now >= other.Expiry || itemwords.HasBudget(&other.Item) != itemwords.HasBudget(&i.Item) {
		return false
	}
	least, _ := s.portions(other, projects)
	return least > 0 && least == other.Quota && other.servesAt(s.now, projects)
}

// newSupply adds up items. Its lead is the counted candidate that ends last, or else the counted item that ends last.
func newSupply(items, candidates []*Item) *Supply {
	supply := &Supply{Items: items, Counted: items}
	notEmpty := func(i *Item) bool { return !i.isEmptyPack() }
	if rest := filter(items, notEmpty); len(rest) > 0 {
		supply.Counted, candidates = rest, filter(candidates, notEmpty)
	}
	if len(candidates) == 0 {
		candidates = supply.Counted
	}
	supply.Lead = slices.MaxFunc(candidates, func(a, b *Item) int {
		return cmp.Or(cmp.Compare(a.Expiry, b.Expiry), cmp.Compare(a.Ordinal, b.Ordinal))
	})
	levels := make([]quota.Level, len(supply.Counted))
	for n, i := range supply.Counted {
		levels[n] = i.Level()
	}
	supply.Level = quota.Sum(levels)
	return supply
}

func filter(items []*Item, keep func(*Item) bool) (kept []*Item) {
	for _, i := range items {
		if keep(i) {
			kept = append(kept, i)
		}
	}
	return kept
}
