package metrics

import (
	"cmp"
	"slices"

	"muster/engine/catalog"
	"muster/license"
)

// Selection bounds the series of a server with many customers. Only the fullest items that have not ended get series,
// and no project does. The nil Selection keeps all.
type Selection struct {
	Items int
	Now   func() int64 // unix nanoseconds
}

// projects are those with series, by ordinal.
func (s *Selection) projects(cat *catalog.Catalog) []*catalog.Project {
	if s == nil {
		return cat.Projects
	}
	return nil
}

// items are those with series.
func (s *Selection) items(cat *catalog.Catalog) []*catalog.Item {
	list := slices.DeleteFunc(slices.Clone(cat.Items), func(i *catalog.Item) bool { return i == nil || i.Removed })
	if s == nil {
		return list
	}
	now := s.Now() / 1e9
	list = slices.DeleteFunc(list, func(i *catalog.Item) bool { return i.Revoked || now >= i.End() })
	filled := make([]float64, len(cat.Items)) // read once: the use changes during the sort
	for _, i := range list {
		filled[i.Ordinal] = usedPart(i)
	}
	slices.SortStableFunc(list, func(a, b *catalog.Item) int {
		return cmp.Compare(filled[b.Ordinal], filled[a.Ordinal])
	})
	return list[:min(len(list), s.Items)]
}

// usedPart is the part of its quota that an item uses.
func usedPart(i *catalog.Item) float64 {
	used := i.Usage.Held.Load()
	switch {
	case i.ChargeWay.Metered():
		used = i.Usage.Use().Used()
	case i.ChargeWay == license.Domain:
		return 0
	}
	return float64(used) / float64(max(i.Quota, 1))
}
