package usage

import (
	"cmp"
	"slices"

	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/license"
	"muster/protocol"
)

// How the members of a pool share a suggestion [STAT-8].

// inForceWith are the members of the pool that are in force now, or at the item's start, the longest-lasting first.
func inForceWith(pool []*catalog.Item, i *catalog.Item, now int64) []*catalog.Item {
	at := max(now, i.Start)
	list := slices.DeleteFunc(slices.Clone(pool), func(member *catalog.Item) bool {
		return member.Validity(at) != protocol.OK || at >= member.Expiry
	})
	slices.SortFunc(list, func(a, b *catalog.Item) int {
		return -cmp.Or(cmp.Compare(a.Expiry, b.Expiry), cmp.Compare(a.Ordinal, b.Ordinal))
	})
	return list
}

// partOf divides a need among the items of [inForceWith], so that their parts add up to it. The
// longest-lasting item also gets the shortfall, and the item that ends first gives up the surplus.
func partOf(need uint64, items []*catalog.Item, i *catalog.Item) uint64 {
	if len(items) == 0 {
		return need
	}
	missing := need
	for _, member := range items {
		missing = quota.Above(missing, quotaLike(member, i))
	}
	for _, member := range items {
		part := min(need, quotaLike(member, i)+missing)
		if member.Ordinal == i.Ordinal {
			return part
		}
		need, missing = need-part, 0
	}
	return 0
}

// quotaLike is an item's quota for the time that another item's suggestion covers: a month or a year.
func quotaLike(i, other *catalog.Item) uint64 {
	switch {
	case i.Every == license.EveryMonth && other.Every != license.EveryMonth:
		return i.Quota * 12
	case i.Every != license.EveryMonth && other.Every == license.EveryMonth:
		return i.Quota / 12
	}
	return i.Quota
}
