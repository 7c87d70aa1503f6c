package catalog

import "slices"

// Pool lists the items whose quotas add up to one stock, such as two purchases or a license and its renewal [STAT-8].
// They have the same charge way, permit the same requests and serve the same projects, whatever their dates and states.
// The list includes the item, and is the same for all its members.
func (c *Catalog) Pool(i *Item) []*Item {
	projects := c.ItemProjects(i)
	if len(projects) == 0 {
		return []*Item{i}
	}
	var pool []*Item
	for _, other := range c.ProjectAt(projects[0]).Items {
		if other.Ordinal == i.Ordinal || other.countsLike(i) && other.Covers(i) && i.Covers(other) &&
			slices.Equal(c.ItemProjects(other), projects) {
			pool = append(pool, other)
		}
	}
	return pool
}

// countsLike reports whether the quotas of two items have the same unit.
func (i *Item) countsLike(other *Item) bool {
	return i.ChargeWay == other.ChargeWay && i.IsTokenPool() == other.IsTokenPool()
}

// Covers reports whether the item permits every product, version, module and network that another one permits.
func (i *Item) Covers(other *Item) bool {
	return i.Product == other.Product && i.License.File.Vendor == other.License.File.Vendor &&
		(i.Edition == "" || i.Edition == other.Edition) && (i.Deployment == "" || i.Deployment == other.Deployment) &&
		includes(i.Versions, other.Versions) && includes(i.Modules, other.Modules) &&
		includes(i.Networks, other.Networks) && includes(i.registrable, other.registrable)
}

// Overlaps reports whether both items may permit one request. It goes by product, edition, deployment and versions.
func (i *Item) Overlaps(other *Item) bool {
	meet := func(a, b string) bool { return a == "" || b == "" || a == b }
	return i.Product == other.Product && meet(i.Edition, other.Edition) && meet(i.Deployment, other.Deployment) &&
		intersect(i.Versions, other.Versions)
}

// intersect compares two lists of permitted values, like includes.
func intersect[T comparable](a, b []T) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(v T) bool { return slices.Contains(b, v) })
}

// includes compares two lists of permitted values. An empty list permits all values.
func includes[T comparable](wider, narrower []T) bool {
	missing := func(v T) bool { return !slices.Contains(wider, v) }
	return len(wider) == 0 || len(narrower) > 0 && !slices.ContainsFunc(narrower, missing)
}
