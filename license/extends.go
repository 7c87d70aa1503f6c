package license

import (
	"reflect"
	"slices"
)

// Extends reports whether a revision permits all that an earlier one does [LINK-3]. It may add items, servers, time,
// quota, modules, versions, updates and days to borrow. Any other change of a term counts as a restriction, even if it may be harmless.
func (f *File) Extends(before *File) bool {
	if f.Standby != before.Standby || !containsAll(f.ServerUUIDs, before.ServerUUIDs) ||
		!containsAll(f.Bindings, before.Bindings) {
		return false
	}
	items := make(map[string]*Item, len(f.Items))
	for i := range f.Items {
		items[f.Items[i].ID] = &f.Items[i]
	}
	return !slices.ContainsFunc(before.Items, func(was Item) bool {
		is := items[was.ID]
		return !was.Revoked && (is == nil || !is.extends(was))
	})
}

func (it Item) extends(was Item) bool {
	wider := it.Quota >= was.Quota && it.Start <= was.Start && it.Expiry >= was.Expiry && it.End() >= was.End() &&
		(it.FreeCap == was.FreeCap || was.FreeCap >= 0 && it.FreeCap > was.FreeCap) &&
		permitsAll(it.Modules, was.Modules) && permitsAll(it.Versions, was.Versions) && it.Borrow >= was.Borrow &&
		(it.UpdatesUntil == 0 || was.UpdatesUntil != 0 && it.UpdatesUntil >= was.UpdatesUntil)
	it.Borrow, it.UpdatesUntil = was.Borrow, was.UpdatesUntil
	it.Quota, it.Start, it.Expiry, it.Grace, it.FreeCap = was.Quota, was.Start, was.Expiry, was.Grace, was.FreeCap
	it.Modules, it.Versions, it.Description = was.Modules, was.Versions, was.Description
	return wider && reflect.DeepEqual(it, was)
}

// permitsAll compares two lists of which an empty one permits everything.
func permitsAll[T comparable](list, before []T) bool {
	return len(list) == 0 || len(before) > 0 && containsAll(list, before)
}

func containsAll[T comparable](list, others []T) bool {
	return !slices.ContainsFunc(others, func(other T) bool { return !slices.Contains(list, other) })
}
