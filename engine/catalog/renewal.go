package catalog

import (
	"slices"

	"muster/internal/calendar"
	"muster/license"
)

// renewalOverlap is how long before the end of a license its successor may start. A license that starts earlier is a
// further purchase.
const renewalOverlap = 92 * calendar.DaySeconds

// ProjectsAwaiting are the ids of the projects that a license would renew, and that lack it. Their applications have
// license keys that lead to no other project.
func (c *Catalog) ProjectsAwaiting(f *license.File) (ids []string) {
	for p := range All(c.Projects) {
		if p.Organization != f.OrganizationID || p.Disabled {
			continue
		}
		if slices.ContainsFunc(f.Items, func(next license.Item) bool { return p.awaits(f.Vendor, &next) }) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// renewedProject is the project that a license with a new id joins, or nil if none awaits it [IMP-2].
func (c *Catalog) renewedProject(f *license.File) (*Project, error) {
	ids := c.ProjectsAwaiting(f)
	switch len(ids) {
	case 0:
		return nil, nil
	case 1:
		return c.FindProject(ids[0])
	}
	return nil, Refuse(ErrConflict, "project", "license %s may renew any of %d projects, such as %s and %s, so it was "+
		"not imported; import or activate it with --project %[3]s or another project (API: project), then add its items "+
		"to the other projects that need them", f.LicenseID, len(ids), ids[0], ids[1])
}

// Renewals returns the items of a project that a new list lacks, that renew an item of that list, and that have not
// ended at a unix second.
func (c *Catalog) Renewals(p *Project, list []uint32, now int64) []*Item {
	listed := &Project{}
	for _, ordinal := range list {
		listed.Items = append(listed.Items, c.ItemAt(ordinal))
	}
	return filter(p.Items, func(i *Item) bool {
		return !slices.Contains(list, i.Ordinal) && !i.Removed && now < i.End() &&
			listed.awaits(i.License.File.Vendor, &i.Item)
	})
}

// awaits says whether the project has an item's product, and all of that ends by about the item's start.
func (p *Project) awaits(vendor string, next *license.Item) bool {
	end := int64(0)
	for _, item := range p.Items {
		if item.Product == next.Product && item.License.File.Vendor == vendor && !item.Revoked && !item.Removed {
			end = max(end, item.Expiry)
		}
	}
	return end > 0 && end < next.Expiry && end <= next.Start+renewalOverlap && !next.Revoked
}
