package catalog

import (
	"cmp"
	"slices"

	"muster/license"
)

// Successor is an item that serves the devices of another one after its end, without a gap.
type Successor struct {
	Item *Item
	// Renews is true if nothing is lost. It is false for a smaller renewal, and for seats that were bought in addition.
	Renews bool
}

func (s *Succession) successor(i *Item, substitutes []*Item, projects []*Project) *Successor {
	successors := filter(substitutes, func(next *Item) bool { return s.follows(next, i, projects) })
	if len(successors) == 0 {
		return nil
	}
	renewals := filter(successors, func(next *Item) bool { return s.isRenewal(next, i) })
	if len(renewals) == 0 {
		return &Successor{Item: successors[0]}
	}
	first := slices.MinFunc(renewals, func(a, b *Item) int { return cmp.Compare(a.Start, b.Start) })
	return &Successor{Item: first, Renews: s.suffice(renewals, first, i, projects) && !s.isRequired(i, projects)}
}

// endOf returns the unix seconds of an item's expiry and of the end of its grace. A withdrawn item ends now.
func (s *Succession) endOf(i *Item) (expiry, end int64) {
	if i.isWithdrawn() {
		return min(i.Expiry, s.now), s.now
	}
	return i.Expiry, i.End()
}

func (i *Item) isWithdrawn() bool { return i.Revoked || i.Removed || i.License.Suspended != "" }

// follows reports whether a substitute serves each project when an item ends, or now if the item has ended.
func (s *Succession) follows(next, i *Item, projects []*Project) bool {
	expiry, end := s.endOf(i)
	if next.Expiry <= expiry || !next.servesAt(max(end, s.now), projects) {
		return false
	}
	if s.now < expiry && next.isEmptyPack() && !i.isEmptyPack() {
		return false
	}
	least, _ := s.portions(next, projects)
	return least > 0 || i.ChargeWay == license.Domain
}

// isRenewal tells a renewal from an additional purchase. Packs are used one after another, and domains have no limit,
// so their start does not matter.
func (s *Succession) isRenewal(next, i *Item) bool {
	if next.Every != i.Every {
		return i.isEmptyPack()
	}
	expiry, _ := s.endOf(i)
	return i.isPack() || i.ChargeWay == license.Domain || next.Start > i.Start && expiry <= next.Start+renewalOverlap
}

// suffice reports whether the renewals of an item are large enough. first is the one that starts first.
func (s *Succession) suffice(renewals []*Item, first, i *Item, projects []*Project) bool {
	if i.ChargeWay == license.Domain || i.isEmptyPack() && first.Start <= s.now {
		return true
	}
	var quotas, least, together, taken uint64
	for _, next := range renewals {
		one, all := s.portions(next, projects)
		quotas, least, together = quotas+next.Quota, least+one, together+all
		if s.now < i.Expiry && !i.isWithdrawn() {
			taken += next.seatsInDemand()
		}
	}
	leastBefore, togetherBefore := s.portions(i, projects)
	ending, ended := s.otherClaims(first, i)
	return least >= leastBefore && together >= togetherBefore && quotas >= i.Quota+ending+max(ended, taken)
}

// seatsInDemand is the number of held seats. Floating seats are free at night, so any earlier grant counts as one.
func (i *Item) seatsInDemand() uint64 {
	if !i.TakesSeats() {
		return 0
	}
	return max(i.Usage.Held.Load(), min(i.Usage.Authorizations.Load(), 1))
}

// otherClaims adds up the quotas of the other items that a renewal has to replace by the expiry of an item.
func (s *Succession) otherClaims(renewal, i *Item) (ending, ended uint64) {
	for _, other := range s.renewedBy(renewal) {
		switch {
		case other.Ordinal == i.Ordinal || other.Expiry > i.Expiry:
		case s.now < other.Expiry:
			ending += other.Quota
		default:
			ended += other.Quota
		}
	}
	return ending, ended
}

// renewedBy lists the items that a renewal replaces, without those that have nothing left to replace.
func (s *Succession) renewedBy(renewal *Item) []*Item {
	list, known := s.predecessors[renewal]
	if known {
		return list
	}
	seen := map[*Item]bool{}
	for _, p := range s.projects(renewal) {
		for _, i := range p.Items {
			if seen[i] || i.isWithdrawn() || i.isEmptyPack() || i.End() < renewal.Start || i.Expiry >= renewal.Expiry {
				continue
			}
			if s.isRenewal(renewal, i) && s.canReplace(renewal, i, nil) {
				seen[i] = true
				list = append(list, i)
			}
		}
	}
	s.predecessors[renewal] = list
	return list
}

// isRequired reports whether an item that lasts longer depends on this one. It names the item, so no successor helps.
func (s *Succession) isRequired(i *Item, projects []*Project) bool {
	expiry, _ := s.endOf(i)
	depends := func(other *Item) bool {
		return other.DependsOn != "" && other.Expiry > expiry && !other.isWithdrawn() && other.requiredName() == i.Name()
	}
	return slices.ContainsFunc(projects, func(p *Project) bool { return slices.ContainsFunc(p.Items, depends) })
}
